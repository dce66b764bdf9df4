import { describe, expect, test } from 'vitest';
import { formatEvent, type HistoryEvent } from '../../src/history/event.ts';
import { type History, linesOf, parseHistory } from '../../src/history/history.ts';
import { expectPlay } from '../support/play.ts';

type Loose = Partial<Record<keyof HistoryEvent, unknown>>;

function parse(...events: (Loose | string)[]): History {
  const parsed = parseHistory(events.map((event) => (typeof event === 'string' ? event : JSON.stringify(event))));
  if (!parsed.ok) throw new Error(parsed.message);
  return parsed.value;
}

const WRITE = { process: 1, type: 'invoke', f: 'write', key: 'a', value: 5 };
const WRITTEN = { process: 1, type: 'ok', f: 'write', key: 'a' };
const READ = { process: 2, type: 'invoke', f: 'read', key: 'a' };
const SEEN = { process: 2, type: 'ok', f: 'read', key: 'a', value: 5 };
const CAS = { process: 3, type: 'invoke', f: 'cas', key: 'a', value: [5, 6] };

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

/** A line of the play is events between `|`: a text, or one of these with other members. */
const EVENTS: Readonly<Record<string, Loose>> = {
  WRITE,
  WRITTEN,
  READ,
  SEEN,
  CAS,
  FAULT: { process: 'nemesis', f: 'kill', value: ['n3'] },
};

test('a file that is not a history is refused with its line, what was expected, and what was got', async () => {
  await expectPlay('test/history/events.txt', async (input) => {
    const lines = input.split(' | ').map((text) => {
      const [name = '', ...words] = text.split(' ');
      if (EVENTS[name] === undefined) return text;
      const members = words.map((word) => word.split('=')).map(([member, json]) => [member, json ? JSON.parse(json) : undefined]);
      return JSON.stringify({ ...EVENTS[name], ...Object.fromEntries(members) });
    });
    const parsed = parseHistory(lines);
    // The rest is the text of V8.
    if (!parsed.ok) return parsed.message.replace(/(?<="): Unexpected .*/, '');
    const { operations, marks, hasTimes } = parsed.value;
    const texts = operations.map(({ process, f, call, end, calledAt }) => `${f} by ${process} at ${calledAt} (${call}-${end})`);
    return [hasTimes ? 'times' : 'positions', ...texts, ...marks.map(({ time, text }) => `${text} at ${time}`)].join(', ');
  });
  const deep = `{"process":1,"type":"invoke","f":"write","key":"a","value":${'['.repeat(200_000)}${']'.repeat(200_000)}}`;
  expect(parseHistory([deep])).toEqual({ ok: false, message: 'line 1: expected a value, got one that is nested too deeply' });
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
