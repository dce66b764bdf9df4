/** Lets property tests try the same cases each time. `KVCTL_TEST_SEED=7 npm test` tries others; a failure prints the seed that it needs. */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['KVCTL_TEST_SEED'] ?? 1) });
