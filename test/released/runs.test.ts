/**
 * The runs that released commits stored open whole. 9ffc147 wrote those in `testdata/runs`, except "timelines", which eb9cb45 wrote, and
 * "lag". ce82732 wrote "lag" and `testdata/series`.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { readRun } from '../../src/bench/run-folder/reader.ts';
import { readResult } from '../../src/bench/run-folder/result.ts';

const testdata = fileURLToPath(new URL('testdata', import.meta.url));
const runs = join(testdata, 'runs');

test('the lag that a run of ce82732 recorded has every sample', async () => {
  const lines = readFileSync(join(runs, 'lag', 'lag.ndjson'), 'utf8')
    .trim()
    .split('\n');
  const { lag } = await readRun(join(runs, 'lag'));
  expect([...(lag?.values() ?? [])].flat()).toMatchObject(lines.map((line) => JSON.parse(line)));
});

test('the series that ce82732 wrote has both of its runs', async () => {
  expect(await readResult(join(testdata, 'series'))).toMatchObject({ plannedRuns: 2, runs: [{ remarks: [] }, { remarks: [] }] });
});

test.each(['numbered', 'listed/20270102T124806Z-bench-series'])('the series %s that 3cc10c6 wrote has both of its runs', async (folder) => {
  const series = await readResult(join(testdata, 'series-3cc10c6', folder));
  expect(series).toMatchObject({ plannedRuns: 2, runs: [{ remarks: [] }, { remarks: [] }] });
});

test.each(readdirSync(runs))('a run of the kind "%s" opens whole', async (name) => {
  const lines = (file: string) =>
    readFileSync(join(runs, name, file), 'utf8')
      .trim()
      .split('\n');
  const { result, samples, trials, remarks } = await readRun(join(runs, name));
  expect(remarks).toEqual([]);
  // The headline is worded again.
  const { answer: _, ...stored } = JSON.parse(readFileSync(join(runs, name, 'summary.json'), 'utf8'));
  expect(result).toMatchObject(stored);
  if (name === 'durability') expect(trials).toEqual(lines('trials.ndjson').map((line) => JSON.parse(line)));
  else expect([...samples.values()].flat()).toMatchObject(lines('samples.ndjson').map((line) => JSON.parse(line)));
});
