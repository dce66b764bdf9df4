import { Readable } from 'node:stream';
import { execa } from 'execa';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EntryReader, type ReadOptions } from '../../../src/cli/write/read-entries.ts';
import { toCsv } from '../../../src/lib/csv.ts';
import type { KvctlError } from '../../../src/lib/errors.ts';
import { damagedText } from '../../support/damaged-text.ts';

interface Read {
  readonly entries: readonly (readonly [string, unknown])[];
  readonly remarks: readonly string[];
}

async function read(
  content: string | Buffer,
  { pieceBytes = 65_536, ...options }: ReadOptions & { pieceBytes?: number } = {},
): Promise<Read> {
  const bytes = Buffer.from(content);
  const pieces = Array.from({ length: Math.ceil(bytes.length / pieceBytes) }, (_, i) =>
    bytes.subarray(i * pieceBytes, (i + 1) * pieceBytes),
  );
  const reader = new EntryReader('in', options);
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
const DUMP_HEADER = `{"node":"n1","lineage":"l","epoch":1,"head":"1.3","watermark":"1.3","count":2,"digest":"${'0'.repeat(32)}"}\n`;

test.each<[string, string | Buffer]>([
  ['lines', LINES],
  ['an array', JSON.stringify(TWO)],
  ['an indented array', JSON.stringify(TWO, null, '\t')],
  ['a list of kvctl', JSON.stringify({ schema_version: 1, items: TWO, next: null }, null, 2)],
  ['an object of keys and values', '{\n"a": "x",\n"b": "é"\n}\n'],
  ['a dump', DUMP_HEADER + LINES],
  ['UTF-16', Buffer.from(`\ufeff${LINES}`, 'utf16le')],
  ['CSV', 'key,value,version\na,x,1.1\nb,é,1.2\n'],
  ['CSV with a space after each comma', 'key, value\na, x\nb, "é"\n'],
  ['CSV of a spreadsheet', '\ufeff"Value";Key;\r\nx;a;\r\né;b;\r\n;;\r\n'],
  ['CSV with aligned columns', 'key  | value\na    | x\nb    | é\n'],
  ['CSV of NumPy', '# key,value\na,x\nb,é\n'],
  ['CSV of NumPy with tabs', '# key\tvalue\na\tx\nb\té\n'],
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
  ['#TYPE Pair`2[[String,Int32]]\r\n"Key","Value"\r\n"t","x"', ['x'], [/^skipped 1 line/]],
  ['# of items,key,value\r\n3,t,x\r\n4,u,y', ['x', 'y'], ['ignored field: "# of items"']],
  ['#Row No;key;value\r3;t;x', ['x'], ['ignored field: "#Row No"']],
  ['{"data":[{"id":1}]}', [[{ id: 1 }]], [/^the list "data" is stored as one value.*--key-field id$/s]],
  ['# key,value\nkey,value\nt,x', ['x'], [/^skipped 1 line/]],
  ['{"key1":"a","key2":"b"}', ['a', 'b'], []],
  ['key,value,"last\nchanged"\nt,x,5', ['x'], [/^ignored field: "last.nchanged"$/]],
  ['5" disks\r\n"a\r\n""b""\r\nc";key;"d\r\ne";value\r\n1;t;2;x', ['x'], [/^skipped 1 line/, /^ignored fields/]],
  ['{"schema_version":1,"node":"n1","items":[{"key":"t","value":1}]}', [1], ['ignored field: "node"']],
  ['{"items":[],"next":null}', [], []],
  ['{"items":[]}', [], []],
  ['{"kvs":[],"count":0}', [[], 0], [/^the empty list "kvs" is stored as a value/]],
  ['{"items":[],"shard":1}', [[], 1], [/^the empty list "items" is stored as a value/]],
  ['{"header":{"revision":3}}', [], []],
  ['{"items":[],"total":0}', [], ['ignored field: "total"']],
  ['{"items":[{"key":"t","value":1}],"theme":"dark","next":2}', [1], ['ignored field: "theme"', /^the list is not complete/]],
  ['{"kvs":[{"key":"t","value":1}],"items":[]}', [1], ['ignored field: "items"']],
  ['{"items":[],"shard":1}\n{"items":[{"key":"t","value":1}]}\n{"items":[],"shard":3}', [1], ['ignored field: "shard"']],
  [`{"header":{"revision":3},"kvs":[${ETCD_PAIR}],"took":1}`, ['x'], ['ignored field: "took"']],
  ['{"header":{"revision":3},"kvs":[]}', [], []],
  [`{"count":2,"digest":"0"}\n${LINES}`, ['x', 'é'], []],
  ['{"key":"t","value":1,"items":[{"key":"u","value":2}]}', [1], ['ignored field: "items"']],
  ['key,value,ttl\nt,x,5', ['x'], ['ignored field: "ttl"']],
  ['key;value\na;31,95\nb;x,y', ['31,95', 'x,y'], [/"31,95" were kept as text, because they have a comma: write numbers like 1480\.5$/]],
  ['key;value\na;1,234,567.50', ['1,234,567.50'], [/"1,234,567.50" were kept as text/]],
  ['key;value\na;1,2,3\nb;1.031,95', ['1,2,3', '1.031,95'], [/"1.031,95" were kept as text/]],
  ['{"items":[{"key":"t","value":null}],"next":"t"}', [null], [/^the list is not complete/]],
  [`${DUMP_HEADER}${LINES}{"key":"c","version":"1.3"}`, ['x', 'é'], ['ignored 1 deleted key of the dump']],
  [
    'key,value\na,12\nb,007\nc,1.10\nd,12345678901234567890\ne,null',
    [12, '007', '1.10', '12345678901234567890', 'null'],
    [/^CSV has no types: 1 value /, /"1.10" were kept as text/],
  ],
])('what is not stored of %j is named', async (content, values, remarks) => {
  const result = await read(content);
  expect(result.entries.map(([, value]) => value)).toEqual(values);
  expect(result.remarks).toEqual(remarks.map((remark) => expect.stringMatching(remark)));
});

test('--string keeps the cells of CSV as strings, and is refused for JSON', async () => {
  expect(await read('key,value\na,12', { string: true })).toEqual({ entries: [['a', '12']], remarks: [] });
  await expect(read(LINES, { string: true })).rejects.toThrow('--string is only for CSV');
});

test.each<[string, string | Buffer]>([
  [
    'line 1 is not valid UTF-8: name its encoding, for example with --encoding windows-1252, or save the file as UTF-8, in Excel as "CSV UTF-8"',
    Buffer.from([0x7b, 0xe9, 0x7d]),
  ],
  ['entry 3: expected the fields "key" and "value", got "a"', `${LINES}{"a":1}`],
  ['no key has a value: export them without `--keys-only`', `{${ETCD_HEADER},"kvs":[{"key":"YQ=="}]}`],
  ['entry 3: "key": expected a string, got 7', `${LINES}{"key":7,"value":1}`],
  ['entry 1: "value": expected base64, got "a b"', '{"key":"a","value":"a b","base64":true}'],
  ['entry 1: the decoded value is not text in UTF-8, so it can only be stored encoded', '{"key":"a","value":"/w==","base64":true}'],
  ['line 1: the list is never closed, so the end of the file may be missing', `[${LINES}`],
  ['the dump has 1 value, but its first line announces 2', `${DUMP_HEADER}{"key":"a","value":1}`],
  ['line 2: expected JSON like {"a": 1}, or CSV with a header like key,value, got "a=1"', '\na=1'],
  ['line 1: expected JSON like {"a": 1}, or CSV with a header like key,value, got "\\"Stock"', '"Stock\nkey,value\na,x'],
  ['line 4 has 1 cell, but the header has 2', '```csv\nkey,value\nt,x\n```'],
  ['line 6 has 3 cells, but the header has 2', 'Stock\r\n\r\nkey,value\r\na,"x\r\ny"\r\nb,1,5'],
  ['line 2 has 3 cells, but the header has 2', 'key,value\na,1,5'],
  ['line 2 is the header, but "a,1" in line 1 could be an entry: move the header to the top, or delete that line', 'a,1\nkey,value\nz,2'],
  ['line 3 repeats the header, as in files that were joined: delete that line', '\ufeffkey,value\na,1\n\ufeffkey,value\nb,2'],
  ['line 2 is the rule of a table, as in Markdown: delete that line', '| key | value |\n|---|:---:|\n| a | 1 |'],
  ['the header has the column value twice', 'key,value,value\na,1,5'],
])('a file is refused: %s', async (message, content) => {
  await expect(read(content)).rejects.toMatchObject({ code: 'usage', message });
});

test('any strings come back from every format', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a1,;"\\\n\r\t {[é'), maxLength: 8 });
  await fc.assert(
    fc.property(
      fc.uniqueArray(fc.record({ key: text.map((key) => `k${key}`), value: text }), { selector: ({ key }) => key }),
      async (entries) => {
        const expected = { entries: entries.map(({ key, value }) => [key, value]), remarks: [] };
        expect(await read(JSON.stringify(entries, null, 1))).toEqual(expected);
        expect(await read(toCsv(entries), { string: true })).toEqual(expected);
      },
    ),
  );
});

