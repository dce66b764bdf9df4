/** The tables in the documents must agree with the code. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ROW_METRICS } from '../../src/bench/analysis/metrics/row-metrics.ts';
import { LOSS_TOTAL_METRICS, PARITY_METRICS, STALE_METRICS, WAIT_METRICS } from '../../src/bench/analysis/metrics/step-metrics.ts';
import { VERDICT_TONES } from '../../src/bench/report/verdict.ts';
import { exitCodeOf } from '../../src/bench/run-experiment.ts';
import { EXIT_MEANINGS } from '../../src/cli/exit-codes.ts';
import { NODE_STATES } from '../../src/cli/node-states.ts';
import { API_ERRORS, EXIT } from '../../src/lib/errors.ts';
import { type NodeSetting, NUMBER_SETTINGS } from '../../src/store/api/settings.ts';
import { expectGeneratedTable } from './generated-table.ts';
import { prometheusTable } from './prometheus-table.ts';
import { runFileTables } from './run-file-tables.ts';
import { metricTable, scenarioTables } from './scenario-tables.ts';

const errorTable = [
  '| error | status | when |',
  '|---|---|---|',
  ...Object.entries(API_ERRORS).map(
    ([code, { status, definite, when }]) => `| \`${code}\` | ${status} | ${definite ? '' : '**indefinite:** '}${when} |`,
  ),
];
const settingTable = [
  '| number | default | range | meaning |',
  '|---|---|---|---|',
  ...Object.entries<NodeSetting>(NUMBER_SETTINGS).map(
    ([name, { default: value, min, max, hasOff, meaning }]) =>
      `| \`${name}\` | ${value} | ${min} to ${max}${hasOff ? ', or 0 for never' : ''} | ${meaning} |`,
  ),
];

/** Returns the verdict of a run that exits with this code, in backticks; nothing if no run does. */
function verdictCell(code: number): string {
  const error = code === EXIT.notReady ? { exitCode: EXIT.notReady } : null;
  const verdicts = Object.keys(VERDICT_TONES) as (keyof typeof VERDICT_TONES)[];
  const verdict = verdicts.find((each) => exitCodeOf({ verdict: each }, error) === code);
  return verdict === undefined ? '' : `\`${verdict}\` `;
}
const exitCodeTable = [
  '| code | `verdict` | meaning |',
  '|---|---|---|',
  ...Object.entries(EXIT_MEANINGS).map(
    ([code, { meaning, details }]) => `| ${code} | ${verdictCell(Number(code))}| ${details ? `${meaning}. ${details}` : meaning} |`,
  ),
];
const stateTable = [
  '| state | meaning | what to do |',
  '|---|---|---|',
  ...Object.entries(NODE_STATES).map(([state, { meaning, remedy }]) => `| \`${state}\` | ${meaning} | ${remedy} |`),
];

const SCHEMA = 'src/bench/scenario/schema.ts';
const METRICS = 'src/bench/analysis/metrics';
const REFERENCE = 'scenario-reference.md';

it.each([
  { page: 'command-line.md', name: 'states', source: 'src/cli/node-states.ts', table: stateTable },
  { page: 'exit-codes.md', name: 'codes', source: 'src/cli/exit-codes.ts', table: exitCodeTable },
  { page: 'http.md', name: 'errors', source: 'src/lib/errors.ts', table: errorTable },
  { page: 'http.md', name: 'settings', source: 'src/store/api/settings.ts', table: settingTable },
  { page: 'http.md', name: 'metrics', source: 'src/store/node/metrics.ts', table: prometheusTable() },
  ...runFileTables().map((each) => ({ page: 'run-files.md', ...each })),
  ...Object.entries(scenarioTables()).map(([name, table]) => ({ page: REFERENCE, name, source: SCHEMA, table })),
  { page: REFERENCE, name: 'row-metrics', source: METRICS, table: metricTable(ROW_METRICS) },
  { page: REFERENCE, name: 'stale-metrics', source: METRICS, table: metricTable(STALE_METRICS) },
  { page: REFERENCE, name: 'account-metrics', source: METRICS, table: metricTable(LOSS_TOTAL_METRICS) },
  { page: REFERENCE, name: 'parity-metrics', source: METRICS, table: metricTable(PARITY_METRICS) },
  { page: REFERENCE, name: 'wait-metrics', source: METRICS, table: metricTable(WAIT_METRICS) },
])('$page has the table $name of $source', (generated) => expectGeneratedTable(generated));

it('README begins with the two commands that .ci/run tests', () => {
  const [, firstBlock] = readFileSync(new URL('../../README.md', import.meta.url), 'utf8').split('```');
  expect(firstBlock).toBe('sh\nnpm ci && node bin/kvctl bench --quorums 1-5\nnpm test\n');
});
