import { expect, test } from 'vitest';
import { parityFromTrace } from '../../../src/bench/analysis/followers/trace-parity.ts';
import type { WriteTrace } from '../../../src/cluster/model/write-trace.ts';
import type { Sample } from '../../../src/store/client/sample.ts';

/** A write with absolute times: its admission, its acknowledgement to the client, and those of n2 and n3. */
type Write = readonly [key: string, admittedAt: number, acknowledgedAt: number | null, n2At: number | null, n3At: number | null];

function load(...writes: readonly Write[]): { samples: Sample[]; trace: WriteTrace[] } {
  const samples = writes.map(([key, startMs, endMs], index): Sample => {
    const outcome = endMs === null ? { ok: false, status: 503, error: 'quorum_not_met', version: null } : null;
    const times = { intendedMs: startMs, startMs, endMs: endMs ?? 5_000, acks: null, storeMs: null, quorumMs: null, floorMs: null };
    return {
      quorum: 1,
      index,
      phase: 'load',
      op: 'put',
      key,
      ...times,
      ok: true,
      status: 200,
      error: null,
      version: `1.${index + 1}`,
      ...outcome,
    };
  });
  const trace = writes.map(([, admittedAtMs, acknowledgedAt, n2At, n3At], index): WriteTrace => {
    const since = (at: number | null): number | null => (at === null ? null : at - admittedAtMs);
    const followers = { n2: { delayMs: 0, sentMs: 0, ackedMs: since(n2At) }, n3: { delayMs: 0, sentMs: 0, ackedMs: since(n3At) } };
    return { version: `1.${index + 1}`, admittedAtMs, acknowledgedMs: since(acknowledgedAt), need: 1, storedMs: 0, followers };
  });
  return { samples, trace };
}

function parityOf(...writes: readonly Write[]) {
  const { samples, trace } = load(...writes);
  const found = parityFromTrace(samples, trace);
  return (
    found && {
      keys: found.keys,
      inSyncAfterMs: found.inSyncAfterMs,
      lacked: Object.fromEntries([...found.lacked].map(([id, keys]) => [id, keys.map(({ key }) => key)])),
    }
  );
}

test('a follower lacks the keys whose newest write it acknowledges after the last acknowledgement of the load', () => {
  expect(parityOf(['a', 0, 10, 10, 90], ['b', 5, 50, 70, 50])).toEqual({ keys: 2, lacked: { n2: ['b'], n3: ['a'] }, inSyncAfterMs: 40 });
});

test('an older write that arrives late does not count if the follower has a newer one of the same key', () => {
  expect(parityOf(['a', 0, 10, 10, 900], ['a', 20, 30, 30, 30])).toEqual({ keys: 1, lacked: { n2: [], n3: [] }, inSyncAfterMs: 0 });
});

test('the newest write of a key is the one with the highest version, and not the one that was acknowledged last', () => {
  expect(parityOf(['a', 0, 80, 80, 80], ['a', 1, 10, 10, 95])?.lacked).toEqual({ n2: [], n3: ['a'] });
});

test('acknowledgements of the same instant count as simultaneous despite rounding', () => {
  expect(0.3 + (0.9 - 0.3)).toBeGreaterThan(0.1 + (0.9 - 0.1));
  expect(parityOf(['a', 0.3, 0.5, 0.5, 0.9], ['b', 0.1, 0.9, 0.9, 0.9])).toMatchObject({ lacked: { n3: [] }, inSyncAfterMs: 0 });
});

test('a follower that never acknowledges a write is never in sync, and failed writes do not count', () => {
  expect(parityOf(['a', 0, 10, 10, null], ['b', 5, null, null, null])).toEqual({
    keys: 1,
    lacked: { n2: [], n3: ['a'] },
    inSyncAfterMs: null,
  });
});

test('it names the version that a follower had instead', () => {
  const { samples, trace } = load(['a', 0, 10, 10, 10], ['a', 20, 30, 30, 60]);
  expect(parityFromTrace(samples, trace)?.lacked.get('n3')).toEqual([{ key: 'a', version: '1.2', followerVersion: '1.1' }]);
});

test('there is no result without an acknowledged write, or if the trace does not cover the newest write of every key', () => {
  expect(parityOf(['a', 0, null, null, null])).toBeNull();
  const { samples, trace } = load(['a', 0, 10, 10, 10], ['b', 20, 30, 30, 30], ['b', 40, 50, 50, 50]);
  expect(parityFromTrace(samples, trace.slice(1))).toBeNull();
  expect(parityFromTrace(samples, trace.toSpliced(1, 1))).not.toBeNull();
  const withoutTimes = trace.map(({ admittedAtMs: _, ...write }) => write);
  expect(parityFromTrace(samples, withoutTimes)).toBeNull();
});
