// Runs `kvctl check` on a submission as a student hands it in: the sample in examples/lab, with a Dockerfile and a Compose file, in real containers.
// check-sample.slow.test.ts runs all checks on it.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { imageNameOf } from '../../../../../../src/extensions/programs/labs/compose/submission-projects.ts';
import type { LabNode } from '../../../../../../src/extensions/programs/labs/servers.ts';
import { Submission } from '../../../../../../src/extensions/programs/labs/submission/submission.ts';
import { Home } from '../../../../../cli/kvctl.ts';
import { docker, whyNoDocker } from '../../../../../support/docker.ts';
import { requireOrSkip } from '../../../../../support/require.ts';
import { WHOLE } from '../../../grader/grade.ts';
import { correct, keepTwoFollowers, replaceIn, SAMPLE } from '../../../grader/sample.ts';
import { leftByCheck } from '../../../left-by-check.ts';

/** An image for a submission whose test is in Python. It is made of Debian's packages, because the test machine may reach no other registry. */
const IMAGE = 'kvctl-test-python';
const DOCKERFILE = `FROM node:24-slim
RUN apt-get update && apt-get install -y --no-install-recommends python3 && rm -rf /var/lib/apt/lists/*
`;
const PYTHON_TEST = `import unittest, urllib.request

class StoreTest(unittest.TestCase):
    def test_a_written_value_can_be_read(self):
        urllib.request.urlopen("http://localhost:8080/write", b'{"key": "colour", "value": "blue"}')
        self.assertIn(b"blue", urllib.request.urlopen("http://localhost:8080/read?key=colour").read())

if __name__ == "__main__":
    unittest.main()
`;

const missing = whyNoDocker();
const home = new Home();

beforeEach((ctx) => requireOrSkip(ctx, 'docker', missing === null, missing ?? ''));
beforeAll(() => {
  if (missing !== null) return;
  const directory = join(home.path, 'image');
  mkdirSync(directory);
  writeFileSync(join(directory, 'Dockerfile'), DOCKERFILE);
  const { exitCode, stderr } = docker('build', '--quiet', '--network', 'host', '--tag', IMAGE, directory);
  expect(exitCode, stderr).toBe(0);
}, 300_000);
afterAll(() => home[Symbol.dispose]());

/** Copies the sample, and corrects its mistake. */
function handIn(name: string): string {
  const directory = join(home.path, name);
  cpSync(SAMPLE, directory, { recursive: true });
  correct(directory);
  if (!WHOLE) keepTwoFollowers(directory);
  return directory;
}

/** Returns a directory with commands of Docker. When `late` is started for the first time, another program has just taken one of its ports. */
function troubledDocker(late: string): string {
  const directory = join(home.path, 'commands');
  mkdirSync(directory);
  const pidFile = join(directory, 'pid');
  const listen = `const [port, file] = process.argv.slice(2);
require('node:net').createServer().listen(port, '127.0.0.1', () => require('node:fs').writeFileSync(file, String(process.pid)));`;
  writeFileSync(join(directory, 'listen.cjs'), listen);
  onTestFinished(() => void process.kill(Number(readFileSync(pidFile, 'utf8'))));
  for (const name of ['docker', 'docker-compose']) {
    const real = spawnSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).stdout.trim();
    if (real === '') continue;
    const script = `#!/bin/sh
case "$*" in
*${imageNameOf(late, home.path)}*" up --detach "*)
  cat >'${directory}/file'
  exec <'${directory}/file'
  if mkdir '${directory}/taken' 2>/dev/null; then
    port=$(grep -o '127.0.0.1:[0-9]*' '${directory}/file' | head -n 1 | cut -d : -f 2)
    '${process.execPath}' '${directory}/listen.cjs' "$port" '${pidFile}' >/dev/null 2>&1 &
    until [ -s '${pidFile}' ]; do sleep 0.1; done
  fi;;
esac
exec ${real} "$@"
`;
    writeFileSync(join(directory, name), script, { mode: 0o755 });
  }
  return directory;
}

