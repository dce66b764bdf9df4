import { test } from 'vitest';
import { expectReadQuorums } from '../read-quorum.ts';

test.for(['sqlite', 'memory'])('on %s, a read quorum hides a follower that lags, and one node never goes back in time', (store) =>
  expectReadQuorums(store),
);
