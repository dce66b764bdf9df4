/** Holds each cell of a scenario's tables against the raw data and the file. It shares no code with kvctl. */

import { isLagBound, peakOf, staleAmong, staleMark } from './check-followers.ts';
import { unsharedParts } from './check-labels.ts';
import {
  type Event,
  endOf,
  failuresIn,
  isFault,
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

/** Marks the line of a phase. */
const INDENT = '> ';
export const OUTAGE = 'no write acknowledged';

export interface PrintedTable {
  readonly title: string;
  readonly rows: readonly Row[];
}

/** Removes the marks of unreliable values, whose causes are not in the raw data. test/bench/report/marks.test.ts checks them. */
export function withoutDoubts(text: string): string {
  return text.replace(/ \(\?\)|(?<=[\w*%])\?/g, '');
}

/** Returns the first table below each heading of summary.md. */
export function tablesOf(markdown: string): PrintedTable[] {
  return markdown.split(/^###? /m).flatMap((section) => {
    const cellsOf = (line: string): string[] =>
      withoutDoubts(line.slice(2, -2).replaceAll('\\', '')).replace('&emsp;', INDENT).split(' | ');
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
  const phaseAt = (ms: number): number => starts.findLastIndex(({ fromMs }, index) => index === 0 || ms + 0.001 >= fromMs);
  const phaseOf = ({ ok, intendedMs, startMs }: Write): number =>
    starts.findLastIndex(
      ({ events }, index) => index <= phaseAt(intendedMs) && !(ok && events.some((event) => isFault(event) && startMs < event.doneMs)),
    );
  return starts.map((phase, index) => {
    const isOwn = (request: Write): boolean => phaseOf(request) === index;
    const lag = load.lag.filter(({ atMs }) => phaseAt(atMs) === index);
    return { ...phase, writes: load.writes.filter(isOwn), reads: load.reads.filter(isOwn), lag };
  });
}

/** Accepts a text like `≥3.1 s, n4` or `3.1 s (n4, down)`. */
export function isPeak(text: string, lag: readonly Lag[]): boolean {
  const [, bound, figure = '', node] = /^(≥)?(.*?)(?:(?:, | \()(n\d)(?:, (?:down|paused|cut off)\))?)?$/.exec(text) ?? [];
  const isOfNode = node === undefined || peakOf(lag.filter((each) => each.node === node)) === peakOf(lag);
  return isFigure(figure, peakOf(lag)) && isOfNode && (text === '-' || (bound !== undefined) === isLagBound(lag));
}

export function hasPhases(load: RawLoad): boolean {
  return phasesOf(load).length > 1;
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
export function mustReport(load: RawLoad): Silence[] {
  if (!hasPhases(load)) return [];
  const outages = longestFirst(load).filter((silence) => isOutage(load, silence));
  const byEnd = Map.groupBy(outages, ({ toMs, isOpen }) => isOpen || phasesOf(load).findLastIndex(({ fromMs }) => fromMs <= toMs));
  return [...byEnd.values()].flatMap((alike) => alike.slice(0, 1));
}

function labelsOf({ step, quorum, delay, concurrency, down, keys, readFrom }: RawLoad): Cells {
  return {
    keys,
    'read fraction': readFrom === undefined ? 0 : 0.5,
    load: step,
    quorum,
    'delay ms': delay,
    concurrency: concurrency ?? Number.NaN,
    'rate/s': concurrency === undefined ? 20 : Number.NaN,
    'place of the reads': readFrom ?? 'leader',
    'nodes down': down.join(' and ') || '-',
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

function latencyCells(load: RawLoad, run: RawRun): Cells {
  const { concurrency } = load;
  return {
    ...labelsOf(load),
    ...countedCells(load, load, run),
    // An open loop does not count the wait for the last responses.
    'writes/s': concurrency === undefined ? (cell) => Number(cell) >= throughputOf(load) - 0.1 && Number(cell) <= 20.5 : throughputOf(load),
    'requests/s': (1000 * (load.requests.length - failuresIn(load.requests))) / endOf(load.requests),
  };
}

function eventsUntil(load: RawLoad, phase: number): Event[] {
  const past = phasesOf(load).slice(0, phase + 1);
  return past.flatMap(({ events }) => events);
}

function downIn(load: RawLoad, phase: number): string[] {
  const down = new Set(load.down);
  for (const { kind, nodes } of eventsUntil(load, phase))
    for (const node of nodes) {
      if (kind === 'kill' || kind === 'pause') down.add(node);
      if (kind === 'restart' || kind === 'resume') down.delete(node);
    }
  return [...down].sort();
}

function countedCells({ writes, reads, lag }: Pick<RawPhase, 'writes' | 'reads' | 'lag'>, load: RawLoad, run: RawRun): Cells {
  const staleShare = (100 * staleAmong(reads, load, run)) / (reads.length - failuresIn(reads));
  return {
    writes: writes.length,
    failed: failuresIn(writes),
    mean: meanOf(writes),
    median: percentileOf(writes, 50),
    p95: percentileOf(writes, 95),
    p99: percentileOf(writes, 99),
    reads: reads.length,
    'failed reads': failuresIn(reads),
    'read mean': meanOf(reads),
    'stale reads': (cell) => isFigure(cell.slice(staleMark(reads).length).replace(' %', ''), staleShare),
    'max lag': (cell) => isPeak(cell, lag),
    'lag of': (cell) => cell === '-' || peakOf(lag.filter(({ node }) => node === cell)) === peakOf(lag),
    'write outage': (cell) =>
      ['-', 'continues'].includes(cell) ||
      (cell === 'to the end' && failuresIn(load.writes) === load.writes.length) ||
      cell.split(', ').every((length) => silencesOf(load).some((each) => isLength(length, each))),
  };
}

/** Accepts a text like `2.9 s`. An outage that did not end has no length. */
export function isLength(text: string, { fromMs, toMs, isOpen }: Silence): boolean {
  return isOpen ? text === 'to the end' : isFigure(text, toMs - fromMs);
}

function isLostCell(cell: string, load: RawLoad): boolean {
  return Number(cell === '-' ? 0 : cell.replace(/at least |≥/, '')) >= provenLosses(load);
}

/** The columns in which only a whole load has a value. */
const OF_WHOLE_LOAD = { 'writes/s': '', 'requests/s': '', 'read mean': '', lost: '' };
const NO_LATENCIES = { mean: '-', median: '-', p95: '-', p99: '-', 'read mean': '-', 'max lag': '-', 'lag of': '-' };

function wholeLoadCells(load: RawLoad, run: RawRun): Cells {
  return { ...latencyCells(load, run), lost: (cell) => isLostCell(cell, load) };
}

/** The line above the phases of a load. A split load has no latencies there. */
function totalCells(load: RawLoad, run: RawRun): Cells {
  const isSplit = new Set(load.requests.map(({ row }) => row)).size > 1;
  // Each segment of an open loop counts its own wait for late responses, so only the planned rate is a certain bound.
  const ofSplit = {
    ...NO_LATENCIES,
    quorum: '',
    ...(load.concurrency === undefined && { 'writes/s': (cell: string) => Number(cell) <= 20.5 }),
  };
  return { ...wholeLoadCells(load, run), ...(isSplit && ofSplit), 'nodes down': '', 'done s': '', leader: '' };
}

function phaseCells(load: RawLoad, run: RawRun): Cells[] {
  return phasesOf(load).map((phase, index): Cells => {
    const past = eventsUntil(load, index);
    const blanks = Object.fromEntries(Object.keys(labelsOf(load)).map((heading) => [heading, '']));
    const labels = { ...blanks, load: index === 0 ? `${INDENT}at first` : (cell: string) => namesPhase(cell, phase) };
    return {
      ...labels,
      ...countedCells(phase, load, run),
      ...OF_WHOLE_LOAD,
      'done s': index === 0 ? '' : Math.max(...phase.events.map(({ doneMs }) => doneMs)) / 1000,
      quorum: Number(past.findLast(({ kind }) => kind === 'quorum')?.text.split(' ')[1] ?? load.quorum),
      leader: past.findLast(({ kind }) => kind === 'promote' || kind === 'takeover')?.nodes[0] ?? 'n1',
      'nodes down': downIn(load, index).join(' and ') || '-',
    };
  });
}

/** Accepts a text like `+0.5 s kill n3 + quorum 1`, which may be cut, or `+0.5 to 0.8 s kill n3`. */
function namesPhase(cell: string, { fromMs, events }: RawPhase): boolean {
  const [, time = '', done, named = ''] = /^> \+([\d.]+)(?: to ([\d.]+))? s (.*)/.exec(cell) ?? [];
  if (done !== undefined && Number(done) <= Number(time)) return false;
  const text = [...new Set(events.map((event) => event.text))].join(' + ');
  return isFigure(time, fromMs / 1000) && (named.endsWith('…') ? text.startsWith(named.slice(0, -1)) : named === text);
}

/** The first table has the loads in the order of the file. A sweep has one line for each row, and an increase unless it has actions. */
function firstTableCells(run: RawRun): Cells[] {
  return run.loads.flatMap((load, index): Cells[] => {
    const ofSweep = run.loads.filter(({ sweep }) => sweep === load.sweep);
    if (ofSweep.length === 1 && hasPhases(load))
      return [totalCells(load, run), ...phaseCells(load, run)].map((line) => ({ ...line, increase: '' }));
    const above = run.loads[index - 1];
    const isCompared = above?.sweep === load.sweep && load.during.length === 0;
    const increaseMs = meanOf(load.writes) - meanOf(above?.writes ?? []);
    const isIncrease = (cell: string): boolean =>
      isFigure(cell.replace(increaseMs > 0 ? /^\+/ : /^−/, '').replace('~', ''), Math.abs(increaseMs));
    return [{ ...wholeLoadCells(load, run), increase: isCompared ? isIncrease : '' }];
  });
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
        'max lag': (cell) => reads[0]?.row !== load.name || isPeak(cell, lag),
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
  const downBefore = earlier.flatMap((_, index) => downIn(load, index));
  return {
    ...labelsOf(load),
    writes: isFirst ? load.writes.length : '',
    failed: isFirst ? failuresIn(load.writes) : '',
    lost: (cell) => (isFirst ? isLostCell(cell, load) : cell === ''),
    [OUTAGE]: (cell) => cell === '-' || silence !== undefined,
    'already down': (cell) => cell === '-' || cell.split(' ').every((id) => downBefore.includes(id)),
    events: (silence && eventsIn(load, silence).join('; ')) || '-',
  };
}

function staleCells({ staleReads }: RawRun, quorum: number): Cells {
  const reads = staleReads.filter(({ row, isStale }) => row === `stale-reads quorum=${quorum}` && isStale !== null);
  const stale = reads.filter(({ isStale }) => isStale).length;
  const share = (cell: string): boolean => isFigure(cell.replace(' %', ''), (100 * stale) / reads.length);
  return { quorum, reads: reads.length, stale, share, model: (cell) => Number.parseFloat(cell) <= 100 };
}

export function firstTableOf(tables: readonly PrintedTable[]): PrintedTable {
  return tables.find(({ title }) => title.startsWith('Latency in ms')) ?? { title: 'no table of loads', rows: [] };
}

/** Also checks that no load, phase, long outage or quorum of stale reads is missing. The parity tables have their own test. */
export function checkTables(run: RawRun, tables: readonly PrintedTable[]): string[] {
  const titled = (start: string): PrintedTable => tables.find(({ title }) => title.startsWith(start)) ?? { title: start, rows: [] };
  const first = firstTableOf(tables);
  const phased = run.loads.filter(hasPhases);
  const phases = phased.flatMap((load) => [totalCells(load, run), ...phaseCells(load, run)]);
  const staleLines = run.staleQuorums.map((quorum) => staleCells(run, quorum));
  return [
    ...unsharedParts(first.title.split(': ')[1] ?? '', run.loads, run),
    ...checkLines(first, firstTableCells(run)),
    ...checkLines(titled('Phases'), phases),
    ...checkLines(titled('Stale reads:'), staleLines),
    ...checkOutages(titled('Outages'), phased),
    ...checkReads(run, titled('Reads by node').rows),
  ];
}

function checkLines({ title, rows }: PrintedTable, lines: readonly Cells[]): string[] {
  if (rows.length !== lines.length) return [`${title} has ${rows.length} lines, and not ${lines.length}`];
  return rows.flatMap((row, index) => {
    const wrong = Object.keys(row).filter((heading) => !isCell(row[heading], lines[index]?.[heading]));
    return wrong.map((heading) => `${title}: ${heading} (${lines[index]?.[heading]}) of ${JSON.stringify(row)}`);
  });
}

function checkOutages(table: PrintedTable, phased: readonly RawLoad[]): string[] {
  const rowsOf = (load: RawLoad): Row[] => table.rows.filter((row) => loadOf(row, phased) === load);
  const lines = phased.flatMap((load) => rowsOf(load).map((row, index) => outageCells(load, index === 0, row)));
  const missing = phased.flatMap((load) => {
    const listed = rowsOf(load).map((row) => silenceOf(load, row[OUTAGE])?.fromMs);
    const unlisted = mustReport(load).filter(({ fromMs }) => !listed.includes(fromMs));
    return unlisted.map(({ fromMs }) => `no table has the outage of ${load.name} from ${fromMs} ms`);
  });
  return [...checkLines(table, lines), ...missing];
}
