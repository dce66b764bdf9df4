import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { formatEvent, type HistoryEvent } from '../../src/history/event.ts';
import type { History } from '../../src/history/history.ts';
import { judgeHistory } from '../../src/history/judge.ts';
import { parseHistory } from '../../src/history/read.ts';
import { linesOf } from '../../src/history/source.ts';
import type { Result } from '../../src/lib/result.ts';
import { damagedText } from '../support/damaged-text.ts';

/** An event, or a line as it is. */
type Line = object | string;

function read(...lines: Line[]): Result<History> {
  return parseHistory(lines.map((line) => (typeof line === 'string' ? line : JSON.stringify(line))));
}

function parse(...lines: Line[]): History {
  const parsed = read(...lines);
  if (!parsed.ok) throw new Error(parsed.message);
  return parsed.value;
}

function ednOf(event: object): string {
  const entries = Object.entries(event).map(([name, value]) => {
    if (name === 'type' || name === 'f') return `:${name} :${value}`;
    return `:${name} ${value === null ? 'nil' : JSON.stringify(value)}`;
  });
  return `{${entries.join(', ')}}`;
}

const WRITE = { process: 1, type: 'invoke', f: 'write', key: 'a', value: 5 };
const WRITTEN = { process: 1, type: 'ok', f: 'write', key: 'a' };
const READ = { process: 2, type: 'invoke', f: 'read', key: 'a' };
const SEEN = { process: 2, type: 'ok', f: 'read', key: 'a', value: 5 };
const CAS = { process: 3, type: 'invoke', f: 'cas', key: 'a', value: [5, 6] };

test("Jepsen's history.txt and a file with discarded events give the history of their EDN", () => {
  const edn = [
    '{:process 0 :type :invoke :f :cas :value [1 2]}',
    '{:process :nemesis :type :info :f :start :value "Cut off {:n1 #{:n2}}"}',
    '{:process 0 :type :info :f :cas :value [1 2] :error "no \\"route\\" {"}',
    '{:process 1 :type :invoke :f :read :value nil}',
    '{:process 1 :type :ok :f :read :value 2}',
  ];
  const rows = [
    '0\t:invoke\t:cas\t[1 2]',
    ':nemesis\t:info\t:start\t"Cut off {:n1 #{:n2}}"',
    '0\t:info\t:cas\t[1 2]\tno "route" {',
    '1   :invoke :read   nil',
    '1\t:ok\t:read\t2\r',
  ];
  expect(parse(...edn).operations).toHaveLength(2);
  expect(parse(...rows, '')).toEqual(parse(...edn));
  expect(parse(...edn.with(4, `#_ #_{:process 1 :type :fail} #a.Op{:b 1} ${edn[4]}`))).toEqual(parse(...edn));
});

describe('events become operations', () => {
  test('each invoke with its completion, in the order of their calls, and values as numbers', () => {
    const { operations, values, hasTimes } = parse(WRITE, READ, SEEN, { ...WRITTEN, version: '1.7', node: 'n1' });
    expect(hasTimes).toBe(false);
    expect(operations).toEqual([
      {
        ...{ process: '1', f: 'write', key: 'a', outcome: 'ok', value: 1, from: 0, call: 0, end: 3 },
        ...{ calledAt: 1, endedAt: 4, line: 1, endLine: 4, version: '1.7', node: 'n1', error: null },
      },
      expect.objectContaining({ f: 'read', outcome: 'ok', value: 1, call: 1, end: 2 }),
    ]);
    expect(values.textOf(1)).toBe('5');
  });

  test('an info and an invoke without completion have no end, and keep the value of the invoke', () => {
    const { operations } = parse({ ...CAS, process: 4 }, CAS, { ...CAS, type: 'info', value: null, error: 'timeout' });
    for (const operation of operations)
      expect(operation).toMatchObject({ outcome: 'info', value: 1, from: 2, end: Number.POSITIVE_INFINITY });
    expect(operations.map(({ endLine, error }) => [endLine, error])).toEqual([
      [null, null],
      [3, 'timeout'],
    ]);
  });

  test('values are the same if their JSON is, whatever the order of members; null is absent', () => {
    const value = (json: unknown, process: number) => ({ ...WRITE, process, value: json });
    const all = [{ a: 1, b: [2] }, { b: [2], a: 1 }, '5', 5, null, [1, 2], [12], { a: 1 }];
    expect(parse(...all.map(value)).operations.map((operation) => operation.value)).toEqual([1, 1, 2, 3, 0, 4, 5, 6]);
  });
});

