import { test } from 'vitest';
import { expectReadQuorums } from '../../../../e2e/read-quorum.ts';
import { requireEngine } from '../../../../support/require.ts';

test.for(['postgres', 'redis'] as const)(
  'on %s, a read quorum hides a follower that lags, and one node never goes back in time',
  (engine, context) => {
    requireEngine(context, engine);
    return expectReadQuorums(engine);
  },
);
