import { expect, test } from 'vitest';
import { outageOf, presentQuorum } from '../../../../src/extensions/databases/postgres/outage.ts';

test.each([
  ['', [], null],
  ['s1', ['s1'], null],
  ['s1', [], 'waits for s1, and none is connected'],
  ['s1, s2', ['s2'], null],
  ['ANY 2 (s1, s2, s3)', ['s1'], 'waits for 2 of s1, s2 and s3, and only s1 is connected'],
  ['any 2(s1,s2,s3)', ['s3', 's1'], null],
  ['FIRST 2 (s1, s2)', [], 'waits for 2 of s1 and s2, and none is connected'],
  ['2 (*)', ['s1'], 'waits for 2 standbys, and only s1 is connected'],
  ['*', [], 'waits for 1 standby, and none is connected'],
  ['ANY 3 (s1, s2, s3)', ['s1', 's2'], 'waits for 3 of s1, s2 and s3, and only s1 and s2 are connected'],
  ['first', [], 'waits for first, and none is connected'],
  ['"a, ""b"""', [], 'waits for a, "b", and none is connected'],
])('with synchronous_standby_names = %j and %j connected: %s', (setting, connected, finding) => {
  const found = outageOf(
    { names: setting, level: 'on', hasWaited: false },
    connected.map((name) => ({ name })),
  );
  expect(found?.replace(/^Commits hang now: the server (.*?)\. Start .*/, '$1') ?? null).toBe(finding);
});

test.each(['off', 'local'])('with synchronous_commit = %s no commit waits', (level) => {
  expect(outageOf({ names: 's1', level, hasWaited: true }, [])).toBeNull();
});

test.each([
  ['', 0],
  ['ANY 1 (*)', 1],
  ['any 2 (s2, s1, s3)', 2],
  ['ANY 1 (s1)', null],
  ['FIRST 1 (s1, s2)', null],
  ['*', null],
])('synchronous_standby_names = %j is the quorum %j of the standbys s1 and s2', (names, quorum) => {
  expect(presentQuorum({ names, level: 'on' }, [{ name: 's1' }, { name: 's2' }])).toBe(quorum);
  expect(presentQuorum({ names, level: 'local' }, [])).toBe(0);
});