const FAULT = { process: 'nemesis', type: 'info', f: 'kill', value: ['n3'] };
const NO_KEY = { key: undefined };

test.each<[string, ...Line[]]>([
  ['expected events in JSON or EDN, got CSV: convert each row to a JSON object', 'time,process,type,f', '1,2,invoke,read'],
  ['line 2: expected process, type, operation and value, got "INFO done"', '0\t:invoke\t:read\tnil', 'INFO done'],
  ['line 1: expected process, type, operation and value, got "0\\t:invoke\\t:cas\\t[1 2"', '0\t:invoke\t:cas\t[1 2'],
  ['line 1: invalid EDN: #_ has no form to discard', '{:process 0 :value #_ #_ #_ #_ 1}'],
  ['line 2: #_ has no map to discard', '{:process 0 :type :invoke :f :read}', '#_'],
  ['line 1: invalid EDN: the keys of maps are nested more than 4 levels deep', `{:value ${'{'.repeat(29)}:a${' 1}'.repeat(29)}}`],
  ['line 2: the { is never closed: "{\\"index\\":"', WRITE, '{"index":'],
  ['line 2: a string is not closed at the end of the line', WRITE, '{"ind', WRITTEN],
  ['line 1: the list is never closed, so the end of the file may be missing', '[', WRITE],
  ['line 1: expected a JSON object, got "a,b"', 'a,b'],
  ['line 1: expected a JSON object, got "7]"', '[7]'],
  ["line 4: invalid JSON: Expected ':' after property name in JSON", WRITE, '{', '  "process": 0,', '  "type" "ok"', '}'],
  ['line 1: expected }, got ]', '{"a":1]'],
  ['line 1: a value is nested more than 1000 levels deep', `{"value":${'['.repeat(200_000)}`],
  ['line 1: the event has no "process"', { type: 'invoke' }],
  ['event 2: the event has no "process"', `[${JSON.stringify(WRITE)},{}]`],
  ['line 1: "process": expected a number or a string, got true', { ...WRITE, process: true }],
  ['line 1: "process": expected a number or a string, got 1e999', '{"process":1e999}'],
  ['line 1: "type": expected one of invoke, ok, fail, info, got "done"', { ...WRITE, type: 'done' }],
  ['line 1: "f": expected one of read, write, cas, delete, got "scan"', { ...WRITE, f: 'scan' }],
  ['line 1: "time": expected a number of nanoseconds, got "3 s"', { ...WRITE, time: '3 s' }],
  ['line 1: "index": expected a number up to 2^53, got "3"', { ...WRITE, index: '3' }],
  ['line 2: "version": expected an integer or a string, got 1.1', WRITE, { ...WRITTEN, version: 1.1 }],
  ['line 1: the write has no "value"', { ...WRITE, value: undefined }],
  ['line 2: the read has no "value": record null if the key was absent', READ, { ...SEEN, value: undefined }],
  ['line 1: "value": expected [from, to] for a cas, got [5]', { ...CAS, value: [5] }],
  ['line 2: "value": expected [from, to] for a cas, got 5', CAS, { ...CAS, type: 'ok', value: 5 }],
  ['line 2: the event has no "time", but the events before it do', { ...WRITE, time: 1 }, WRITTEN],
  ['line 2: the event has "time", but the events before it do not', WRITE, { ...WRITTEN, time: 1 }],
  ['line 1: the event has no "key", but other events have one', { ...WRITE, ...NO_KEY }, READ],
  ['line 2: the key "1" occurs with and without quotes: record it in one type', { ...WRITE, key: 1 }, { ...READ, key: '1' }],
  [
    'line 2: process 1 invokes an operation while its write of line 1 is open: record a timeout as info first',
    WRITE,
    { ...READ, process: 1 },
  ],
  ['line 3: process 1 has no open invoke for this ok', WRITE, WRITTEN, WRITTEN],
  ['line 2: process 1 completes a read, but it invoked a write in line 1', WRITE, { ...SEEN, process: 1 }],
  ['line 2: the key is "b", but the invoke in line 1 has "a"', WRITE, { ...WRITTEN, key: 'b' }],
  ['line 2: the value 6 differs from that of the invoke in line 1', WRITE, { ...WRITTEN, value: 6 }],
  ['line 2: the operation ends before its invoke in line 1', { ...WRITE, time: 5 }, { ...WRITTEN, time: 4 }],
  ['line 1: invalid EDN: a key of a map has no value', '{:process 0 :type :invoke :f :read :value}'],
  ['line 1: invalid EDN: a key of a map has no value', '{:process 0 :type :invoke :f :write :value {:a 1 :b}}'],
  ['line 1: invalid EDN: a key of a map has no value', '{:process 0 :type :invoke :f :write :value #{[{:b}] "}"}}'],
  ['line 1: invalid EDN: a map has the key process twice', '{:process 0 :process 1}'],
  ['line 1: invalid EDN: a word has more than 1000 characters', `{:${'a'.repeat(200_000)} 1}`],
  ['line 2: expected an EDN map, got "INFO done"', '{:process 0 :type :invoke :f :read}', 'INFO done'],
])('a file is refused: %s', (message, ...lines) => {
  expect(read(...lines)).toEqual({ ok: false, message });
});

