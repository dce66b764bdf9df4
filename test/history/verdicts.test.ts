/** What the judges say of short histories: verdicts.txt has the histories, in words or as names of files in testdata. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseHistory } from '../../src/history/history.ts';
import { judgeHistory } from '../../src/history/judge.ts';
import type { JudgeName } from '../../src/history/judgement.ts';
import { expectPlay } from '../support/play.ts';

const DATA = new URL('testdata/', import.meta.url);
const PLAY = 'test/history/verdicts.txt';

/**
 * Returns the lines of a history in which each operation ends before the next one begins: `1 writes 5, 2 reads 5 @1.7, 3 deletes (fails)`. The number is
 * the client. An operation that is `(open)` does not end. `zones: ` at the beginning asks only this judge.
 */
function linesOf(text: string): string[] {
  const events = text.split(', ').flatMap((words) => {
    const [, process, verb = '', values = '', version, end = 'ok'] =
      /^(\d) (write|read|delete|cas)s?(?: ([^ @(]+))?(?: @(\S+))?(?: \((.+)\))?$/.exec(words) ?? [];
    const [value = null, to] = values === '' ? [] : values.split('>').map((each) => (each === 'x' ? null : JSON.parse(each)));
    const event = { process: Number(process), f: verb, key: 'k' };
    const asked = { write: { value }, cas: { value: [value, to] }, read: {}, delete: {} }[verb];
    const type = { ok: 'ok', fails: 'fail', refused: 'fail', open: null }[end];
    const invoke = { ...event, type: 'invoke', ...asked };
    const error = end === 'fails' ? { error: 'down' } : {};
    return type === null ? [invoke] : [invoke, { ...event, type, ...(verb === 'read' ? { value } : {}), version, ...error }];
  });
  return events.map((event) => JSON.stringify(event));
}

test('the judges find each violation, and nothing in a history that only looks like it', async () => {
  await expectPlay(PLAY, async (line) => {
    const [, only, input = ''] = /^(?:([a-z-]+): )?(.*)/.exec(line) ?? [];
    const isFile = /-(ok|bad)$/.test(input);
    const parsed = parseHistory(isFile ? readFileSync(new URL(`${input}.ndjson`, DATA), 'utf8').split('\n') : linesOf(input));
    if (!parsed.ok) throw new Error(`${input}: ${parsed.message}`);
    const { verdict, why, violations, judges, undecided } = judgeHistory(
      parsed.value,
      only === undefined ? {} : { only: [only as JudgeName] },
    );
    // The lines at the end are those of the operations that show the violation.
    const found = violations.map(({ judge, why, hint, operations }) => {
      return `${judge}: ${why}${hint === null ? '' : `; ${hint}`} [${operations.map(({ line }) => line).join(' ')}]`;
    });
    expect(undecided).toEqual([]);
    const idle = judges.flatMap((each) => (each.verdict === 'not_applicable' ? [`${each.judge}: ${each.why}`] : []));
    return verdict === 'violation' ? `${why}. ${found.join('\n')}` : [`${verdict}: ${why}`, ...idle].join('\n');
  });
});

test('every file is in the play', () => {
  const play = readFileSync(new URL('verdicts.txt', import.meta.url), 'utf8');
  expect(readdirSync(DATA).filter((file) => !play.includes(`> ${file.replace('.ndjson', '')}`))).toEqual([]);
});
