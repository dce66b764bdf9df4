// What `kvctl check` keeps a submission from doing to the machine and to other submissions, in real containers.
import { copyFileSync, mkdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { packageRoot } from '#entry';
import type { DoctorCheck } from '../../../../../../src/cluster/doctor.ts';
import type { GradeReport } from '../../../../../../src/extensions/programs/grader/report/document.ts';
import { removeProject } from '../../../../../../src/extensions/programs/labs/compose/remove-project.ts';
import { abandonedProjects } from '../../../../../../src/extensions/programs/labs/compose/submission-projects.ts';
import { Submission } from '../../../../../../src/extensions/programs/labs/submission/submission.ts';
import { Home } from '../../../../../cli/kvctl.ts';
import { until } from '../../../../../cluster/sandbox.ts';
import { docker, whyNoDocker } from '../../../../../support/docker.ts';
import { onDisk, requireNamespaces } from '../../../../../support/other-machine.ts';
import { requireOrSkip } from '../../../../../support/require.ts';
import { leftByCheck } from '../../../left-by-check.ts';

const SERVER = join(packageRoot, 'test/extensions/programs/labs/testdata/server.mjs');
const SERVICES = ['leader', 'f1'];
const missing = whyNoDocker();
const home = new Home();

beforeEach((ctx) => requireOrSkip(ctx, 'docker', missing === null, missing ?? ''));
afterAll(async () => {
  // A test that fails may leave a submission whose grading was killed.
  if (missing === null) for (const project of await abandonedProjects(home.path)) await removeProject(project);
  home[Symbol.dispose]();
});

/** Writes a submission of a leader and one follower. `more` is YAML that each service has beside its role, and `end` follows the services. */
function handIn(name: string, more: string, end = ''): string {
  const directory = join(home.path, name);
  mkdirSync(directory);
  copyFileSync(SERVER, join(directory, 'server.mjs'));
  const leader = 'ROLE: leader, WRITE_QUORUM: 1, MIN_DELAY: 0, MAX_DELAY: 30, FOLLOWERS: "http://f1:8000"';
  const services = SERVICES.map(
    (service) => `  ${service}:
    image: node:24-slim
    expose: [8000]
    environment: { ${service === 'leader' ? leader : 'ROLE: follower'}, HOME: , SEEN: "\${HOME} \${DOCKER_CONFIG:-none}" }
${more.replace(/^/gm, '    ')}`,
  );
  writeFileSync(join(directory, 'docker-compose.yml'), `services:\n${services.join('\n')}\n${end}`);
  return directory;
}

const READ_ONLY = 'volumes: ["./server.mjs:/server.mjs:ro"]';
const HONEST = `${READ_ONLY}\ncommand: [node, /server.mjs]`;
/** Forks after its first response, while all other requests wait, and ends. kvctl has found the server ready by then. */
const FORKS = `
  const fork = () => {
    const args = ['-c', 'mkfifo /tmp/wait; while :; do read _ < /tmp/wait & done'];
    process.exit(require('child_process').spawnSync('sh', args, { stdio: 'inherit' }).status);
  };
  require('http').createServer((_, answer) => answer.end('{}', fork)).listen(8000);`;

test('submissions that fork or allocate without end, or print 50 MB, are graded, told their limit, and do not affect the next one', async () => {
  handIn('forks', `command: [node, -e, ${JSON.stringify(FORKS)}]`);
  handIn('allocates', 'command: [node, -e, "for (const all = []; ; ) all.push(Buffer.alloc(1e7, 1))"]');
  handIn('prints', `${READ_ONLY}\ncommand: [sh, -c, "node /server.mjs & yes $$(seq 300) | head -c 50000000; wait"]`);
  handIn('honest', HONEST);
  const names = ['forks', 'allocates', 'prints', 'honest'];
  const { stdout, stderr } = await home.kvctl(['check', ...names, '--only', 'leader-only', '-o', 'json']);
  const { submissions } = JSON.parse(stdout) as { submissions: (Partial<GradeReport> & { name: string })[] };
  expect(
    submissions.map(({ name }) => name),
    stderr,
  ).toEqual(names);
  for (const { name, task } of submissions)
    if (['prints', 'honest'].includes(name)) expect(task, stderr).toMatchObject({ passed: 1, failed: 0 });
  const pageOf = (name: string) => readFileSync(join(home.path, 'check-pages', `${name}.md`), 'utf8');
  expect(pageOf('forks')).toMatch(/reached its limit of 1000 processes and threads/);
  expect(pageOf('forks')).toMatch(/leader ended\. Its last output:\n.*Cannot fork/);
  expect(pageOf('allocates')).toMatch(/reached its memory limit of \d+ MiB/);
  expect(pageOf('honest')).not.toMatch(/reached its (memory )?limit/);
  for (const name of names) expect(leftByCheck(join(home.path, name), home.path), name).toEqual([]);
});

test('a submission is built from its own files, also if those of another one have the same path, size and time', async () => {
  for (const name of ['first', 'other']) {
    const context = join(handIn(name, 'build: ./server'), 'server');
    mkdirSync(context);
    writeFileSync(join(context, 'Dockerfile'), 'FROM node:24-slim\nCOPY author /\nRUN cat /author && false\n');
    writeFileSync(join(context, 'author'), `file of ${name}\n`);
    for (const file of ['Dockerfile', 'author']) utimesSync(join(context, file), 1e9, 1e9);
    const { stdout, stderr } = await home.kvctl(['check', name]);
    expect(stdout + stderr).toContain(`file of ${name}`);
  }
});

test('a submission gets no variable of the caller, and Docker chooses its addresses', async () => {
  const answer = "require('http').createServer((_, answer) => answer.end(JSON.stringify(process.env))).listen(8000)";
  const directory = handIn(
    'curious',
    `command: [node, -e, "${answer}"]`,
    'networks: { default: { ipam: { config: [{ subnet: 10.213.0.0/24 }] } } }',
  );
  vi.stubEnv('KVCTL_HOME', home.path);
  // Docker may have Compose only as a plugin in the user's configuration.
  const plugins = docker('info', '--format', '{{range .ClientInfo.Plugins}}{{println .Path}}{{end}}').stdout.split('\n');
  mkdirSync(join(home.path, 'private'));
  writeFileSync(join(home.path, 'private', 'config.json'), JSON.stringify({ cliPluginsExtraDirs: plugins.map((path) => dirname(path)) }));
  vi.stubEnv('HOME', join(home.path, 'private'));
  vi.stubEnv('DOCKER_CONFIG', join(home.path, 'private'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const submission = await Submission.open(directory, { isTrusted: false, signal: new AbortController().signal });
  try {
    await submission.up(() => {});
    const environment = (await (await fetch(submission.leader.url)).json()) as Record<string, string>;
    expect(environment).toMatchObject({ ROLE: 'leader', SEEN: ' none' });
    expect(JSON.stringify(environment)).not.toContain('private');
    const network = leftByCheck(directory, home.path).find((each) => each.startsWith('network ')) ?? '';
    const subnets = docker('network', 'inspect', '--format', '{{json .IPAM.Config}}', network.replace('network ', '')).stdout;
    expect(subnets).toMatch(/"Subnet":"[\d.]+\/\d+"/);
    expect(subnets).not.toContain('10.213.0.0');
  } finally {
    await submission.down();
  }
  expect(leftByCheck(directory, home.path)).toEqual([]);
});

test('after kill -9 `doctor` reports the submission, and the next check removes it and none that is still graded', async () => {
  const graded = handIn('graded', HONEST);
  const next = handIn('next', HONEST);
  // Its check keeps waiting for a response. With working servers it would soon remove the containers itself, to restart them.
  const killed = handIn('killed', 'command: [sleep, infinity]');
  const isUp = (directory: string) =>
    leftByCheck(directory, home.path).filter((each) => each.startsWith('container ')).length === SERVICES.length;
  const doctor = async () => {
    const { stdout } = await home.kvctl(['doctor', '-o', 'json']);
    return (JSON.parse(stdout) as { checks: DoctorCheck[] }).checks.find(({ id }) => id === 'submissions');
  };
  // This process grades the first one. A `kvctl check` would replace the leader's container at a moment that the test cannot know.
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const running = await Submission.open(graded, { isTrusted: false, signal: new AbortController().signal });
  onTestFinished(() => running.down());
  await running.up(() => {});
  const victim = home.start(['check', killed]);
  await until('the second one is up', () => isUp(killed), 120_000, 1_000);
  expect(await doctor()).toBeUndefined();
  victim.kill('SIGKILL');
  await until('doctor reports it', async () => (await doctor())?.value === 1, 60_000);
  expect((await doctor())?.found).toContain('`kvctl check` was killed');
  const { exitCode, stderr } = await home.kvctl(['check', next, '--only', 'leader-only']);
  expect(exitCode, stderr).toBe(0);
  expect(leftByCheck(killed, home.path)).toEqual([]);
  expect(await doctor()).toBeUndefined();
  expect(isUp(graded)).toBe(true);
});

test('Docker needs to see no temporary file of kvctl, as it cannot from a snap or a virtual machine', async (ctx) => {
  requireNamespaces(ctx);
  const directory = handIn('written', 'volumes: ["./server.mjs:/server.mjs"]\ncommand: [node, /server.mjs]');
  const own = join(home.path, 'temporary');
  mkdirSync(own);
  const options = { env: { TMPDIR: own }, prefix: onDisk(own, 2 ** 24) };
  const { exitCode, stdout, stderr } = await home.kvctl(['check', directory, '--only', 'leader-only,round-trip'], options);
  expect(exitCode, `${stdout}${stderr}`).toBe(0);
  expect(leftByCheck(directory, home.path)).toEqual([]);
});
