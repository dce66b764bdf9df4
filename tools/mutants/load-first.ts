/** Loads the modules with mistakes before the first test. Otherwise their constants would count as covered only by the test that happens to load them. */
import { join } from 'node:path';
import { inject } from 'vitest';
import { packageRoot } from '../../bin/entry.mjs';
import { PROGRAMS } from '../../bin/programs.mjs';

/** Programs would start, and the modules of the page need a document. */
const NOT_LOADED = [...Object.values(PROGRAMS), 'extensions/pages/browser/'];
const modules = `${process.env['KVCTL_TEST_DRAWN_FILES']}`
  .split(',')
  .filter((file) => !NOT_LOADED.some((path) => file.startsWith(`src/${path}`)));
if (inject('mode' as never) === 'dry-run') for (const file of modules) await import(join(packageRoot, file));
