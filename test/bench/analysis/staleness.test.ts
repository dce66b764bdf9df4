import { expect, test } from 'vitest';
import { type AcknowledgedWrite, ReadJudge } from '../../../src/bench/analysis/followers/staleness.ts';
import { versionOf } from '../../../src/cluster/model/key-verdict.ts';
import { Story } from './writes/story.ts';

const WRITE: AcknowledgedWrite = { key: 'a', version: versionOf('1.5'), acknowledgedMs: 10 };
const READ = { key: 'a', version: '1.4', startMs: 20, endMs: 21 };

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

// The read lasts from 25 to 26 ms of the last step, and returns version 1.3.
test.each([
  ['the new leader has the write', 'put a 1.5, force, read 2 a=1.5', 'stale'],
  ['its quorum protected the write', 'safe a 1.5, promote, read 2 a=2.9', 'stale'],
  ['a lower quorum protected it', 'low a 1.5, promote, read 2 a=2.9', 'stale'],
  ['the write had quorum 0', 'put a 1.5, promote, read 2 a=2.9', 'unjudged'],
  ['the promotion was forced', 'safe a 1.5, force, read 2 a=2.9', 'unjudged'],
  ['another write with a quorum is lost', 'safe a 1.5, promote, safe b 1.6 n1, read 2 a=2.9', 'unjudged'],
  ['the write is lost', 'safe a 1.5, promote, read 2 a=1.4', 'fresh'],
  ['the write was lost after the read', 'safe a 1.5, quorum 1, kill, promote, read 2 a=1.4', 'stale'],
  ['the write was lost before or after the read', 'safe a 1.5, promote, kill, promote, read 3 a=1.4', 'unjudged'],
  ['the old leader acknowledged a lost write meanwhile', 'promote, safe a 1.5 n1, read 2 a=1.4', 'fresh'],
  ['the new leader acknowledged the write', 'promote, put a 2.5, read 2 a=2.9', 'stale'],
  ['the leader acknowledged it while it restarted', 'restart 15, put a 1.5, read 2 a=2.9', 'unjudged'],
  ['the leader acknowledged it after its restart', 'restart 8, put a 1.5, read 2 a=2.9', 'stale'],
  ['the write is of an earlier step', 'fill a 1.5, step l', 'stale'],
  ['no leader was read since it changed', 'put a 1.5, promote, unread, step l', 'unjudged'],
  ['a later reading has found the write', 'put a 1.5, promote, unread, peek 2 a=1.5, step l', 'stale'],
  ['the leader has only a version that may never have been acknowledged', 'put a 1.5, force, read 2 a=1.4, step l', 'unjudged'],
  ['an earlier step has lost the key', 'put a 1.5, force, read 2, step l', 'fresh'],
])('if %s, as in "%s", a read that misses the write is %s', (_, story, kind) => {
  const judge = new ReadJudge(new Story('sqlite', story).readable());
  expect(judge.judge({ key: 'a', version: '1.3', startMs: 25, endMs: 26 }).kind).toBe(kind);
});

test('after a failed delete, a read without a value is fresh, and one with an old value is still stale', () => {
  const judge = new ReadJudge(new Story('sqlite', 'put a 1.5, failed-del a, step l').readable());
  expect([null, '1.4', '1.5'].map((version) => judge.judge({ ...READ, version }).kind)).toEqual(['fresh', 'stale', 'fresh']);
});
