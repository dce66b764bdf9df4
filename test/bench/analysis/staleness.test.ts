import { expect, test } from 'vitest';
import { type AcknowledgedWrite, ReadJudge } from '../../../src/bench/analysis/staleness.ts';
import { leaderChanges } from '../../../src/bench/analysis/timeline.ts';
import { type LeaderRows, type SurvivalEvidence, withLosses } from '../../../src/bench/analysis/write-survival.ts';
import { WrittenKeys } from '../../../src/bench/testbeds/cluster/written-keys.ts';
import { versionOf } from '../../../src/cluster/model/key-verdict.ts';

const WRITE: AcknowledgedWrite = { key: 'a', version: versionOf('1.5'), quorum: 1, acknowledgedMs: 10, node: 'n1' };
const READ = { key: 'a', version: '1.4', startMs: 20, endMs: 21 };

const leaderWith = (version: string): LeaderRows => new Map([['a', { version: versionOf(version), isDeleted: false }]]);
const promotionsAt = (...times: number[]) => times.map((atMs) => ({ atMs, leader: 'n2' }));

test.each([
  { when: 'it returns an older version', kind: 'stale' },
  { when: 'it finds no value', read: { version: null }, kind: 'stale' },
  { when: 'it returns the written version', read: { version: '1.5' }, kind: 'fresh' },
  { when: 'it returns a newer version', read: { version: '1.10' }, kind: 'fresh' },
  { when: 'it was sent before the acknowledgement', read: { startMs: 9 }, kind: 'fresh' },
  { when: 'the write is of another key', write: { key: 'b' }, kind: 'fresh' },
  { when: 'it returns a deleted value', write: { mayLeaveNoValue: true }, kind: 'stale' },
  { when: 'it finds no value after a delete', write: { mayLeaveNoValue: true }, read: { version: null }, kind: 'fresh' },
])('a read is $kind if $when', ({ write, read, kind }) => {
  expect(new ReadJudge([{ ...WRITE, ...write }]).judge({ ...READ, ...read }).kind).toBe(kind);
});

test('a read is stale since the first acknowledgement that it missed, in whatever order the versions came', () => {
  const writes = ['1.3', '1.6', '1.4', '1.5', '1.7'].map((version, index) => ({
    ...WRITE,
    version: versionOf(version),
    acknowledgedMs: index,
  }));
  expect(new ReadJudge(writes).judge(READ)).toEqual({ kind: 'stale', sinceMs: 1 });
});

test.each<{ when: string; kind: string; write?: Partial<AcknowledgedWrite> } & Partial<SurvivalEvidence>>([
  { when: 'the new leader has the write', rows: leaderWith('1.5'), doQuorumsProtect: false, kind: 'stale' },
  { when: 'its quorum protected the write', kind: 'stale' },
  { when: 'the write had quorum 0', write: { quorum: 0 }, kind: 'unjudged' },
  { when: 'the promotion was forced', doQuorumsProtect: false, kind: 'unjudged' },
  { when: 'the write is lost', rows: leaderWith('1.4'), kind: 'fresh' },
  { when: 'the write was lost after the read', rows: leaderWith('1.4'), changes: promotionsAt(30), kind: 'stale' },
  { when: 'the write was lost before or after the read', rows: leaderWith('1.4'), changes: promotionsAt(15, 30), kind: 'unjudged' },
  { when: 'the old leader acknowledged a lost write meanwhile', rows: leaderWith('1.4'), changes: promotionsAt(5), kind: 'fresh' },
  { when: 'the new leader acknowledged the write', write: { node: 'n2', quorum: 0 }, changes: promotionsAt(5), kind: 'stale' },
])('with a promotion, a read that misses a write is $kind if $when', ({ write, kind, ...evidence }) => {
  const overwritten: SurvivalEvidence = { changes: promotionsAt(15), rows: leaderWith('2.9'), replaced: new Set(), doQuorumsProtect: true };
  const writes = withLosses([{ ...WRITE, ...write }], { ...overwritten, ...evidence });
  expect(new ReadJudge(writes).judge(READ).kind).toBe(kind);
});

test('after a failed delete, a read without a value is fresh, and one with an old value is still stale', () => {
  const keys = new WrittenKeys();
  keys.addPut(WRITE);
  keys.addFailedDelete('a');
  const judge = new ReadJudge(keys.list());
  expect([null, '1.4', '1.5'].map((version) => judge.judge({ ...READ, version }).kind)).toEqual(['fresh', 'stale', 'fresh']);
});

test.each([
  { doneMs: 15, kind: 'unjudged' },
  { doneMs: 8, kind: 'stale' },
])('a read that misses a write of 10 ms is $kind if the leader restarted until $doneMs ms', ({ doneMs, kind }) => {
  const changes = leaderChanges([{ kind: 'restart', text: '', nodes: ['n1'], began_ms: 5, at_ms: doneMs, until_ms: null }], 0, 'n1');
  const writes = withLosses([{ ...WRITE, quorum: 0 }], { changes, rows: leaderWith('2.9'), replaced: new Set(), doQuorumsProtect: true });
  expect(new ReadJudge(writes).judge(READ).kind).toBe(kind);
});

test.each([
  { dumps: [null], kind: 'unjudged' },
  { dumps: [null, '1.5'], kind: 'stale' },
  { dumps: ['1.4', null, '1.4'], kind: 'unjudged' },
])('after the dumps $dumps of the leader, a read of an old version is $kind', ({ dumps, kind }) => {
  const keys = new WrittenKeys();
  keys.addPut(WRITE);
  for (const version of dumps) keys.keepSurvivors(version === null ? null : leaderWith(version));
  expect(new ReadJudge(keys.list()).judge({ ...READ, version: '1.3' }).kind).toBe(kind);
});
