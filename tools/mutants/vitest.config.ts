import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { END_TO_END, SLOW } from '../../vitest.config.ts';

/** The longest time that each file has taken. Later runs have only some of its tests. */
const durations = new Map<string, number>();

/** The first test that fails ends the run of a mistake, so the quick files begin. */
class QuickestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const durationOf = (file: TestSpecification) => durations.get(file.moduleId) ?? 0;
    for (const file of files) {
      const last = this.ctx.cache.getTestSpecificationResult(file)?.duration ?? 0;
      durations.set(file.moduleId, Math.max(durationOf(file), last));
    }
    return files.toSorted((a, b) => durationOf(a) - durationOf(b));
  }
}

/** The tests of `npm test` and `npm run test:extended`, without those that only start programs: a program of its own does not have the mistake. */
export default defineConfig({
  test: {
    deps: { interopDefault: false },
    setupFiles: ['test/support/programs.ts', 'test/support/property-seed.ts', 'tools/mutants/load-first.ts'],
    globalSetup: ['test/support/run-directory.ts'],
    include: ['test/!(docs|deploy|docker|prerelease)/**/*.test.ts'],
    // `saved-run` changes the working directory, which the threads of StrykerJS cannot do. `file` notices every change of a source.
    // `submission-files` becomes another user if root runs it, which the threads cannot do either.
    exclude: [
      SLOW,
      END_TO_END,
      'test/bench/run-folder/reader.test.ts',
      'test/extensions/pages/browser/file.test.ts',
      'test/extensions/programs/labs/source-files.test.ts',
    ],
    // All tests run in one thread first, with the sources that note which lines they run. StrykerJS has its own limit for the mistakes.
    testTimeout: 200_000,
    hookTimeout: 200_000,
    sequence: { sequencer: QuickestFirst },
    isolate: false,
    restoreMocks: true,
  },
});
