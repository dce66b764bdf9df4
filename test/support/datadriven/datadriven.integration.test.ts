import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { findInPath } from '../../../src/io/find-in-path.ts';
import { KvctlError } from '../../../src/lib/errors.ts';
import { findChangedFiles } from './changed.ts';
import { command, flag, number, text } from './command.ts';
import { formatGolden, parseGolden } from './file.ts';
import { FILTERS } from './filters.ts';
import { goldenTests } from './golden-tests.ts';
import { MEASURED } from './masks.ts';
import { ownersOf } from './owner.ts';
import { type Fixture, runGolden } from './run.ts';

function fixture(): Fixture {
  let count = 0;
  let reads = 0;
  const commands = {
    echo: command({
      rest: 'WORD',
      body: 'optional',
      hasVariables: true,
      run: ({ rest, body, variables }) => [...Object.entries(variables).map((pair) => pair.join(' is ')), ...rest, body].join('\n'),
    }),
    length: command({ args: { word: text }, run: ({ word }) => `${word.length}` }),
    add: command({
      args: { amount: number },
      options: { times: number.default(1), negative: flag },
      run: ({ amount, times, negative }) => {
        count += amount * times * (negative ? -1 : 1);
      },
    }),
    count: command({ isRead: true, run: () => `${count}` }),
    reads: command({ isRead: true, run: () => `${++reads}` }),
    exit: command({ body: 'required', run: ({ body }) => ({ status: 'exit 1', text: body }) }),
    refuse: command({ run: () => Promise.reject(new KvctlError('usage', 'not like this')) }),
    crash: command({ run: () => Promise.reject(new TypeError('a bug')) }),
  };
  return { commands, names: { $PORT: '2400', 'http://n1': 'http://127.0.0.1:2400' }, masks: MEASURED };
}

goldenTests(import.meta, fixture);

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'golden-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Returns the message of the failure, and the text of the file afterwards. */
async function run(written: string, isUpdate: boolean, more: Partial<Fixture> = {}): Promise<{ failure: string | null; after: string }> {
  const path = join(temporaryDirectory(), 'a.txt');
  writeFileSync(path, written);
  const failure = await runGolden(path, { ...fixture(), ...more }, { isUpdate, timeoutMs: 200 }).then(
    () => null,
    (error: Error) => error.message.replaceAll(path, 'a.txt'),
  );
  return { failure, after: readFileSync(path, 'utf8') };
}

describe('a mistake fails even an update, names its line, and leaves the file unchanged', () => {
  test.each([
    ['cuont\n----', '4: unknown command "cuont". This file can use:\n  echo WORD… (body optional)\n'],
    ['toString\n----', '4: unknown command "toString"'],
    ['add 1 time=2\n----', '4: add: unknown option or argument "time=2"\nusage: add AMOUNT [times=] [negative]'],
    ['add 1 2\n----', '4: add: unknown option or argument "2"'],
    ['add\n----', '4: add: amount is missing'],
    ['add one\n----', '4: add: amount cannot be "one"'],
    ['add 1 times=\n----', '4: add: times cannot be ""'],
    ['add 1 times=2 times=3\n----', '4: add: times is given twice'],
    ['add 1 negative=no\n----', '4: add: negative cannot be "no"'],
    ['add 1\n  a body\n----', '4: add: it takes no body'],
    ['exit\n----', '4: exit: its body is missing'],
    ['A=1 add 1\n----', '4: add: it takes no variables'],
    ['echo a | tail 1\n----', '4: unknown filter "tail"'],
    ['echo a | grep -i a\n----', '4: usage: grep'],
    ['echo a b | grep a b\n----', '4: usage: grep'],
    ['echo a | head -1\n----', '4: usage: head LINES'],
    ['echo a | grep b\n----', '4: grep b selects no line in this output:\na'],
    ['echo a | pick b\n----', '4: pick finds no JSON document'],
    [`echo '{"a":1}' | pick b\n----`, '4: pick finds no member "b"'],
    ['add 1; count\n----', '4: "1;" needs quotes'],
    ['add 1 && count\n----', '4: "&&" needs quotes'],
    ['echo "a\n----', '4: a quote is not closed'],
    ['echo "\\d"\n----', '4: expected the escapes of JSON'],
    ['echo $PROT\n----', '4: unknown name $PROT'],
    ['eventually add 1\n----', '4: eventually repeats only reads'],
    ['eventually count\ncount\n----', '4: eventually must be the last step'],
    ['add 1\ncount\ncount\n----', '5: only the last step of a case may print something, but this one printed:\n1'],
    ['crash\n----', '4: a bug'],
    ['count', '4: expected a line ---- below this command'],
    ['add 1\n\ncount\n----', '4: expected a line ---- below this command, got a blank line'],
    ['count\n----\n0\ncount\n----', '8: expected a blank line before the case'],
    ['count\n----\n----\n0', '5: expected two lines ----'],
    [' count\n----', '4: expected a command'],
  ])('%j', async (mistake, message) => {
    const written = `count\n----\n\n${mistake}\n`;
    expect(await run(written, true)).toEqual({ failure: expect.stringContaining(`a.txt:${message}`), after: written });
  });
});

