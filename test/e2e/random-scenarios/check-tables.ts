/** Holds each cell of a scenario's tables against the raw data and the file. It shares no code with kvctl. */

import { isLagBound, peakOf, staleAmong, staleMark } from './check-followers.ts';
import { unsharedParts } from './check-labels.ts';
import {
  type Event,
  endOf,
  failuresIn,
  type Lag,
  meanOf,
  percentileOf,
  provenLosses,
  type RawLoad,
  type RawRun,
  type Silence,
  silencesOf,
  throughputOf,
  type Write,
} from './raw-run.ts';

type Row = Readonly<Record<string, string>>;
/** A number is compared as far as it is printed, and NaN is `-`. A function accepts a cell. */
type Cells = Readonly<Record<string, string | number | ((cell: string) => boolean)>>;

export const OUTAGE = 'no write acknowledged';

export interface PrintedTable {
  readonly title: string;
  readonly rows: readonly Row[];
}

/** Returns the tables of `-o md`, or of the beginning of summary.md. */
export function tablesOf(markdown: string): PrintedTable[] {
  return markdown.split(/^## /m).flatMap((section) => {
    const cellsOf = (line: string): string[] => line.slice(2, -2).replaceAll('\\', '').split(' | ');
    const [headings = [], , ...rows] = (/(?:^\|.*\n)+/m.exec(section)?.[0] ?? '').trim().split('\n').map(cellsOf);
    const title = section.slice(0, section.indexOf('\n'));
    return rows.length === 0
      ? []
      : [{ title, rows: rows.map((cells) => Object.fromEntries(headings.map((heading, i) => [heading, cells[i] ?? '']))) }];
  });
}

/** Returns whether a text like `2.31 s`, `40.0 ms` or `18?` is this number, in ms if it is a time. */
export function isFigure(text: string, value: number): boolean {
  const [, digits, decimals = '', unit] = /^(\d+(?:\.(\d+))?)(?: (m?s))?[*?]*$/.exec(text) ?? [];
  const scale = unit === 's' ? 1000 : 1;
  return Number.isNaN(value) ? text === '-' : Math.abs(Number(digits) * scale - value) <= 0.501 * scale * 10 ** -decimals.length + 0.001;
}

interface RawPhase {
  readonly events: readonly Event[];
  readonly fromMs: number;
  readonly writes: readonly Write[];
  readonly reads: readonly Write[];
  readonly lag: readonly Lag[];
}

/** Actions of the same planned time begin one phase. */
export function phasesOf(load: RawLoad): RawPhase[] {
  const starts: { events: Event[]; fromMs: number }[] = [{ events: [], fromMs: 0 }];
  for (const event of load.events.filter(({ beganMs }) => beganMs <= endOf(load.requests))) {
    const last = starts.at(-1) as (typeof starts)[number];
    if (starts.length > 1 && event.beganMs === last.fromMs) last.events.push(event);
    else starts.push({ events: [event], fromMs: event.beganMs });
  }
  return starts.map((phase, index) => {
    const has = (ms: number): boolean =>
      (index === 0 || ms + 0.001 >= phase.fromMs) && ms + 0.001 < (starts[index + 1]?.fromMs ?? Infinity);
    const isDue = ({ intendedMs }: Write): boolean => has(intendedMs);
    return { ...phase, writes: load.writes.filter(isDue), reads: load.reads.filter(isDue), lag: load.lag.filter(({ atMs }) => has(atMs)) };
  });
}

/** Accepts a text like `≥3.1 s, n4`. */
export function isPeak(text: string, lag: readonly Lag[]): boolean {
  const [, bound, figure = '', node] = /^(≥)?(.*?)(?:, (n\d))?$/.exec(text) ?? [];
  const isOfNode = node === undefined || peakOf(lag.filter((each) => each.node === node)) === peakOf(lag);
  return isFigure(figure, peakOf(lag)) && isOfNode && (text === '-' || (bound !== undefined) === isLagBound(lag));
}

export function hasPhases(load: RawLoad): boolean {
  return phasesOf(load).length > 1;
}

