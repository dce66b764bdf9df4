/** Submissions that are read, started and measured, with a program that plays Docker. test/grader/e2e has the real one. */
import { realpathSync } from 'node:fs';
import { expect, test } from 'vitest';
import { blameOf } from '../../../src/labs/grading-error.ts';
import { type LabOptions, readLab, startLab } from '../../../src/labs/lab.ts';
import { hasDataVolume, isTestService, type Tester } from '../../../src/labs/submission/plan.ts';
import { KvctlError } from '../../../src/lib/errors.ts';
import { failureOf } from '../../support/failure-of.ts';
import { expectPlay } from '../../support/play.ts';
import { directoryWith } from '../directory.ts';
import { sameNames, service, startEngine } from '../engine.ts';
import { stopClock } from '../small-store.ts';

const signal = new AbortController().signal;
const nodesWith = (leader: string, more = 'image: x') =>
  `leader: ${service(`ROLE: leader, ${leader}`, more)}, f1: ${service('ROLE: follower', more)}`;
async function open(services: string, isTrusted = false) {
  const file = `{ services: { ${services} }, networks: { back: { internal: true }, front: {} } }`;
  const root = realpathSync(directoryWith({ 'docker-compose.yml': file }));
  return { root, submission: await readLab(root, { isTrusted, signal }) };
}

test('plans.txt', { timeout: 60_000 }, async () => {
  let said: string | undefined;
  await startEngine((command) => (command.endsWith(' config') ? said : undefined));
  await expectPlay('test/labs/plays/plans.txt', async (input) => {
    const [, trusted, more = '', others = '', words] =
      /^(trusted )?nodes(?: with \{(.*?)\})?(?: and (.*?))?(?: Compose says (.*))?$/.exec(input) ?? [];
    said = words && `!${words}`;
    try {
      const { plan } = (await open(`${nodesWith('', `image: x${more && `, ${more}`}`)}, ${others}`, trusted !== undefined)).submission;
      const { name, service = {}, refused, unmet, copies } = plan.tester ?? {};
      const tester =
        name && `${name} has [${Object.keys(service)}], ${copies?.length} copies, lacks [${unmet}], is refused for [${refused}]`;
      const started = Object.entries(plan.sandboxed.document.services).map(([name, each]) => ('profiles' in each ? '' : name));
      return `${started.join(', ')} start with [${plan.start.profiles}]; ${tester ?? 'no test service'}`;
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      return `[${blameOf(error)}] ${error.message.replace(/^\S+(?=\/docker-compose)/, 'ROOT')}`;
    }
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
  const taken = ['!bind host port'];
  const docker = await startEngine((command) => {
    if (/^exec \w+ sh -c cat \/proc\/net\/tcp\*$/.test(command)) return socket('0A:9001 0B:1F40 06');
    return command.startsWith('compose up') ? taken.pop() : undefined;
  });
  const leader = 'ODD: majority, WRITE_QUORUM: 2, MIN_DELAY_S: 0, MAX_DELAY_S: 2';
  const others = `f2: ${service('ROLE: follower')}, tests: { build: ./, links: [seed, "f1:a"], scale: 9 }`;
  const { root, submission } = await open(`${nodesWith(leader)}, ${others}`, true);
  const steps: string[] = [];
  const lab = await startLab(root, submission, { ...OPTIONS, onStep: (step) => steps.push(step) });
  expect(steps.join('; ')).toBe('building and starting its containers; bind host port; detecting its HTTP API; setting its delays');
  expect([lab.delay, lab.remarks, await lab.closedConnections()]).toEqual([{ kind: 'uniform', min: 0, max: 1_000 }, [], 1]);
  expect(docker.containers.get('leader')?.environment).toMatchObject({ WRITE_QUORUM: '2', MIN_DELAY_S: '0', MAX_DELAY_S: '1' });
  expect([await lab.setQuorum(2), await lab.setQuorum(1)]).toEqual([
    { ok: true, value: null },
    { ok: false, message: 'expected leader to answer, but its container ended. It said:\nleader-1 | 15 lines of leader' },
  ]);
  const start = { directory: '', internal: ['back'], leader: 'leader', ports: { f1: ['8002:8000'], f2: ['8003:8000'] } };
  expect(submission.startFor(submission.followers)).toMatchObject(start);
  docker.log.length = 0;
  const run = await submission.runProgram(submission.plan.tester as Tester, 60_000);
  await lab.close();
  expect(run).toMatchObject({ exitCode: 1, output: '60 lines of tests' });
  const logging = 'logging: { driver: json-file, options: { max-size: 10m, max-file: "2" } }';
  expect(sameNames(docker.log.join('\n'), root).split('\n')).toEqual([
    'compose build --force-rm tests',
    'compose up --detach --no-deps tests',
    `  tests: { build: { context: ROOT }, image: IMAGE:tests, networks: { default: null }, links: [ f1:a ], ${logging} }`,
    'rm --force --volumes tests',
    'rm --force --volumes f1 f2 leader',
  ]);
});

test('a leader that listens on its own address is removed, and the error says so', async () => {
  stopClock();
  const docker = await startEngine((command) => (command.startsWith('exec leader') ? socket('0100007F:1F40 0:0000 0A') : undefined));
  const { root, submission } = await open(nodesWith('ODD: silent, USES: 9 150%'));
  expect((await failureOf(startLab(root, submission, OPTIONS))).message).toBe(
    'expected leader to answer, but nothing spoke HTTP on its port 8000 for 60 s: it listens on 127.0.0.1:8000, which only its own container can reach. ' +
      'It takes 0.0.0.0. leader reached its limit of 1.5 processors. It said:\nleader-1 | 15 lines of leader',
  );
  expect(docker.containers.size).toBe(0);
});
