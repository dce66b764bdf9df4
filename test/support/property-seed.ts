/** Lets property tests try the same cases each time. `KVCTL_TEST_SEED=7 npm test` tries others; a failure prints the seed that it needs. */

import * as fc from 'fast-check';
import { FIRST_SEED } from './seeds.ts';

fc.configureGlobal({ seed: FIRST_SEED });
