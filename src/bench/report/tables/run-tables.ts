/**
 * The tables of scenarios and of chaos: expectations, steps, what was done to the cluster, stale reads, requests and faults.
 *
 * A step has a `contradiction` if its response contradicts an acknowledged write. In the stale reads, `share` is the measured fraction, and
 * `model` the one that the delays predict. In the requests of chaos, `info` counts those whose outcome is unknown.
 */

import { shortened } from '../../../lib/text.ts';
import { formatMs } from '../../../lib/units.ts';
import type { Run } from '../../analysis/loads.ts';
import type {
  ChaosFault,
  ChaosResult,
  Contradiction,
  ExpectationResult,
  RunEvent,
  RunResult,
  StalePoint,
  StaleReads,
  StepResult,
} from '../../analysis/schemas/result-schema.ts';
import { stepOfError } from '../../analysis/verdict/failed-step.ts';
import { type Block, tableBlock } from '../document.ts';
import { eventsInOrder } from '../events-in-order.ts';
import { numberText } from '../format.ts';
import { gotText } from '../got.ts';
import { type ColumnDefinition, type Table, type TitledTable, tableOf } from './table.ts';

export function expectationsTable(run: Run): Table {
  const columns: readonly ColumnDefinition<ExpectationResult>[] = [
    { heading: 'of', value: (row) => row.step },
    { heading: 'expected', value: (row) => row.threshold },
    { heading: 'got', isNumber: true, value: (row) => gotText(row, run) },
    { heading: 'verdict', value: expectationVerdict, isBad: (row) => expectationVerdict(row) === 'not met' },
  ];
  return tableOf(columns, run.expectations);
}

function expectationVerdict({ is_met: isMet, is_inconclusive: isInconclusive }: ExpectationResult): 'met' | 'not met' | 'inconclusive' {
  if (isMet) return 'met';
  return isInconclusive ? 'inconclusive' : 'not met';
}

export function stepsTable({ steps }: RunResult): Table {
  const columns: readonly ColumnDefinition<StepResult>[] = [
    { heading: 'step', value: (row) => row.step },
    { heading: 'what', priority: 'medium', value: (row) => row.title },
    { heading: 'began', unit: 's', isNumber: true, priority: 'low', value: (row) => seconds(row.began_ms) },
    { heading: 'took', unit: 's', isNumber: true, priority: 'low', isBrief: true, value: (row) => tookSeconds(row) },
    { heading: 'status', isBrief: true, value: (row) => row.status, isBad: (row) => row.status === 'failed' },
    { heading: 'detail', priority: 'high', value: (row) => row.detail || null },
  ];
  return tableOf(columns, steps);
}

const REQUEST_KINDS: readonly string[] = ['put', 'get', 'del'];
/** The table of all steps has the whole title. */
const MAX_TITLE = 44;

const CONTRADICTIONS: Readonly<Record<Contradiction, string>> = {
  stale: 'stale: a newer write was acknowledged',
  deleted: 'stale: the key was deleted',
  lost: 'the acknowledged write is lost',
  lost_delete: 'the key was deleted, but the delete is lost',
  stale_or_lost: 'stale, or the acknowledged write is lost',
};

/**
 * Returns a note for each `put`, `get` or `del` step that failed, or whose response contradicts an acknowledged write. A report shows
 * these notes even if it is mainly about loads.
 */
export function notableResponses(result: RunResult): string[] {
  const requests = result.steps.filter(({ kind }) => REQUEST_KINDS.includes(kind));
  const notable = requests.filter(({ status, contradiction }) => status === 'failed' || contradiction !== undefined);
  return notable.map(
    (step) => `Step "${step.step}" (${shortened(step.title, MAX_TITLE - 1)}): ${responseText(step)}${remarkOn(step, result)}`,
  );
}

/** Returns what follows the response of a step, like ` (stale: the key was deleted)` or `, as expected`; may be empty. */
export function remarkOn({ step, contradiction }: StepResult, { expectations }: RunResult): string {
  if (contradiction !== undefined) return ` (${CONTRADICTIONS[contradiction]})`;
  const isExpectedError = expectations.some((each) => each.step === step && each.is_met && each.threshold.startsWith('error=='));
  return isExpectedError ? ', as expected' : '';
}

/** Returns the steps that began, with their responses; null if there is none. */
export function responsesTable(result: RunResult): TitledTable | null {
  const shown = result.steps.filter(({ status }) => status !== 'skipped');
  const ofError = stepOfError(result);
  const columns: readonly ColumnDefinition<StepResult>[] = [
    { heading: 'step', value: ({ step }) => step },
    { heading: 'what', value: ({ title }) => shortened(title, MAX_TITLE - 1) },
    {
      heading: 'response',
      isBrief: true,
      isWrapped: true,
      // The headline or the error has the cause that ended the run.
      value: (step) =>
        (step === ofError ? '' : responseText(step) + remarkOn(step, result)) || (step.status === 'failed' ? 'failed' : null),
      isBad: ({ status }) => status === 'failed',
    },
  ];
  return shown.length === 0 ? null : { title: 'Steps and their responses', table: tableOf(columns, shown) };
}

function responseText({ title, detail }: StepResult): string {
  return detail.startsWith(title) ? detail.slice(title.length).replace(/^: /, '') : detail;
}