test.each<{ title: string; lines: Line[]; ranks: number[][] }>([
  {
    title: 'a coarse clock makes operations concurrent',
    lines: [
      { ...WRITE, time: 1 },
      { ...WRITTEN, time: 2 },
      { ...READ, time: 2 },
      { ...SEEN, time: 2 },
    ],
    ranks: [
      [0, 2],
      [1, 3],
    ],
  },
  {
    title: 'the index orders events without times',
    lines: [
      { ...WRITE, index: 7 },
      { ...WRITTEN, index: 9 },
      { ...READ, index: 3 },
      { ...SEEN, index: 5 },
    ],
    ranks: [
      [2, 3],
      [0, 1],
    ],
  },
  {
    title: 'null is an absent field, and empty lines do not count',
    lines: ['', { ...WRITE, node: null, time: null }, ' ', WRITTEN],
    ranks: [[0, 1]],
  },
  { title: 'the completion of a cas need not repeat its value', lines: [CAS, { ...CAS, type: 'ok', value: null }], ranks: [[0, 1]] },
])('$title', ({ lines, ranks }) => {
  const operations = parse(...lines).operations.toSorted((a, b) => a.line - b.line);
  expect(operations.map(({ call, end }) => [call, end])).toEqual(ranks);
});

test('the number 2 and the string "2" are two processes', () => {
  const { operations } = parse({ ...READ, process: '2' }, READ, { ...READ, process: 'c1' });
  expect(operations.map(({ process }) => process)).toEqual(['"2"', '2', 'c1']);
});

test('events of the nemesis become marks, at the time of the event before if they have none', () => {
  const faults = [{ ...FAULT }, { ...FAULT, time: 5, f: 7, value: 'n1' }, { ...FAULT, time: 6, value: null }];
  expect(parse({ ...READ, time: 3 }, ...faults).marks).toEqual([
    { time: 3, line: 2, text: 'kill ["n3"]' },
    { time: 5, line: 3, text: 'fault n1' },
    { time: 6, line: 4, text: 'kill' },
  ]);
});

