import { expect, test } from 'vitest';
import { RELEASED } from '../commits.ts';
import type { CaseFile } from './cases.ts';
import { compareCase } from './compare.ts';
import { readExceptions, unusedPartsOf } from './exceptions.ts';
import { factsOfCase } from './facts.ts';
import { problemsOf } from './replay.ts';

const NEWEST = RELEASED.at(-1) ?? '';
const FILE: CaseFile = { name: 'quick/a', releases: [NEWEST], cluster: null, engine: null, beforeEach: [], cases: [] };

/** An exit code, or the output of a command that succeeds. */
type Result = number | string;

function compare(text: string, released: Result, today: Result) {
  const each = { id: 'id', source: '', steps: [{ text, body: [] }] };
  const factsOf = (result: Result): string[][] => {
    const outcome = typeof result === 'number' ? { exitCode: result, stdout: '' } : { exitCode: 0, stdout: result };
    return factsOfCase(each, [{ outcome: { ...outcome, stderr: '' } }]);
  };
  return compareCase(FILE, each, new Map([[NEWEST, factsOf(released)]]), factsOf(today));
}

test.each<[string, Result, Result]>([
  ['kvctl list -o json', '{"a":1,"b":null,"c":[]}', '{"a":2,"b":{"x":1},"c":[1],"d":1}'],
  ['kvctl list -o csv', 'a,b', 'a,b,c'],
  ['kvctl list', 2, 0],
  ['kvctl bench', 0, 5],
  ['kvctl bench -o json', '{"ci95_ms":[1,2]}', '{"ci95_ms":null}'],
  ['kvctl logs -o json', '{"lines":[{"msg":"a","port":1}]}', '{"lines":[{"msg":"b"}]}'],
])('%s may change from %s to %s', (step, released, today) => {
  expect(problemsOf(compare(step, released, today), [])).toEqual([]);
});

test.each<[string, Result, Result]>([
  ['kvctl list -o json', '{"a":1}', '{"a":"1"}'],
  ['kvctl list -o json', '{"a":1}', '{"a":null}'],
  ['kvctl list -o json', '{"a":null}', '{"ab":1}'],
  ['kvctl list -o json', '{"value":1}', '{"value":2}'],
  ['kvctl list -o csv', 'a,b', 'a,c,b'],
  ['kvctl list -o csv', 'a,b', 'a,bc'],
  ['kvctl list -o json', '{"a":1}', 2],
  ['kvctl list', 2, 1],
  ['guard kvctl list', 2, 0],
  ['kvctl bench', 0, 1],
  ['strict kvctl bench', 0, 5],
  ['kvctl bench -o json', '{"gap":{"ms":1}}', '{"gap":{"s":1}}'],
  ['kvctl bench -o json', '{"gap":1}', '{}'],
  ['kvctl bench -o json', '{"results":[{"quorum":1}]}', '{"results":[]}'],
  ['kvctl bench -o json', '{"replication_ms":{"mean":1}}', '{"replication_ms":null}'],
  ['kvctl status -o json', '{"nodes":[{"id":"n1"}]}', '{"nodes":[]}'],
  ['kvctl logs -o json', '{"lines":[{"msg":"a"}]}', '{"lines":[]}'],
  ['kvctl report run -o json', '{"results":[{"avg_latency_ms":1.5}]}', '{"results":[{"avg_latency_ms":1.6}]}'],
  ['kvctl compare a b -o csv', 'row,change\nx,1', 'row,change\nx,-1'],
])('%s must not change from %s to %s', (step, released, today) => {
  expect(problemsOf(compare(step, released, today), [])).toHaveLength(1);
});

test('an exception allows only its difference, and only as long as there is one', () => {
  const difference = { releases: NEWEST, steps: ['quick/a id: kvctl list', 'quick/a id: kvctl get'], facts: ['exit 0'], today: 'exit 3' };
  const exceptions = readExceptions(JSON.stringify([{ kind: 'corrected result', reason: 'why', differences: [difference] }]));
  expect(problemsOf(compare('kvctl list', 0, 3), exceptions)).toEqual([]);
  expect(problemsOf(compare('kvctl list', 0, 1), exceptions)).toEqual([`${NEWEST}: exit 0; today: exit 1`]);
  expect(problemsOf(compare('kvctl ls', 0, 3), exceptions)).toEqual([`${NEWEST}: exit 0; today: exit 3`]);
  expect(problemsOf(compare('kvctl list', 0, 0), exceptions)).toEqual([expect.stringContaining('remove it from the exception')]);
  expect(exceptions.flatMap((each) => unusedPartsOf(each, compare('kvctl list', 0, 3)))).toEqual(['quick/a id: kvctl get']);
});
