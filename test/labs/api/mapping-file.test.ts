import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { mappingText, parseMapping } from '../../../src/labs/api/mapping-file.ts';
import { expectPlay, wordsOf } from '../../support/play.ts';

const MINE = `# My own store.
write:
  method: POST
  path: /store
  query: { op: set, k: "{key}" }
  body: ["{value}"]
  ok: { status: 201, body: null }
read:
  method: GET
  path: /store/{key}
  ok: { status: 200, body: ["{value}"] }
remove: { method: DELETE, path: /store, query: { k: "{key}" }, ok: { status: 204, body: null } }
`;

test('a mapping file says how a store is called, and what --print-mapping prints can be read back', () => {
  for (const text of [MINE, mappingText(parse(MINE))]) expect(parseMapping(text)).toEqual({ ok: true, value: parse(MINE) });
});

test('mappings.txt', async () => {
  await expectPlay('test/labs/plays/mappings.txt', async (input) => {
    const [good = '', bad = ''] = wordsOf(input);
    const parsed = parseMapping(good === 'all' ? bad : MINE.replace(good, bad));
    return parsed.ok ? parsed.value.read.path : parsed.message;
  });
});
