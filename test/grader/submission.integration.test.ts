/**
 * The grading of submissions from their Compose files to the table, with a program that plays Docker. e2e/check-course.test.ts has the
 * real one. testdata/docker.txt has what Docker is told, and testdata/submission.md two pages.
 */
import { cpSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { Home } from '../cli/kvctl.ts';
import { directoryWith } from '../labs/directory.ts';
import { sameNames, service, startEngine } from '../labs/engine.ts';
import { pass, stopClock } from '../labs/small-store.ts';
import { expectCliPlay } from '../support/cli-play.ts';
import { expectGolden } from '../support/golden.ts';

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

test('submissions are started, graded with a page for each, and removed', { timeout: 120_000 }, async () => {
  using home = new Home();
  cpSync(directoryWith(FILES), home.path, { recursive: true });
  let hasEnded = false;
  const docker = await startEngine((command) => {
    if (command === 'exec leader sh -c command -v python3') return '/bin/python3';
    hasEnded ||= docker.containers.get('leader')?.environment['ODD'] === 'ends';
    if (!hasEnded || !command.startsWith('volume ls')) return undefined;
    pass(15_000);
    return '!the engine hangs';
  });
  stopClock();
  await expectCliPlay('test/grader/plays/submissions.txt', home, { DOCKER: docker.path });
  const pageOf = (name: string) => readFileSync(join(home.path, 'pages', `${name}.md`), 'utf8').split(/## How the servers|<!--/)[0];
  const page = `${pageOf('anna')}${pageOf('boris')}`;
  // page.md has the table and the explanations.
  const timeless = page.replace(/(?<=check|value)[\da-f]{8}n?(?:doubtful)?\d+/g, '…');
  expectGolden(
    'test/grader/testdata/submission.md',
    timeless.replace(/^((```|\| |#+ |If the leader|kvctl starts|\*\*The usual).*)?\n/gm, ''),
  );
  // integration-test.test.ts has the commands that install and run a test.
  const told = docker.log
    .join('\n')
    .replace(/"import os.*flush=True\)"/, 'PYTHON')
    .replace(/\{ python3 -c 'import pytest.*exit \$\$code/, 'TEST');
  expectGolden('test/grader/testdata/docker.txt', `${sameNames(told, realpathSync(home.path))}\n`);
});
