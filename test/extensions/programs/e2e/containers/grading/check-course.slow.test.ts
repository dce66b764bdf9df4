// Grades a course of submissions with `kvctl check`, in real containers: right ones with what students do oddly, and some that cannot run.
// `npm run test:grade` makes all checks of the right ones, and other runs those that took a right server for a wrong one.
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { GradeReport } from '../../../../../../src/extensions/programs/grader/report/document.ts';
import { finished, Home } from '../../../../../cli/kvctl.ts';
import { until } from '../../../../../cluster/sandbox.ts';
import { docker, whyNoDocker } from '../../../../../support/docker.ts';
import { requireOrSkip } from '../../../../../support/require.ts';
import { WHOLE } from '../../../grader/grade.ts';
import { leftByCheck } from '../../../left-by-check.ts';

const SERVER = join(packageRoot, 'test/extensions/programs/labs/testdata/server.mjs');
/** In the command of a build that fails. */
const MARK = randomUUID();
const missing = whyNoDocker();
const home = new Home();

beforeEach((ctx) => requireOrSkip(ctx, 'docker', missing === null, missing ?? ''));
afterAll(() => home[Symbol.dispose]());

const LIST = 'FOLLOWERS: "http://f1:8000,http://f2:8000"';
const DELAYS = 'MIN_DELAY: 0, MAX_DELAY: 30';
const NODE = 'image: node:24-slim, volumes: ["./server.mjs:/server.mjs:ro"], expose: [8000]';
const RUN = 'command: [node, /server.mjs]';

/** Returns a Compose file with a leader and two followers, which is quicker than five. `more` stands in each service. */
const fileOf = (leader: string, more = '') =>
  `services:\n${['leader', 'f1', 'f2']
    .map((name) => `  ${name}: { ${NODE}, ${RUN}${more}, environment: { ROLE: ${name === 'leader' ? `leader, ${leader}` : 'follower'} } }`)
    .join('\n')}\n`;

/** Two followers in one container. */
const TOGETHER = `services:
  leader: { ${NODE}, ${RUN}, environment: { ROLE: leader, ODD: lies, WRITE_QUORUM: 2, ${DELAYS}, FOLLOWERS: "http://all:8001,http://all:8002" } }
  all:
    image: node:24-slim
    volumes: ["./server.mjs:/server.mjs:ro"]
    command: sh -c 'for port in 8001 8002; do PORT=$$port node /server.mjs & done; wait'
    environment: { ROLE: follower }
    expose: [8001, 8002]
`;

const PLAIN = fileOf(`WRITE_QUORUM: 2, ${DELAYS}, ${LIST}`);
const VARIABLE_FOR_EACH = 'FOLLOWER_1_URL: "http://f1:8000", FOLLOWER_2_URL: "http://f2:8000"';

const COURSE: Readonly<Record<string, string>> = {
  'profile-and-a-variable-for-each': fileOf(`WRITE_QUORUM: 2, ${DELAYS}, ${VARIABLE_FOR_EACH}`, ', profiles: [cluster]'),
  // Their settings take most of a minute to find out. test/extensions/programs/labs/submission/leader-settings.integration.test.ts has the same without containers.
  ...(WHOLE && {
    'slow-at-first': fileOf(`ODD: cold, WRITE_QUORUM: 2, ${DELAYS}, ${LIST}`),
    'majority-only': fileOf(`ODD: majority, WRITE_QUORUM: 2, ${DELAYS}, ${LIST}`),
    'whole-seconds': fileOf(`ODD: whole-seconds, WRITE_QUORUM: 2, MIN_DELAY: 0, MAX_DELAY: 1, ${LIST}`),
  }),
  'one-container': TOGETHER,
  'no-anchor': 'services:\n  leader: { image: x, env_file: *common }\n',
  'ends-at-once': fileOf(`WRITE_QUORUM: 2, ${LIST}`).replaceAll('/server.mjs]', '/serve.mjs]'),
  'no-package': fileOf(`WRITE_QUORUM: 2, ${LIST}`).replaceAll('image: node:24-slim', 'build: .'),
  'no-file': '',
  'only-an-archive': '',
};

/** What the directories have besides the Compose file; by default the server. */
const OTHERS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'no-package': { Dockerfile: `FROM node:24-slim\nRUN echo 'ERROR: no package ${MARK}' && false\n` },
  'only-an-archive': { 'lab4.zip': '' },
};

const filesOf = (name: string, file: string): Readonly<Record<string, string>> => ({
  ...(OTHERS[name] ?? { 'server.mjs': readFileSync(SERVER, 'utf8') }),
  ...(file === '' ? {} : { 'docker-compose.yml': file }),
});

/**
 * Returns a directory with a docker-compose that cannot replace a container, as version 1.29 on every engine since version 26: it leaves the old one
 * stopped, and ends. Compose 2, which is a part of `docker`, has no such trouble.
 */
