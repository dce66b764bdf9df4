import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { historyHtml, timelineSvg } from '../../../src/bench/report/history/html.ts';
import { orderText, violationText } from '../../../src/bench/report/history/text.ts';
import { judgeHistory } from '../../../src/history/judge.ts';
import type { Judgement, ShownOrder, ShownViolation } from '../../../src/history/judgement.ts';
import { parseHistory } from '../../../src/history/read.ts';

function judged(...lines: readonly (object | string)[]): Judgement {
  const parsed = parseHistory(lines.map((line) => (typeof line === 'string' ? line : JSON.stringify(line))));
  if (!parsed.ok) throw new Error(parsed.message);
  return judgeHistory(parsed.value);
}

const testdata = (name: string): Judgement =>
  judged(...readFileSync(new URL(`../../history/testdata/${name}.ndjson`, import.meta.url), 'utf8').split('\n'));

const first = ({ violations }: Judgement): ShownViolation => violations[0] as ShownViolation;
const count = (text: string, part: string): number => text.split(part).length - 1;

test.each([
  ['stale-read-bad', 'Client 2 read 1 from key &#34;x&#34; after that value was replaced.', true],
  ['late-write-bad', 'Client 2 read 1 from key &#34;x&#34; after that value was replaced.', true],
  ['phantom-bad', 'Client 1 read 7 from key &#34;x&#34;, but no client wrote that value.', true],
  ['unfinished-bad', 'Client 2 read 2 from key &#34;x&#34; before that value was written.', true],
  // Either read may be the wrong one.
  ['split-brain-bad', 'No order of the operations on key &#34;x&#34; explains all answers.', false],
  ['stale-read-ok', 'Ok: every key is linearizable (4 operations on 1 key).', false],
])('the page of %s begins with the finding, and marks only an answer that is certainly wrong', (name, finding, marked) => {
  const html = historyHtml(testdata(name), name);
  expect(html).toContain(`<h1>${finding}</h1>`);
  expect(html.includes('>wrong</text>')).toBe(marked);
});

test('an operation that may still happen is open to the right, and its client goes on in a row of its own', () => {
  const at = (process: number, type: string, f: string, value?: unknown) => ({ process, type, f, key: 'k', value });
  const judgement = judged(
    at(1, 'invoke', 'write', 5),
    at(1, 'info', 'write'),
    at(1, 'invoke', 'read'),
    at(1, 'ok', 'read', 5),
    at(1, 'invoke', 'read'),
    at(1, 'ok', 'read', null),
  );
  const svg = timelineSvg(first(judgement), 'position');
  expect(svg).toMatch(/<g class="bar doubt"><title>write 5 \(unknown\), by client 1\ncalled #1 \(line 1\), completed #2/);
  const tops = [...svg.matchAll(/<rect x="\d+" y="(\d+)"/g)].map(([, y]) => Number(y));
  expect(new Set(tops).size).toBe(2);
  // Both rows of the client share one label.
  expect(count(svg, '<text x="8"')).toBe(1);
});

test('the page forbids every request and every script, and what comes from outside stays text', () => {
  const evil = `</title></svg><script>alert(1)</script><img src=x onerror=alert(1)>"'&`;
  const line = (type: string, f: string, value?: unknown) => ({ process: evil, type, f, key: evil, value, node: evil, error: evil });
  const judgement = judged(
    { time: 1, ...line('invoke', 'write', evil) },
    { time: 2, ...line('ok', 'write') },
    { time: 3, process: 'nemesis', type: 'info', f: evil, value: evil },
    { time: 4, ...line('invoke', 'read') },
    { time: 5, ...line('ok', 'read', null) },
  );
  const html = historyHtml(judgement, evil);
  expect(html).toContain(`content="default-src 'none'; style-src 'unsafe-inline'`);
  expect(html).not.toMatch(/<script|<img|https?:/);
  expect(html).not.toMatch(/NaN|undefined/);
  expect(count(html, '<figure')).toBe(judgement.violations.length);
  expect(judgement.violations[0]?.marks).toHaveLength(1);
});

test('an unknown write that explains nothing need not have happened, and orders that are too long are not shown', () => {
  const at = (process: number, type: string, f: string, value?: unknown) => ({ process, type, f, key: 'k', value });
  const lines = [at(1, 'invoke', 'write', 5), at(2, 'invoke', 'read'), at(2, 'ok', 'read', null)];
  const acknowledged = ['invoke', 'ok'].map((type) => ({ ...at(3, type, 'write', 1), key: 'other' }));
  const order = judged(...lines, ...acknowledged).orders[0] as ShownOrder;
  expect(orderText(order)).toBe('read null (line 2); write 5 (unknown) (line 1) need not have happened');
  const long = judged(
    ...lines,
    ...Array.from({ length: 30 }, () => lines.slice(1)).flat(),
    at(3, 'invoke', 'write', 1),
    at(3, 'ok', 'write', 1),
  );
  expect(historyHtml(long, 'history')).toContain(
    'Each key has an order of its operations that explains every answer, too long to be shown.',
  );
});

test('a page names the keys that were not decided', () => {
  const judgement: Judgement = {
    ...testdata('twice-ok'),
    verdict: 'unknown',
    undecided: [{ judge: 'linearizability', key: 'hard', why: 'not decided in the time given' }],
  };
  expect(historyHtml(judgement, 'history')).toMatch(/<h2>Not decided<\/h2>.*hard.*not decided in the time given/s);
});

test('in a terminal each operation has a bar, unless it is too narrow, and a long part is cut', () => {
  const violation = first(testdata('late-write-bad'));
  const operations = violation.operations.map((operation, i) => ({ ...operation, end: i === 0 ? null : operation.end }));
  expect(violationText({ ...violation, operations }, 80).chart.split('\n')).toEqual([
    '  line 1  client 0  write 1                     |--------------------------->',
    '  line 3  client 1  write 2 (unknown)  timeout          |------------------->',
    '  line 5  client 2  read 2                                  |---|',
    '  line 7  client 2  read 1                                          |---|',
  ]);
  expect(violationText(violation, 40).chart).not.toContain('|--');
  const many = Array.from({ length: 60 }, () => violation.operations[0]!);
  expect(violationText({ ...violation, operations: many }, 80).chart).toMatch(/\n {2}… and 20 more$/);
});
