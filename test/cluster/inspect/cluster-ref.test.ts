/**
 * What commands make of answers that real nodes give only for a moment, or behind a broken network, as a play. `nodes` lets three scripted servers answer: each
 * word has what one of them says beside the usual, where `leads` stands for a leader that streams to the others. They are a cluster of this machine, too.
 */
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { changeClusterState, noteRunning, writeStateOfServers } from '../../cli/cluster-state.ts';
import { Home } from '../../cli/kvctl.ts';
import { expectStory } from '../../cli/story.ts';
import { answerJson, knowing, type Script, scriptedPeer } from '../../store/client/scripted-peer.ts';
import { TOKEN } from '../../support/real-node.ts';
import { FOLLOWS, STREAMS } from '../answers.ts';
import { freePorts } from '../sandbox.ts';

const IDS = ['n1', 'n2', 'n3'];
const OPEN = { delay: '0', loss: 0, is_partitioned: false, one_way: null, blocked: 0 };

/** Starts a load balancer, which gives each connection to the next of the servers. Returns its address. */
async function balancer(urls: readonly string[]): Promise<string> {
  let next = 0;
  const server = createServer((socket) => {
    const { hostname, port } = new URL(urls[next++ % urls.length] as string);
    pipeline(socket, connect(Number(port), hostname), socket, () => {});
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('answers.txt', { timeout: 120_000 }, async () => {
  using home = new Home();
  let says: readonly string[] = [];
  let saysAfterWrite: readonly string[] = [];
  const changes: string[] = [];
  const scriptOf =
    (node: string, index: number): Script =>
    ({ method, target, body }, response) => {
      const { leads, silent, links = {}, refuses, ...own } = parse(`{ ${says[index] ?? ''} }`);
      if (silent === null) return void response.destroy();
      const others = IDS.filter((id) => id !== node);
      const replicas = others.map((id) => ({ ...STREAMS, node: id, ...links[id] }));
      const members = IDS.map((id, at) => ({ id, url: urls[at] }));
      const role = leads === null ? { role: 'leader', phase: 'open', leader: node, replicas } : { leader: 'n1' };
      if (target === '/status') return answerJson(response, 200, { ...FOLLOWS, node, members, pid: process.pid, ...role, ...own });
      if (target === '/health') return answerJson(response, own.sick ?? 200, { status: 'ok', role: 'follower', node_id: node, epoch: 1 });
      if (method === 'PUT' && saysAfterWrite.length > 0) [says, saysAfterWrite] = [saysAfterWrite, []];
      if (method !== 'GET' && refuses)
        return answerJson(response, 503, { error: refuses, message: refuses, definite: true, detail: { missing: [] } });
      if (method === 'PUT')
        return answerJson(response, 200, { key: 'a', version: '2.1', follower_acks: 1, required: 1, quorum_met: true, node });
      if (method === 'POST' && target === '/admin/network') changes.push(`${node} ← ${body}`);
      const nodes = Object.fromEntries(others.map((id) => [id, { ...OPEN, ...links[id] }]));
      answerJson(response, 200, { seed: 1, writes_since_seed: 0, nodes });
    };
  const peers = await Promise.all(IDS.map((id, index) => scriptedPeer(knowing(TOKEN, scriptOf(id, index), id).script)));
  onTestFinished(async () => void (await Promise.all(peers.map((peer) => peer.close()))));
  const urls = peers.map(({ url }) => url);
  const events = {
    nodes: (...words: string[]) => {
      says = words;
      writeStateOfServers(home.path, urls, { quorum: 1, settings: words.join().includes('failover') ? { FAILOVER_MS: '60000' } : {} });
    },
    later: (...words: string[]) => (saysAfterWrite = words),
    stop: (id: string) => noteRunning(home.path, id, false),
    elsewhere: () =>
      changeClusterState(home.path, ({ nodes }) => ({
        machine: { host: 'far', id: '' },
        nodes: nodes.map((node) => ({ ...node, start_time: 'there' })),
      })),
    changes: () => changes.splice(0).sort().join(', ') || 'no changes',
  };
  const elsewhere = { 'http://balancer': await balancer(urls), 'http://closed': `http://127.0.0.1:${await freePorts(1)}` };
  const places = { ...Object.fromEntries(urls.map((url, at) => [`http://n${at + 1}`, url])), ...elsewhere };
  await expectStory('test/cluster/plays/answers.txt', { home, places, events });
});
