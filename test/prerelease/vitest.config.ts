import { defineConfig } from 'vitest/config';
import SummaryReporter from '../support/summary-reporter.ts';

/** `npm run test:prerelease`: tests that take too long for every change, or that need the Docker engine for themselves. */
export default defineConfig({
  test: {
    include: ['test/**/prerelease/*.test.ts'],
    reporters: ['verbose', new SummaryReporter()],
    globalSetup: ['test/support/run-directory.ts'],
    experimental: { viteModuleRunner: false, nodeLoader: false },
    env: { KVCTL_WARM_UP_WRITES: '100' },
    fileParallelism: false,
    testTimeout: 900_000,
    hookTimeout: 300_000,
  },
});
