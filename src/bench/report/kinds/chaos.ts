/** The report of `chaos`. Its result is the verdict of the checkers. */
import type { Judgement } from '../../../history/judgement.ts';
import { capitalised, count } from '../../../lib/text.ts';
import { formatMs } from '../../../lib/units.ts';
import { describeConditions } from '../../analysis/conditions.ts';
import { networkConditions } from '../../analysis/rows/row-conditions.ts';
import type { ChaosResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { type Block, chartBlocks, listBlocks, tableBlock, titledBlocks } from '../document.ts';
import type { RunInput } from '../input.ts';
import { timeChart } from '../loads/timelines.ts';
import { TIME_TERMS } from '../method.ts';
import { mismatchTable } from '../tables/parity-table.ts';
import { eventBlocks, everyFaultTable, faultsTable, localReadsText, operationsTable } from '../tables/run-tables.ts';
import { verdictLine } from '../verdict.ts';
import { clusterCircumstances, type ReportBody, type ReportKind } from './kind.ts';

export function chaosReport(result: RunResult, chaos: ChaosResult): ReportKind {
  return { headline: { text: `${capitalised(result.verdict)}: ${result.reason}.`, reason: '' }, body: (input) => chaosBody(input, chaos) };
}

function chaosBody({ result, requests }: RunInput, chaos: ChaosResult): ReportBody {
  const { faults, judgement } = chaos;
  const conditions = describeConditions({ ...networkConditions(chaos), ...chaos.conditions });
  const judged: Block[] =
    judgement === null ? [] : [{ kind: 'judgement', title: 'Consistency checks', judgement: withCountedLosses(judgement, chaos) }];
  return {
    title: `Chaos: ${count(faults.length, 'fault')} in ${chaos.for_ms / 1000} s, ${conditions.join(', ')}`,
    // The headline says the same as the verdict, so only one of them is shown.
    headlineAt: 'verdict',
    summary: [
      ...judged,
      ...listBlocks(replicaLines(result, chaos)),
      ...titledBlocks(mismatchTable(result)),
      ...chartBlocks(timeChart(result, requests)),
      ...titledBlocks({ title: 'Faults by kind', table: faultsTable(chaos) }),
      ...listBlocks(faultLines(result, chaos)),
      ...titledBlocks({ title: 'Requests by kind', table: operationsTable(chaos) }),
    ],
    verdict: verdictLine(result),
    circumstances: clusterCircumstances(result),
    sections: [
      { title: 'What was done to the cluster', level: 'reference', blocks: eventBlocks(result) },
      { title: 'Faults', level: 'detail', blocks: [tableBlock(everyFaultTable(chaos), 'Every fault, in the order of its time')] },
    ],
    method: TIME_TERMS,
  };
}

/** The check of the history sees only the last write of each key, so it must not appear as passed beside a counted loss. */
function withCountedLosses(judgement: Judgement, chaos: ChaosResult): Judgement {
  if (!chaos.lost_writes?.lost) return judgement;
  return { ...judgement, judges: judgement.judges.filter(({ judge, verdict }) => judge !== 'acknowledged-writes' || verdict !== 'ok') };
}

function faultLines({ marks }: RunResult, { faults }: ChaosResult): string[] {
  // `takeover` is an automatic failover.
  const successors = marks.filter(({ kind }) => kind === 'takeover').flatMap(({ nodes }) => nodes);
  const withoutEffect = faults.filter((fault) => !fault.took_effect);
  const lines = withoutEffect.map(({ text, planned_ms: at, effect }) => `${formatMs(at)}: ${text}: ${effect}`);
  if (successors.length > 0) lines.push(`took over by themselves: ${successors.join(', ')}`);
  return lines;
}

function replicaLines({ parity }: RunResult, { local_reads: local, settle_ms: settleMs }: ChaosResult): string[] {
  // `parity` has the comparisons of the replicas with the leader. `settle_ms` is how long they took to become equal after the last fault.
  const replicas = parity.at(-1)?.rows.map(({ node, status }) => `${node} ${status}`) ?? [];
  const settled = settleMs === null ? '' : ` (equal ${formatMs(settleMs)} after healing)`;
  const lines: string[] = [];
  if (replicas.length > 0) lines.push(`replicas: ${replicas.join(', ')}${settled}`);
  if (local !== null) lines.push(localReadsText(local));
  return lines;
}
