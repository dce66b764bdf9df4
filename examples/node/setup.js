// The test runner loads this file before each test file. The guard is in no hook, because `afterAll` runs even if `beforeAll` has failed.
import { requireKvctlCluster } from './guard.js';
import { primary } from './notes.js';

if (process.env.SINGLE_DATABASE !== '1') await requireKvctlCluster(primary);
