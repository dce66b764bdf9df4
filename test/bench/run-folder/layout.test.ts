import { mkdir, readdir, readFile, readlink, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { removeLatest } from '../../../src/bench/run-folder/latest.ts';
import { openRun, type RunDirectory } from '../../../src/bench/run-folder/layout.ts';
import { listResults } from '../../../src/bench/run-folder/listing.ts';
import { makeHome } from '../../cluster/sandbox.ts';
import { failureOf } from '../../support/failure-of.ts';

const NOW = new Date('2025-11-21T01:45:01.987Z');

let root: string;
beforeEach(() => {
  root = makeHome();
});

const open = (options: Partial<Parameters<typeof openRun>[0]> = {}): Promise<RunDirectory> =>
  openRun({ root, name: 'bench', now: NOW, ...options });

test('a run folder is named by time and name, and exists as soon as it is opened', async () => {
  const run = await open({ root: join(root, 'not', 'there', 'yet') });
  expect(run.dir).toBe(join(root, 'not', 'there', 'yet', '20251121T014501Z-bench'));
  expect(await readdir(run.dir)).toEqual([]);
});

test('Git ignores a directory for runs that kvctl created, and not one of the user', async () => {
  await open({ root: join(root, 'runs') });
  expect((await readFile(join(root, 'runs', '.gitignore'), 'utf8')).split('\n')).toContain('*');
  await open();
  expect(await readdir(root)).not.toContain('.gitignore');
});

test('a name becomes one part of a path, whatever is in it', async () => {
  const run = await open({ name: '../ a/b "ü"' });
  expect(join(root, basename(run.dir))).toBe(run.dir);
  expect(basename(run.dir)).toMatch(/^20251121T014501Z-[\p{L}\p{N}._-]+$/u);
});

test('links that another user could have planned do not lead a run to other files', async () => {
  const victim = join(root, 'victim');
  await writeFile(victim, 'mine');
  const run = await open();
  await symlink(victim, join(run.dir, `.spec.json.${process.pid}.0`));
  await run.writeJson('spec.json', {});
  await symlink(victim, join(run.dir, 'samples.ndjson'));
  expect(await failureOf(run.appendRows('samples.ndjson', [{}]))).toMatchObject({ code: 'io' });
  expect(await readFile(victim, 'utf8')).toBe('mine');
});

test('runs that start in the same second do not meet', async () => {
  const runs = await Promise.all(Array.from({ length: 20 }, () => open()));
  expect(new Set(runs.map((run) => run.dir)).size).toBe(20);
  await Promise.all(runs.map((run, i) => run.writeJson('spec.json', { i })));
  const specs = await Promise.all(runs.map(async (run) => JSON.parse(await readFile(join(run.dir, 'spec.json'), 'utf8'))));
  expect(specs).toEqual(runs.map((_, i) => ({ i })));
});

test('a reader never sees half a file while it is rewritten', async () => {
  const run = await open();
  const texts = ['a', 'b'].map((letter) => letter.repeat(2_000_000));
  await run.write('report.html', texts[0]!);
  let isWriting = true;
  const writing = (async () => {
    for (let i = 0; i < 20; i++) await run.write('report.html', texts[i % 2]!);
    isWriting = false;
  })();
  const seen = new Set<string>();
  while (isWriting) seen.add(await readFile(join(run.dir, 'report.html'), 'utf8'));
  await writing;
  expect([...seen].every((text) => texts.includes(text))).toBe(true);
  expect(await readdir(run.dir)).toEqual(['report.html']);
});

test('a write that fails keeps the old file and leaves nothing behind', async () => {
  const run = await open();
  await run.write('summary.md', 'old');
  await mkdir(join(run.dir, 'charts', 'latency.svg'), { recursive: true });
  const error = await failureOf(run.write('charts/latency.svg', 'a directory is in the way'));
  expect(error.code).toBe('io');
  expect(await readFile(join(run.dir, 'summary.md'), 'utf8')).toBe('old');
  expect(await readdir(join(run.dir, 'charts'))).toEqual(['latency.svg']);
});

test('samples of one quorum after the other are appended, one line of JSON each', async () => {
  const run = await open();
  const rows = Array.from({ length: 2_500 }, (_, index) => ({ quorum: 1, index, error: 'line\nbreak' }));
  await run.appendRows('samples.ndjson', rows);
  await run.appendRows('samples.ndjson', []);
  await run.appendRows('samples.ndjson', [{ quorum: 2, index: 0 }]);
  const lines = (await readFile(join(run.dir, 'samples.ndjson'), 'utf8')).trimEnd().split('\n');
  expect(lines.map((line) => JSON.parse(line))).toEqual([...rows, { quorum: 2, index: 0 }]);
});

test('latest points at the run that finished last, and moves', async () => {
  const first = await open();
  const second = await open({ now: new Date(NOW.getTime() + 60_000) });
  expect(await readdir(root)).not.toContain('latest');
  await second.finish();
  await first.finish();
  expect(await readlink(join(root, 'latest'))).toBe(basename(first.dir));
  expect(await readdir(join(root, 'latest'))).toEqual([]);
  await second.finish();
  expect(await readlink(join(root, 'latest'))).toBe(basename(second.dir));
  expect((await readdir(root)).filter((name) => name.startsWith('.'))).toEqual([]);
});

test('a `latest` that is a directory of the user is renamed to a free name, and the link leads to the new run', async () => {
  await mkdir(join(root, 'latest'));
  await writeFile(join(root, 'latest', 'thesis.txt'), 'mine');
  await writeFile(join(root, 'latest-old'), 'older');
  expect(await removeLatest(root)).toEqual({ kind: 'renamed', path: join(root, 'latest-old-2') });
  const run = await open();
  await run.write('new.txt', 'new');
  await run.finish();
  const files = ['latest-old', 'latest-old-2/thesis.txt', 'latest/new.txt'];
  expect(await Promise.all(files.map((file) => readFile(join(root, file), 'utf8')))).toEqual(['older', 'mine', 'new']);
});

test('--out is taken as it is, and latest is left alone', async () => {
  const out = join(root, 'deep', 'here');
  const run = await open({ out });
  expect(run.dir).toBe(out);
  await run.writeJson('spec.json', {});
  await run.finish();
  expect(await readdir(root)).toEqual(['deep']);
  expect(await readdir(out)).toEqual(['spec.json']);
});

test('--out with other files in it is used, with an earlier run in it refused', async () => {
  await writeFile(join(root, 'notes.txt'), 'mine');
  const run = await open({ out: root });
  await run.appendRows('samples.ndjson', [1]);
  const error = await failureOf(open({ out: root }));
  expect(error.message).toBe(
    `expected a place to keep the results at ${root}, got a directory with the samples.ndjson of an earlier run: choose another with --out DIR`,
  );
  expect(await readFile(join(root, 'samples.ndjson'), 'utf8')).toBe('1\n');
});

test('a place that cannot be written is an io error that says what was expected, got and what to do', async () => {
  const file = join(root, 'a-file');
  await writeFile(file, '');
  for (const options of [{ root: file }, { out: join(file, 'below') }]) {
    const error = await failureOf(open(options));
    expect(error.code).toBe('io');
    expect(error.exitCode).toBe(1);
    expect(error.message).toMatch(/^expected a place to keep the results at .*a-file.*, got .*: choose another with --out DIR$/);
  }
});

test('runs that cannot be listed are an io error, and not a bug', async () => {
  const file = join(root, 'runs');
  await writeFile(file, '');
  const error = await failureOf(listResults(file));
  expect([error.code, error.message]).toEqual(['io', `expected to list the runs in ${file}, got "not a directory"`]);
  await expect(listResults(join(root, 'none'))).resolves.toEqual({ runs: [], results: [] });
});
