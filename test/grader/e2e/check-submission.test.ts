// Runs `kvctl check` on a submission as a student hands it in: a Python program, a Dockerfile and a Compose file, in real containers.
// `npm run test:grade` runs all checks on a right one, and other runs only those that take seconds.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { packageRoot } from '#entry';
import { imageNameOf } from '../../../src/cluster/drivers/compose/submission-projects.ts';
import type { GradeReport } from '../../../src/grader/report/document.ts';
import type { LabNode } from '../../../src/labs/servers.ts';
import { Submission } from '../../../src/labs/submission/submission.ts';
import { Home } from '../../cli/kvctl.ts';
import { docker, leftByCheck, whyNoDocker } from '../../support/docker.ts';
import { requireOrSkip } from '../../support/require.ts';
import { WHOLE } from '../grade.ts';

const HANDED_IN = join(packageRoot, 'test', 'grader', 'testdata', 'submission');
/**
 * Replaces python:3.11-slim with Flask and requests. It is made of Debian's packages,
 * because the test machine may reach no other registry.
 */
const IMAGE = 'kvctl-test-python';
const DOCKERFILE = `FROM node:24-slim
RUN apt-get update && apt-get install -y --no-install-recommends python3-flask python3-requests && rm -rf /var/lib/apt/lists/*
WORKDIR /app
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

/** Each container costs seconds. */
const TWO_FOLLOWERS = [
  [',http://f3:5000,http://f4:5000,http://f5:5000\n      WRITE_QUORUM: 5', '\n      WRITE_QUORUM: 2'],
  [', f3, f4, f5', ''],
  ['  f3: *follower\n  f4: *follower\n  f5: *follower\n', ''],
] as const;

/** Copies the submission, with one text in one of its files replaced. */
function handIn(name: string, file = 'app.py', before = '', after = ''): string {
  const directory = join(home.path, name);
  cpSync(HANDED_IN, directory, { recursive: true });
  const exchange = (path: string, from: string, to: string) => {
    const text = readFileSync(join(directory, path), 'utf8');
    expect(text).toContain(from);
    writeFileSync(join(directory, path), text.replace(from, to));
  };
  exchange('Dockerfile', 'FROM python:3.11-slim', `FROM ${IMAGE}`);
  exchange(file, before, after);
  if (!WHOLE) for (const [from, to] of TWO_FOLLOWERS) exchange('docker-compose.yml', from, to);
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

/** The checks of the task whose verdict does not depend on times, so that no machine is too busy for them. */
const TOLD_ANYWHERE = ['leader-only', 'round-trip', 'quorum-enforced'];

if (WHOLE) {
  test('a right submission passes without any option, and nothing of it is left', { timeout: 600_000 }, async () => {
    const directory = handIn('right');
    const { stdout, stderr, exitCode } = await home.kvctl(['check', '-o', 'json'], { cwd: directory });
    expect(exitCode, `${stdout}${stderr}`).toBe(0);
    const { checks, task } = JSON.parse(stdout) as GradeReport;
    const verdicts = checks.map(({ id, verdict, why }) => `${id}: ${verdict} (${why})`).join('\n');
    expect(task.failed, verdicts).toBe(0);
    const passed = checks.filter(({ verdict }) => verdict === 'pass').map(({ id }) => id);
    expect(passed, verdicts).toEqual(expect.arrayContaining(TOLD_ANYWHERE));
    expect(leftByCheck(directory, home.path)).toEqual([]);
  });
}

test('several submissions: a table of who has what, a page for each, and none keeps the others from being graded', {
  timeout: 600_000,
}, async () => {
  const anna = handIn(
    'anna',
    'app.py',
    '    with lock:\n        if key not in store:',
    '    time.sleep(0.06)\n    with lock:\n        if key not in store:',
  );
  const boris = handIn('boris', 'app.py', 'if ROLE != "leader":', 'if ROLE == "nobody":');
  mkdirSync(join(boris, 'data'));
  writeFileSync(join(boris, 'data', 'notes'), 'his');
  const exchange = (file: string, from: string, to: string) =>
    writeFileSync(join(boris, file), readFileSync(join(boris, file), 'utf8').replace(from, to));
  exchange('docker-compose.yml', 'container_name: leader', 'restart: "no"\n    volumes: [./data:/app/data]');
  exchange('app.py', 'app = Flask(__name__)', 'app = Flask(__name__)\nif ROLE == "leader":\n    open("data/notes", "r+").write("!")');
  handIn('dan', 'docker-compose.yml', 'container_name: leader', 'privileged: true');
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
  expect(page).toContain('- set for the checks: WRITE_QUORUM, MIN_DELAY, MAX_DELAY');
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