/** Returns the indexes of the phases that a cell like `kill n3 + quorum 1` can name. */
function phaseNamed(load: RawLoad, cell: string): number[] {
  const textsOf = ({ events }: RawPhase): string => `${[...new Set(events.map(({ text }) => text))].sort()}` || 'start';
  return phasesOf(load).flatMap((phase, index) => (textsOf(phase) === `${cell.split(' + ').sort()}` ? [index] : []));
}

/** Returns the events that were not yet done when the newest write was due that succeeded before the silence. */
function eventsIn(load: RawLoad, { fromMs, toMs }: Silence): string[] {
  const servedMs = Math.max(0, ...load.writes.filter(({ ok, endMs }) => ok && endMs <= fromMs).map(({ intendedMs }) => intendedMs));
  const phases = phasesOf(load).filter((phase) => phase.fromMs <= toMs && phase.events.some(({ doneMs }) => doneMs >= servedMs));
  return phases.flatMap(({ events }) => [...new Set(events.map(({ text }) => text))]);
}

/** Returns the longest outage that a cell like `1.0 to 2.2 s` or `1.0 s to the end` can name. */
export function silenceOf(load: RawLoad, cell = ''): Silence | undefined {
  const [from = '', to] = cell.match(/\d+\.\d/g) ?? [];
  const isEnd = ({ toMs, isOpen }: Silence): boolean => (to === undefined ? isOpen : !isOpen && isFigure(to, toMs / 1000));
  return longestFirst(load).find((silence) => isFigure(from, silence.fromMs / 1000) && isEnd(silence) && isOutage(load, silence));
}

function longestFirst(load: RawLoad): Silence[] {
  return silencesOf(load).sort((a, b) => b.toMs - b.fromMs - (a.toMs - a.fromMs));
}

/** The manual's definition of an outage. */
function isOutage(load: RawLoad, silence: Silence): boolean {
  const { fromMs, toMs, isOpen } = silence;
  const within = load.writes.filter(({ intendedMs, endMs }) => intendedMs >= fromMs && endMs <= toMs);
  if (within.some(({ ok }) => !ok) && (isOpen || within.some(({ ok }) => ok))) return true;
  const medianMs = percentileOf(load.writes, 50);
  const isOverdue = ({ intendedMs, endMs, floorMs }: Write): boolean =>
    endMs > fromMs && toMs - Math.max(fromMs, intendedMs + (floorMs ?? medianMs)) >= 500;
  return load.writes.some(isOverdue) && eventsIn(load, silence).length > 0;
}

/** Returns the longest outage that ended in each phase, and the outage that did not end. */
function mustReport(load: RawLoad): Silence[] {
  if (!hasPhases(load)) return [];
  const outages = longestFirst(load).filter((silence) => isOutage(load, silence));
  const byEnd = Map.groupBy(outages, ({ toMs, isOpen }) => isOpen || phasesOf(load).findLastIndex(({ fromMs }) => fromMs <= toMs));
  return [...byEnd.values()].flatMap((alike) => alike.slice(0, 1));
}

function labelsOf({ step, quorum, delay, concurrency, down, keys, readFrom }: RawLoad): Cells {
  return {
    keys,
    'read share': readFrom === undefined ? 0 : 0.5,
    load: step,
    quorum,
    'delay ms': delay,
    concurrency: concurrency ?? Number.NaN,
    faults: down.length === 0 ? 'none' : `${down} down`,
  };
}

/** Returns the load that the labels of a row name, if they name only one of these. */
export function loadOf(row: Row, candidates: readonly RawLoad[]): RawLoad | undefined {
  const named = candidates.filter((load) =>
    Object.entries(labelsOf(load)).every(([heading, value]) => !(heading in row) || isCell(row[heading], value)),
  );
  return named.length === 1 ? named[0] : undefined;
}

function isCell(cell: string | undefined, wanted: Cells[string] | undefined): boolean {
  if (cell === undefined || wanted === undefined) return false;
  if (typeof wanted === 'function') return wanted(cell);
  return typeof wanted === 'number' ? isFigure(cell, wanted) : cell === wanted;
}