describe('numbers keep their digits', () => {
  const staleRead = [WRITE, WRITTEN, READ, { ...SEEN, value: null }];

  test.each([
    ['nanoseconds since 1970', '17800000000000000'],
    ['seconds with nine decimals', '1780000000.0000000'],
  ])('%s that differ by 10 ns show a stale read, in JSON and in EDN', (_, start) => {
    const json = staleRead.map((event, i) => `{"time":${start}${i}1,${JSON.stringify(event).slice(1)}`);
    const edn = staleRead.map((event, i) => `{:time ${start}${i}1 ${ednOf(event).slice(1)}`);
    expect([json, edn].map((lines) => judgeHistory(parse(...lines)).verdict)).toEqual(['violation', 'violation']);
  });

  test('a time may be a string of digits', () => {
    const events = staleRead.map((event, i) => ({ ...event, time: `178000000000000000${i}` }));
    expect(judgeHistory(parse(...events)).verdict).toBe('violation');
  });

  test('values above 2^53 are told apart', () => {
    const digits = ['9007199254740992', '9007199254740993', '1e999'];
    const { operations, values } = parse(...digits.map((value, i) => `{"process":${i},"type":"invoke","f":"write","value":${value}}`));
    expect(operations.map(({ value }) => values.textOf(value))).toEqual(digits);
  });
});

test('an index that only some events have is ignored, unless it contradicts the order of the lines', () => {
  const expected = { ...parse(READ, SEEN), ignoredFields: ['index'] };
  expect(parse({ ...READ, index: 7 }, SEEN)).toEqual(expected);
  expect(parse(READ, { ...SEEN, index: 0 })).toEqual(expected);
  expect(read({ ...READ, index: 7 }, SEEN, { ...READ, index: 6 })).toEqual({
    ok: false,
    message: 'line 3: "index" contradicts the order of the file, but some events have none: give every event an index, or remove it',
  });
});

describe('a field that no check uses', () => {
  test.each<readonly [string, unknown, unknown]>([
    ...['t_ns', 'timestamp', 'startTime', 'Time', 'ts', 'invoked_at'].map((name) => [name, 9, 10] as const),
    ['ns', '1780000000000000001', '1780000000000000002'],
    ['logged', '2026-01-01T11:00:00+02:00', '2026-01-01T10:00:00Z'],
    ['timestamp', '9.5', '10.25'],
    ['logged_at', '2026/01/01 11:00:00', '2026/01/02 10:00:00'],
    ['at', '10:00:00.0001', '10:00:00.0002'],
  ])('is refused only if %s contradicts the order of a history without times', (name, earlier, later) => {
    const first = { [name]: earlier };
    const second = { [name]: later };
    const message = `line 2: the field "${name}" puts this event before line 1, but only "time" orders events: rename the field, or remove it to keep the order`;
    expect(parse({ ...READ, ...first }, { ...SEEN, ...second }, { ...READ, ...second }).ignoredFields).toEqual([name]);
    expect(read({ ...READ, ...second }, { ...SEEN, ...first })).toEqual({ ok: false, message });
    expect(parse({ ...READ, ...second, time: 1 }, { ...SEEN, ...first, time: 2 }).ignoredFields).toEqual([name]);
  });

  test('is compared with the index, and with times of other names', () => {
    const events = [
      { ...READ, start: 10 },
      { ...SEEN, start: 10, end: 30 },
      { ...READ, process: 'other', start: 20 },
    ];
    expect(read(...events)).toMatchObject({ message: expect.stringContaining('line 3: the field "start" puts this event before line 2') });
    expect(read(...[0, 2, 1].map((index, i) => ({ ...events[i], index }))).ok).toBe(true);
  });

  test('is refused if it may be the missing key', () => {
    expect(read({ ...READ, ...NO_KEY, k: 'a' })).toMatchObject({ message: expect.stringContaining('"k" looks like a key') });
  });

  test('is named otherwise, as is the order that was assumed', () => {
    expect(parse({ ...READ, timeout_ms: 5 }, { ...SEEN, mode: 'local', version: 'abc' })).toMatchObject({
      ignoredFields: ['timeout_ms', 'mode'],
      assumptions: ['no "time": events happened in the order of the file', 'versions like "abc" have no order, so they are not compared'],
    });
  });
});

