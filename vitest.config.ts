import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { findChangedFiles } from './test/support/datadriven/changed.ts';
import { ownersOf } from './test/support/datadriven/owner.ts';
import SkipReporter from './test/support/skip-reporter.ts';

// The kind of a test follows from its name or its place; CONTRIBUTING.md has the table. `npm test` runs `unit` and `integration`.
// The projects run in two groups. The pages are in the first, because a browser breaks off what it loads when a network of the machine
// appears, as those of containers do in the second.
const INTEGRATION = 'test/**/*.integration.test.ts';
export const SLOW = 'test/**/*.slow.test.ts';
export const E2E = ['test/**/e2e/**/*.test.ts', 'test/**/*.e2e.test.ts'];
const PAGES = 'test/pages/e2e/*.test.ts';
const GRADING = 'test/grader/e2e/check-*.test.ts';

/** More than there are cores, because tests also wait for processes and timers. */
const FIRST_GROUP = availableParallelism() + 2;
const SIDE_BY_SIDE = 4;

/** Returns how long a file may take: the longest timeout of its project or of one of its tests. Golden tests run many commands each. */
function timeoutOf({ moduleId, project }: TestSpecification): number {
  const source = readFileSync(moduleId, 'utf8');
  const own = (source.match(/(?<=timeout: |^\}, )\d[\d_]*/gm) ?? []).map((digits) => Number(digits.replaceAll('_', '')));
  return Math.max(project.config.testTimeout * (source.includes('goldenTests(') ? 4 : 1), ...own);
}

/** The files that may take longest begin, so that in the end no core idles until one of them is done. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const timeouts = new Map(files.map((file) => [file, timeoutOf(file)]));
    return (await super.sort(files)).toSorted((a, b) => (timeouts.get(b) ?? 0) - (timeouts.get(a) ?? 0));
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
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [INTEGRATION, SLOW, ...E2E, 'test/prerelease/**'],
          maxWorkers: FIRST_GROUP,
          testTimeout: 30_000,
          hookTimeout: 30_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: 'integration',
          include: [INTEGRATION],
          maxWorkers: FIRST_GROUP,
          testTimeout: 60_000,
          hookTimeout: 30_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: 'slow',
          include: [SLOW],
          maxWorkers: FIRST_GROUP,
          testTimeout: 180_000,
          hookTimeout: 30_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: 'e2e',
          include: E2E,
          exclude: [PAGES, GRADING],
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
          include: [PAGES],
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
          include: [GRADING],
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