test('a file without a case fails', async () => {
  expect((await run('# Nothing.\n', false)).failure).toBe('a.txt:1: expected at least one case');
});

test('a difference names the line and the command that updates the file, and an update changes only the results', async () => {
  const written = (result: number) => `# Adds.\ncount\n----\n0\n\n# Two.\nadd 2\ncount\n----\n${result}\n\n# The end.\n`;
  expect(await run(written(3), false)).toEqual({
    failure: 'a.txt:8: the result of `count` differs. If the new one is right: npm run test:update a.txt',
    after: written(3),
  });
  expect(await run(written(3), true)).toEqual({ failure: null, after: written(2) });
});

test('eventually fails if the result never comes, and an update keeps a result that does come', async () => {
  expect((await run('eventually count\n----\n1\n', false)).failure).toContain('differs');
  expect((await run('eventually reads\n----\n2\n', true)).after).toBe('eventually reads\n----\n2\n');
});

test.each(['checkOutput', 'checkEnd'])('an update does not record what %s rejects', async (check) => {
  const { failure, after } = await run('count\n----\n', true, { [check]: () => expect.fail('untrue') });
  expect([failure, after]).toEqual([expect.stringContaining('untrue'), 'count\n----\n']);
});

test('every result is read as it was written', async () => {
  const golden = parseGolden('a\n----\n\nb\n----\n');
  const inner = fc.array(fc.constantFrom('', 'x', '# x', '  x', '----\nx'));
  const result = fc.oneof(
    fc.constant(''),
    inner.map((lines) => [...lines, 'x'].join('\n').replace(/^\n+/, '')),
  );
  await fc.assert(
    fc.property(fc.tuple(result, result), (results) => {
      expect(parseGolden(formatGolden(golden, results)).cases.map(({ expected }) => expected)).toEqual(results);
    }),
  );
});

test('a changed golden file counts as a change of its test file', async ({ skip }) => {
  skip(findInPath('git') === null, 'needs git');
  const root = temporaryDirectory();
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b', ...words], { cwd: root, stdio: 'pipe' });
  mkdirSync(join(root, 'golden/a'), { recursive: true });
  for (const file of ['a.integration.test.ts', 'ab.test.ts', 'golden/a/one.txt']) writeFileSync(join(root, file), '');
  git('init');
  git('add', '.');
  git('commit', '--no-gpg-sign', '--message=first');
  expect(await findChangedFiles({ root, changedSince: 'HEAD' })).toEqual([]);
  writeFileSync(join(root, 'golden/a/one.txt'), 'changed');
  expect(await findChangedFiles({ root, changedSince: 'HEAD' })).toEqual([
    join(root, 'golden/a/one.txt'),
    join(root, 'a.integration.test.ts'),
  ]);
});

test('every directory of golden files has its test file', () => {
  const directories = globSync(join(packageRoot, 'test/**/golden/*')).filter((path) => statSync(path).isDirectory());
  expect(directories.length).toBeGreaterThan(0);
  expect(directories.filter((directory) => ownersOf(directory).length === 0)).toEqual([]);
});

test('test/golden-tests.md lists every filter', () => {
  const page = readFileSync(join(packageRoot, 'test/golden-tests.md'), 'utf8');
  for (const name of FILTERS.keys()) expect(page).toContain(`\`${name} `);
});
