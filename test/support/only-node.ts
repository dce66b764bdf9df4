/**
 * Keeps the tests of `npm test` away from the machine's Docker, Podman and databases, so that their result is the same on every machine.
 *
 * PATH begins with a trap under the name of each program. A trap records its call, so the test fails even if kvctl handles the error.
 * A stand-in comes before the traps in PATH. Windows gets no traps, because they are shell scripts. There, the name of a project that does
 * not exist keeps commands such as `kvctl down` away from the containers of the developer's clone.
 */
import { chmodSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, afterEach } from 'vitest';
import { DESCRIPTORS } from '../../src/traits/traits.ts';
import { isWindows } from './windows.ts';

const SERVERS = Object.values(DESCRIPTORS).map(({ program }) => program);
/** kvctl looks for some servers outside of PATH, too. Within this process, the traps also come first there. */
const OTHER_PLACES = SERVERS.map(({ directories }) => directories as string[]).filter(({ length }) => length > 0);

const PROGRAMS_BY_PROJECT = {
  containers: ['docker', 'docker-compose', 'podman', 'podman-compose'],
  databases: [...SERVERS.flatMap(({ names }) => names), 'mysqld', 'psql', 'mariadb', 'mysql', 'redis-cli', 'etcdctl'],
};

const trapOf = (program: string, project: string): string => `#!/bin/sh
message="npm test must not run '${program} $*': move this test to test/e2e/${project}, or use a stand-in"
printf '%s\\n' "$message" >>"\${0%/*}/calls"
printf '%s\\n' "$message" >&2
exit 127
`;

function setTraps(): void {
  const directory = mkdtempSync(join(tmpdir(), 'traps-'));
  const calls = join(directory, 'calls');
  writeFileSync(calls, '');
  // As root, kvctl runs PostgreSQL as another user.
  chmodSync(directory, 0o711);
  chmodSync(calls, 0o622);
  for (const [project, programs] of Object.entries(PROGRAMS_BY_PROJECT)) {
    for (const program of programs) writeFileSync(join(directory, program), trapOf(program, project), { mode: 0o755 });
  }
  const path = process.env['PATH'];
  process.env['PATH'] = `${directory}${delimiter}${path}`;
  for (const places of OTHER_PLACES) places.unshift(directory);

  const refuseCalls = (): void => {
    const [first] = readFileSync(calls, 'utf8').split('\n');
    if (first === '') return;
    writeFileSync(calls, '');
    throw new Error(first);
  };
  afterEach(refuseCalls);
  afterAll(() => {
    process.env['PATH'] = path;
    for (const places of OTHER_PLACES) places.shift();
    refuseCalls();
  });
}

if (isWindows) process.env['COMPOSE_PROJECT_NAME'] = 'kvctl-without-containers';
else setTraps();