test('several submissions: a table of who has what, a page for each, and none keeps the others from being graded', {
  timeout: 600_000,
}, async () => {
  const [anna, boris, dan] = [handIn('anna'), handIn('boris'), handIn('dan')];
  replaceIn(anna, 'server.js', 'function read(key) {', 'async function read(key) {\n  await sleep(60);');
  replaceIn(anna, 'Dockerfile', 'FROM node:24-slim', `FROM ${IMAGE}`);
  writeFileSync(join(anna, 'test_store.py'), PYTHON_TEST);
  rmSync(join(anna, 'store.test.js'));
  replaceIn(boris, 'server.js', 'if (!IS_LEADER) return [403', 'if (false) return [403');
  mkdirSync(join(boris, 'data'));
  writeFileSync(join(boris, 'data', 'notes'), 'his');
  replaceIn(boris, 'compose.yaml', '  leader:\n', '  leader:\n    restart: "no"\n    volumes: [./data:/app/data]\n');
  replaceIn(
    boris,
    'server.js',
    'let lastVersion',
    "if (IS_LEADER) (await import('node:fs')).writeFileSync('data/notes', '!', { flag: 'r+' });\nlet lastVersion",
  );
  replaceIn(dan, 'compose.yaml', '  leader:\n', '  leader:\n    privileged: true\n');
  const args = ['check', 'anna', 'boris', 'dan', '--only', 'leader-only,round-trip,integration-test'];
  const ran = await home.kvctl(args, { env: { PATH: `${troubledDocker(anna)}:${process.env['PATH']}` } });
  expect(ran.exitCode, ran.stderr).toBe(1);
  expect(ran.stdout).toMatch(/^anna +2\/2 +0\/0 +pass *$/m);
  expect(ran.stdout).toMatch(/^boris +1\/2 +0\/0 +pass +leader-only$/m);
  const table = ran.stdout.replace(/\s+/g, ' ');
  expect(table).toMatch(/dan - - - .* asks for more than its own containers: leader: privileged: true/);
  expect(readFileSync(join(home.path, 'check-pages', 'boris.md'), 'utf8')).toContain('**fail**');
  // His program writes into a directory that the file mounts, and the file has a text that YAML 1.1 takes for something else.
  expect(readFileSync(join(home.path, 'boris', 'data', 'notes'), 'utf8')).toBe('his');
  // Her reads are slow, so that it takes long delays to tell her followers apart.
  const page = readFileSync(join(home.path, 'check-pages', 'anna.md'), 'utf8');
  expect(page).toContain('- delays: 0-1000 ms');
  expect(page).toContain('- set for the checks: WRITE_QUORUM, MIN_DELAY_MS, MAX_DELAY_MS');
  for (const name of ['anna', 'boris', 'dan']) expect(leftByCheck(join(home.path, name), home.path), name).toEqual([]);
});

/** Each node answers with its environment. */
const MIRROR = `services:
  node:
    image: node:24-slim
    command: [node, -e, "require('http').createServer((_, answer) => answer.end(JSON.stringify(process.env))).listen(8000)"]
    expose: [8000]
`;

test('what Compose starts is what is graded: the override, other files, texts as they were written, and delays for who has them', async () => {
  const root = join(home.path, 'mirrors');
  mkdirSync(join(root, 'parts'), { recursive: true });
  const extend = 'extends: { file: parts/node.yml, service: node }';
  const files = {
    'parts/node.yml': MIRROR,
    'docker-compose.yml': `services:
  leader: { ${extend}, environment: { ROLE: leader, WRITE_QUORUM: 1, DEBUG: "yes", STARTS_AT: "12:30", LIMIT: "1_000" } }
  follower1: { ${extend}, environment: { ROLE: follower } }`,
    'docker-compose.override.yml': `services:
  leader: { environment: { WRITE_QUORUM: 2, MIN_DELAY_MS: 0, MAX_DELAY_MS: 500 } }
  follower2: { ${extend}, environment: { ROLE: follower, MAX_DELAY_MS: 500 } }`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const environmentOf = async ({ url }: LabNode) => (await (await fetch(url)).json()) as Record<string, string>;
  const submission = await Submission.open(root, { isTrusted: false, signal: new AbortController().signal });
  try {
    expect(submission.settings).toMatchObject({ quorum: { name: 'WRITE_QUORUM', value: 2 }, delay: { range: [0, 500] } });
    await submission.up(() => {});
    expect(submission.followers.map(({ name }) => name)).toEqual(['follower1', 'follower2']);
    const texts = { DEBUG: 'yes', STARTS_AT: '12:30', LIMIT: '1_000' };
    expect(await environmentOf(submission.leader)).toMatchObject({ ...texts, WRITE_QUORUM: '2', MAX_DELAY_MS: '500' });
    const before = await environmentOf(submission.followers[0] as LabNode);
    await submission.restart({ WRITE_QUORUM: '1' }, { MIN_DELAY_MS: '0', MAX_DELAY_MS: '150' });
    expect(await environmentOf(submission.leader)).toMatchObject({ ...texts, WRITE_QUORUM: '1', MAX_DELAY_MS: '150' });
    const [first, second] = await Promise.all(submission.followers.map(environmentOf));
    expect(first?.['HOSTNAME'], 'a follower whose variables stay gets a new container, too').not.toBe(before['HOSTNAME']);
    expect(first).not.toHaveProperty('MAX_DELAY_MS');
    expect(second).toMatchObject({ MAX_DELAY_MS: '150' });
  } finally {
    await submission.down();
  }
  expect(leftByCheck(root, home.path)).toEqual([]);
});
