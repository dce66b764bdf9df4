/** Skips, on Windows, the tests that need POSIX. A single case of a golden file has a comment instead (test/golden-tests.md). */
import { beforeEach } from 'vitest';
import { isWindows } from './windows.ts';

/** For each reason, patterns for `PATH > TITLE`, with the path below test/. */
const POSIX_ONLY: Readonly<Record<string, readonly RegExp[]>> = {
  'databases need WSL 2': [/^(?:databases|cluster\/drivers\/database)\/\S+\.integration/],
  "users' programs need WSL 2": [/^(?:grader|labs|bench\/testbeds\/program)\/\S+\.integration/],
  'the stand-in for Docker is a script of bash': [/^(?:support\/docker-stand-in|cluster\/drivers\/compose)\/\S+\.integration/],
};

if (isWindows) {
  beforeEach(({ task, skip }) => {
    const name = task.fullName.replace(/^test\//, '');
    for (const [reason, patterns] of Object.entries(POSIX_ONLY)) if (patterns.some((pattern) => pattern.test(name))) skip(reason);
  });
}