function latencyCells(load: RawLoad, { followers }: RawRun): Cells {
  const { writes, quorum, down, concurrency } = load;
  return {
    ...labelsOf(load),
    failed: failuresIn(writes),
    mean: meanOf(writes),
    median: percentileOf(writes, 50),
    p95: percentileOf(writes, 95),
    p99: percentileOf(writes, 99),
    // An open loop does not count the wait for the last responses.
    'writes/s': concurrency === undefined ? (cell) => Number(cell) >= throughputOf(load) - 0.1 && Number(cell) <= 20.5 : throughputOf(load),
    ...(load.events.length === 0 && { copies: Number.isNaN(meanOf(writes)) ? '-' : quorum + 1 }),
    'followers that may be down': Math.max(0, followers - down.length - quorum),
  };
}

function phaseCells(load: RawLoad, index: number): Cells {
  const phases = phasesOf(load);
  const { fromMs = Number.NaN, writes = [], events = [] } = phases[index] ?? {};
  const past = phases.slice(0, index + 1).flatMap(({ events }) => events);
  const down = new Set(load.down);
  for (const { kind, nodes } of past)
    for (const node of nodes) {
      if (kind === 'kill' || kind === 'pause') down.add(node);
      if (kind === 'restart' || kind === 'resume') down.delete(node);
    }
  const quorum = Number(past.findLast(({ kind }) => kind === 'quorum')?.text.split(' ')[1] ?? load.quorum);
  return {
    ...labelsOf(load),
    'from s': fromMs / 1000,
    after: (cell) => phaseNamed(load, cell).includes(index),
    'done s': index === 0 ? '-' : Math.max(...events.map(({ doneMs }) => doneMs)) / 1000,
    'quorum in force': quorum,
    leader: past.findLast(({ kind }) => kind === 'promote' || kind === 'takeover')?.nodes[0] ?? 'n1',
    down: [...down].sort().join(' ') || '-',
    writes: writes.length,
    failed: failuresIn(writes),
    'mean ms': meanOf(writes),
    'p95 ms': percentileOf(writes, 95),
  };
}

function followerCells(load: RawLoad, index: number, run: RawRun): Cells {
  const { reads = [], lag = [] } = phasesOf(load)[index] ?? {};
  return {
    'most lag': (cell) => isPeak(cell, lag),
    reads: reads.length,
    'reads failed': failuresIn(reads),
    stale: (cell) => isFigure(cell.slice(staleMark(reads).length), staleAmong(reads, load, run)),
  };
}

/** The table has a line for each row and node that got reads, in their order. */
function checkReads(run: RawRun, rows: readonly Row[]): string[] {
  const lines = run.loads.flatMap((load) => {
    const byRow = [...Map.groupBy(load.reads, ({ row }) => row).values()];
    const byNode = byRow.flatMap((own) => [...Map.groupBy(own, ({ node }) => node)].sort());
    return byNode.map(([node, reads]): Cells => {
      const share = (100 * staleAmong(reads, load, run)) / (reads.length - failuresIn(reads));
      const lag = load.lag.filter((each) => each.node === node);
      return {
        node,
        reads: reads.length,
        failed: failuresIn(reads),
        mean: meanOf(reads),
        median: percentileOf(reads, 50),
        p95: percentileOf(reads, 95),
        p99: percentileOf(reads, 99),
        'p99.9': percentileOf(reads, 99.9),
        stale: (cell) => isFigure(cell.slice(staleMark(reads).length).replace(' %', ''), share),
        'most lag': (cell) => reads[0]?.row !== load.name || isPeak(cell, lag),
      };
    });
  });
  if (rows.length !== lines.length) return [`the table of reads has ${rows.length} lines, and not ${lines.length}`];
  return rows.flatMap((row, index) => {
    const [, ...headings] = Object.keys(row);
    const wrong = headings.filter((heading) => !isCell(row[heading], lines[index]?.[heading]));
    return wrong.map((heading) => `Reads: ${heading} of ${JSON.stringify(row)}`);
  });
}

