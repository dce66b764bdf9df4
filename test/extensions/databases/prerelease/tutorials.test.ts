/** test/extensions/databases/e2e/databases/tutorials.slow.test.ts has MariaDB. */
import { describe, test } from 'vitest';
import { requireEngine } from '../../../support/require.ts';
import { followTutorial, TUTORIALS } from '../e2e/databases/tutorials.ts';

describe.each(['postgres', 'redis', 'etcd'] as const)('%s', (engine) => {
  test.for(TUTORIALS)('the status and its advice are true after each step of %s', (page, context) => {
    requireEngine(context, engine);
    return followTutorial(engine, page);
  });
});