test('an unknown field is always named', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.constant('__proto__'), fc.stringMatching(/^z\w{0,8}$/)), fc.boolean(), async (name, isCsv) => {
      const { remarks } = await read(isCsv ? `key,${name},value\na,1,x` : `{"key":"a","${name}":1,"value":"x"}`);
      expect(remarks).toEqual([`ignored field: "${name}"`]);
    }),
  );
});

test('a damaged or long file ends with entries or with a short message', async () => {
  await fc.assert(
    fc.property(damagedText([LINES, JSON.stringify(TWO, null, 1), DUMP_HEADER + LINES, toCsv(TWO)], 20_000), async (text) => {
      await read(text).catch((error: KvctlError) => {
        expect(error).toMatchObject({ code: 'usage', message: expect.stringMatching(/^.{10,1200}$/s) });
      });
    }),
  );
});

test('a row of CSV with a blank key is an entry, a row without any text is not, and an empty value is named', async () => {
  expect(await read('key,value\n" ",\n,\n')).toEqual({ entries: [[' ', '']], remarks: ['CSV has no null: 1 empty value became ""'] });
});

test('many blank lines before a text without a header are a usage error', async () => {
  await expect(read(`${'\n'.repeat(20_000)}hello\n`)).rejects.toMatchObject({ code: 'usage' });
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
  ['sep=;', ';', '\r\n'],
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
    await new EntryReader('-').read(endless()).next().catch((error) => console.log(error.message));`;
  expect((await execa(process.execPath, ['--max-old-space-size=64', '-e', program])).stdout).toContain('a line or a record is larger than');
});

test('a value with the deepest nesting that a node accepts is read', async () => {
  const value = `${'[1,{"a\\"":'.repeat(2_199)}[[],{},null,100000000000000000000]${',"b":"c"}]'.repeat(2_199)}`;
  const entries = new EntryReader('in').read(Readable.from([Buffer.from(`{"key":"a","value":${value}}`)]));
  expect((await entries.next()).value).toEqual({ number: 1, key: 'a', valueText: value });
});

test.each([
  ['# test data', LINES],
  ['```json', JSON.stringify(TWO, null, 2)],
])('the line %j above JSON is named in the error', async (line, json) => {
  await expect(read(`${line}\n${json}`)).rejects.toThrow(
    `line 1: expected JSON like {"a": 1}, or CSV with a header like key,value, got "${line}"`,
  );
});

