import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { makePage } from '../../../../src/extensions/pages/build.ts';
import { PLAYGROUND_FILE } from '../../../../src/extensions/pages/playground-file.ts';

test('docs/playground.html is what the sources make', async () => {
  const isNew = readFileSync(PLAYGROUND_FILE, 'utf8') === (await makePage());
  expect(isNew, '`npm run build:page` writes it').toBe(true);
});