function outageCells(load: RawLoad, isFirst: boolean, row: Row): Cells {
  const silence = silenceOf(load, row[OUTAGE]);
  const earlier = phasesOf(load).filter(({ fromMs }) => silence !== undefined && fromMs <= silence.fromMs);
  const downBefore = earlier.flatMap((_, index) => `${phaseCells(load, index)['down']}`.split(' '));
  return {
    ...labelsOf(load),
    writes: isFirst ? load.writes.length : '',
    failed: isFirst ? failuresIn(load.writes) : '',
    lost: (cell) => (isFirst ? Number(cell === '-' ? 0 : cell.replace('at least ', '')) >= provenLosses(load) : cell === ''),
    [OUTAGE]: (cell) => cell === '-' || silence !== undefined,
    'already down': (cell) => cell === '-' || cell.split(' ').every((id) => downBefore.includes(id)),
    events: (silence && eventsIn(load, silence).join('; ')) || '-',
  };
}

function staleCells({ staleReads }: RawRun, quorum: number): Cells {
  const reads = staleReads.filter(({ row, isStale }) => row === `stale-reads quorum=${quorum}` && isStale !== null);
  const stale = reads.filter(({ isStale }) => isStale).length;
  return { quorum, reads: reads.length, stale, 'share %': (100 * stale) / reads.length, 'model %': (cell) => Number(cell) <= 100 };
}

/** Also checks that no load, phase, long outage or quorum of stale reads is missing. The parity tables have their own test. */
export function checkTables(run: RawRun, tables: readonly PrintedTable[]): string[] {
  const problems = checkReads(run, tables.find(({ title }) => title.startsWith('Reads by node'))?.rows ?? []);
  const shown = new Set<RawLoad>();
  const outages = new Set<string>();
  for (const { title, rows } of tables.filter((table) => /^(Latency|Phases|Outages|Stale reads:)/.test(table.title))) {
    const candidates = run.loads.filter((load) => hasPhases(load) !== title.startsWith('Latency'));
    if (!title.startsWith('Stale')) problems.push(...unsharedParts(title.replace(/\)$/, '').split(': ')[1] ?? '', candidates, run));
    const lines = new Map<RawLoad, number>();
    for (const [index, row] of rows.entries()) {
      const load = loadOf(row, candidates);
      const line = load === undefined ? 0 : (lines.get(load) ?? 0);
      const cellsOf = (): Cells => {
        if (title.startsWith('Stale')) return staleCells(run, run.staleQuorums[index] ?? Number.NaN);
        if (load === undefined) return {};
        shown.add(load);
        lines.set(load, line + 1);
        if (row[OUTAGE] !== undefined) outages.add(`${load.name} ${silenceOf(load, row[OUTAGE])?.fromMs}`);
        if (title.startsWith('Phases')) return { ...phaseCells(load, line), ...followerCells(load, line, run) };
        return title.startsWith('Outages') ? outageCells(load, line === 0, row) : latencyCells(load, run);
      };
      const cells = cellsOf();
      const wrong = Object.keys(row).filter((heading) => !isCell(row[heading], cells[heading]));
      if (wrong.length > 0)
        problems.push(`${title}: ${wrong.map((heading) => `${heading} (${cells[heading]})`)} of ${JSON.stringify(row)}`);
    }
    for (const [load, count] of title.startsWith('Phases') ? lines : [])
      if (count !== phasesOf(load).length) problems.push(`${title} has ${count} phases of ${load.name}`);
    if (title.startsWith('Stale') && rows.length !== run.staleQuorums.length) problems.push(`${title} has ${rows.length} rows`);
  }
  for (const load of run.loads) {
    if (!shown.has(load)) problems.push(`no table has ${load.name}`);
    for (const { fromMs } of mustReport(load))
      if (!outages.has(`${load.name} ${fromMs}`)) problems.push(`no table has the outage of ${load.name} from ${fromMs} ms`);
  }
  return problems;
}
