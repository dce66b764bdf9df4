/** What the command line answers, as plays. */
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { packageRoot } from '#entry';
import { formatEvent } from '../../src/history/event.ts';
import { sharedHome } from '../e2e/home-per-test.ts';
import { expectStory } from './story.ts';

const home = sharedHome();

const FILES = {
  'large.ndjson': '',
  empty: '\n',
  'wrong.yaml': 'name: mine\nwhy: a test\nsteps:\n  - load: { writess: 5 }\n',
  'lesson.yaml': 'title: Mine\ncluster: followers=2\nsteps:\n  - { say: a, ask: b, answers: [1, 2], right: 3, look: c }\n',
  'cut.json': '[{}',
  'own.ndjson': '{}\n',
  'latin.ndjson': Buffer.from([0x7b, 0xe9, 0x7d]),
  'blind.ndjson': formatEvent({ process: 1, type: 'invoke', f: 'write', key: 'a', value: 1 }),
};
for (const [name, content] of Object.entries(FILES)) writeFileSync(join(home.path, name), content);
truncateSync(join(home.path, 'large.ndjson'), 2 ** 28 + 1);

/** The first command of each kind loads its modules. */
const LOADING_MS = 120_000;

test.each(['usage', 'leader', 'check-history'])('%s', { timeout: LOADING_MS }, async (name) => {
  await expectStory(`test/cli/plays/${name}.txt`, { home, places: { HISTORIES: join(packageRoot, 'test/history/testdata') } });
});
