import { test } from 'vitest';
import { requireDocker } from '../../support/require.ts';
import { expectSafeQuorum } from '../safe-quorum.ts';

test('in containers, each row of a sweep meets the crash of `after`', { timeout: 900_000 }, (context) => {
  requireDocker(context);
  return expectSafeQuorum(['--target', 'compose']);
});
