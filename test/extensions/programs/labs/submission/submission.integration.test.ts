/**
 * Submissions that are read, started and measured, with a stand-in for Docker. test/extensions/programs/e2e/containers/grading has the real
 * one.
 */

import { realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { blameOf } from '../../../../../src/extensions/programs/labs/grading-error.ts';
import { type LabOptions, readLab, startLab } from '../../../../../src/extensions/programs/labs/lab.ts';
import { hasDataVolume, isTestService, type Tester } from '../../../../../src/extensions/programs/labs/submission/plan.ts';
import { KvctlError } from '../../../../../src/lib/errors.ts';
import { command, flag, text } from '../../../../support/datadriven/command.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';
import { failureOf } from '../../../../support/failure-of.ts';
import { directoryWith } from '../directory.ts';
import { changesOf, service, startDocker } from '../small-programs.ts';
import { stopClock } from '../small-store.ts';

const signal = new AbortController().signal;
const nodesWith = (leader: string, more = 'image: x') =>
  `leader: ${service(`ROLE: leader, ${leader}`, more)}, f1: ${service('ROLE: follower', more)}`;
async function open(services: string, isTrusted = false) {
  const file = `{ services: { ${services} }, networks: { back: { internal: true }, front: {} } }`;
  const root = realpathSync(directoryWith({ 'docker-compose.yml': file }));
  return { root, submission: await readLab(root, { isTrusted, signal }) };
}

function planText({ tester, sandboxed, start }: Awaited<ReturnType<typeof readLab>>['plan']): string {
  const started = Object.entries(sandboxed.document.services).flatMap(([name, each]) => ('profiles' in each ? [] : [name]));
  const lines = [`starts: ${started.join(', ')}`, `profiles: [${start.profiles}]`, `test service: ${tester?.name ?? 'none'}`];
  if (tester == null) return lines.join('\n');
  const { service: members, copies, missingDependencies: unmet, refused } = tester;
  return [
    ...lines,
    `  has [${Object.keys(members)}]`,
    `  copies: ${copies.length}`,
    `  lacks [${unmet}]`,
    `  refused for [${refused}]`,
  ].join('\n');
}

goldenTests(import.meta, async () => {
  let composeError: string | undefined;
  const docker = await startDocker();
  docker.intercept = ({ words, stdin }) =>
    words.at(-1) === 'config' && stdin === '' && composeError !== undefined ? { fails: true, output: composeError } : undefined;
  /** The file has a leader and f1 with the members of `nodes`, and the services of the body. */
  const plan = command({
    options: { trusted: flag, nodes: text.optional(), 'compose-error': text.optional() },
    body: 'optional',
    run: async ({ trusted, nodes, 'compose-error': said, body }) => {
      composeError = said;
      try {
        const members = nodes === undefined ? 'image: x' : `image: x, ${nodes}`;
        return planText((await open(`${nodesWith('', members)}, ${body}`, trusted)).submission.plan);
      } catch (error) {
        if (!(error instanceof KvctlError)) throw error;
        return { status: `fault of ${blameOf(error)}`, text: error.message.replace(/\S+kvctl-handed-in-\w+/g, 'ROOT') };
      }
    },
  });
  return { commands: { plan } };
});

test.each([
  ['rejects only its file', 'the submission', (file: string) => (file === '-' ? undefined : 'colour is not allowed')],
  ['rejects every file', 'this machine or its network', () => 'ModuleNotFoundError: distutils'],
  ['does not see its file', 'this machine or its network', (file: string) => (file === '-' ? undefined : `open ${file}: no such file`)],
])('if Compose %s, a submission fails by the fault of %s', async (_, culprit, errorFor) => {
  const docker = await startDocker();
  docker.intercept = ({ words }) => {
    const output = words.at(-1) === 'config' ? errorFor(`${words.at(-2)}`) : undefined;
    return output === undefined ? undefined : { fails: true, output };
  };
  expect(blameOf(await failureOf(open(nodesWith(''))))).toBe(culprit);
});

test('podman-compose is refused, with the socket as the alternative', async () => {
  const docker = await startDocker();
  docker.intercept = ({ words }) => ({ fails: false, output: words.includes('--short') ? '1.6.0' : 'podman-compose version 1.6.0' });
  expect(await failureOf(open(nodesWith('')))).toMatchObject({ code: 'no_engine', message: expect.stringContaining('podman.sock') });
});

test('a build leaves the tokens of registries to the engine, and does not get the address of the proxy', async () => {
  const docker = await startDocker();
  const wrapper = directoryWith({});
  const script = `case "$*" in *' build '*) echo "[$BUILDKIT_NO_CLIENT_TOKEN] [$HTTPS_PROXY]"; exit 1 ;; esac`;
  writeFileSync(join(wrapper, 'docker'), `#!/bin/sh\n${script}\nexec '${docker.directory}/docker' "$@"\n`, { mode: 0o755 });
  vi.stubEnv('PATH', `${wrapper}:${docker.path}`).stubEnv('HTTPS_PROXY', 'http://teacher:secret@127.0.0.1:1');
  const { submission } = await open(nodesWith('', 'build: .'));
  await expect(submission.up(() => {})).rejects.toThrow('[1] []');
});

test('a test service is refused if a program contains its fixed address, which would be removed', async () => {
  await startDocker();
  const tests = 'tests: { image: x, networks: { front: { ipv4_address: 192.0.2.9 } } }';
  const file = `{ services: { ${nodesWith('')}, ${tests} }, networks: { front: {} } }`;
  const root = realpathSync(directoryWith({ 'docker-compose.yml': file, 'server.py': 'CLIENT = "192.0.2.9"' }));
  const { plan } = await readLab(root, { isTrusted: false, signal });
  expect(plan.tester?.refused).toEqual(['tests: the fixed address 192.0.2.9, which server.py contains. Use the name tests there']);
});

test('a test service that mounts a directory of the nodes gets their copy of it', async () => {
  await startDocker();
  const tests = 'tests: { image: x, volumes: [./out:/out, ./data:/data] }';
  const { sandboxed, tester } = (await open(`${tests}, ${nodesWith('', 'image: x, volumes: [./data:/data]')}`)).submission.plan;
  expect(sandboxed.copies).toMatchObject([{ name: 'kvctl-files-1' }]);
  expect(tester).toMatchObject({
    service: { volumes: ['kvctl-files-2:/out:nocopy', 'kvctl-files-1:/data:nocopy'] },
    copies: [{ name: 'kvctl-files-2' }],
    refused: [],
  });
});

test('the names of test services, and the volumes that promise to keep data', () => {
  const names = ['latest', 'redis', 'integration-tests', 'contest', 'test', 'tests2', 'testing'];
  expect(names.filter(isTestService)).toEqual(['integration-tests', 'test', 'tests2']);
  const kept = ['data:/var/lib/store', './data:/x', './x:/log', { type: 'volume', source: 'leader', target: '/x' }];
  const others = ['./data:/data:ro', './store.py:/app/store.py', '.:/app', '/app/data', 'x:/app/node_modules', { target: '/data' }];
  expect([...kept, ...others].filter((volume) => hasDataVolume({ volumes: ['.:/app', volume] }))).toEqual(kept);
  expect(hasDataVolume({})).toBe(false);
});

const OPTIONS: LabOptions = { timeout: 20_000, delay: null, signal, onStep: () => {} };
const socket = (row: string) => `   1: ${row} 00000000:00000000\n`;

test('a program is started with the delays of the assignment, also if a port is taken, and with each quorum that it takes', async () => {
  const taken = [{ fails: true, output: 'bind host port' }];
  const docker = await startDocker(() => socket('0A:9001 0B:1F40 06'));
  docker.intercept = ({ command: call }) => (call.startsWith('compose up') ? taken.pop() : undefined);
  const leader = 'ODD: majority, WRITE_QUORUM: 2, MIN_DELAY_S: 0, MAX_DELAY_S: 2';
  const others = `f2: ${service('ROLE: follower')}, tests: { build: ./, links: [seed, "f1:a"], scale: 9 }`;
  const { root, submission } = await open(`${nodesWith(leader)}, ${others}`, true);
  const steps: string[] = [];
  const lab = await startLab(root, submission, { ...OPTIONS, onStep: (step) => steps.push(step) });
  expect(steps.join('; ')).toBe(
    'building and starting its containers; bind host port; detecting its HTTP API; setting its delays; comparing its followers with the leader',
  );
  expect([lab.delay, lab.remarks, await lab.closedConnections()]).toEqual([{ kind: 'uniform', min: 0, max: 1_000 }, [], 1]);
  const launches = [...docker.engine.containers.values()].map(({ launch }) => launch);
  expect(launches.find((launch) => launch.service === 'leader')?.environment).toMatchObject({
    WRITE_QUORUM: '2',
    MIN_DELAY_S: '0',
    MAX_DELAY_S: '1',
  });
  expect([await lab.setQuorum(2), await lab.setQuorum(1)]).toEqual([
    { ok: true, value: null },
    {
      ok: false,
      message: 'expected leader to answer, but its container ended. It said:\nleader-1  | ValueError: the quorum must be a majority',
    },
  ]);
  const start = { directory: '', internal: ['back'], leader: 'leader', ports: { f1: ['8002:8000'], f2: ['8003:8000'] } };
  expect(submission.startFor(submission.followers)).toMatchObject(start);
  const earlier = changesOf(docker, root).length;
  const run = await submission.runProgram(submission.plan.tester as Tester, 60_000);
  await lab.close();
  expect(run).toMatchObject({ exitCode: 1, output: 'AssertionError: expected 3 copies, got 2' });
  const logging = 'logging: { driver: json-file, options: { max-size: 10m, max-file: "2" } }';
  expect(
    changesOf(docker, root)
      .slice(earlier)
      .filter((line) => !/^(network )?rm /.test(line)),
  ).toEqual([
    'compose build --force-rm tests',
    'compose up --detach --no-deps tests',
    '  tests:',
    '    build: { context: ROOT }',
    '    image: IMAGE:tests',
    '    networks: { default: null }',
    '    links: [ f1:a ]',
    `    ${logging}`,
  ]);
  expect(docker.left).toEqual([]);
});

test('a leader that listens on its own address is removed, and the error says so', async () => {
  stopClock();
  const docker = await startDocker((name) => (name === 'leader' ? socket('0100007F:1F40 0:0000 0A') : ''));
  const { root, submission } = await open(nodesWith('ODD: silent, USES: 9 300%'));
  expect((await failureOf(startLab(root, submission, OPTIONS))).message).toBe(
    'expected leader to answer, but nothing spoke HTTP on its port 8000 for 60 s: it listens on 127.0.0.1:8000, which only its own container can reach. ' +
      'Make it listen on 0.0.0.0. leader reached its limit of 3 processors. It said:\nleader-1  | listening on port 8000',
  );
  expect(docker.left).toEqual([]);
});
