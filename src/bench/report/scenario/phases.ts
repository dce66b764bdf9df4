/** The topic of single loads during which something happened: their phases, and their requests over time. */
import { list } from '../../../lib/text.ts';
import { lostIn, totalOf } from '../../analysis/loads.ts';
import type { Outage, Phase } from '../../analysis/result-schema.ts';
import { timeChart } from '../charts/time.ts';
import { OPEN_MARK } from '../columns.ts';
import { titledBlocks } from '../document.ts';
import { ms } from '../format.ts';
import { loadNotes } from '../latency-tables.ts';
import { amountText, paceText } from '../sweep.ts';
import { type ColumnDefinition, type TitledTable, tableOf } from '../table.ts';
import { closingFindings, failureFindings } from './failures.ts';
import { type ComparedLoads, eventsText, hasOutage, type LabelledLoad, nameEvents } from './labels.ts';
import { byImportance, type Finding, spreadOf, type Topic } from './topic.ts';

/** With more phases, a sentence names only the fastest and the slowest one. */
const MAX_NAMED_PHASES = 4;

/** The table says when actions finished if one took at least this long. */
const SLOW_ACTION_MS = 500;

export const OPEN_NOTE = `${OPEN_MARK} the load ended before a write succeeded`;

export function phasesTopic(compared: ComparedLoads): Topic {
  const lost = compared.loads.flatMap((load) => (lostIn(load) ? [`Lost writes${compared.where([load])}: at least ${lostIn(load)}.`] : []));
  return {
    findings: [...failureFindings(compared), ...phaseFindings(compared), ...closingFindings(compared)],
    tables: titledBlocks(phasesTable(compared, [...lost, ...loadNotes(compared.sweeps)])),
    charts: ({ result, requests }) => [timeChart(result, requests)],
  };
}

/** Returns the means of the phases of each load without failed writes or an outage, the one with the largest difference first. */
export function phaseFindings(compared: ComparedLoads): Finding[] {
  return compared.loads.flatMap((load) => meansFinding(compared, load) ?? []).sort(byImportance);
}

/** Returns null if writes failed or stopped, or none was made. */
function meansFinding(compared: ComparedLoads, load: LabelledLoad): Finding | null {
  const measured = (load.timeline?.phases ?? []).flatMap(({ events, mean_ms: mean }) => (mean === null ? [] : [{ events, mean }]));
  if (measured.length === 0 || totalOf(load.rows, 'fails') > 0 || hasOutage(load)) return null;
  const means = measured.map(({ mean }) => mean);
  const extremes = [Math.min(...means), Math.max(...means)];
  const named = measured.length > MAX_NAMED_PHASES ? measured.filter(({ mean }) => extremes.includes(mean)) : measured;
  const figures = named.map(({ events, mean }) => `${ms(mean)} ${events.length === 0 ? 'at the start' : `after ${nameEvents(events)}`}`);
  return {
    kind: 'figure',
    sentences: [`The mean latency${compared.where([load])} was ${list(figures)}.`],
    spread: spreadOf(means),
  };
}

interface Line {
  readonly load: LabelledLoad;
  readonly phase: Phase;
  readonly outage: Outage | undefined;
}

/** A column that is the same in all phases is left out. */
export function phasesTable(compared: ComparedLoads, remarks: readonly string[] = []): TitledTable {
  const lines = compared.loads.flatMap((load) =>
    (load.timeline?.phases ?? []).map(
      (phase, index): Line => ({ load, phase, outage: load.timeline?.outages.find((each) => each.began_in === index) }),
    ),
  );
  const ifVaries = (column: ColumnDefinition<Line>): ColumnDefinition<Line>[] =>
    new Set(lines.map(column.value)).size > 1 ? [column] : [];
  const ifAny = (isAny: (line: Line) => boolean, ...columns: ColumnDefinition<Line>[]): ColumnDefinition<Line>[] =>
    lines.some(isAny) ? columns : [];
  const counted = (heading: string, member: 'writes' | 'failed' | 'reads' | 'reads_failed'): ColumnDefinition<Line> => ({
    heading,
    isNumber: true,
    value: ({ phase }) => `${phase[member]}`,
  });
  const labels = compared.columns((line: Line) => line.load);
  const hasNewQuorum = lines.some(({ load, phase }) => phase.quorum !== load.row.quorum);
  const inForce = labels.some(({ heading }) => heading === 'quorum') ? 'quorum in force' : 'quorum';
  const columns: readonly ColumnDefinition<Line>[] = [
    ...labels,
    { heading: 'from', unit: 's', isNumber: true, value: ({ phase }) => (phase.from_ms / 1000).toFixed(1) },
    { heading: 'after', isBrief: true, value: ({ phase }) => eventsText(phase.events) || 'start' },
    ...ifAny(({ phase }) => phase.done_ms - phase.from_ms >= SLOW_ACTION_MS, {
      heading: 'done',
      unit: 's',
      isNumber: true,
      priority: 'high',
      value: ({ phase }) => (phase.events.length === 0 ? null : (phase.done_ms / 1000).toFixed(1)),
    }),
    ...ifAny(() => hasNewQuorum, {
      heading: inForce,
      wrapAt: 8,
      isNumber: true,
      priority: 'high',
      value: ({ phase }) => `${phase.quorum}`,
    }),
    ...ifVaries({ heading: 'leader', priority: 'low', value: ({ phase }) => phase.leader }),
    ...ifVaries({ heading: 'down', priority: 'medium', value: ({ phase }) => phase.down.join(' ') || null }),
    counted('writes', 'writes'),
    { ...counted('failed', 'failed'), isBrief: true, isBad: ({ phase }) => phase.failed > 0 },
    ...ifAny(({ outage }) => outage !== undefined, {
      heading: 'outage',
      isNumber: true,
      priority: 'high',
      value: ({ outage }) => outageText(outage),
    }),
    {
      heading: 'mean',
      unit: 'ms',
      wrapAt: 4,
      isNumber: true,
      isBrief: true,
      value: ({ phase }) => phase.mean_ms,
      isUnreliable: ({ load }) => load.rows.some(({ verdict }) => verdict !== 'ok'),
    },
    { heading: 'p95', unit: 'ms', wrapAt: 4, isNumber: true, priority: 'lowest', value: ({ phase }) => phase.p95_ms },
    ...ifAny(({ phase }) => phase.reads > 0, { ...counted('reads', 'reads'), priority: 'low' }),
    ...ifAny(({ phase }) => phase.reads_failed > 0, { ...counted('reads failed', 'reads_failed'), wrapAt: 6, priority: 'high' }),
  ];
  const notes = [
    ...compared.notes().map((note) => note.replace(/^Cluster:/, 'Cluster at the start:')),
    ...(lines.some(({ phase, outage }) => phase.failed > 0 || outage !== undefined)
      ? ['A write counts in the phase in which it was due.']
      : []),
    ...(lines.some(({ outage }) => outage?.ended_in === null) ? [OPEN_NOTE] : []),
    ...remarks,
  ];
  const workloads = new Set(compared.sweeps.map((sweep) => `${amountText(sweep)}, ${paceText(sweep.workload)}`));
  const name = compared.loads.length === 1 ? ` of ${compared.loads[0]?.name}` : '';
  return { title: `Phases${name}${workloads.size === 1 ? `: ${[...workloads]}` : ''}`, table: tableOf(columns, lines, notes) };
}

export function outageText(outage: Outage | undefined): string | null {
  return outage === undefined ? null : `${outage.ended_in === null ? OPEN_MARK : ''}${ms(outage.ms)}`;
}
