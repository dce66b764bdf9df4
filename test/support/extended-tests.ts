/**
 * The test files that need only Node, but would double the time of `npm test`. `npm run test:extended` runs them, and `.ci/run` does so
 * with every change. Add a file that takes more than a few seconds.
 *
 * `npm test` keeps test/cli/cluster.integration.test.ts and test/cli/scenario.integration.test.ts, which run the main commands on real
 * processes.
 */
export const EXTENDED_TESTS: readonly string[] = [
  'test/bench/analysis/quorum-tradeoffs.test.ts',
  'test/bench/report/audit.test.ts',
  'test/bench/report/layout.test.ts',
  'test/bench/report/charts.test.ts',
  'test/bench/report/run-report.test.ts',
  'test/bench/report/sentences.test.ts',
  'test/bench/scenario/loader.test.ts',
  'test/cli/check-history.integration.test.ts',
  'test/cli/commands.integration.test.ts',
  'test/cli/completion.integration.test.ts',
  'test/cli/files.integration.test.ts',
  'test/cli/options/limits.integration.test.ts',
  'test/cli/result-folders.integration.test.ts',
  'test/cli/reworded-errors.integration.test.ts',
  'test/cli/running.integration.test.ts',
  'test/cli/scenario-losses.integration.test.ts',
  'test/cli/select-cluster.integration.test.ts',
  'test/cli/views/run.test.ts',
  'test/cli/write/read-entries.test.ts',
  'test/cluster/drivers/compose/docker.integration.test.ts',
  'test/cluster/faults/injector.integration.test.ts',
  'test/cluster/inspect/cluster-ref.integration.test.ts',
  'test/cluster/parity/compare-replicas.integration.test.ts',
  'test/extensions/databases/operations.integration.test.ts',
  'test/docs/dry-runs.integration.test.ts',
  'test/extensions/programs/grader/checks.integration.test.ts',
  'test/extensions/programs/grader/forwarded-reads.integration.test.ts',
  'test/extensions/programs/grader/odd-servers.integration.test.ts',
  'test/extensions/programs/labs/api/local-reads.integration.test.ts',
  'test/extensions/programs/labs/compose/text.test.ts',
  'test/extensions/programs/labs/submission/mapping.integration.test.ts',
  'test/extensions/programs/labs/submission/submission.integration.test.ts',
  'test/extensions/pages/browser/lessons.test.ts',
  'test/extensions/pages/dashboard/dashboard.integration.test.ts',
  'test/extensions/databases/sim/comparison.test.ts',
  'test/extensions/databases/sim/simulate.test.ts',
  'test/store/node/store/contract.test.ts',
  'test/store/node/store/damage.test.ts',
  'test/store/node/store/sqlite.test.ts',
  'test/support/docker-stand-in/contract.integration.test.ts',
];