test('an import of shuffled CSV lines yields every entry, or fails', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a1,;"#\n '), maxLength: 5 });
  const key = fc.tuple(fc.constantFrom('k', ' k', 'New York'), text).map((parts) => parts.join(''));
  // A row whose value is blank reads like a title.
  const value = text.filter((each) => each.trim() !== '');
  const files = fc.array(fc.record({ key, value }), { minLength: 1, maxLength: 4 }).chain((entries) => {
    const lines = ['key,value\n', ...entries.map((entry) => toCsv([entry]).replace(/^key,value\r?\n/, ''))];
    return fc.tuple(fc.constant(entries), fc.shuffledSubarray(lines, { minLength: lines.length }), fc.constantFrom('', '\n', 'Stock\n\n'));
  });
  await fc.assert(
    fc.property(files, async ([entries, lines, title]) => {
      const reading = read(title + lines.join(''), { string: true });
      if (lines[0] !== 'key,value\n') await expect(reading).rejects.toThrow('could be an entry');
      else expect((await reading).entries.toSorted()).toEqual(entries.map(Object.values).toSorted());
    }),
    { numRuns: 300 },
  );
});

test.each([
  'city,"Paris, France"',
  'New York,8',
  '#fff,white',
  'Report of May 3, 2026',
  '#a=1,b=2',
  'Stock,\n,\na,1',
  'a,1\nb,',
  'a,1\r\r',
])('%j above the header is refused, as in a sorted export', async (lines) => {
  await expect(read(`${lines}\nkey,value\nz,1`)).rejects.toThrow('could be an entry');
});

