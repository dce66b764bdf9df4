import { test } from 'vitest';
import { requireDocker } from '../../support/require.ts';
import { expectWritesOnTheirWayLost } from '../frozen-crash.ts';
import { expectSafeQuorum } from '../safe-quorum.ts';

test('in containers, each row of a sweep meets the crash of `after`', { timeout: 900_000 }, (context) => {
  requireDocker(context);
  return expectSafeQuorum(['--target', 'compose']);
});

test('in containers, a crash loses the writes that were on their way', { timeout: 900_000 }, (context) => {
  requireDocker(context);
  return expectWritesOnTheirWayLost({ options: ['--target', 'compose'] });
});
