import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { makePage } from '../../../../src/extensions/pages/build.ts';
import { PLAYGROUND_FILE } from '../../../../src/extensions/pages/playground-file.ts';

test('docs/playground.html is what the sources make, and does not depend on the schema of a run', async () => {
  const page = await makePage();
  expect(page.includes('p999_latency_ms'), 'with the schema of summary.json, each new metric would change the page').toBe(false);
  const isNew = readFileSync(PLAYGROUND_FILE, 'utf8') === page;
  expect(isNew, '`npm run build:page` writes it').toBe(true);
});
