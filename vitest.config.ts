import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { findChangedFiles } from './test/support/datadriven/changed.ts';
import { ownersOf } from './test/support/datadriven/owner.ts';
import { EXTENDED_TESTS } from './test/support/extended-tests.ts';
import SummaryReporter from './test/support/summary-reporter.ts';

// The directory of a test says what it needs, and `.slow` in its name that only `.ci/run --full` runs it. CONTRIBUTING.md has the table.
export const END_TO_END = 'test/**/e2e/**';
export const SLOW = 'test/**/*.slow.test.ts';
const PRERELEASE = 'test/**/prerelease/**';
const INTEGRATION = 'test/**/*.integration.test.ts';
const testsIn = (directory: string): string[] => [`test/**/e2e/${directory}/**/*.test.ts`];

// The projects run in two groups. The browser is in the first, because it breaks off what it loads when a network of the machine appears,
// as those of containers do in the second. There are more workers than cores, because tests also wait for processes and timers.
const FIRST_GROUP = { maxWorkers: availableParallelism() + 2, sequence: { groupOrder: 1 } };
const SECOND_GROUP = { maxWorkers: 4, sequence: { groupOrder: 2 } };
// The timeout is long enough for a busy machine, because it only has to end a test that hangs.
const WITH_ONLY_NODE = { ...FIRST_GROUP, setupFiles: ['test/support/only-node.ts'], testTimeout: 120_000 };
const ON_CLUSTERS = { ...SECOND_GROUP, env: { KVCTL_WARM_UP_WRITES: '100' }, testTimeout: 180_000 };

/** In each group, the projects with the longest files come first, so that in the end no core idles until one of them is done. */
export const PROJECTS = [
  { ...FIRST_GROUP, name: 'slow', include: [SLOW], exclude: [END_TO_END, PRERELEASE], testTimeout: 180_000 },
  { ...FIRST_GROUP, name: 'browser', include: testsIn('browser'), testTimeout: 180_000 },
  { ...WITH_ONLY_NODE, name: 'extended', include: [...EXTENDED_TESTS] },
  { ...WITH_ONLY_NODE, name: 'integration', include: [INTEGRATION], exclude: [...EXTENDED_TESTS, END_TO_END, PRERELEASE] },
  {
    ...WITH_ONLY_NODE,
    name: 'unit',
    include: ['test/**/*.test.ts'],
    exclude: [...EXTENDED_TESTS, INTEGRATION, SLOW, END_TO_END, PRERELEASE],
  },
  // A whole grading takes minutes, and several times that on a busy machine.
  { ...SECOND_GROUP, name: 'grading', include: testsIn('containers/grading'), maxConcurrency: 4, testTimeout: 900_000 },
  { ...ON_CLUSTERS, name: 'containers', include: ['test/**/e2e/containers/*.test.ts'] },
  { ...ON_CLUSTERS, name: 'databases', include: testsIn('databases') },
  { ...ON_CLUSTERS, name: 'processes', include: testsIn('processes') },
];

class ByProject extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ project }: TestSpecification): number => PROJECTS.findIndex(({ name }) => name === project.name);
    return (await super.sort(files)).toSorted((a, b) => rankOf(a) - rankOf(b));
  }
}

// scripts/prepare.cjs provides a newer Node.
if (Number.parseInt(process.versions.node, 10) < 24)
  throw new Error(
    `the tests cannot run on Node ${process.version}, and npm has not installed a newer one, as with ignore-scripts: run \`npm run prepare\``,
  );

export default defineConfig({
  test: {
    reporters: ['default', new SummaryReporter()],
    globalSetup: ['test/support/run-directory.ts'],
    setupFiles: ['test/support/posix-only.ts', 'test/support/programs.ts', 'test/support/property-seed.ts'],
    watchTriggerPatterns: [{ pattern: /\/(golden|testdata)\//, testsToRun: ownersOf }],
    // Node before 24.15 would warn of its SQLite in each worker.
    execArgv: ['--disable-warning=ExperimentalWarning'],
    hookTimeout: 120_000,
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
    // Vitest's own provider for V8, from tools/, so that `npm ci` does not install it for every user.
    coverage: {
      provider: 'custom',
      customProviderModule: './tools/coverage/node_modules/@vitest/coverage-v8/dist/index.js',
      include: ['src/**/*.ts'],
      reporter: ['text-summary', 'html'],
      reportOnFailure: true,
    },
    sequence: { sequencer: ByProject },
    projects: PROJECTS.map((test) => ({ extends: true, test })),
  },
});
