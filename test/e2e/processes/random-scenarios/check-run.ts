/** Holds a run against its file, and its CSV files against its raw data. Each function returns what is wrong. It shares no code with kvctl. */

import { parse } from 'csv-parse/sync';
import { peakOf, staleAmong } from './check-followers.ts';
import { endOf, failuresIn, meanOf, percentileOf, provenLosses, type RawLoad, type RawRun, silencesOf, type Write } from './raw-run.ts';

/** Checks that every load began as written, and that each of its actions took place. */
export function checkExperiment({ loads }: RawRun): string[] {
  return loads.flatMap((load) => {
    const { name, quorum, delay, during, writes, events, traced, down } = load;
    const firstMs = Math.min(...events.map(({ beganMs }) => beganMs), ...during.map(({ at }) => msOf(at)));
    const early = writes.filter(({ endMs }) => endMs < firstMs);
    const [low = 0, high = low] = delay.includes(',') ? [10, 400] : delay.split('-').map(Number);
    const delays = early.flatMap(({ version }) => Object.values(traced.get(version ?? '')?.followers ?? {}).map(({ delayMs }) => delayMs));
    const canWrite = down.length === 0 || quorum < 3;
    const kinds = events.map(({ kind }) => kind);
    const missing = during
      .map((entry) => Object.keys(entry)[1] as string)
      .filter((kind) => kinds.splice(kinds.indexOf(kind) >>> 0, 1).length === 0);
    return [
      writes.length === 0 && 'has no writes',
      early.some(({ ok }) => ok !== canWrite) && 'did not begin with the written nodes',
      early.some(({ ok, acks }) => ok && (acks ?? 0) < quorum) && `did not begin at quorum ${quorum}`,
      early.some(({ version }) => (traced.get(version ?? '')?.need ?? quorum) !== quorum) && `did not begin at quorum ${quorum}`,
      delays.some((ms) => ms < low || ms > high) && `did not begin with delay ${delay}`,
      writes.some((write) => write.row !== name && msOf(write.row.replace(/.* from=/, '')) !== lastChangeBefore(load, write)) &&
        'has a write in the row of another time',
      missing.length > 0 && `lacks the effect of ${missing}`,
    ].flatMap((problem) => (problem ? [`${name} ${problem}`] : []));
  });
}

/** Returns the time in the file of the last change of the quorum or the network until the write was due. */
function lastChangeBefore({ during }: RawLoad, { intendedMs }: Write): number {
  const times = during.filter((entry) => 'quorum' in entry || 'network' in entry).map(({ at }) => msOf(at));
  return Math.max(0, ...times.filter((ms) => ms <= intendedMs + 0.001));
}

function msOf(time: string): number {
  return Number.parseFloat(time) * (time.endsWith('ms') ? 1 : 1000);
}

type CsvRow = Readonly<Record<string, string>>;

function isSame(cell: string | undefined, value: number): boolean {
  return Number.isNaN(value) ? cell === '' : cell !== '' && Math.abs(Number(cell) - value) < 0.002;
}

export function checkSummaryCsv(run: RawRun, text: string): string[] {
  const { loads, staleReads } = run;
  const rows: CsvRow[] = parse(text, { columns: true });
  const names = new Set(loads.flatMap(({ writes }) => writes.map(({ row }) => row)));
  const absent = [...names].filter((name) => !rows.some(({ row }) => row === name)).map((name) => `summary.csv lacks ${name}`);
  const wrong = rows.flatMap((row) => {
    const load = loads.find(({ name }) => name === row['row']?.replace(/ from=.*/, ''));
    const reads = staleReads.filter((read) => read.row === row['sweep'] && read.isStale !== null);
    const figures =
      load === undefined ? { reads: reads.length, stale: reads.filter(({ isStale }) => isStale).length } : figuresOf(load, row, run);
    const problems = Object.entries(figures).filter(([column, value]) => !isSame(row[column], value));
    return problems.map(([column, value]) => `summary.csv: ${column} of ${row['row']} is ${row[column]}, and not ${value}`);
  });
  return [...absent, ...wrong];
}

function figuresOf(load: RawLoad, row: CsvRow, run: RawRun): Record<string, number> {
  const writes = load.writes.filter((write) => write.row === row['row']);
  const reads = load.reads.filter((read) => read.row === row['row']);
  const isWhole = row['row'] === load.name;
  // The time after the last success does not count if the last write succeeded, and no action followed it.
  const last = load.writes.toSorted((a, b) => a.intendedMs - b.intendedMs).at(-1);
  const actions = load.events.filter(({ kind, beganMs }) => kind !== 'takeover' && beganMs <= endOf(load.writes));
  const endsWell = last?.ok && actions.every(({ beganMs }) => beganMs < last.intendedMs - 0.001);
  const silences = silencesOf(load).filter(({ isOpen }) => !isOpen || !endsWell);
  const longest = Math.max(...silences.map(({ fromMs, toMs }) => toMs - fromMs));
  const isForced = load.events.some(({ text }) => text.endsWith('by force'));
  return {
    requests: writes.length,
    successes: writes.length - failuresIn(writes),
    fails: failuresIn(writes),
    avg_latency_ms: meanOf(writes),
    median_latency_ms: percentileOf(writes, 50),
    p95_latency_ms: percentileOf(writes, 95),
    max_latency_ms: percentileOf(writes, 100),
    reads_stale: staleAmong(reads, load, run),
    ...(isWhole && { lag_max_ms: peakOf(load.lag) }),
    ...(isWhole && { quorum: load.quorum, gap_ms: failuresIn(writes) === writes.length ? Number.NaN : longest }),
    // Without a later write, the raw data cannot show a loss.
    ...(row['lost'] && { lost: isForced ? Math.max(provenLosses(load), Number(row['lost'])) : 0 }),
  };
}

/** A write that overlaps a change of the quorum may have either one. */
export function checkRequestsCsv({ loads }: RawRun, text: string): string[] {
  const rows: CsvRow[] = parse(text, { columns: true });
  const all = loads.flatMap((load) => load.requests.map((write) => ({ load, write })));
  if (rows.length !== all.length) return [`requests.csv has ${rows.length} requests, and not ${all.length}`];
  const wrong = all.filter(({ load, write }, index) => {
    const row = rows[index] as CsvRow;
    const isAmbiguous = load.events.some(
      ({ kind, beganMs, doneMs }) => kind === 'quorum' && write.startMs <= doneMs && write.endMs >= beganMs,
    );
    const changed = load.events.findLast(({ kind, doneMs }) => kind === 'quorum' && doneMs < write.startMs)?.text.split(' ')[1];
    const traced = write.op === 'put' ? load.traced.get(write.version ?? '') : undefined;
    const quorum = traced?.need ?? Number(changed ?? load.quorum);
    const isRight =
      row['row'] === write.row &&
      Object.values(row).at(-1) === write.node &&
      row['error'] === (write.error ?? '') &&
      isSame(row['started_ms'], load.beganMs + write.intendedMs) &&
      isSame(row['latency_ms'], meanOf([write])) &&
      (isAmbiguous || isSame(row['quorum'], quorum));
    return !isRight;
  });
  return wrong.slice(0, 1).map(({ write }) => `requests.csv is wrong for ${wrong.length} writes, first for ${JSON.stringify(write)}`);
}