function seconds(atMs: number | null): string | null {
  return atMs === null ? null : (atMs / 1000).toFixed(2);
}

function tookSeconds({ began_ms, ended_ms }: StepResult): string | null {
  return began_ms === null || ended_ms === null ? null : seconds(ended_ms - began_ms);
}

/** Returns the table of the marks: the events on the timeline of the run, such as `kill n2`. */
export function eventBlocks({ marks: events }: RunResult): Block[] {
  const rows = eventsInOrder(events);
  const columns: readonly ColumnDefinition<RunEvent>[] = [
    { heading: 'what', value: (row) => row.text },
    { heading: 'at', unit: 's', isNumber: true, value: (row) => seconds(row.at_ms) },
    { heading: 'until', unit: 's', isNumber: true, value: (row) => seconds(row.until_ms) },
    { heading: 'nodes', priority: 'high', value: (row) => row.nodes.join(' ') || null },
  ];
  return rows.length === 0 ? [] : [tableBlock(tableOf(columns, rows), 'What was done to the cluster')];
}

export function staleTable({ points }: StaleReads): Table {
  const percentage = (value: number | null | undefined) => (value === null || value === undefined ? null : numberText(value * 100));
  const failed: ColumnDefinition<StalePoint> = {
    heading: 'failed reads',
    isNumber: true,
    wrapAt: 6,
    value: (row) => `${row.reads_failed}`,
  };
  const columns: readonly ColumnDefinition<StalePoint>[] = [
    { heading: 'after the ack', unit: 'ms', isNumber: true, value: (row) => `${Number(row.after_ms.toPrecision(6))}` },
    { heading: 'sent', unit: 'ms', isNumber: true, priority: 'low', value: (row) => row.sent_ms },
    { heading: 'reads', isNumber: true, priority: 'high', value: (row) => `${row.reads}` },
    ...(points.some((point) => point.reads_failed) ? [failed] : []),
    { heading: 'stale', isNumber: true, value: (row) => `${row.stale}` },
    { heading: 'share', unit: '%', isNumber: true, value: (row) => percentage(row.share) },
    { heading: '95 % from', unit: '%', isNumber: true, priority: 'medium', value: (row) => percentage(row.ci95?.[0]) },
    { heading: 'to', unit: '%', isNumber: true, priority: 'medium', value: (row) => percentage(row.ci95?.[1]) },
    { heading: 'model', unit: '%', isNumber: true, value: (row) => percentage(row.model) },
  ];
  return tableOf(columns, points);
}

export function operationsTable({ operations }: ChaosResult): Table {
  const columns: readonly ColumnDefinition<ChaosResult['operations'][number]>[] = [
    { heading: 'operation', value: ({ operation }) => operation },
    { heading: 'ok', isNumber: true, value: ({ ok }) => `${ok}` },
    { heading: 'fail', isNumber: true, value: ({ fail }) => `${fail}` },
    { heading: 'info', isNumber: true, value: ({ info }) => `${info}` },
    {
      heading: 'errors',
      value: ({ errors }) =>
        Object.entries(errors)
          .map(([code, times]) => `${code} ${times}`)
          .join(', '),
    },
  ];
  return tableOf(columns, operations);
}

/** Returns how often each kind of fault took effect, with the observed effect of one of them as an example. */
export function faultsTable({ faults }: ChaosResult): Table {
  const columns: readonly ColumnDefinition<readonly [kind: string, ofKind: readonly ChaosFault[]]>[] = [
    { heading: 'fault', value: ([kind]) => kind },
    { heading: 'planned', isNumber: true, value: ([, ofKind]) => `${ofKind.length}` },
    { heading: 'took effect', isNumber: true, value: ([, ofKind]) => `${ofKind.filter((fault) => fault.took_effect).length}` },
    {
      heading: 'of the leader',
      isNumber: true,
      priority: 'high',
      value: ([, ofKind]) => {
        const targetsNodes = ofKind.some(({ nodes }) => nodes.length > 0);
        if (!targetsNodes) return null;
        return `${ofKind.filter((fault) => fault.took_effect && fault.of_leader).length}`;
      },
    },
    { heading: 'seen by', value: ([, ofKind]) => ofKind.find((fault) => fault.took_effect)?.effect ?? null },
  ];
  return tableOf(columns, [...Map.groupBy(faults, ({ kind }) => kind)]);
}

export function everyFaultTable({ faults }: ChaosResult): Table {
  const at = (ms: number | null) => (ms === null ? null : formatMs(ms));
  const columns: readonly ColumnDefinition<ChaosFault>[] = [
    { heading: 'fault', value: (fault) => fault.text },
    { heading: 'began', isNumber: true, value: (fault) => at(fault.began_ms) },
    { heading: 'ended', isNumber: true, value: (fault) => at(fault.ended_ms) },
    { heading: 'effect', value: (fault) => fault.effect },
  ];
  return tableOf(columns, faults);
}

export function localReadsText({ reads, violations }: NonNullable<ChaosResult['local_reads']>): string {
  if (violations.length === 0)
    return `Reads at followers: ${reads}. None returned a value that was never written, or whose write had failed.`;
  return `${violations.join('; ')}.`;
}
