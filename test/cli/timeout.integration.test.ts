/** `--timeout` is not used up by the search for the leader. An import repeats writes that time out. */
import { expect, onTestFinished, test } from 'vitest';
import { KvctlError } from '../../src/lib/errors.ts';
import { FOLLOWS } from '../cluster/answers.ts';
import { answerJson, scriptedPeer } from '../store/client/scripted-peer.ts';
import { runHere } from './here.ts';
import { Home } from './kvctl.ts';

test.for([
  { words: ['put', 'a', '1'], timeoutMs: 20_000 },
  { words: ['put', 'a', '1'], timeoutMs: 1 },
  { words: ['del', 'a'], timeoutMs: 20_000 },
  { words: ['get', 'a', '--min-version', '1.1'], timeoutMs: 20_000 },
])('$words.0 gives the leader the whole timeout of $timeoutMs ms', async ({ words, timeoutMs }) => {
  const leader = await scriptedPeer(({ target }, response) => {
    if (target.startsWith('/kv/')) return answerJson(response, 503, new KvctlError('storage_failed', 'not now').toBody());
    answerJson(response, 200, { ...FOLLOWS, role: 'leader', phase: 'open', members: [{ id: 'n1', url: '' }] });
  });
  onTestFinished(() => leader.close());
  using home = new Home();
  await runHere(home, ['--leader', leader.url, ...words, '--timeout', `${timeoutMs}ms`]);
  const given = leader.seen.flatMap(({ target }) => new URL(target, leader.url).searchParams.getAll('timeout_ms'));
  expect(given).toEqual([`${timeoutMs}`]);
});

test.for([
  { errors: ['unreachable', 'not_open'], attempts: 3, exitCode: 0 },
  { errors: Array(9).fill('quorum_not_met'), attempts: 4, exitCode: 1 },
  { errors: ['storage_failed'], attempts: 1, exitCode: 1 },
] as const)('an import makes $attempts attempts after $errors.0', async ({ errors, attempts, exitCode }) => {
  let made = 0;
  const leader = await scriptedPeer(({ method }, response) => {
    if (method !== 'PUT') return answerJson(response, 200, { ...FOLLOWS, role: 'leader', phase: 'open', members: [{ id: 'n1', url: '' }] });
    const code = errors[made++];
    if (code !== undefined) return answerJson(response, 503, new KvctlError(code, 'not now').toBody());
    answerJson(response, 200, { key: 'a', version: '1.1', follower_acks: 0, required: 0, quorum_met: true, node: 'n1' });
  });
  onTestFinished(() => leader.close());
  using home = new Home();
  const ran = await runHere(home, ['--leader', leader.url, 'put', '--from', '-'], { stdin: '{"key":"a","value":1}' });
  expect([ran.exitCode, made]).toEqual([exitCode, attempts]);
});

test('an import repeats a write at the node that leads by then', async () => {
  let leading = 'n1';
  const members: { id: string; url: string }[] = [];
  for (const node of ['n1', 'n2']) {
    const peer = await scriptedPeer(({ method }, response) => {
      const role = node === leading ? { role: 'leader', phase: 'open' } : {};
      if (method !== 'PUT') return answerJson(response, 200, { ...FOLLOWS, ...role, node, members });
      leading = 'n2';
      if (node === 'n1') return answerJson(response, 503, new KvctlError('quorum_not_met', 'not now').toBody());
      answerJson(response, 200, { key: 'a', version: '2.1', follower_acks: 0, required: 0, quorum_met: true, node });
    });
    onTestFinished(() => peer.close());
    members.push({ id: node, url: peer.url });
  }
  using home = new Home();
  const ran = await runHere(home, ['--leader', `${members[0]?.url}`, 'put', '--from', '-'], { stdin: '{"key":"a","value":1}' });
  expect(ran).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('1 record written') });
});