test.each(['Inventory,', 'Inventory,\n,', '"Report of May 3, 2026",', '# host=db1,port=5432', 'Exported,2026-05-03\n,'])(
  '%j directly above the header is skipped and named',
  async (lines) => {
    const remark = `skipped 1 line above the header: ${JSON.stringify(lines.split('\n')[0])}`;
    expect(await read(`${lines}\nkey,value\na,x`)).toEqual({ entries: [['a', 'x']], remarks: [remark] });
  },
);

test.each<[string, ReadOptions, Read['entries']]>([
  ['Code,"Name, short"\n007,x', { keyField: 'code', valueField: 'Name, short' }, [['007', 'x']]],
  ['Code\n\nCode;n;base64\n7;1;x', { keyField: 'code' }, [['7', { Code: 7, n: 1, base64: 'x' }]]],
  ['Code;\r\n;\r\nCode;n\r\n7;1', { keyField: 'code' }, [['7', { Code: 7, n: 1 }]]],
  ['key,value\na,1', { keyField: 'key', string: true }, [['a', { key: 'a', value: '1' }]]],
  ['key,value\na,b', { keyField: 'value', valueField: 'key' }, [['b', 'a']]],
  ['[{"id":7,"items":[{}]}]', { keyField: 'id' }, [['7', { id: 7, items: [{}] }]]],
  ['{"data":[{"id":12345678901234567890,"n":null}]}', { keyField: 'id', valueField: 'n' }, [['12345678901234567890', null]]],
  ['{"key":"a","n":1}', { valueField: 'n' }, [['a', 1]]],
  ['# key,value\na,x', { keyField: '# key', valueField: 'value' }, [['a', 'x']]],
  ['# Größe\n# code,n\na,1', { keyField: 'code' }, [['a', { code: 'a', n: 1 }]]],
  [
    'key\tvalue\na\t{"max":3}\nb\t27" screen',
    {},
    [
      ['a', { max: 3 }],
      ['b', '27" screen'],
    ],
  ],
  [
    'key\tvalue\na\t"x\ny"\nb\t"x\t""y"\nc\tC:\\\\n',
    {},
    [
      ['a', 'x\ny'],
      ['b', 'x\t"y'],
      ['c', 'C:\\\\n'],
    ],
  ],
  ['key,value\na,"x\ny,z"', {}, [['a', 'x\ny,z']]],
  [
    'key | value\na | -\n- | -',
    {},
    [
      ['a', '-'],
      ['-', '-'],
    ],
  ],
  ['key|value\n-|', {}, [['-', '']]],
  ['key,value\n-,-', {}, [['-', '-']]],
])('%j is read with the fields %j', async (content, options, entries) => {
  expect((await read(content, options)).entries).toEqual(entries);
});

test('a named field that is not unique gets a warning', async () => {
  const { remarks } = await read('country,city\nFR,Paris\nFR,Lyon', { keyField: 'country' });
  expect(remarks).toEqual(['keys such as "FR" occur in several records, and keep the value of the last one']);
});

test.each([
  ['{"kye":"a","vlaue":1}', '"kye", "vlaue"', 'kye --value-field vlaue'],
  ['{"Value":1,"Key":"a"}', '"Value", "Key"', 'Key --value-field Value'],
  ['{"name":"a","valeu":1}', '"name", "valeu"', 'name --value-field valeu'],
  ['{"keys":"a","data":1}', '"keys", "data"', 'keys --value-field data'],
  ['{"k":"a","v":1}', '"k", "v"', 'k --value-field v'],
  ['[{"a":1,"b":2,"id":3}]', '"a", "b", "id"', 'id'],
  ['{"a":1}\n{"a":2}', '"a"', 'a'],
])('the refusal of %j lists its fields, and a command that reads it', async (content, found, options) => {
  await expect(read(content)).rejects.toThrow(new RegExp(`got ${found}\n.*\n  kvctl put --from in --key-field ${options}$`));
  const [keyField = '', valueField] = options.split(' --value-field ');
  expect((await read(content, { keyField, ...(valueField && { valueField }) })).entries).not.toEqual([]);
});

