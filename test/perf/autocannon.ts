/** The load generator of the benchmarks, which is installed at its first use. */
import { createRequire } from 'node:module';
import type Autocannon from 'autocannon';
import { installTools } from '../../tools/install.ts';

export const autocannon: typeof Autocannon = createRequire(installTools('load'))('autocannon');
