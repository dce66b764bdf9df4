/**
 * The grading of submissions from their Compose files to the table, with a stand-in for Docker.
 * test/extensions/programs/e2e/containers/grading/check-course.slow.test.ts has the real one.
 */

import { cpSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { cliFixture } from '../../../cli/fixture.ts';
import { command, text } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { directoryWith } from '../labs/directory.ts';
import { changesOf, service, startDocker } from '../labs/small-programs.ts';
import { pass, stopClock } from '../labs/small-store.ts';

const SETTINGS = 'WRITE_QUORUM: 2, MIN_DELAY: 0, MAX_DELAY: 30, FOLLOWERS: "http://f1:8000"';
const FILES = {
  'anna/docker-compose.yml': `services:
  leader: ${service(`ROLE: leader, ODD: lies, ${SETTINGS}`, 'build: ./, ports: ["8001:8000"], volumes: ["./a.ini:/a.ini"]')}
  f1: ${service('ROLE: follower, MAX_DELAY: 30, USES: 950 1%')}
  f2: ${service('ROLE: follower')}`,
  'anna/a.ini': '',
  'anna/README.md': 'The latency grows.',
  'anna/test_store.py': 'import requests\ndef test_write():\n    requests.post("http://localhost:8001/write")',
  'boris/compose.yml': `services: { leader: ${service('ROLE: leader, ODD: ends')}, f1: ${service('ROLE: follower')} }`,
};

goldenTests(import.meta, async () => {
  let hasEnded = false;
  const docker = await startDocker();
  // Docker hangs while the second submission is removed.
  docker.intercept = ({ command: call, stdin }) => {
    hasEnded ||= call.startsWith('compose up') && /ODD\W+ends/.test(stdin);
    if (!hasEnded || !call.startsWith('volume ls')) return undefined;
    pass(15_000);
    return { fails: true, output: 'the engine hangs' };
  };
  stopClock();
  const fixture = cliFixture(({ home }) => ({
    page: command({
      args: { name: text },
      // golden/verdicts/page.md has the last sections, which differ between runs.
      run: ({ name }) => readFileSync(join(home.path, 'pages', `${name}.md`), 'utf8').split(/## How the servers|<!--/)[0],
    }),
    'docker-calls': command({ run: () => changesOf(docker, realpathSync(home.path)).join('\n') }),
  }));
  cpSync(directoryWith(FILES), fixture.home.path, { recursive: true });
  fixture.env['PATH'] = docker.path;
  return { ...fixture, masks: [...(fixture.masks ?? []), ['id', /(?<=check|value)[\da-f]{8}n?(?:doubtful)?\d+/g]] };
});