test.each([
  ['lamp,desk\nchair,office', 'separated by commas, such as:\n  key,value'],
  ['id,42\nname,shop', 'separated by commas, such as:\n  key,value'],
  ['lamp,\nchair,office', 'separated by commas, such as:\n  key,value'],
  ['lamp;1,5;oak\nchair;2;ash', 'separated by semicolons, such as:\n  key;value;column3'],
  ['limits\t{"max":3}', 'separated by tabs, such as:\n  key\tvalue'],
  ['# code|name\nFR|France', 'separated by bars, such as:\n  key|value'],
  ['a,b,c,d,e,f,g,h,i', 'separated by commas'],
  ['lamp;1,5\nchair;2,5', 'with the same separator as in its rows'],
])('the refusal of %j shows the first line and both ways, without a command', async (content, advice) => {
  const message = `line 1: expected a header with the fields "key" and "value", got ${JSON.stringify(content.split('\n')[0])}
if the file has no header, add a first line that names the columns,
${advice}
if it has a header, name the columns of the key and the value with
--key-field and --value-field; with only --key-field, the value is the whole row`;
  await expect(read(content)).rejects.toMatchObject({ code: 'usage', message });
});

test.each(['"a""b" c', '"Less is more" he said', '"""a"""b""', '"a""b" ', '""x""', '"a""\nb" c'])(
  'with tabs, the cell %j goes on after its closing quote, and is stored as it was typed',
  async (cell) => {
    const { entries } = await read(`note\tkey\tvalue\r\n\t"k""\t1"\t${cell}\r\n "x\t${cell}\t"""y"""\r\n`, { pieceBytes: 3 });
    expect(entries).toEqual([
      ['k"\t1', cell],
      [cell, '"y"'],
    ]);
  },
);

test.each([
  ['key,name\na,Ana', 'value', '"key", "name"', '--value-field'],
  ['key,abc\nlamp,desk', 'value', '"key", "abc"', '--value-field'],
  ['id,Value\na,1', 'key', '"id", "Value"', '--key-field, and add --value-field value'],
])(
  'the refusal of %j names the missing field first, and has no command, because the row may be an entry',
  async (content, missing, found, options) => {
    const message = `line 1: the field "${missing}" is missing among ${found}
if this line is the header, name the column of the ${missing} with
${options}
if the file has no header, add a first line that names the columns,
separated by commas, such as:
  key,value`;
    await expect(read(content)).rejects.toMatchObject({ code: 'usage', message });
  },
);

test('a row with a field that the user has named is the header, and gets a command', async () => {
  await expect(read('Countries;\nname;code\nFrance;FR', { keyField: 'code', valueField: 'nmae' })).rejects.toThrow(
    /^line 2: .* got "name", "code"\n.*\n {2}kvctl put --from in --key-field code --value-field name$/,
  );
});

test.each([
  ['key,value\na,27" screen', 'line 2, column 2: the cell has a quote within its text'],
  ['Stock\r\n\r\nkey;value\r\na;"x\r\ny"\r\n"b" c;1', 'line 6, column 1: the cell has a quote within its text'],
  ['key | value\na | "x" y', 'line 2, column 2: the cell has a quote within its text'],
  ['key\tvalue\na\t"Less is more\nb\tx', 'line 2, column 2: the cell begins with a quote that is not closed'],
])('the refusal of %j says how to quote the cell', async (content, finding) => {
  const message = `${finding}\nput the cell in quotes, and double each quote within it, as in "27"" screen"`;
  await expect(read(content)).rejects.toMatchObject({ code: 'usage', message });
});

test.each([
  ['key\tvalue\nmotto\t"Less is more\nlamp\tdesk\nchair\toffice\nscreen\t27"\nshelf\toak', '2 and 5', 'tabs'],
  ['key\tvalue\r\n"a\r\nb"\t"Less\r\nscreen\t27" wide', '3 and 4', 'tabs'],
  ['key\tvalue\t"note\na\t1\t27"\nb\t2\tx', '1 and 2', 'tabs'],
  ['key|value\na|"\nb|"', '2 and 3', 'bars'],
])('the quotes in %j do not swallow rows', async (content, lines, separators) => {
  const message = `the quotes in lines ${lines} enclose line breaks and ${separators}, so these lines could be one cell or several rows
export the data as CSV with commas or as NDJSON, which are unambiguous`;
  await expect(read(content)).rejects.toMatchObject({ code: 'usage', message });
});

