/**
 * Runs random scenarios on real clusters. The other files of this directory recompute what the output and the CSV files say, from the
 * raw data and the scenario file.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { selectedSeeds } from '../../../support/seeds.ts';
import { homeOfTest } from '../../home-per-test.ts';
import { checkCharts } from './check-charts.ts';
import { checkFollowers } from './check-followers.ts';
import { checkMatrices } from './check-matrices.ts';
import { checkNotes } from './check-notes.ts';
import { checkExperiment, checkRequestsCsv, checkSummaryCsv } from './check-run.ts';
import { checkSentences } from './check-sentences.ts';
import { checkTables, firstTableOf, tablesOf, withoutDoubts } from './check-tables.ts';
import { checkTerminal } from './check-terminal.ts';
import { checkVerdict } from './check-verdict.ts';
import { drawScenario } from './draw.ts';
import { readRawRun } from './raw-run.ts';

/** Among these are two parameters, the default delays, a forced promotion, stale reads, and a load that is cut 10 ms after a fault. */
const SEEDS = selectedSeeds([12, 13, 18, 35]);

test.for(SEEDS)('random scenario %d runs as written, and its report agrees with the raw data', { timeout: 300_000 }, async (seed) => {
  const home = homeOfTest();
  const scenario = await drawScenario(seed);
  const [file, folder] = [join(home.path, 'random.yaml'), join(home.path, 'run')];
  writeFileSync(file, stringify(scenario.file));
  const { exitCode, stdout, stderr } = await home.kvctl(['run', file, '--initial-warmup', '0', '--out', folder]);
  const account = `${stringify(scenario.file, { collectionStyle: 'flow' })}\n${stderr}\n${stdout}`;
  expect([0, 5, 99], account).toContain(exitCode);
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const run = readRawRun(folder, scenario);
  const markdown = read('summary.md');
  const tables = tablesOf(markdown);
  const conclusion = markdown.slice(2, markdown.indexOf('\nScenario ')).replaceAll('\\', '').replace(/\n+/g, ' ').trim();
  const problems = [
    ...checkExperiment(run),
    ...checkFollowers(run),
    ...checkSummaryCsv(run, read('summary.csv')),
    ...checkRequestsCsv(run, read('requests.csv')),
    // A missed threshold is the headline.
    ...(exitCode === 99 ? [] : checkSentences(run, withoutDoubts(conclusion), tables)),
    ...checkCharts(run, folder, markdown),
    ...checkTables(run, tables),
    ...checkMatrices(run, tables, stdout),
    ...checkTerminal(stdout, run, firstTableOf(tables), JSON.parse(read('summary.json'))),
    ...checkNotes(stdout, run, JSON.parse(read('summary.json'))),
    ...checkVerdict(run, JSON.parse(read('summary.json')), exitCode, [stdout, markdown, read('report.html')]),
  ];
  expect(problems, [...problems, account].join('\n')).toEqual([]);
  // The terminal leaves out a missed expectation, and a sentence with only one latency.
  const repeat = /^Expectation not met|^(?:Mean|Median|p\d+) latency of a \w+: [^,;]+$|a write takes [^,]+ on average/;
  for (const sentence of conclusion.split(/(?<=\.) (?=[A-Z\d])/).filter((each) => !repeat.test(each)))
    expect(stdout.replaceAll('\n', ' ')).toContain(sentence);
});
