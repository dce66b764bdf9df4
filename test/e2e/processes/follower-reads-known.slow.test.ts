/** Set-ups whose stale share or lag is known in advance. A recount of the raw data cannot find a biased experiment, but these can. */
import { test } from 'vitest';
import { expectKnownResults, onlyReads } from '../follower-reads.ts';

const HALF_READS = { read_share: 0.5, read_from: 'n3' };
const PUT = { put: { key: 'key0', value: 1 } };

test('stale reads and lag follow from the delays', () =>
  expectKnownResults({ followers: 2, quorum: 2, store: 'memory', delay: 20 }, [
    {
      derivation: 'every follower has a write before its acknowledgement, and gets it after 20 ms',
      steps: [{ load: { ...HALF_READS, writes: 100, keys: 1 } }],
      stale: [0, 0],
      lagMs: [20, 300],
    },
    {
      derivation: 'each of three rare writes takes 80 ms to a follower',
      steps: [{ network: { delay: 80 } }, { load: { rate: 5, writes: 3 } }],
      lagMs: [80, 200],
    },
    {
      derivation: 'half of the intervals of 100 ms begin with a write, which n3 lacks for 80 ms: 40 %',
      steps: [{ quorum: 0, load: { ...HALF_READS, rate: 10, duration: '5s', keys: 1 } }],
      stale: [10, 70],
      needsSchedule: true,
    },
    {
      derivation: 'n3 lacks the last 20 requests, of which each writes the key with a chance of 5 %: 1 - 0.95^20 = 64 %',
      steps: [{ network: { delay: 200 } }, { load: { ...HALF_READS, rate: 100, duration: '3s', keys: 10 } }],
      stale: [45, 80],
      needsSchedule: true,
    },
    {
      derivation: 'a write takes 2 s to a follower, even if its load has ended',
      steps: [{ network: { delay: 2000 } }, { load: { writes: 1 } }],
      lagMs: [2_000, 2_200],
    },
  ]));

test('the stale share of a follower that is cut off is the share of its outdated keys', () =>
  expectKnownResults({ followers: 2, quorum: 1, store: 'memory', delay: 20 }, [
    {
      derivation: 'n3 still has the only key, which was deleted',
      steps: [{ put: { ...PUT.put, quorum: 2 } }, { partition: 'n3' }, { del: { key: 'key0' } }, onlyReads('n3', 1)],
      stale: [100, 100],
    },
    { derivation: 'n2 has confirmed the delete', steps: [onlyReads('n2', 1)], stale: [0, 0] },
    {
      derivation: '200 writes reach 2 % of 10,000 keys',
      steps: [{ load: { writes: 200, keys: 10_000, concurrency: 50 } }, onlyReads('n3', 10_000, { duration: '1s' })],
      stale: [0, 5],
    },
    {
      derivation: '100 writes reach 1 - 0.99^100 = 63 % of 100 keys',
      steps: [{ load: { writes: 100, keys: 100, concurrency: 50 } }, onlyReads('n3', 100, { duration: '500ms' })],
      stale: [46, 81],
    },
  ]));

test('a new leader does not make a follower fresh that is cut off', () =>
  expectKnownResults({ followers: 3, quorum: 2, store: 'sqlite', delay: 20 }, [
    {
      derivation: 'n4 lacks the only key, before and after a restart of the leader',
      steps: [{ partition: 'n4' }, PUT, { ...onlyReads('n4', 1, { rate: 20, duration: '1s' }), during: [{ at: '200ms', restart: 'n1' }] }],
      stale: [100, 100],
    },
    { derivation: 'a safe promotion keeps the key that n4 lacks', steps: [{ promote: 'n2' }, onlyReads('n4', 1)], stale: [100, 100] },
    {
      derivation: 'the new leader never reaches n4, which lacks a write from before a load of 1 s',
      steps: [PUT, { load: { rate: 10, writes: 11, keys: 1 } }],
      lagMs: [1_000, 1_800],
    },
  ]));

test('a lost write makes no read stale', () =>
  expectKnownResults({ followers: 2, quorum: 0, store: 'memory', delay: 20 }, [
    {
      derivation: 'only the dead leader had the key',
      steps: [{ partition: 'n1' }, PUT, { kill: 'n1' }, { promote: { node: 'n2', force: true } }, onlyReads('n2', 1)],
      stale: [0, 0],
    },
  ]));