describe("Jepsen's histories", () => {
  test('may have numbers as keys, nodes and versions, and any error', () => {
    const failed = { ...CAS, key: 0, type: 'fail', error: ['not-found', { code: 100 }], node: 3, version: 12 };
    const [operation] = parse({ ...CAS, key: 0 }, failed).operations;
    expect(operation).toMatchObject({ key: '0', error: '["not-found",{"code":100}]', node: '3', version: '12' });
  });

  test('have one register without keys, in which a failed cas says nothing about the value', () => {
    const history = parse(...[WRITE, WRITTEN, CAS, { ...CAS, type: 'fail' }, READ, SEEN].map((event) => ({ ...event, ...NO_KEY })));
    expect(judgeHistory(history)).toMatchObject({ verdict: 'ok', keys: 1, ops: 3 });
    expect(history.assumptions.slice(1)).toEqual([
      'no "key": all operations use one key, shown as "register"',
      'as in Jepsen, a failed cas says nothing about the value (1 operation)',
    ]);
  });

  test('get no hint at a timeout for a cas that failed without an error', () => {
    const events = [WRITE, WRITTEN, CAS, { ...CAS, type: 'fail' }, READ, { ...SEEN, value: 6 }];
    expect(judgeHistory(parse(...events.map(ednOf))).violations[0]).toMatchObject({ judge: 'linearizability', hint: null });
  });

  test('have the keys of jepsen.independent in their values', () => {
    const { operations, values, marks, ignoredFields } = parse(
      '#jepsen.history.Op{:index 0, :time 10, :type :invoke, :process 0, :f :write, :value [7 3]}',
      '{:index 1, :time 20, :type :info, :process :nemesis, :f :start, :value [:isolated {"n1" #{"n3" "n2"}}]}',
      '{:index 2, :time 30, :type :info, :process 0, :f :write, :value :timed-out, :error [:timeout "a \\"}\\" ; b"],',
      ' :exception {:via [{:type java.io.IOException, :at #object[Foo 0x1f "x"]}], :load ##Inf, :c \\}}} ; a comment }',
      '{:index 3, :time 40, :type :invoke, :process 1, :f :cas, :value [8 [nil 2]]}',
      '{:index 4, :time 50, :type :invoke, :process 2, :f :read, :value [7 nil]}',
      '{:index 5, :time 60, :type :ok, :process 2, :f :read, :value [7 3]}',
    );
    expect(operations.map(({ f, key, value, outcome, line }) => [f, key, values.textOf(value), outcome, line])).toEqual([
      ['write', '7', '3', 'info', 1],
      ['cas', '8', '2', 'info', 5],
      ['read', '7', '3', 'ok', 6],
    ]);
    expect(operations[0]?.error).toBe('["timeout","a \\"}\\" ; b"]');
    expect(marks).toEqual([{ time: 20, line: 2, text: 'start ["isolated",{"n1":["n2","n3"]}]' }]);
    expect(ignoredFields).toEqual(['exception']);
  });

  test('of one register may hold pairs', () => {
    const events = [{ ...WRITE, value: [1, 2] }, WRITTEN, { ...READ, value: null }, { ...SEEN, value: [1, 2] }];
    expect(parse(...events.map((event) => ({ ...event, ...NO_KEY }))).operations.map(({ key }) => key)).toEqual(['register', 'register']);
  });

  test.each([
    ['a set or a counter', 'add', '3'],
    ['a bank', 'transfer', '{:from 1, :to 2, :amount 5}'],
    ['transactions', 'txn', '[[:append 1 2] [:r 1 nil]]'],
    ['transactions', 'write', '[[:w 1 1]]'],
    ['a lock', 'acquire', 'nil'],
    ['a queue', 'enqueue', '1'],
  ])('of %s are refused by that name (%s)', (model, f, value) => {
    expect(read('{:type :invoke, :f :read, :process 1}', `{:type :invoke, :f :${f}, :value ${value}, :process 0}`)).toEqual({
      ok: false,
      message: `line 2: this is a history of ${model} ("f" is "${f}"); kvctl checks only registers, with read, write, cas and delete`,
    });
  });
});

