/** What the checks report for short histories. */
import { readdirSync, readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { judgeHistory } from '../../src/history/judge.ts';
import type { Judgement, JudgeName } from '../../src/history/judgement.ts';
import { judgeLinearizability } from '../../src/history/linearizability.ts';
import { isRequired } from '../../src/history/model.ts';
import { parseHistory } from '../../src/history/read.ts';
import { Prng } from '../../src/lib/prng.ts';
import { historyOf, randomHistory } from './histories.ts';

const DATA = new URL('testdata/', import.meta.url);

/** The events of one operation, which ends before the next one begins unless it stays open. */
type Step = readonly object[];
/** For each check that fails, the lines of the operations that show the violation. */
type Found = Partial<Record<JudgeName, readonly number[]>>;

interface Outcome {
  readonly version?: string;
  readonly end?: 'failed' | 'refused' | 'open';
  readonly key?: string;
}

function step(process: number, f: string, value: unknown, { version, end, key = 'k' }: Outcome = {}): Step {
  const invoke = { process, type: 'invoke', f, key, value: f === 'read' ? null : value };
  const completion = { ...invoke, type: end === undefined ? 'ok' : 'fail', value, version, error: end === 'failed' ? 'down' : null };
  return end === 'open' ? [invoke] : [invoke, completion];
}

const write = (process: number, value: unknown, outcome?: Outcome): Step => step(process, 'write', value, outcome);
const read = (process: number, value: unknown, outcome?: Outcome): Step => step(process, 'read', value, outcome);
const cas = (process: number, from: unknown, to: unknown, outcome?: Outcome): Step => step(process, 'cas', [from, to], outcome);
const remove = (process: number, outcome?: Outcome): Step => step(process, 'delete', null, outcome);
const fault = (f: string): Step => [{ process: 'nemesis', type: 'info', f, value: 'n2' }];

function checkLines(lines: readonly string[], only?: readonly JudgeName[]): Judgement {
  const parsed = parseHistory(lines);
  if (!parsed.ok) throw new Error(parsed.message);
  return judgeHistory(parsed.value, only === undefined ? {} : { only });
}

function check(steps: readonly Step[], only?: readonly JudgeName[]): Judgement {
  return checkLines(
    steps.flat().map((event) => JSON.stringify(event)),
    only,
  );
}

function checkFile(name: string): Judgement {
  return checkLines(readFileSync(new URL(`${name}.ndjson`, DATA), 'utf8').split('\n'));
}

function foundIn({ violations }: Judgement): Found {
  return Object.fromEntries(violations.map(({ judge, operations }) => [judge, operations.map(({ line }) => line)]));
}

const PAIRS: readonly (readonly [string, Found])[] = [
  ['stale-read', { linearizability: [1, 3, 5], 'acknowledged-writes': [1, 3, 5] }],
  ['lost-write', { linearizability: [1, 3, 5], 'acknowledged-writes': [1, 3, 5] }],
  ['failed-write', { linearizability: [5], 'definite-errors': [3, 5] }],
  ['two-cas', { linearizability: [1, 3, 4] }],
  ['refused-cas', { linearizability: [1, 3] }],
  ['late-write', { linearizability: [1, 3, 5, 7], 'monotonic-reads': [1, 3, 5, 7] }],
  ['twice', { linearizability: [3, 5, 7, 9] }],
  ['unfinished', { linearizability: [3, 5] }],
  ['own-write', { linearizability: [1, 3], 'read-your-writes': [1, 3], 'acknowledged-writes': [1, 3] }],
  ['phantom', { linearizability: [2] }],
  ['split-brain', { linearizability: [1, 2, 5, 6] }],
  ['two-keys', { linearizability: [2, 5, 9], 'acknowledged-writes': [2, 5, 9] }],
];

test.each(PAIRS)('%s is a violation, and a history that only resembles it is not', (name, found) => {
  expect(foundIn(checkFile(`${name}-bad`))).toEqual(found);
  expect(checkFile(`${name}-ok`)).toMatchObject({ verdict: 'ok', why: 'every key is linearizable', undecided: [] });
});

test('every file of testdata is checked', () => {
  expect(readdirSync(DATA).sort()).toEqual(PAIRS.flatMap(([name]) => [`${name}-bad.ndjson`, `${name}-ok.ndjson`]).sort());
});

test.each<{ steps: readonly Step[]; only?: readonly JudgeName[]; found: Found }>([
  {
    steps: [write(1, 5), write(2, 6), read(2, 5)],
    found: { linearizability: [1, 3, 5], 'read-your-writes': [1, 3, 5], 'acknowledged-writes': [1, 3, 5] },
  },
  { steps: [write(1, 5), read(1, null)], found: { linearizability: [1, 3], 'read-your-writes': [1, 3], 'acknowledged-writes': [1, 3] } },
  {
    steps: [write(1, 5, { version: '1.9' }), write(2, 6, { version: '1.10' }), read(2, 5, { version: '1.9' })],
    found: { linearizability: [1, 3, 5], 'read-your-writes': [1, 3, 5], 'acknowledged-writes': [1, 3, 5] },
  },
  { steps: [write(1, 5, { version: '1.9' }), write(1, 5, { version: '2.1' }), read(1, 5, { version: '2.1' })], found: {} },
  { steps: [write(1, 5), write(2, 5), write(2, 6), read(1, 6)], found: {} },
  { steps: [write(1, 5), write(2, 6), read(1, 6)], found: {} },
  { steps: [write(1, 5), write(2, 6), read(3, 5)], found: { linearizability: [1, 3, 5], 'acknowledged-writes': [1, 3, 5] } },
  { steps: [write(1, 5), remove(2, { end: 'open' }), read(1, null)], found: {} },
  { steps: [write(1, 5), write(2, 6), write(3, 5, { end: 'open' }), read(2, 5)], found: {} },
  {
    steps: [write(1, 5), remove(2), write(1, 6), read(1, null)],
    found: { linearizability: [3, 5, 7], 'read-your-writes': [3, 5, 7], 'acknowledged-writes': [3, 5, 7] },
  },
  {
    steps: [write(1, 5), write(1, 6), read(2, 6), read(2, 6), read(2, 5)],
    found: { linearizability: [1, 3, 9], 'monotonic-reads': [1, 3, 5, 9], 'acknowledged-writes': [1, 3, 9] },
  },
  { steps: [write(1, 5), write(1, 6), read(2, 6), read(3, 5)], found: { linearizability: [1, 3, 7], 'acknowledged-writes': [1, 3, 7] } },
  { steps: [read(2, 6, { version: '2.1' }), read(2, 5, { version: '1.99' })], found: { linearizability: [1], 'monotonic-reads': [1, 3] } },
  {
    steps: [write(1, 5), read(2, 5), read(2, null)],
    found: { linearizability: [1, 5], 'monotonic-reads': [1, 3, 5], 'acknowledged-writes': [1, 5] },
  },
  {
    steps: [write(1, 5, { version: '1.1' }), write(1, 5, { version: '1.2' }), read(2, 5, { version: '1.1' })],
    found: { 'acknowledged-writes': [3, 5] },
  },
  {
    steps: [write(1, 5, { version: '1.2' }), write(2, 6, { version: '1.1' }), read(3, 6, { version: '1.1' })],
    found: { 'acknowledged-writes': [1, 3, 5] },
  },
  { steps: [write(1, 5), write(1, 6), read(2, 5), write(1, 7), read(2, 7)], found: { linearizability: [1, 3, 5] } },
  { steps: [read(2, null), write(1, 5)], found: {} },
  { steps: [read(2, null)], found: {} },
  { steps: [write(1, 5, { end: 'failed' }), read(2, 5)], found: { linearizability: [3], 'definite-errors': [1, 3] } },
  { steps: [write(1, 5, { end: 'failed' }), cas(2, 5, 6)], found: { linearizability: [3], 'definite-errors': [1, 3] } },
  { steps: [cas(1, 4, 5, { end: 'failed' }), read(2, 5)], found: { linearizability: [3], 'definite-errors': [1, 3] } },
  { steps: [write(1, 5, { end: 'failed' }), write(1, 5), read(2, 5)], found: {} },
  { steps: [write(1, 5, { end: 'failed' }), read(2, null)], found: {} },
  { steps: [remove(1, { end: 'failed' }), read(2, null)], found: {} },
  { steps: [write(1, 1), remove(2, { end: 'failed' }), read(3, null)], found: { linearizability: [1, 5], 'acknowledged-writes': [1, 5] } },
  { steps: [write(1, 1), read(3, null), remove(2, { end: 'failed' })], found: { linearizability: [1, 3] } },
  { steps: [write(1, 1), write(1, 2), read(2, 1)], only: ['zones'], found: { zones: [1, 3, 5] } },
  { steps: [write(1, 1), read(1, '1')], only: ['linearizability'], found: { linearizability: [3] } },
  { steps: [write(1, '12'), read(1, 12)], only: ['linearizability'], found: { linearizability: [3] } },
  { steps: [write(1, ['1']), read(1, [1])], only: ['linearizability'], found: { linearizability: [3] } },
  { steps: [write(1, 1), write(1, 2), write(1, 3), read(1, 2)], only: ['read-your-writes'], found: { 'read-your-writes': [3, 5, 7] } },
  {
    steps: [write(1, 1, { version: '1' }), write(1, 2, { version: '2' }), read(1, 1, { version: '2' })],
    only: ['read-your-writes'],
    found: {},
  },
  {
    steps: [write(1, 1), write(1, 2), write(1, 3), read(2, 1), read(2, 3), read(2, 2)],
    only: ['monotonic-reads'],
    found: { 'monotonic-reads': [3, 5, 9, 11] },
  },
  {
    steps: [write(1, 1), write(1, 1, { end: 'failed' }), write(1, 2), write(1, 3), read(2, 1)],
    only: ['acknowledged-writes'],
    found: { 'acknowledged-writes': [1, 7, 9] },
  },
])('sequential history %# has the violations $found', ({ steps, only, found }) => {
  const judgement = check(steps, only);
  expect(foundIn(judgement)).toEqual(found);
  const withoutViolation = judgement.acknowledged_writes === 0 ? 'unknown' : 'ok';
  expect(judgement.verdict).toBe(Object.keys(found).length === 0 ? withoutViolation : 'violation');
});

test.each<[JudgeName, string, readonly Step[]]>([
  [
    'linearizability',
    'the key must have held 1 from line 2 to line 5, but 2 in between (lines 3 to 4)',
    [write(1, 1), write(1, 2), read(2, 1)],
  ],
  [
    'linearizability',
    'the key must have held null from the beginning to line 3, but 5 in between (lines 1 to 2)',
    [write(1, 5), read(1, null)],
  ],
  ['linearizability', '7 was read (line 3), and nothing wrote it', [write(1, 1), read(2, 7)]],
  ['linearizability', '2 was read (line 1) before its write was called (line 3)', [read(2, 2), write(1, 2)]],
  [
    'linearizability',
    '5 was read (line 3), and only the write of line 1, which failed, would have written it',
    [write(1, 5, { end: 'failed' }), read(2, 5)],
  ],
  ['linearizability', 'cas 5 → 6 (line 1) is impossible on an absent key', [cas(2, 5, 6)]],
  [
    'linearizability',
    'cas 1 → 3 (line 5) is impossible after write 1, cas 1 → 2, and every other order fails too',
    [write(1, 1), cas(1, 1, 2), cas(2, 1, 3)],
  ],
  ['read-your-writes', 'client 2 read the older value 5 (line 5) after its write 6 (line 3)', [write(1, 5), write(2, 6), read(2, 5)]],
  [
    'monotonic-reads',
    'client 2 read the older value 5 at version 1.99 (line 3) after its read 6 at version 2.1 (line 1)',
    [read(2, 6, { version: '2.1' }), read(2, 5, { version: '1.99' })],
  ],
  [
    'acknowledged-writes',
    'write 6 (line 3) was acknowledged, but a read after the last write returned the older value 5 (line 5)',
    [write(1, 5), write(1, 6), read(2, 5)],
  ],
  ['definite-errors', 'read 5 (line 3) saw the value of write 5 (failed) (line 1)', [write(1, 5, { end: 'failed' }), read(2, 5)]],
])('%s explains: %s', (judge, why, steps) => {
  expect(check(steps, [judge])).toMatchObject({ why: `the history fails the check ${judge}`, violations: [{ judge, why }] });
});

test('two readers that saw different orders are explained by both values', () => {
  expect(checkFile('split-brain-bad').violations[0]?.why).toMatch(/^the key must have held \d from line \d+ to line \d+, but /);
});

test.each<[string | null, readonly Step[]]>([
  [
    'if write 5 (failed) (line 1) was a timeout, record it as info, because it may have happened',
    [write(1, 5, { end: 'failed' }), read(2, 5)],
  ],
  [
    'if delete (failed) (line 3) was a timeout, record it as info, because it may have happened',
    [write(1, 1), remove(2, { end: 'failed' }), read(3, null)],
  ],
  [
    'cas 1 → 2 (refused) (line 3) has no "error", which means that it found another value: add one if it failed for another reason; if it was a timeout, record it as info, because it may have happened',
    [write(1, 1), cas(2, 1, 2, { end: 'refused' })],
  ],
  [
    '1 was written (line 1) and "1" was read: a string and a number differ, so record both in the type that was written',
    [write(1, 1), read(1, '1')],
  ],
  [
    '"12" was written (line 1) and 12 was read: a string and a number differ, so record both in the type that was written',
    [write(1, '12'), read(1, 12)],
  ],
  [
    'keys must be absent at first: if this one already held "old", begin the history with a write of that value',
    [read(1, 'old'), write(1, 'new'), read(1, 'new')],
  ],
  ['keys must be absent at first: if this one already held 0, begin the history with a write of that value', [cas(1, 0, 1), write(1, 0)]],
  [null, [write(1, ['1']), read(1, [1])]],
  [null, [cas(1, 4, 5, { end: 'failed' }), read(2, 5)]],
  [null, [write(1, 1), read(3, null), remove(2, { end: 'failed' })]],
])('the hint at a mistake of the recorder is: %s', (hint, steps) => {
  expect(check(steps).violations[0]?.hint).toBe(hint);
});

test.each<[JudgeName, string, readonly Step[]]>([
  ['zones', 'there is a cas', [write(1, 1), cas(1, 1, 2)]],
  ['zones', 'a value that was read was written more than once', [write(1, 5), write(1, 5), read(1, 5)]],
  ['zones', 'a key that was deleted was read as absent', [write(1, 5), remove(2, { end: 'open' }), read(1, null)]],
  ['acknowledged-writes', 'nothing was read after the last write', [read(2, null), write(1, 5)]],
  ['acknowledged-writes', 'no write was acknowledged', [write(1, 5, { end: 'failed' }), read(2, null)]],
])('%s does not apply if %s', (judge, why, steps) => {
  expect(check(steps).judges.find((row) => row.judge === judge)).toMatchObject({ verdict: 'not_applicable', why });
});

describe('the earliest violation', () => {
  test('of a key is shown, with the last event of the nemesis before it', () => {
    const early = [fault('kill'), write(0, 1), fault('partition'), write(0, 2), read(1, 1)];
    const late = [fault('heal'), ...[3, 4, 5, 6, 7].map((value) => write(0, value)), read(2, 6)];
    const [first] = check([...early, ...late]).violations;
    expect(first?.operations.map(({ line }) => line)).toEqual([2, 5, 7]);
    expect(first?.fault_before).toEqual({ time: 4, line: 4, text: 'partition n2' });
  });

  test('of all keys and of all clients comes first', () => {
    const stale = (process: number, key: string, value: number) => [write(process, value, { key }), read(process, null, { key })];
    const steps = [read(1, null, { key: 'a' }), read(1, null, { key: 'b' }), ...stale(2, 'b', 1), ...stale(1, 'b', 2), ...stale(1, 'a', 1)];
    const { violations } = check(steps, ['read-your-writes']);
    expect(violations.map(({ key, operations }) => [key, operations.at(-1)?.process])).toEqual([
      ['b', '2'],
      ['a', '1'],
    ]);
  });

  test('of a random history contains the response at which a search of every prefix first fails', async () => {
    const shape = { operations: 30, clients: 3, reads: 0.5, cas: 0.2, unknown: 0.1, wrong: 0.15, values: 5 };
    let violated = 0;
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const operations = randomHistory(shape, new Prng(seed));
        const responses = operations.filter(isRequired).sort((a, b) => a.end - b.end);
        const first = responses.find(({ end }) => {
          const prefix = operations
            .filter(({ call }) => call < end)
            .map((each) =>
              each.end > end && each.outcome === 'ok' ? { ...each, outcome: 'info' as const, end: Number.POSITIVE_INFINITY } : each,
            )
            .filter((each) => each.end <= end || each.outcome === 'info');
          return judgeLinearizability(prefix, { shortcuts: false }).verdict === 'violation';
        });
        const [shown] = judgeHistory(historyOf(operations), { only: ['linearizability'] }).violations;
        expect(shown === undefined).toBe(first === undefined);
        if (first === undefined) return;
        violated += 1;
        expect(shown?.operations.map(({ line }) => line)).toContain(first.line);
      }),
    );
    expect(violated).toBeGreaterThan(20);
  });
});
