import { Readable } from 'node:stream';
import { execa } from 'execa';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { EntryReader } from '../../../src/cli/write/read-entries.ts';
import { toCsv } from '../../../src/lib/csv.ts';
import type { KvctlError } from '../../../src/lib/errors.ts';
import { damagedText } from '../../support/damaged-text.ts';

interface Read {
  readonly entries: readonly (readonly [string, unknown])[];
  readonly remarks: readonly string[];
}

async function read(content: string | Buffer, { isString = false, pieceBytes = 65_536 } = {}): Promise<Read> {
  const bytes = Buffer.from(content);
  const pieces = Array.from({ length: Math.ceil(bytes.length / pieceBytes) }, (_, i) =>
    bytes.subarray(i * pieceBytes, (i + 1) * pieceBytes),
  );
  const reader = new EntryReader(isString);
  const entries: [string, unknown][] = [];
  for await (const { key, valueText } of reader.read(Readable.from(pieces))) entries.push([key, JSON.parse(valueText)]);
  return { entries, remarks: reader.remarks };
}

const TWO = [
  { key: 'a', value: 'x' },
  { key: 'b', value: 'é' },
];
const LINES = TWO.map((entry) => `${JSON.stringify(entry)}\n`).join('');
const ETCD_HEADER = '"header":{"cluster_id":12345678901234567890,"revision":3}';
const ETCD_PAIR = '{"key":"YQ==","create_revision":2,"mod_revision":2,"version":1,"value":"eA=="}';
const DUMP_HEADER = '{"node":"n1","lineage":"l","epoch":1,"head":"1.3","watermark":"1.3","count":2,"digest":"0"}\n';

test.each<[string, string | Buffer]>([
  ['lines', LINES],
  ['an array', JSON.stringify(TWO)],
  ['an indented array', JSON.stringify(TWO, null, '\t')],
  ['a list of kvctl', JSON.stringify({ schema_version: 1, items: TWO, next: null }, null, 2)],
  ['a dump', DUMP_HEADER + LINES],
  ['UTF-16', Buffer.from(`\ufeff${LINES}`, 'utf16le')],
  ['CSV', 'key,value,version\na,x,1.1\nb,é,1.2\n'],
  ['CSV with a space after each comma', 'key, value\na, x\nb, "é"\n'],
  ['CSV of a spreadsheet', '\ufeff"Value";Key;\r\nx;a;\r\né;b;\r\n;;\r\n'],
  ['CSV with a line of spaces', 'key,value\na,x\n  \nb,é\n'],
  ['the output of etcdctl', `{${ETCD_HEADER},"kvs":[${ETCD_PAIR},{"key":"Yg==","mod_revision":3,"value":"w6k="}],"count":2}`],
  ['values in base64', '{"key":"a","value":"eA==","base64":true}\n{"key":"b","value":"é","base64":false}'],
])('%s gives its keys and values', async (_, content) => {
  expect(await read(content, { pieceBytes: 3 })).toEqual({ entries: TWO.map(({ key, value }) => [key, value]), remarks: [] });
});

