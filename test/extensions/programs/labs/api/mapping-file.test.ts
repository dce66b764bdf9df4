import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { mappingText, parseMapping } from '../../../../../src/extensions/programs/labs/api/mapping-file.ts';
import { damagedText } from '../../../../support/damaged-text.ts';
import { command, text } from '../../../../support/datadriven/command.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';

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

function resultOf(file: string): string {
  const parsed = parseMapping(file);
  return parsed.ok ? (parsed.value.read?.path ?? JSON.stringify(parsed.value)) : parsed.message;
}

goldenTests(import.meta, () => ({
  commands: {
    replace: command({
      args: { old: text.refine((old) => MINE.includes(old), 'the file does not contain it'), replacement: text },
      run: ({ old, replacement }) => resultOf(MINE.replace(old, replacement)),
    }),
    parse: command({ args: { file: text }, run: ({ file }) => resultOf(file) }),
  },
}));

test('whole numbers and booleans in a query are text', () => {
  const parsed = parseMapping(MINE.replace('op: set', 'db: 0, sync: true'));
  expect(parsed).toMatchObject({ value: { write: { query: { db: '0', sync: 'true' } } } });
});

test('an unknown field is kept or named, wherever it is', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.constant('__proto__'), fc.stringMatching(/^z\w{0,8}$/)), fc.nat(4), (name, at) => {
      const data = parse(MINE);
      const places = [data, data.write, data.write.query, data.write.ok, data.remove];
      Object.defineProperty(places[at], name, { value: 'a', enumerable: true });
      const parsed = parseMapping(JSON.stringify(data));
      expect(parsed.ok ? JSON.stringify(parsed.value) : parsed.message).toContain(name);
    }),
  );
});

test('a damaged file ends with a mapping or with a message', async () => {
  await fc.assert(
    fc.property(damagedText([MINE], 5_000), (text) => {
      const parsed = parseMapping(text);
      if (parsed.ok) expect(parseMapping(mappingText(parsed.value))).toEqual(parsed);
      else expect(parsed.message).toMatch(/^line \d+: |^expected /);
    }),
  );
});

test('a placeholder in a header is refused, because it would be sent as it is', () => {
  expect(parseMapping(MINE.replace('  path: /store\n', '  path: /store\n  headers: { X-Key: "{key}" }\n'))).toEqual({
    ok: false,
    message: 'line 5: write.headers: {key} is not replaced in a header: use it in the path, the query or the body',
  });
});