describe('any input', () => {
  const events = [WRITE, READ, WRITTEN, SEEN, CAS];

  test('gives the same operations in every layout of JSON and EDN', async () => {
    const meaning = (text: string) => {
      const { operations, values } = parse(...text.split('\n'));
      return operations.map(({ f, key, value, call, end }) => [f, key, values.textOf(value), call, end]);
    };
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), fc.string(), (key, value) => {
        const own = events.map((event) => (event.f === 'cas' ? { ...event, key } : { ...event, key, value }));
        const expected = meaning(own.map((event) => JSON.stringify(event)).join('\n'));
        const edn = own.map(ednOf);
        const indented = own.map((event) => JSON.stringify(event, null, 2)).join('\r\n');
        for (const text of [
          JSON.stringify(own),
          JSON.stringify(own, null, '\t'),
          indented,
          edn.join('\n'),
          `[${edn.join('\n ')}]`,
          `; a\n(${edn.join(' ')})`,
        ])
          expect(meaning(text)).toEqual(expected);
      }),
    );
  });

  test('with an unknown field is refused or has that field named', async () => {
    const used = ['index', 'time', 'process', 'type', 'f', 'key', 'value', 'version', 'node', 'error'];
    const names = fc.oneof(fc.constant('__proto__'), fc.string({ maxLength: 8 })).filter((name) => !used.includes(name));
    await fc.assert(
      fc.property(names, fc.jsonValue(), fc.nat(events.length - 1), (name, value, at) => {
        const result = read(...events.map((event, i) => (i === at ? { ...event, [name]: value } : event)));
        if (result.ok) expect(result.value.ignoredFields).toEqual([name]);
        else expect(result.message).toContain(JSON.stringify(name));
      }),
    );
  });

  test('that is damaged or long ends with a history or with a message that names the place', async () => {
    const samples = [events.map((event) => JSON.stringify(event)).join('\n'), JSON.stringify(events), events.map(ednOf).join('\n')];
    await fc.assert(
      fc.property(damagedText(samples), (text) => {
        const result = parseHistory(text.split('\n'));
        if (!result.ok) expect(result.message).toMatch(/^(?:line \d+: |event \d+: |expected events in JSON).{1,300}$/s);
      }),
      { numRuns: 100 },
    );
  });
});

test('what is formatted is read back', () => {
  const events: HistoryEvent[] = [
    { index: 0, time: 10, process: 3, type: 'invoke', f: 'cas', key: 'a\nb', value: [null, { x: '"' }] },
    { index: 1, time: 20, process: 3, type: 'ok', f: 'cas', key: 'a\nb', version: '2.5', node: 'n2' },
  ];
  const text = events.map(formatEvent).join('');
  expect(text.split('\n')).toHaveLength(3);
  expect(
    text
      .split('\n')
      .slice(0, 2)
      .map((line) => JSON.parse(line)),
  ).toEqual(events);
  expect(parse(...text.split('\n')).operations[0]).toMatchObject({ outcome: 'ok', from: 0, value: 1, key: 'a\nb', version: '2.5' });
});

test('lines are what stands between line feeds', () => {
  const lines = (text: string) => [...linesOf(new TextEncoder().encode(text))];
  expect(lines('a\nb\n')).toEqual(['a', 'b']);
  expect(lines('é\n\nb')).toEqual(['é', '', 'b']);
  expect(lines('')).toEqual([]);
});
