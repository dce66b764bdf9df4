import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { findChangedFiles } from './test/support/datadriven/changed.ts';
import { ownersOf } from './test/support/datadriven/owner.ts';
import SkipReporter from './test/support/skip-reporter.ts';

// `npm test` runs the project `fast`: what computes only, and the main job on real processes, so that there is an answer within three minutes
// on two cores. `npm run test:all` runs the other projects too, in two groups:
// - `thorough`: many random cases, whole pages and pictures, and single nodes, commands and shells as processes. `pages` of the dashboard
//   are in this group, because a browser breaks off what it loads when a network of the machine appears, as those of containers do in the
//   second group;
// - `e2e`: real clusters, and `grading`: the grader's tests. Each waits for half of its time, so more of them run at a time than there are cores,
//   and up to four tests of each file that grades.
const E2E = ['test/**/*.e2e.test.ts', 'test/e2e/**/*.test.ts', 'test/*/e2e/**/*.test.ts'];
const PAGES = ['test/pages/e2e/{dashboard,lesson}.test.ts'];
const GRADING = ['test/grader/e2e/check-*.test.ts'];
/** These take longest. They begin, so that in the end no core idles until one of them is done. */
const LONGEST = [
  ...[
    'grader/checks',
    'cli/cluster',
    'database/engine',
    'experiment/run-experiment',
    'up-down-restart',
    'verify-local-reads',
    'gateway',
    'grader/submission',
  ],
  ...['databases/existing', 'program/running', 'compose/containers', 'cli/scenario', 'node/reads', 'program/programs', 'mutants'],
  ...['databases/gateway-sql', 'postgres/existing', 'node/life'],
  ...['check-course', 'check-guards', 'check-submission', 'check-continued', 'labs-compose', 'engine-containers', 'upgrade', 'chaos'],
  ...['release', 'scenarios', 'engines-alone', 'engines', 'products', 'failover-scenario', 'inherited', 'check-dialects'],
  'lab-explanations',
];
/** More than there are cores, because tests also wait for processes and timers. */
const FIRST_GROUP = availableParallelism() + 2;
const SIDE_BY_SIDE = 4;
export const THOROUGH = [
  'test/grader/*-odds.test.ts',
  'test/bench/testbeds/program/programs.test.ts',
  'test/history/linearizability.test.ts',
  'test/bench/measure/equal-runs.test.ts',
  'test/bench/stats/confidence-intervals.test.ts',
  'test/store/node/store/sqlite-process.test.ts',
  'test/databases/etcd.test.ts',
  'test/docs/pasted.test.ts',
  'test/io/incoming.test.ts',
  'test/cli/{loaded-files,output/progress}.test.ts',
  'test/docker/image-parts.test.ts',
  'test/store/node/{addressed,metrics,quorum,replication-stream,requests,rolled-back,start,unread-answers}.test.ts',
  'test/pages/browser/layout.test.ts',
  'test/bench/report/render/*.test.ts',
  'test/sim/checks/{mutants,simulate}.test.ts',
];

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isLong = ({ moduleId }: TestSpecification) => LONGEST.some((name) => moduleId.endsWith(`/${name}.test.ts`));
    const { long = [], others = [] } = Object.groupBy(await super.sort(files), (file) => (isLong(file) ? 'long' : 'others'));
    return [...long, ...others];
  }
}

export default defineConfig({
  test: {
    reporters: ['default', new SkipReporter()],
    globalSetup: ['test/support/run-directory.ts'],
    setupFiles: ['test/support/programs.ts', 'test/support/property-seed.ts'],
    watchTriggerPatterns: [{ pattern: /\/(golden|testdata)\//, testsToRun: ownersOf }],
    teardownTimeout: 30_000,
    slowTestThreshold: 2_000,
    // All test files of a worker share the modules that they import, which halves the processor time of those that only compute. So a module that tests have in
    // common registers no hooks when it is imported, and a test puts back what it changes in this process.
    isolate: false,
    restoreMocks: true,
    // Node runs the sources itself, as in a checkout of kvctl. Vite's transformation takes a tenth more processor time.
    experimental: { viteModuleRunner: false, nodeLoader: false, vcsProvider: { findChangedFiles } },
    // Longer than a busy machine needs, and shorter than the time of a test, so that what was expected is said.
    expect: { poll: { timeout: 50_000 } },
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        extends: true,
        test: {
          name: 'fast',
          include: ['test/**/*.test.ts'],
          exclude: [...THOROUGH, ...E2E, 'test/prerelease/**'],
          maxWorkers: FIRST_GROUP,
          testTimeout: 30_000,
          hookTimeout: 30_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: 'thorough',
          include: THOROUGH,
          maxWorkers: FIRST_GROUP,
          testTimeout: 60_000,
          hookTimeout: 30_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: 'e2e',
          include: E2E,
          exclude: [...PAGES, ...GRADING],
          env: { KVCTL_WARM_UP_WRITES: '100' },
          maxWorkers: SIDE_BY_SIDE,
          testTimeout: 120_000,
          hookTimeout: 120_000,
          sequence: { groupOrder: 2 },
        },
      },
      {
        extends: true,
        test: {
          name: 'pages',
          include: PAGES,
          maxWorkers: FIRST_GROUP,
          testTimeout: 120_000,
          hookTimeout: 120_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: 'grading',
          include: GRADING,
          maxWorkers: SIDE_BY_SIDE,
          maxConcurrency: 4,
          // A whole grading takes minutes, and several times that on a busy machine.
          testTimeout: 900_000,
          hookTimeout: 120_000,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
});
