/** Loads the modules with mistakes before the first test. Otherwise their constants would count as covered only by the test that happens to load them. */
import { join } from 'node:path';
import { inject } from 'vitest';
import { packageRoot } from '#entry';
import { PROGRAMS } from '../../bin/programs.mjs';

const programs = [...Object.values(PROGRAMS), 'pages/browser/main'].map((program) => `src/${program}.ts`);
const modules = `${process.env['KVCTL_DRAWN_FILES']}`.split(',').filter((file) => !programs.includes(file));
if (inject('mode' as never) === 'dry-run') for (const file of modules) await import(join(packageRoot, file));
