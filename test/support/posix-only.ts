/** Skips, on Windows, the tests that need POSIX. A single case of a golden file has a comment instead (test/golden-tests.md). */
import { beforeEach } from 'vitest';
import { isWindows } from './windows.ts';

/** For each reason, patterns for `PATH > TITLE`, with the path below test/. */
const POSIX_ONLY: Readonly<Record<string, readonly RegExp[]>> = {
  'databases need WSL 2': [/^extensions\/databases\/\S+\.integration/, /^cli\/used-options.*(?:bench\.txt|--database)/],
  "users' programs need WSL 2": [
    /^(?:grader|labs|bench\/testbeds\/program)\/\S+\.integration/,
    /^(?:labs\/(?:compose\/sandbox|source-files|submission\/plan)|grader\/report\/(?:course-pages|stored-results))/,
    /^cli\/main.*`kvctl check`/,
  ],
  'the stand-in for Docker is a script of bash': [
    /^(?:support\/docker-stand-in|cluster\/drivers\/compose)\/\S+\.integration/,
    /^cli\/select-cluster/,
  ],
  'pause needs WSL 2': [
    /^cli\/scenario.*(?:a run shows its marks|a paused)/,
    /^cluster\/faults\/injector/,
    /^io\/host\/posix.*a stopped process/,
  ],
  'it needs a shell of POSIX': [
    /^cli\/completion\.integration/,
    /^cli\/main.*(?:a directory that was removed|that cannot be written)/,
    /^deploy\/files.*(?:starts the nodes|starts no node|allows the names)/,
    /^io\/host\/posix.*(the children|as under cron)/,
  ],
  'a test cannot press Ctrl-C on Windows': [/^cli\/signals/, /^cli\/(?:foreign-server|check-history).*Ctrl-C/],
  'Windows has no modes of files': [/^cli\/main.*what others could have written/],
  'a symbolic link needs a privilege': [/^bench\/run-folder\/.*\blinks?\b/],
  'a junction is absolute, and Wine has none': [/^bench\/run-folder\/layout.*latest points at/],
  'Windows cannot replace a file that the same process reads': [/^bench\/run-folder\/layout.*half a file/],
  'Wine shows no owners of ports, and has another backlog': [/^cluster\/drivers\/ports.*(?:names the owner|too busy to accept)/],
  'Windows has other default directories': [/^cluster\/state\/state-file.*XDG/],
  'Windows does not show the environment of a process': [/^support\/sweeper/],
  'Windows has no mkfifo': [/^(?:bench\/run-folder|cluster\/admin)\/.*named pipe/],
};

if (isWindows) {
  beforeEach(({ task, skip }) => {
    const name = task.fullName.replace(/^test\//, '');
    for (const [reason, patterns] of Object.entries(POSIX_ONLY)) if (patterns.some((pattern) => pattern.test(name))) skip(reason);
  });
}
