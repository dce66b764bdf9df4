import { join } from 'node:path';
import { packageRoot } from '#entry';

/** The page of `kvctl playground`, as one file. build.ts writes it. */
export const PLAYGROUND_FILE = join(packageRoot, 'docs', 'playground.html');
