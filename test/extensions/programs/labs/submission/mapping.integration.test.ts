/** Submissions that need an assumption or a mapping file, with a stand-in for Docker. */

import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { givenCalls } from '../../../../../src/extensions/programs/labs/api/resolve-mapping.ts';
import { readLab } from '../../../../../src/extensions/programs/labs/lab.ts';
import { runHere } from '../../../../cli/here.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { directoryWith } from '../directory.ts';
import { service, startDocker } from '../small-programs.ts';
import { pass, stopClock, USUAL } from '../small-store.ts';

const FILE = 'kvctl-mapping.yaml';
/** Every node accepts writes, and none is singled out. */
const PEERS = 'ROLE: leader, ODD: lies, PEERS: "n1,n2"';

/** Both nodes get the same variables. */
async function handIn(variables: string, files: Readonly<Record<string, string>> = {}) {
  const docker = await startDocker();
  const home = new Home();
  onTestFinished(() => home[Symbol.dispose]());
  const compose = `services: { n1: ${service(variables)}, n2: ${service(variables)} }`;
  const root = directoryWith({ 'compose.yaml': compose, 'app.js': 'const { ACKS, WORKERS, TIMEOUT } = env; post("/items")', ...files });
  const kvctl = (command: string, ...words: string[]) => runHere(home, [command, root, ...words], { env: { PATH: docker.path } });
  return { root, docker, kvctl, out: join(home.path, 'run') };
}

test('one refusal names all that is missing, and one edit of the draft solves it', async () => {
  const { root, docker, kvctl } = await handIn(`${PEERS}, ACKS: 1, WORKERS: 1, SPAN: 0-30`);
  const refused = await kvctl('bench');
  expect(refused.exitCode).toBe(2);
  expect(refused.stderr).toMatch(/roles: each of n1, n2.*quorum: .*ACKS=1, WORKERS=1.*delays: .*SPAN=0-30.*--print-mapping >/s);
  writeFileSync(join(root, FILE), '');
  const draft = await kvctl('check', '--print-mapping');
  expect(draft).toMatchObject({ exitCode: 2, stdout: expect.stringContaining('candidates: /items') });
  const edited = draft.stdout.replace('# leader: SERVICE', 'leader: n2').replace('# delay:', 'delay: { min: SPAN, max: SPAN }');
  writeFileSync(join(root, FILE), edited.replace('# quorum: VARIABLE', 'quorum: ACK'));
  const misspelt = await kvctl('check');
  expect(misspelt).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('names ACK, which the submission does not have') });
  writeFileSync(join(root, FILE), edited.replace('# quorum: VARIABLE', 'quorum: ACKS'));
  stopClock();
  docker.intercept = ({ words }) => void pass(words.at(-1) === 'config' ? 1_000_000 : 0);
  const { stdout } = await kvctl('check', '--only', 'round-trip', '-o', 'json');
  const report = JSON.parse(stdout);
  expect(report).toMatchObject({ follower_names: ['n1'], variables: ['ACKS', 'SPAN'], task: { failed: 0 } });
  expect(report.settings).toContain(`kvctl used the mapping file ${FILE}.`);
  expect(report.seconds, 'includes the time before the first check').toBeGreaterThanOrEqual(1_000);
});

test('the only candidates for the leader and the quorum are taken, and the report says so', async () => {
  const { kvctl, out } = await handIn(`${PEERS}, HEAD: n2, ACKS: 1, TIMEOUT: 1, PYTHONUNBUFFERED: 1`);
  const { stdout } = await kvctl('bench', '--writes', '5', '-o', 'json', '--out', out);
  const { lab } = JSON.parse(stdout);
  expect(lab.is_quorum_assumed).toBe(true);
  expect(lab.remarks.join(' ')).toMatch(/assumed that n2 is the leader, because HEAD names it.*assumed that ACKS sets/);
});

test('an assumed leader that refuses writes is asked for', async () => {
  const { kvctl } = await handIn('HEAD: n2', { [FILE]: JSON.stringify(USUAL) });
  expect(await kvctl('check')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('HEAD names n2, but no write confirmed') });
});

test('--mapping comes before the file of the submission, and the draft keeps its parts', async () => {
  const other = { leader: 'n1', followers: ['n2'], quorum: null, delay: { min: 'LOW', max: 'HIGH', unit: 's' } };
  const { root, kvctl } = await handIn(`${PEERS}, ACKS: 1, LOW: 0, HIGH: 1`, { [FILE]: 'leader: n3', 'other.json': JSON.stringify(other) });
  const refused = await kvctl('parity');
  expect(refused.stderr).toContain('the mapping names n3, but the services are n1, n2');
  const { stdout } = await kvctl('check', '--print-mapping', '--mapping', join(root, 'other.json'));
  expect(parse(stdout)).toEqual({ ...other, ...USUAL });
  const fixed = await kvctl('bench', '--mapping', join(root, 'other.json'));
  expect(fixed.stderr).toContain('the quorum is fixed: give its value');
});

test('a link in place of the mapping file is not followed', async () => {
  await startDocker();
  const root = directoryWith({ 'compose.yaml': 'services: {}' });
  symlinkSync(join(directoryWith({ grades: 'anna: 10' }), 'grades'), join(root, FILE));
  await expect(readLab(root, { isTrusted: false, signal: new AbortController().signal })).rejects.toThrow('is not a regular file');
});

test.for(['bench', 'parity', 'check'] as const)('%s shows a response and the log if all writes fail', async (command) => {
  const { kvctl, out } = await handIn('ROLE: leader, PEERS: "n1,n2"', { [FILE]: JSON.stringify({ leader: 'n1', ...USUAL }) });
  stopClock();
  const options = { bench: ['--quorums', '1', '--writes', '5', '--out', out], parity: [], check: ['--only', 'round-trip'] };
  const { stdout } = await kvctl(command, ...options[command]);
  expect(stdout).toMatch(/503\W+stored.*printed:\s+listening on port 8000/s);
});

test('the mapping of a submission also serves its running servers, and the report names the unused parts', async () => {
  const root = directoryWith({ [FILE]: JSON.stringify({ leader: 'n1', quorum: 'ACKS', ...USUAL }) });
  const { calls, remarks } = await givenCalls({ mapping: join(root, FILE), timeout: 1_000 }, new AbortController().signal);
  expect(calls).toEqual(USUAL);
  expect(remarks).toContain('Without a Compose file, kvctl did not use its leader and quorum.');
});
