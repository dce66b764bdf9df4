/** Reads the raw data of a run, and computes the figures of its loads. Of summary.json it uses only recorded times. It shares no code with kvctl. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DrawnScenario, WrittenLoad } from './draw.ts';

/** A read has the same members. */
export interface Write {
  readonly row: string;
  readonly op: 'put' | 'get';
  readonly index: number;
  readonly node: string;
  readonly key: string;
  readonly ok: boolean;
  readonly error: string | null;
  readonly version: string | null;
  readonly isStale?: boolean;
  readonly isUnjudged?: true;
  readonly acks: number | null;
  readonly floorMs: number | null;
  /** Since the load began. */
  readonly intendedMs: number;
  readonly startMs: number;
  readonly endMs: number;
}

/** An action or a failover. Its times count from the beginning of the load. */
export interface Event {
  readonly kind: string;
  readonly text: string;
  readonly nodes: readonly string[];
  readonly beganMs: number;
  readonly doneMs: number;
}

export interface Lag {
  readonly row: string;
  readonly node: string;
  readonly atMs: number;
  readonly lagMs: number | null;
  readonly isBound?: true;
  readonly pollMs?: number;
}

interface Traced {
  readonly need: number;
  readonly admittedAtMs: number;
  readonly followers: Record<string, { readonly delayMs: number; readonly sentMs: number | null; readonly ackedMs: number | null }>;
}

export interface RawLoad extends WrittenLoad {
  readonly beganMs: number;
  /** The writes and the reads, in the order of their file. */
  readonly requests: readonly Write[];
  readonly writes: readonly Write[];
  readonly reads: readonly Write[];
  readonly lag: readonly Lag[];
  /** All events of its step, also those after the last response. */
  readonly events: readonly Event[];
  /** The quorum and the delays with which the last leader replicated each write, by version. */
  readonly traced: ReadonlyMap<string, Traced>;
}

export interface RawRun extends Omit<DrawnScenario, 'loads'> {
  readonly loads: readonly RawLoad[];
  /** Each promoted node with the followers from which it took writes, like `n3,n2`. */
  readonly gatherings: readonly string[];
  readonly staleReads: readonly { readonly row: string; readonly afterMs: number; readonly isStale: boolean | null }[];
}

interface Recorded {
  readonly marks: readonly { kind: string; text: string; nodes: string[]; at_ms: number; began_ms?: number; gathered_from?: string[] }[];
  readonly steps: readonly { step: string; ended_ms: number }[];
  readonly sweeps: readonly { results: readonly { row: string; began_ms: number }[] }[];
}

export function readRawRun(folder: string, scenario: DrawnScenario): RawRun {
  const linesOf = <Line>(file: string): Line[] => {
    const text = existsSync(join(folder, file)) ? readFileSync(join(folder, file), 'utf8') : '';
    return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as Line]));
  };
  const { marks, steps, sweeps }: Recorded = JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8'));
  const beginnings = new Map(sweeps.flatMap(({ results }) => results.map(({ row, began_ms: ms }) => [row, ms] as const)));
  const [samples, trace] = [linesOf<Write>('samples.ndjson'), linesOf<Traced & { row: string; version: string }>('trace.ndjson')];
  const loads = scenario.loads.map((load): RawLoad => {
    const isOwn = ({ row }: { readonly row: string }): boolean => row.replace(/ from=.*/, '') === load.name;
    const beganMs = beginnings.get(load.name) ?? beginnings.get(`${load.name} from=0s`) ?? Number.NaN;
    const endedMs = steps.find(({ step }) => step === load.name)?.ended_ms ?? Number.NaN;
    const requests = samples.filter(isOwn).map((write) => {
      const shift = (beginnings.get(write.row) ?? Number.NaN) - beganMs;
      return { ...write, intendedMs: write.intendedMs + shift, startMs: write.startMs + shift, endMs: write.endMs + shift };
    });
    const events = marks
      .filter(({ at_ms: at }) => at >= beganMs && at <= endedMs)
      .map(({ kind, text, nodes, at_ms: at, began_ms: began = at }) => ({
        kind,
        text: text.replace(/\d+ → |, as before/, ''),
        nodes,
        beganMs: began - beganMs,
        doneMs: at - beganMs,
      }));
    events.sort((a, b) => a.beganMs - b.beganMs);
    const { put: writes = [], get: reads = [] } = Object.groupBy(requests, ({ op }) => op);
    const traced = new Map(trace.filter(isOwn).map((write) => [write.version, write]));
    return { ...load, beganMs, requests, writes, reads, events, traced, lag: linesOf<Lag>('lag.ndjson').filter(isOwn) };
  });
  const gatherings = marks.flatMap(({ nodes, gathered_from: sources }) => (sources === undefined ? [] : `${[...nodes, ...sources]}`));
  return { ...scenario, loads, gatherings, staleReads: linesOf('stale-reads.ndjson') };
}

export function isFault({ kind }: Event): boolean {
  return ['kill', 'pause', 'partition', 'slow-disk'].includes(kind);
}

export function failuresIn(writes: readonly Write[]): number {
  return writes.filter(({ ok }) => !ok).length;
}

function latenciesOf(writes: readonly Write[]): number[] {
  return writes.flatMap(({ ok, endMs, intendedMs }) => (ok ? [endMs - intendedMs] : [])).sort((a, b) => a - b);
}

/** NaN without a successful write. */
export function meanOf(writes: readonly Write[]): number {
  const latencies = latenciesOf(writes);
  return latencies.reduce((sum, ms) => sum + ms, 0) / latencies.length;
}

export function percentileOf(writes: readonly Write[], p: number): number {
  const latencies = latenciesOf(writes);
  return latencies[Math.ceil((p * latencies.length) / 100) - 1] ?? Number.NaN;
}

export function endOf(requests: readonly Write[]): number {
  return requests.reduce((last, { endMs }) => Math.max(last, endMs), 0);
}

export function throughputOf(load: RawLoad): number {
  return (1000 * (load.writes.length - failuresIn(load.writes))) / endOf(load.requests);
}

/** Counts the acknowledged writes whose numbers a later leader has used again, so that it cannot have had them. */
export function provenLosses({ writes }: RawLoad): number {
  const versions = writes.flatMap(({ ok, version }) =>
    ok && version !== null ? [version.split('.').map(Number) as [number, number]] : [],
  );
  return versions.filter(([epoch, seq]) => versions.some(([later, other]) => later > epoch && other <= seq)).length;
}

export interface Silence {
  readonly fromMs: number;
  readonly toMs: number;
  readonly isOpen: boolean;
}

/** Returns each time between two successes, from the moment at which a write was wanted. */
export function silencesOf(load: RawLoad): Silence[] {
  const successes = load.writes.flatMap(({ ok, endMs }) => (ok ? [endMs] : [])).sort((a, b) => a - b);
  return [0, ...successes].flatMap((afterMs, index) => {
    const wantedMs = load.writes.reduce(
      (first, { endMs, intendedMs }) => (endMs > afterMs ? Math.min(first, intendedMs) : first),
      Infinity,
    );
    const toMs = successes[index];
    return wantedMs === Infinity
      ? []
      : [{ fromMs: Math.max(afterMs, wantedMs), toMs: toMs ?? endOf(load.writes), isOpen: toMs === undefined }];
  });
}