test.each<[string, readonly unknown[], readonly (string | RegExp)[]]>([
  ['{"key":"t","value":"b25l","base64":true,"expiration_ttl":30}', ['one'], ['ignored field: "expiration_ttl"']],
  ['[{"key":"t","flags":0,"value":"Nw=="}]', ['Nw=='], ['ignored field: "flags"', /export of Consul, its values are base64/]],
  ['[{"key":"t","value":"aGVsbG8="}]', ['aGVsbG8='], [/^all values look like base64/]],
  ['key,value\na,aGVsbG8=\nb,John', ['aGVsbG8=', 'John'], []],
  ['key,value\na,relationship', ['relationship'], []],
  [`[${ETCD_PAIR}]`, ['eA=='], [/^ignored fields/, /give the whole output of `etcdctl/, /^all values look like base64/]],
  [`{${ETCD_HEADER},"kvs":[${ETCD_PAIR},{"key":"Yg=="}],"more":true}`, ['x', ''], [/^the list is not complete: its field "more"/]],
  [`{${ETCD_HEADER}}`, [], []],
  ['```csv\nkey,value\nt,x\n```', ['x'], [/^skipped 1 line/]],
  ['key,value,ttl\nt,x,5', ['x'], ['ignored field: "ttl"']],
  ['{"items":[{"key":"t","value":null}],"next":"t"}', [null], [/^the list is not complete/]],
  [`${DUMP_HEADER}${LINES}{"key":"c","version":"1.3"}`, ['x', 'é'], ['ignored 1 deleted key of the dump']],
  [
    'key,value\na,12\nb,007\nc,1.10\nd,12345678901234567890\ne,null',
    [12, '007', '1.10', '12345678901234567890', 'null'],
    [/^CSV has no types: 1 value /],
  ],
])('what is not stored of %j is named', async (content, values, remarks) => {
  const result = await read(content);
  expect(result.entries.map(([, value]) => value)).toEqual(values);
  expect(result.remarks).toEqual(remarks.map((remark) => expect.stringMatching(remark)));
});

test('--string keeps the cells of CSV as strings, and is refused for JSON', async () => {
  expect(await read('key,value\na,12', { isString: true })).toEqual({ entries: [['a', '12']], remarks: [] });
  await expect(read(LINES, { isString: true })).rejects.toThrow('--string is only for CSV');
});

test.each<[string, string | Buffer]>([
  ['the file is not valid UTF-8: save or convert it as UTF-8', Buffer.from([0x7b, 0xe9, 0x7d])],
  ['entry 1: expected the fields "key" and "value", got {"a":1}', '{"a":1}'],
  ['entry 1: expected the fields "key" and "value", got {"id":12345678901234567890}', '{"id":12345678901234567890}'],
  ['no key has a value: export them without `--keys-only`', `{${ETCD_HEADER},"kvs":[{"key":"YQ=="}]}`],
  ['entry 3: "key": expected a string, got 7', `${LINES}{"key":7,"value":1}`],
  ['entry 1: "value": expected base64, got "a b"', '{"key":"a","value":"a b","base64":true}'],
  ['entry 1: the decoded value is not text in UTF-8, so it can only be stored encoded', '{"key":"a","value":"/w==","base64":true}'],
  ['line 1: the list is never closed, so the end of the file may be missing', `[${LINES}`],
  ['the dump has 1 value, but its first line announces 2', `${DUMP_HEADER}{"key":"a","value":1}`],
  ['expected JSON like {"key": "a", "value": 1}, or CSV with the columns key and value, got "a=1"', 'a=1'],
  ['entry 1: the row has 3 cells, but the header has 2', 'key,value\na,1,5'],
  ['line 2 is the header, but the lines above it look like entries: move the header to the top, or delete them', 'a,1\nkey,value\nz,2'],
  ['the header has the column value twice', 'key,value,value\na,1,5'],
])('a file is refused: %s', async (message, content) => {
  await expect(read(content)).rejects.toMatchObject({ code: 'usage', message });
});

test('any strings come back from every format', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a1,;"\\\n\r\t {[é'), maxLength: 8 });
  await fc.assert(
    fc.asyncProperty(fc.array(fc.record({ key: text.map((key) => `k${key}`), value: text })), async (entries) => {
      const expected = { entries: entries.map(({ key, value }) => [key, value]), remarks: [] };
      expect(await read(JSON.stringify(entries, null, 1))).toEqual(expected);
      expect(await read(toCsv(entries), { isString: true })).toEqual(expected);
    }),
  );
});

test('an unknown field is always named', async () => {
  await fc.assert(
    fc.asyncProperty(fc.oneof(fc.constant('__proto__'), fc.stringMatching(/^z\w{0,8}$/)), fc.boolean(), async (name, isCsv) => {
      const { remarks } = await read(isCsv ? `key,${name},value\na,1,x` : `{"key":"a","${name}":1,"value":"x"}`);
      expect(remarks).toEqual([`ignored field: "${name}"`]);
    }),
  );
});

test('a damaged or long file ends with entries or with a short message', async () => {
  await fc.assert(
    fc.asyncProperty(damagedText([LINES, JSON.stringify(TWO, null, 1), DUMP_HEADER + LINES, toCsv(TWO)], 20_000), async (text) => {
      await read(text).catch((error: KvctlError) => {
        expect(error).toMatchObject({ code: 'usage', message: expect.stringMatching(/^.{10,300}$/s) });
      });
    }),
  );
});

test('a row of CSV with a blank key is an entry, a row without any text is not, and an empty value is named', async () => {
  expect(await read('key,value\n" ",\n,\n')).toEqual({ entries: [[' ', '']], remarks: ['CSV has no null: 1 empty value became ""'] });
});

test('a space within a quoted name of a column does not trim the values', async () => {
  expect((await read('key,value,"x, y"\na,  b,c\n')).entries).toEqual([['a', '  b']]);
});

test.each([
  ['Stock report,', ',', '\n'],
  ['[Stock] of 5" disks', ';', '\r\n'],
  ['# Columns: id, key, value', ',', '\r'],
  ['# Columns are id, key, value', ',', '\n'],
  ['[2026-01-09] Stock, all shops', ',', '\n'],
  ['sep=:', ':', '\r\n'],
  ['#TYPE System.Management.Automation.PSCustomObject', ',', '\r\n'],
])('the line %j above the header is skipped and named', async (line, delimiter, end) => {
  const text = [line, '', `"Key"${delimiter}"Value"`, `#a${delimiter}é`].join(end);
  const expected = { entries: [['#a', 'é']], remarks: [`skipped 1 line above the header: ${JSON.stringify(line)}`] };
  for (const content of [text, Buffer.from(`\ufeff${text}`, 'utf16le')]) expect(await read(content)).toEqual(expected);
});

test('lines of many megabytes are read completely', async () => {
  const value = 'é1'.repeat(3_000_000);
  const { entries } = await read(['a', 'b'].map((key) => JSON.stringify({ key, value })).join('\n'));
  expect(entries.map(([key, found]) => [key, found === value])).toEqual([
    ['a', true],
    ['b', true],
  ]);
});

test('an endless line is refused with a heap of 64 MB', async () => {
  const program = `import { EntryReader } from '${new URL('../../../src/cli/write/read-entries.ts', import.meta.url)}';
    async function* endless() { for (;;) yield Buffer.alloc(65536, 'x'); }
    await new EntryReader(false).read(endless()).next().catch((error) => console.log(error.message));`;
  expect((await execa(process.execPath, ['--max-old-space-size=64', '-e', program])).stdout).toContain('larger than 256 MiB');
});
