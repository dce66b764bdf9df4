/** Commands on a healthy cluster of which the client reaches only one node, as through one forwarded port. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runHere } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { RealCluster, type RealNode, TOKEN } from '../../support/real-node.ts';
import { freePorts } from '../sandbox.ts';

const POLL = { timeout: 30_000 };

const home = new Home();
let cluster: RealCluster;
beforeAll(async () => {
  const closed = await freePorts(3);
  const environment = { PUBLIC_URLS: ['n1', 'n2', 'n3'].map((id, index) => `${id}=http://127.0.0.1:${closed + index}`).join() };
  cluster = await RealCluster.start({ followers: 2, quorum: 1, environment });
}, 120_000);
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  home[Symbol.dispose]();
});

async function kvctl({ url }: RealNode, words: string): Promise<string> {
  const { exitCode, marked } = await runHere(home, words.split(' '), { env: { KVCTL_LEADER: url, KVCTL_TOKEN: TOKEN } });
  const text = marked.replaceAll(/http:\/\/127\.0\.0\.1:\d+/g, 'URL').replaceAll(/ +/g, ' ');
  return `${text}exit ${exitCode}`;
}

test('status shows the followers as the leader reports them', async () => {
  await expect
    .poll(() => kvctl(cluster.leader, 'status'), POLL)
    .toBe(`cluster "URL": leader n1, write quorum 1
settings: delay 0 ms
node role state version lag url
n1 leader running 1.0 0 URL
n2 follower running 1.0 0 URL
n3 follower running 1.0 0 URL
n2, n3: running, as n1 reports, but unreachable from here; say where they are reached from here by --node-url n2=URL,n3=URL
exit 0`);
});

test('status and put name the leader that a follower reports, and advise no restart', async () => {
  const follower = cluster.follower();
  await expect
    .poll(() => kvctl(follower, 'status'), POLL)
    .toBe(`cluster "URL": leader n1, write quorum 1
node role state version lag url
n1 leader running 1.0 0 URL
n2 follower running 1.0 0 URL
n3 - unknown - - URL
n1: running, as n2 reports, but unreachable from here; say where it is reached from here by --node-url n1=URL
exit 0`);
  expect(await kvctl(follower, 'put a 1')).toMatch(/^! kvctl: n1 leads, as n2 reports, but kvctl cannot reach it at URL: .*\nexit 1$/);
});

test('parity reports what the followers have acknowledged, and that their data were not read', async () => {
  await kvctl(cluster.leader, 'put a 1');
  expect(await kvctl(cluster.leader, 'parity --wait 30s')).toContain(`node status by missing stale extra corrupt
n2 not read acks - - - -
n3 not read acks - - - -
2 of 2 followers acknowledged every write; the data of n2, n3 were not read
exit 1`);
});

test('bench takes the parity from the trace, and counts no follower as down', { timeout: 120_000 }, async () => {
  const text = await kvctl(cluster.leader, 'bench --quorums 1-2 --writes 20 --delay 0-20 --initial-warmup 0');
  expect(text).toMatch(/^ ?2 ✓ ✓ 2 of 2 0 ms$/m);
  expect(text).toContain('The data of n2, n3 were not read');
  expect(text).not.toMatch(/unreachable|matched/);
});

test('a follower that the leader does not reach either is unreachable', async () => {
  await cluster.follower(1).kill();
  await expect
    .poll(() => kvctl(cluster.leader, 'status'), POLL)
    .toContain('n3: neither kvctl nor the leader, n1, gets a response\nn2: running');
  expect(await kvctl(cluster.leader, 'parity --wait 1ms')).toMatch(/\nn2 .* acks .*\nn3 unreachable /);
});

test('after the end of the leader, the advice counts the nodes that respond to a follower', { timeout: 120_000 }, async () => {
  cluster.follower(1).start();
  await cluster.isReady();
  await cluster.leader.kill();
  expect(await kvctl(cluster.follower(), 'put a 1')).toContain('the last leader, n1, does not respond at URL: start it if it is down');
  const advice = 'start n1 again if it is down, or make another node lead with `kvctl promote --leader URL n2`';
  await expect.poll(() => kvctl(cluster.follower(), 'status').then((text) => text.replace('npx ', '')), POLL).toContain(advice);
});
