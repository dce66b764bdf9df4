import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readComposeFile } from '../../../../../src/extensions/programs/labs/compose/text.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { damagedText } from '../../../../support/damaged-text.ts';

const SAMPLE = `x-node: &node { build: ., environment: [ROLE=follower] }
services:
  leader:
    <<: *node
    ports: !override ["8000:8000"]
    command: >
      node server.js
  follower: *node # the same
`;

/** Returns the error of reading this text; null if there is none. */
function errorOf(text: string): unknown {
  using home = new Home();
  const file = join(home.path, 'compose.yaml');
  writeFileSync(file, text);
  try {
    readComposeFile(file);
    return null;
  } catch (error) {
    return error;
  }
}

test('a damaged or long Compose file gives a document or a usage error', async () => {
  expect(errorOf(SAMPLE)).toBeNull();
  await fc.assert(
    fc.property(damagedText([SAMPLE], 50_000), (text) => {
      const error = errorOf(text);
      if (error !== null) expect<unknown>(error).toMatchObject({ code: 'usage' });
    }),
  );
});

test('a Compose file with very many aliases is refused', () => {
  expect(errorOf(`a: &a []\nb: [${'*a,'.repeat(100_000)}]\n`)).toMatchObject({
    code: 'usage',
    message: expect.stringContaining('aliases'),
  });
});
