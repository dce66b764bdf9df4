/**
 * Decides how much of the parity the report of a cluster shows at first, and what it leaves to the details.
 *
 * Invariant: a terminal shows one parity table at most, also with --wide, unless the run has too many followers for one table.
 */

import type { Load, Run } from '../../analysis/loads.ts';
import type { RowMetric } from '../../analysis/metrics/row-metric.ts';
import { namedRowMetrics, rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { isScenario } from '../classify.ts';
import { type Block, titledBlocks } from '../document.ts';
import { isFault, labelledLoads } from '../loads/labels.ts';
import { matrixSteps } from '../loads/matrix.ts';
import { isSwept } from '../sweep.ts';
import { hasAlwaysMatched, matchedStepNotes, parityLine, paritySteps } from '../tables/parity-notes.ts';
import {
  briefParityTable,
  differingSteps,
  faultlessParityLine,
  fullParityTable,
  hasCutOffFollower,
  mismatchTable,
  parityStepsTable,
  parityTable,
} from '../tables/parity-table.ts';
import type { TitledTable } from '../tables/table.ts';
import { parityBlocks } from './loads.ts';

interface ParityLayout {
  readonly first: readonly Block[];
  /** The blocks of the section with all comparisons. */
  readonly all: readonly Block[];
}

/** Returns the metrics of the field `metrics` that get a column. The name `parity` gives the parity table instead, if the run has one. */
export function firstTableMetrics(run: Run): RowMetric[] {
  return namedRowMetrics(run).filter((metric) => metric !== rowMetric('parity') || tableOfLoads(run) === null);
}

function isBrief(run: Run): boolean {
  return isScenario(run) && (run.sweeps.length > 1 || run.loads.some(({ has_actions: hasActions }) => hasActions));
}

function tableOfLoads(run: Run): TitledTable | null {
  return isBrief(run) ? briefParityTable(run) : parityTable(run);
}

export function parityLayout(run: Run): ParityLayout {
  const ofLoads = tableOfLoads(run);
  const blocks = (run.metrics?.includes('parity') ?? true) ? parityBlocks(run, ofLoads) : [];
  const line = isScenario(run) && run.metrics === undefined ? parityInOneLine(run) : null;
  const wide = fullParityTable(run, paritySteps(run)) ?? parityStepsTable(run);
  const shown = blocks.map((block) =>
    block.kind === 'table' ? { ...block, wide, ...(line !== null && ofLoads !== null && { line }) } : block,
  );
  const first = [...shown, ...titledBlocks(mismatchTable(run))];
  if (!blocks.some(({ kind }) => kind === 'table')) return { first, all: titledBlocks(wide) };
  // A page keeps the first table, so its section has only what that table leaves out.
  const omitted = [isBrief(run) || hasCutOffFollower(run) ? fullParityTable(run, []) : null, ofLoads && parityStepsTable(run)];
  return { first, all: titledBlocks(...omitted).map((block) => ({ ...block, wide: null })) };
}

/** Returns null if the terminal needs the table. */
function parityInOneLine(run: Run): string | null {
  if (differingSteps(run).length > 0) return null;
  if (matrixSteps(labelledLoads(run)).length === 0) return isParityIncidental(run) ? parityLine(run) : null;
  const ofLoads = parityLine(run) ?? faultlessParityLine(run);
  return ofLoads === null ? null : [ofLoads, ...(hasAlwaysMatched(run) ? [] : matchedStepNotes(run))].join('\n');
}

/** Returns true for a scenario about faults, unless it asks for the parity: with a `parity` step, or a sweep of the quorum without actions. */
function isParityIncidental({ marks, steps, loads }: Run): boolean {
  const sweepsQuorum = ({ sweep }: Load): boolean =>
    isSwept(sweep) && (sweep.sweep.parameter === 'quorum' || 'quorum' in (sweep.sweep.fixed ?? {}));
  return (
    marks.some(isFault) && !steps.some(({ kind }) => kind === 'parity') && !loads.some((load) => sweepsQuorum(load) && !load.has_actions)
  );
}
