/**
 * The runs that released commits stored open whole, and stay unchanged. The name of a sample in `testdata/runs` begins with the commit that
 * wrote it, or with its format if no release has that format yet. 9ffc147 wrote those without a prefix, except "timelines", which eb9cb45
 * wrote, and "lag". ce82732 wrote "lag" and `testdata/series`.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { type Phase, runSchema, type Timeline } from '../../src/bench/analysis/schemas/result-schema.ts';
import { documentOf } from '../../src/bench/report/report.ts';
import { RUN_FORMAT } from '../../src/bench/run-folder/layout.ts';
import { readRun } from '../../src/bench/run-folder/reader.ts';
import { readResult } from '../../src/bench/run-folder/result.ts';
import { rawInput } from '../../src/bench/run-folder/write-report.ts';
import { loadRunKinds } from '../../src/cli/services.ts';
import { EXTENSIONS } from '../../src/commands.ts';

const testdata = fileURLToPath(new URL('testdata', import.meta.url));
const runs = join(testdata, 'runs');
const kinds = await loadRunKinds(EXTENSIONS);

test('the lag that a run of ce82732 recorded has every sample', async () => {
  const lines = readFileSync(join(runs, 'lag', 'lag.ndjson'), 'utf8')
    .trim()
    .split('\n');
  const { lag } = await readRun(join(runs, 'lag'));
  expect([...(lag?.values() ?? [])].flat()).toMatchObject(lines.map((line) => JSON.parse(line)));
});

test('the series that ce82732 wrote has both of its runs', async () => {
  expect(await readResult(join(testdata, 'series'), kinds)).toMatchObject({ plannedRuns: 2, runs: [{ remarks: [] }, { remarks: [] }] });
});

test.each(['numbered', 'listed/20270102T124806Z-bench-series'])('the series %s that 3cc10c6 wrote has both of its runs', async (folder) => {
  const series = await readResult(join(testdata, 'series-3cc10c6', folder), kinds);
  expect(series).toMatchObject({ plannedRuns: 2, runs: [{ remarks: [] }, { remarks: [] }] });
});

/** Returns the texts of the files of a sample, by their names. */
function filesOf(name: string): Record<string, string> {
  return Object.fromEntries(readdirSync(join(runs, name)).map((file) => [file, readFileSync(join(runs, name, file), 'utf8')]));
}

function recordsIn(text = ''): Record<string, unknown>[] {
  return text.split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

test("today's format has a sample", () => {
  expect(readdirSync(runs).map((name) => JSON.parse(filesOf(name)['outcome.json'] ?? '').format)).toContain(RUN_FORMAT);
});

test.each(readdirSync(runs))('the run %s opens whole, has a report, and is not changed', async (name) => {
  const files = filesOf(name);
  const run = await readRun(join(runs, name), kinds);
  const { result, samples, trials, remarks } = run;
  expect(remarks).toEqual([]);
  expect(runSchema.safeParse(result).error).toBeUndefined();
  // The headline and the recommendation are derived again.
  const stored = JSON.parse(files['summary.json'] ?? '', (field, value) => (field.startsWith('recommend') ? undefined : value));
  delete stored.answer;
  // So are the values of the phases, of which only the sums must stay.
  const writesByLoad = (timelines: readonly Timeline[] = []): number[] =>
    timelines.map(({ phases }) => phases.reduce((sum, { writes }) => sum + writes, 0));
  if (stored.timelines !== undefined) {
    expect(writesByLoad(result.timelines)).toEqual(writesByLoad(stored.timelines));
    for (const timeline of stored.timelines) timeline.phases = timeline.phases.map(({ events, failed }: Phase) => ({ events, failed }));
  }
  expect(result).toMatchObject(stored);
  expect(trials).toEqual(recordsIn(files['trials.ndjson']));
  // The migration corrects the quorum of a request that followed a change of the quorum.
  const requests = recordsIn(files['samples.ndjson']).map(({ quorum: _, ...request }) => request);
  expect([...samples.values()].flat()).toMatchObject(requests);
  expect(documentOf({ ...run, ...rawInput(result, samples) }, run.runKind).sections).not.toEqual([]);
  expect(filesOf(name)).toEqual(files);
});

test.each([
  ['e8ae87c-database', 'database'],
  ['b4417dc-program', 'lab'],
] as const)('without its extension, the run %s opens and keeps its field %s', async (name, field) => {
  const { result } = await readRun(join(runs, name), []);
  expect(result[field]).toMatchObject(JSON.parse(filesOf(name)['summary.json'] ?? '')[field]);
});
