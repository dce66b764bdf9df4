/**
 * The test files that need only Node, but are left out of `npm test`, which tests the core. `npm run test:extended` runs them, and `.ci/run`
 * does so with every change.
 */
import { globSync } from 'node:fs';
import { sep } from 'node:path';
import { packageRoot } from '#entry';

/**
 * Add a file that takes more than a few seconds. `npm test` keeps `cluster`, `cluster-faults` and `scenario` of test/cli, which run the main
 * commands on real processes.
 */
const OF_CORE = [
  'test/bench/analysis/gate-laws.test.ts',
  'test/bench/analysis/quorum-tradeoffs.test.ts',
  'test/bench/report/audit.test.ts',
  'test/bench/report/chart-points.test.ts',
  'test/bench/report/charts.test.ts',
  'test/bench/report/layout.test.ts',
  'test/bench/report/marks.test.ts',
  'test/bench/report/named-metrics.test.ts',
  'test/bench/report/run-report.test.ts',
  'test/bench/report/sentences.test.ts',
  'test/bench/report/series-layout.test.ts',
  'test/bench/scenario/loader.test.ts',
  'test/cli/check-history.integration.test.ts',
  'test/cli/commands.integration.test.ts',
  'test/cli/completion.integration.test.ts',
  'test/cli/files.integration.test.ts',
  'test/cli/options/limits.integration.test.ts',
  'test/cli/read-after.integration.test.ts',
  'test/cli/result-folders.integration.test.ts',
  'test/cli/reworded-errors.integration.test.ts',
  'test/cli/running.integration.test.ts',
  'test/cli/scenario-losses.integration.test.ts',
  'test/cli/scenario-series.integration.test.ts',
  'test/cli/select-cluster.integration.test.ts',
  'test/cli/timeline.integration.test.ts',
  'test/cli/views/run.test.ts',
  'test/cli/write/read-entries.test.ts',
  'test/cluster/drivers/compose/docker.integration.test.ts',
  'test/cluster/faults/injector.integration.test.ts',
  'test/cluster/inspect/cluster-ref.integration.test.ts',
  'test/cluster/parity/compare-replicas.integration.test.ts',
  'test/docs/dry-runs.integration.test.ts',
  'test/released/manual-names.test.ts',
  'test/store/node/store/contract.test.ts',
  'test/store/node/store/damage.test.ts',
  'test/store/node/store/sqlite.test.ts',
  'test/support/docker-stand-in/contract.integration.test.ts',
];

/** `npm test` keeps one quick file of each extension. That of the pages fails if a change of the core has outdated the playground. */
export const QUICK_TESTS_OF_EXTENSIONS: readonly string[] = [
  'test/extensions/databases/link.integration.test.ts',
  'test/extensions/pages/browser/file.test.ts',
  'test/extensions/programs/grader/report/document.test.ts',
];

const OF_EXTENSIONS = globSync('test/extensions/**/*.test.ts', {
  cwd: packageRoot,
  exclude: ['**/e2e/**', '**/prerelease/**', '**/*.slow.test.ts', ...QUICK_TESTS_OF_EXTENSIONS],
}).map((file) => file.replaceAll(sep, '/'));

export const EXTENDED_TESTS: readonly string[] = [...OF_CORE, ...OF_EXTENSIONS];