function composeOfOldTimes(): string {
  const directory = join(home.path, 'commands');
  mkdirSync(directory);
  const real = spawnSync('sh', ['-c', 'command -v docker-compose'], { encoding: 'utf8' }).stdout.trim();
  const script = `#!/bin/sh
project= previous= isUp=
for word; do
  [ "$previous" = --project-name ] && project=$word
  if [ -n "$isUp" ]; then
    old=$(docker ps --all --quiet --filter "label=com.docker.compose.project=$project" --filter "label=com.docker.compose.service=$word")
    [ -n "$old" ] && { docker stop --time 0 $old; echo "KeyError: 'ContainerConfig'"; exit 1; } >&2
  fi
  [ "$word" = --no-deps ] && isUp=yes
  previous=$word
done
exec ${real} "$@"
`;
  if (real !== '') writeFileSync(join(directory, 'docker-compose'), script, { mode: 0o755 });
  return directory;
}

test('Ctrl-C while the containers start leaves none of them', async () => {
  const directory = join(home.path, 'interrupted');
  mkdirSync(directory);
  copyFileSync(SERVER, join(directory, 'server.mjs'));
  writeFileSync(join(directory, 'docker-compose.yml'), PLAIN);
  const child = home.start(['check', directory]);
  const ending = finished(child);
  await until('a container is there', () => leftByCheck(directory, home.path).some((each) => each.startsWith('container ')), 120_000);
  child.kill('SIGINT');
  const { exitCode, stderr } = await ending;
  expect(exitCode, stderr).toBe(105);
  expect(leftByCheck(directory, home.path), stderr).toEqual([]);
});

test('each submission of a course gets a row with its own results, and no file of a student is changed', {
  timeout: 1_800_000,
}, async () => {
  for (const [name, file] of Object.entries(COURSE)) {
    mkdirSync(join(home.path, name));
    for (const [other, text] of Object.entries(filesOf(name, file))) writeFileSync(join(home.path, name, other), text);
  }
  const only = WHOLE ? [] : ['--only', 'leader-only,quorum-enforced'];
  const { stdout, stderr, exitCode } = await home.kvctl(['check', ...Object.keys(COURSE), ...only, '-o', 'json'], {
    env: { PATH: `${composeOfOldTimes()}:${process.env['PATH']}` },
  });
  expect(exitCode, stderr).toBe(1);
  const { submissions } = JSON.parse(stdout) as { submissions: (GradeReport | { name: string; trouble: string; fault: string })[] };
  expect(submissions.map(({ name }) => name)).toEqual(Object.keys(COURSE));

  const reports = new Map(submissions.flatMap((each) => ('checks' in each ? [[each.name, each] as const] : [])));
  for (const name of Object.keys(COURSE).slice(0, Object.keys(COURSE).indexOf('one-container'))) {
    const { task, checks = [], settings = [], followers } = reports.get(name) ?? {};
    expect(task?.failed, `${name}: ${checks.map(({ id, verdict, why }) => `${id}: ${verdict} (${why})`).join('\n')}`).toBe(0);
    expect(checks.find(({ id }) => id === 'quorum-enforced')?.verdict, name).toBe('pass');
    expect(followers, name).toHaveLength(2);
    expect(settings[0], name).toMatch(/^For the checks the leader was started with WRITE_QUORUM /);
  }
  const lie = reports.get('one-container')?.checks.find(({ id }) => id === 'quorum-enforced');
  expect(lie).toMatchObject({ verdict: 'fail', why: expect.stringContaining('0 of 2 followers were up') });
  expect(reports.get('one-container')?.lacks?.join()).toContain('a container for each follower');

  const troubles = submissions.flatMap((each) => ('trouble' in each ? [[each.name, each.trouble, each.fault]] : []));
  expect(troubles).toEqual([
    ['no-anchor', expect.stringContaining('the alias *common without its anchor'), 'the submission'],
    ['ends-at-once', expect.stringMatching(/its container ended[\s\S]*serve\.mjs/), 'the submission'],
    ['no-package', expect.stringMatching(/^expected the images to build, got: .*ERROR: no package/), 'the submission'],
    ['no-file', expect.stringContaining('expected a Compose file (docker-compose.yml)'), 'the submission'],
    ['only-an-archive', expect.stringContaining('unpack lab4.zip'), 'the submission'],
  ]);
  // A build without BuildKit runs each step in a container, which a failed one would leave.
  expect(docker('ps', '--all', '--no-trunc', '--format', '{{.Command}}').stdout).not.toContain(MARK);
  for (const [name, file] of Object.entries(COURSE)) {
    expect(readdirSync(join(home.path, name)).sort(), name).toEqual(Object.keys(filesOf(name, file)).sort());
    expect(leftByCheck(join(home.path, name), home.path), name).toEqual([]);
    expect(readFileSync(join(home.path, 'check-pages', `${name}.md`), 'utf8')).toContain(`# ${name}`);
  }
});