test.each(['key | value\n-- | --', 'key|value\n-|-', '|key|value|\n| :- | -: |', `key|value\n:-:|${'-'.repeat(2_000)}`])(
  'a rule of Markdown is refused with any number of hyphens (%#)',
  async (content) => {
    await expect(read(content)).rejects.toThrow('line 2 is the rule of a table');
  },
);

test('a rule of Markdown is refused after empty lines, but is an entry below another entry', async () => {
  await expect(read('key|value\n\n-|-\na|1')).rejects.toThrow('line 3 is the rule of a table');
  expect((await read('key|value\na|1\n-|-')).entries).toEqual([
    ['a', 1],
    ['-', '-'],
  ]);
});

test('a cell gets a type only if kvctl prints that value in the same way', async () => {
  const cells = ['1.5', 'false', '[1,2]', '{"a":1}', '1e3', 'TRUE', 'null', '{"a": 1}', '"x"'];
  const { entries } = await read(toCsv(cells.map((value, index) => ({ key: `k${index}`, value }))));
  expect(entries.map(([, value]) => value)).toEqual([1.5, false, [1, 2], { a: 1 }, ...cells.slice(4)]);
});

test.each([
  { digest: 'daily', count: 0, theme: 'dark' },
  { items: [], theme: 'dark' },
  { items: [{ key: 'a', value: 1 }, { key: 'b' }], theme: 'dark' },
  { items: ['a'], total: 1 },
  { header: { revision: 3, title: 'Spec' }, count: 5 },
  { header: { revision: 3, cluster_id: 1 }, theme: 'dark' },
])('%j only resembles an export, and is read as keys with their values', async (members) => {
  expect((await read(JSON.stringify(members))).entries).toEqual(Object.entries(members));
});

test('a large object of keys and values may have a key named "key"', async () => {
  const entries = [...'abcdefghij', 'key', '__proto__'].map((key) => [key, 1] as const);
  expect((await read(JSON.stringify(Object.fromEntries(entries)))).entries).toEqual(entries);
});

test.each<[string, ReadOptions, string]>([
  ['{"schema_version":1,"error":{"error":"no_cluster"}}', {}, 'the error of a failed export'],
  ['{"key":"a","value":1}\n{"id":"b","value":2,"items":[]}', {}, 'entry 2'],
  ['{"error":"not_leader","message":"x"}', {}, 'the error of a failed export'],
  ['{"idd":1,"tags":[{"id":7}]}\n{"id":2}', { keyField: 'id' }, 'entry 1: expected the field "id"'],
  ['a,1\r\r\nb,2\r\r\nkey,value\r\r\nz,3\r\r\n', {}, '"a,1" in line 1 could be an entry'],
  ['AT\ncode\nfr', { keyField: 'code' }, 'could be an entry'],
  ['New York, 8\nkey, value\na, 1', {}, 'could be an entry'],
])('%j is refused instead of being misread', async (content, options, message) => {
  await expect(read(content, options)).rejects.toThrow(message);
});

test.each([1, 7, 65_536])('the first line that is not UTF-8 is named, in pieces of %i bytes', async (pieceBytes) => {
  const file = Buffer.concat([Buffer.from('key;value\r\na;é€\r\nb;\ufffd\r\n'), Buffer.from('stadt;Köln\r\nc;ü\r\n', 'latin1')]);
  await expect(read(file, { pieceBytes })).rejects.toThrow(/^line 4 is not valid UTF-8/);
});

test.each([
  ['windows-1252', [0x80, 0xf8], '€ø'],
  ['windows-1250', [0x80, 0xf8], '€ř'],
])('a file in %s is read with its name', async (encoding, bytes, value) => {
  const { entries } = await read(Buffer.from([...Buffer.from('key;value\r\na;'), ...bytes]), { encoding });
  expect(entries).toEqual([['a', value]]);
});

test('a byte order mark wins over the name of an encoding', async () => {
  expect((await read('\ufeffkey,value\na,€', { encoding: 'windows-1252' })).entries).toEqual([['a', '€']]);
});
