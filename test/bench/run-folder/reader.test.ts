import { appendFile, mkdir, mkdtemp, readdir, readFile, rm, symlink, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { withHeadline } from '../../../src/bench/report/report.ts';
import { findRun } from '../../../src/bench/run-folder/find-run.ts';
import { RunDirectory } from '../../../src/bench/run-folder/layout.ts';
import { listResults } from '../../../src/bench/run-folder/listing.ts';
import { readRun } from '../../../src/bench/run-folder/reader.ts';
import { command, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { failureOf } from '../../support/failure-of.ts';
import { comparable } from '../../support/windows.ts';
import { makeBenchRun, makeDurabilityDocument, makeRun, makeStale } from '../report/run-fixture.ts';
import { writeRunFolder } from './run-folder.ts';

let root: string;
let dir: string;
const home = process.cwd();
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'kvctl-kept-'));
  dir = join(root, 'runs', 'one');
});
afterEach(async () => {
  process.chdir(home);
  await rm(root, { recursive: true, force: true });
});

const bench = () => makeBenchRun({ quorums: [1, 3], writes: 20 });

describe('a folder', () => {
  test.each<[string, string, () => Parameters<typeof writeRunFolder>[1]]>([
    ['a benchmark', 'bench', bench],
    ['a scenario with stale reads', 'run lab-2', () => makeRun({ staleReads: [makeStale({ name: 'one-ack' }).stale] })],
    ['a durability run with its trials', 'bench --durability', () => makeDurabilityDocument({ quorums: [0, 5], trials: 20 })],
  ])('of %s comes back as it was written', async (_what, verb, make) => {
    const made = make();
    await writeRunFolder(dir, made);
    const { samples, ...kept } = await readRun(dir);
    expect(kept).toMatchObject({ dir, command: `kvctl ${verb} --seed 1`, startedAt: '2025-11-21T01:45:01Z', remarks: [] });
    expect([kept.result, kept.trials]).toEqual([withHeadline(made.result), made.trials ?? []]);
    expect([...samples.values()].flat()).toEqual(made.samples);
  });

  test('of a version that gave no answer gets one from its requests', async () => {
    const made = bench();
    const older = { ...made.result, sweeps: made.result.sweeps.map(({ answer: _, ...sweep }) => sweep) };
    await writeRunFolder(dir, { ...made, result: older });
    expect((await readRun(dir)).result).toEqual(withHeadline(made.result));
    expect(made.result.sweeps[0]?.answer?.quorums).toHaveLength(2);
  });

  test('whose run was killed is read as far as it goes, and what is torn is told', async () => {
    await writeRunFolder(dir, { ...bench(), outcome: { ending: 'running' } });
    await appendFile(join(dir, 'samples.ndjson'), '{"row":"quorum=3","quor');
    const kept = await readRun(dir);
    expect(kept.remarks).toEqual([
      'this run has not ended, or was killed: what it had measured by then is shown',
      'the last line of samples.ndjson is torn and left out: the run died while it was written',
    ]);
    expect([...kept.samples.values()].flat()).toHaveLength(40);
  });

  test.each<[string, (text: string) => Buffer]>([
    ['with marks and the line ends of Windows', (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`)],
    ['in UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ])('that an editor saved again %s is the same run', async (_, save) => {
    const made = bench();
    await writeRunFolder(dir, made);
    for (const file of await readdir(dir)) await writeFile(join(dir, file), save(await readFile(join(dir, file), 'utf8')));
    const { result, samples, remarks } = await readRun(dir);
    expect({ result, samples: [...samples.values()].flat(), remarks }).toEqual({
      result: withHeadline(made.result),
      samples: made.samples,
      remarks: [],
    });
  });

  test('whose text is in a code page is refused, and one that was killed within a character is torn (failure 122)', async () => {
    await writeRunFolder(dir, bench());
    await appendFile(join(dir, 'samples.ndjson'), Buffer.from([0x22, 0xc3]));
    expect((await readRun(dir)).remarks).toEqual([expect.stringContaining('the last line of samples.ndjson is torn')]);
    await appendFile(join(dir, 'samples.ndjson'), Buffer.from([0x22, 0x0a]));
    expect((await failureOf(readRun(dir))).message).toMatch(/expected text in UTF-8 in .*samples\.ndjson, got invalid bytes/);
    await writeFile(join(dir, 'environment.json'), Buffer.from('{"a":"Grüße"}', 'latin1'));
    expect((await failureOf(readRun(dir))).message).toMatch(/expected text in UTF-8 in .*environment\.json/);
  });
});

describe('a directory without a run of kvctl', () => {
  /** Reads a new run folder after this change to one of its files. */
  async function readAfter(file: string, change: (path: string) => Promise<void>): Promise<string> {
    await rm(dir, { recursive: true, force: true });
    await writeRunFolder(dir, bench());
    await change(join(dir, file));
    return (await readRun(dir)).remarks.join('\n');
  }

  goldenTests(import.meta, () => ({
    names: { $RUN: dir },
    commands: {
      remove: command({ args: { file: text }, run: ({ file }) => readAfter(file, rm) }),
      replace: command({
        args: { file: text, pattern: text, replacement: text },
        run: ({ file, pattern, replacement }) =>
          readAfter(file, async (path) => writeFile(path, (await readFile(path, 'utf8')).replace(new RegExp(pattern, 's'), replacement))),
      }),
    },
  }));

  test.each([
    ['summary.json', 2 ** 30, 'expected at most 256 MiB, got more'],
    ['samples.ndjson', 2 ** 31, 'expected a file of at most 1024 MiB, got more'],
    ['samples.ndjson', 2 ** 22, 'expected lines of at most 1 MiB, got more'],
  ])('a %s of %i bytes is refused with its largest size', async (file, size, message) => {
    await writeRunFolder(dir, bench());
    await truncate(join(dir, file), 0);
    await truncate(join(dir, file), size);
    expect(await failureOf(readRun(dir))).toMatchObject({ code: 'io', message: `${join(dir, file)}: ${message}` });
  });
});

test('runs are listed with what they were, the newest first, and no other directory', async () => {
  await writeRunFolder(join(root, 'a'), { ...bench(), outcome: { ending: 'running' } });
  await writeRunFolder(join(root, 'b'), { ...bench(), outcome: { started_at: '2026-01-01T00:00:00Z' } });
  await Promise.all([mkdir(join(root, 'notes')), new RunDirectory(join(root, 'a'), root).finish()]);
  expect((await listResults(root)).runs.map((run) => Object.values(run).join())).toMatchInlineSnapshot(`
    [
      "b,2026-01-01T00:00:00Z,complete,0,kvctl bench --seed 1",
      "a,2025-11-21T01:45:01Z,running,0,kvctl bench --seed 1",
    ]
  `);
});

describe('a run is found', () => {
  beforeEach(async () => {
    await mkdir(dir, { recursive: true });
    process.chdir(root);
  });

  test('by its directory, by its name below runs/, and as the last one', async () => {
    await writeRunFolder(dir, { ...bench(), outcome: { ended_at: '2026-01-01T00:00:00Z' } });
    await new RunDirectory(dir, join(root, 'runs')).finish();
    expect(await Promise.all(['runs/one', dir, 'one', 'latest', undefined].map(findRun))).toEqual(Array(5).fill(await findRun(dir)));
  });

  test('not as `latest` without the link, and the error names the newest run that has results', async () => {
    await writeRunFolder(dir, bench());
    const newer = join(root, 'runs', 'two');
    await writeRunFolder(newer, { ...bench(), outcome: { started_at: '2026-01-01T00:00:00Z', ending: 'failed' } });
    expect((await failureOf(findRun('latest'))).message).toMatch(/the newest run with results is two$/);
    await rm(join(newer, 'summary.json'));
    for (const name of [undefined, 'latest', 'runs/latest'])
      expect((await failureOf(findRun(name))).message).toMatch(/the newest run with results is one$/);
  });

  test('as the newest folder if no link can be made, unless that has no results', async () => {
    // A directory in the place of the probe makes every link fail, even for root.
    await mkdir(join(root, 'runs', `.link-${process.pid}`, 'taken'), { recursive: true });
    await writeRunFolder(dir, bench());
    expect(await findRun('latest')).toBe(await findRun(dir));
    const newer = join(root, 'runs', 'two');
    await writeRunFolder(newer, { ...bench(), outcome: { started_at: '2026-01-01T00:00:00Z', ending: 'failed' } });
    await rm(join(newer, 'summary.json'));
    expect((await failureOf(findRun('latest'))).message).toMatch(/the newest run with results is one$/);
  });

  test('by the name in an absolute link, after the directory was moved', async () => {
    await writeRunFolder(dir, bench());
    await symlink(join(root, 'before', 'runs', 'one'), join(root, 'runs', 'latest'));
    expect(await findRun(undefined)).toBe(await findRun(dir));
  });

  test('or the message says what was looked for', async () => {
    expect(comparable((await failureOf(findRun(undefined))).message)).toMatch(
      /^expected the last run at runs\/latest, got none: `kvctl bench` and `kvctl run` keep theirs there/,
    );
    await writeFile(join(dir, 'report.html'), '');
    expect((await failureOf(findRun('runs/one/report.html'))).message).toContain('got the file runs/one/report.html: name its directory');
  });
});
