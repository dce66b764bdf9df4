/**
 * The history of the clients before judges that know nothing of this system: no version, no epoch, only who asked what when and was told what
 * (src/history, the zones of Gibbons and Korach, by values).
 *
 * Beside check-reads.ts, which believes versions: were those wrong in the same way as the answers, it would see nothing.
 */
import { formatEvent, type HistoryEvent } from '../../src/history/event.ts';
import { judgeHistory } from '../../src/history/judge.ts';
import { parseHistory } from '../../src/history/read.ts';
import { assert } from '../../src/lib/assert.ts';
import type { RegisterMistake, RegisterOp } from './check-reads.ts';

const NS_PER_MS = 1e6;

/**
 * The first contradiction that the judge finds, or null. What an operation wrote or saw is its `order`, so that no two writes of a key have
 * the same value; a delete is a write like any other then.
 */
export function askJudge(ops: readonly RegisterOp[]): RegisterMistake | null {
  // The zones know no cas. The search does, and may take long, so it judges only the keys that need it.
  const searched = new Set(ops.filter(({ replaces }) => replaces !== undefined).map(({ key }) => key));
  const [other = [], own = []] = [false, true].map((isSearched) => ops.filter(({ key }) => searched.has(key) === isSearched));
  return ask(other, 'zones') ?? ask(own, 'linearizability');
}

function ask(ops: readonly RegisterOp[], judge: 'zones' | 'linearizability'): RegisterMistake | null {
  if (!ops.some(({ f }) => f === 'read')) return null;
  const events = ops.flatMap(eventsOf).sort((a, b) => (a.time ?? 0) - (b.time ?? 0));
  const history = parseHistory(events.map((event) => formatEvent(event).trimEnd()));
  assert(history.ok, `a history of the simulator is one: ${history.ok ? '' : history.message}`);
  const { violations, verdict, why } = judgeHistory(history.value, { only: [judge] });
  const [violation] = violations;
  if (violation !== undefined) return { key: violation.key, message: violation.why };
  // A history without an acknowledged write can have a violation, but it cannot pass.
  const hasAcknowledgedWrite = events.some(({ type, f }) => type === 'ok' && f !== 'read');
  assert(verdict === 'ok' || !hasAcknowledgedWrite, `zones decide a history of unique values: ${why}`);
  return null;
}

function eventsOf({ id, f, key, order, replaces, startedAt, endedAt }: RegisterOp): HistoryEvent[] {
  const value = replaces === undefined ? order || null : [replaces || null, order];
  const common = { process: id, f: replaces === undefined ? f : 'cas', key } as const;
  const invoke: HistoryEvent = { ...common, time: startedAt * NS_PER_MS, type: 'invoke', ...(f === 'write' ? { value } : {}) };
  return endedAt === Number.POSITIVE_INFINITY ? [invoke] : [invoke, { ...common, time: endedAt * NS_PER_MS, type: 'ok', value }];
}
