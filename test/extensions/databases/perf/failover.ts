/**
 * `npm run bench failover`: how long writes fail when a leader dies or hangs, compared with etcd and the same timeout.
 *
 * Both are clusters of six nodes on this machine without simulated delays, which replace a leader that is silent for one second. Sixteen clients
 * write without a pause, and try the next node when one does not take a write. The leader is killed and frozen in turn, --rounds times (10); then every
 * node is restarted by SIGTERM, one after the other. For kvctl this is repeated with the leader each time, while one follower is paused and another one
 * is 700 ms away. What is printed is the longest time without a successful write of each round. It takes five minutes, and needs etcd on the PATH.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Agent, request } from 'undici';
import type { NodePlan } from '../../../../src/cluster/spec/node-plan.ts';
import { etcdOptions } from '../../../../src/extensions/databases/etcd/server.ts';
import { KvClient } from '../../../../src/store/client/kv-client.ts';
import { freePorts, until } from '../../../cluster/sandbox.ts';
import { median } from '../../../perf/cluster.ts';
import { RealCluster, type RealNode, TOKEN } from '../../../support/real-node.ts';

const SILENCE_MS = 1_000;
const NODES = 6;
const WRITERS = 16;
/** A frozen node answers nothing, so each client has to give up by itself. */
const GIVE_UP_MS = 250;
const CALM_MS = 1_000;
/** The pause of a client after a write that no node took, so that sixteen of them do not keep the nodes busy with refusing. */
const RETRY_MS = 50;
/** How often a client of kvctl follows a hint or waits for an election before it tries another node. */
const MAX_TRIES = 10;
/** The largest share of etcd's median that is accepted, and the longest pause in ms. */
const GOALS = { ratio: 1.5, longestMs: 3_000, restartMs: 300, slowRestartMs: 500 };
/** The delay of replication to a follower that is far away. */
const FAR_MS = 700;

/** What the benchmark needs from a cluster of any kind. */
interface Subject {
  readonly urls: readonly string[];
  /** Returns true if the write was acknowledged. */
  write(url: string, key: string): Promise<boolean>;
  leader(): Promise<number | null>;
  signal(node: number, signal: NodeJS.Signals): void;
  start(node: number): void;
  /** Ends the node by SIGTERM. */
  stop(node: number): Promise<void>;
  isWhole(): Promise<boolean>;
  /** Makes replication to one follower slow and pauses another one. Returns a function that ends both; null if that is not measured. */
  slowDown: ((leader: number) => Promise<() => Promise<void>>) | null;
}

const agent = new Agent({ headersTimeout: GIVE_UP_MS, bodyTimeout: GIVE_UP_MS, connect: { timeout: GIVE_UP_MS } });

/** Returns null if there is no answer in time. */
async function send(
  url: string,
  method: 'PUT' | 'POST',
  body: object,
): Promise<{ readonly status: number; readonly body: unknown } | null> {
  try {
    const headers = { 'content-type': 'application/json' };
    const answer = await request(url, { method, headers, body: JSON.stringify(body), dispatcher: agent });
    return { status: answer.statusCode, body: await answer.body.json() };
  } catch {
    return null;
  }
}

function kvctlSubject({ nodes }: RealCluster): Subject {
  const statuses = () => Promise.all(nodes.map((node) => node.status()));
  const leader = async () => {
    const found = (await statuses()).findIndex((status) => status?.phase === 'open');
    return found === -1 ? null : found;
  };
  return {
    urls: nodes.map(({ url }) => url),
    write: async (url, key) => {
      // A node names the leader or its successor, as one of etcd passes the write on and waits for an election.
      let target = url;
      for (let tries = 0; tries < MAX_TRIES; tries++) {
        const answer = await send(`${target}/kv/${key}`, 'PUT', { value: 1 });
        const { error, detail } = (answer?.body ?? {}) as { readonly error?: string; readonly detail?: { readonly leader_url?: string } };
        if (error === 'not_open') await delay(RETRY_MS);
        else if (!detail?.leader_url) return answer?.status === 200;
        else target = detail.leader_url;
      }
      return false;
    },
    leader,
    signal: (node, signal) => void process.kill(nodes[node]?.pid as number, signal),
    start: (node) => nodes[node]?.start(),
    stop: async (node) => void (await nodes[node]?.kill('SIGTERM')),
    isWhole: async () => {
      const open = (await statuses()).filter((status) => status?.phase === 'open');
      return open.length === 1 && (open[0]?.replicas.every(({ link }) => link === 'stream') ?? false);
    },
    slowDown: async (leader) => {
      const [far, paused] = [1, 2].map((steps) => nodes[(leader + steps) % nodes.length]) as [RealNode, RealNode];
      const client = new KvClient({ token: TOKEN });
      const setDelay = async (delay: string) => {
        const others = nodes.filter((node) => node !== far);
        await Promise.all(others.map(({ url }) => client.setNetwork(url, { nodes: { [far.id]: { delay } } })));
      };
      await setDelay(`${FAR_MS}`);
      // Without the old leader and the paused follower, three are left, one of them far away.
      await client.setQuorum((nodes[leader] as RealNode).url, 2);
      process.kill(paused.pid, 'SIGSTOP');
      return async () => {
        process.kill(paused.pid, 'SIGCONT');
        await until('the restarted node responds', async () => !(await statuses()).includes(null), 60_000);
        await setDelay('0').finally(() => client.close());
      };
    },
  };
}

interface EtcdStatus {
  readonly header?: { readonly member_id?: string };
  readonly leader?: string;
}

async function etcdSubject(directory: string, members: ChildProcess[]): Promise<Subject> {
  const base = await freePorts(2 * NODES);
  const plans = Array.from({ length: NODES }, (_, index): NodePlan => {
    const [id, port] = [`n${index + 1}`, base + index];
    const environment = { PORT: `${port}`, LINK_PORT: `${port + NODES}`, PEER_PORT: `${port + NODES}` };
    return { id, role: 'follower', port, url: '', data_dir: join(directory, id), log: '', environment };
  });
  const urls = plans.map(({ port }) => `http://127.0.0.1:${port}`);
  const start = (node: number): void => {
    const options = [...etcdOptions(plans[node] as NodePlan, plans, true), '--log-level=error'];
    const timeouts = [`--election-timeout=${SILENCE_MS}`, `--heartbeat-interval=${SILENCE_MS / 10}`];
    members[node] = spawn('etcd', [...options, ...timeouts], { stdio: 'ignore' });
  };
  const status = async (url: string): Promise<EtcdStatus | null> => {
    try {
      const answer = await request(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}', dispatcher: agent });
      return (await answer.body.json()) as EtcdStatus;
    } catch {
      return null;
    }
  };
  for (const node of plans.keys()) start(node);
  return {
    urls,
    write: async (url, key) =>
      (await send(`${url}/v3/kv/put`, 'POST', { key: Buffer.from(key).toString('base64'), value: 'MQ==' }))?.status === 200,
    leader: async () => {
      const found = (await Promise.all(urls.map(status))).findIndex(
        (each) => each?.leader !== undefined && each.leader === each.header?.member_id,
      );
      return found === -1 ? null : found;
    },
    signal: (node, signal) => void members[node]?.kill(signal),
    start,
    stop: async (node) => {
      const ended = once(members[node] as ChildProcess, 'exit');
      members[node]?.kill('SIGTERM');
      await ended;
    },
    isWhole: async () => {
      const [first, ...others] = (await Promise.all(urls.map(status))).map((each) => each?.leader);
      return first !== undefined && first !== '0' && others.every((each) => each === first);
    },
    slowDown: null,
  };
}

/** The longest pause of each round, in ms. */
interface Pauses {
  readonly deaths: number[];
  readonly restarts: number[];
  readonly slowRestarts: number[];
}

async function measure(subject: Subject, rounds: number, acknowledged: string[]): Promise<Pauses> {
  let isEnding = false;
  let lastMs = performance.now();
  let longestMs = 0;
  const write = async (writer: number): Promise<void> => {
    let at = 0;
    for (let number = 0; !isEnding; number++) {
      const key = `w${writer}-${number}`;
      if (await subject.write(subject.urls[at] as string, key)) {
        const nowMs = performance.now();
        longestMs = Math.max(longestMs, nowMs - lastMs);
        lastMs = nowMs;
        acknowledged.push(key);
      } else {
        at = (at + 1) % subject.urls.length;
        await delay(RETRY_MS);
      }
    }
  };
  await until('the cluster is whole', () => subject.isWhole(), 60_000);
  const writers = Array.from({ length: WRITERS }, (_, writer) => write(writer));
  const pauses: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await until('the cluster is whole', () => subject.isWhole(), 60_000);
    await delay(CALM_MS);
    const leader = (await subject.leader()) as number;
    const isFrozen = round % 2 === 1;
    longestMs = 0;
    const before = acknowledged.length;
    subject.signal(leader, isFrozen ? 'SIGSTOP' : 'SIGKILL');
    await until('another node leads', async () => ![null, leader].includes(await subject.leader()), 60_000);
    await until('writes go on', () => acknowledged.length > before + 2 * WRITERS, 60_000);
    await delay(CALM_MS);
    pauses.push(longestMs);
    if (isFrozen) subject.signal(leader, 'SIGCONT');
    else subject.start(leader);
  }
  const restarts: number[] = [];
  for (const node of subject.urls.keys()) {
    await until('the cluster is whole', () => subject.isWhole(), 60_000);
    await delay(CALM_MS);
    longestMs = 0;
    await subject.stop(node);
    subject.start(node);
    await until('the cluster is whole', () => subject.isWhole(), 60_000);
    restarts.push(longestMs);
  }
  const slowRestarts: number[] = [];
  for (const _ of subject.slowDown === null ? [] : subject.urls) {
    const leader = (await subject.leader()) as number;
    const mend = await subject.slowDown?.(leader);
    await delay(CALM_MS);
    longestMs = 0;
    await subject.stop(leader);
    await delay(CALM_MS);
    slowRestarts.push(longestMs);
    subject.start(leader);
    await until('the leader is back', async () => (await subject.leader()) !== null, 60_000);
    await delay(CALM_MS);
    await mend?.();
    await until('the cluster is whole', () => subject.isWhole(), 60_000);
  }
  isEnding = true;
  await Promise.all(writers);
  return { deaths: pauses, restarts, slowRestarts };
}

function say(name: string, { deaths, restarts, slowRestarts }: Pauses): void {
  sayPauses(name, deaths);
  sayPauses('', restarts);
  if (slowRestarts.length > 0) sayPauses('', slowRestarts);
}

function sayPauses(name: string, pauses: readonly number[]): void {
  const each = pauses.map((ms) => (ms / 1000).toFixed(2)).join(' ');
  process.stdout.write(
    `${name.padEnd(5)}  ${each}  median ${(median(pauses) / 1000).toFixed(2)} s, longest ${(Math.max(...pauses) / 1000).toFixed(2)} s\n`,
  );
}

const { values } = parseArgs({ options: { rounds: { type: 'string', default: '10' } } });
const rounds = Number(values.rounds);
process.stdout.write(
  'seconds without a successful write: the leader killed and frozen in turn; each node restarted; the leader restarted with slow followers\n',
);

const directory = await mkdtemp(join(tmpdir(), 'kvctl-failover-'));
const members: ChildProcess[] = [];
try {
  const etcd = await measure(await etcdSubject(directory, members), rounds, []);
  for (const member of members) member.kill('SIGKILL');
  say('etcd', etcd);
  const environment = { FAILOVER_MS: `${SILENCE_MS}` };
  await using cluster = await RealCluster.start({ followers: NODES - 1, quorum: 3, store: 'sqlite', environment });
  const acknowledged: string[] = [];
  const kvctl = await measure(kvctlSubject(cluster), rounds, acknowledged);
  say('kvctl', kvctl);
  const client = new KvClient({ token: TOKEN });
  const { rows } = await client.dump(cluster.nodes[(await kvctlSubject(cluster).leader()) as number]?.url as string);
  await client.close();
  const lost = acknowledged.filter((key) => !rows.has(key)).length;
  const ratio = median(kvctl.deaths) / median(etcd.deaths);
  const isQuick =
    Math.max(...kvctl.deaths) <= GOALS.longestMs &&
    Math.max(...kvctl.restarts) <= GOALS.restartMs &&
    Math.max(...kvctl.slowRestarts) <= GOALS.slowRestartMs;
  const isMet = ratio <= GOALS.ratio && isQuick && lost === 0;
  process.stdout.write(
    `${ratio.toFixed(2)} times etcd's median; ${lost} of ${acknowledged.length} acknowledged writes lost; goals ${GOALS.ratio} times, ${GOALS.longestMs / 1000} s after a death, ${GOALS.restartMs / 1000} s for a restart (${GOALS.slowRestartMs / 1000} s with slow followers), and none: ${isMet ? 'met' : 'missed'}\n`,
  );
} finally {
  for (const member of members) member.kill('SIGKILL');
  await agent.close();
  await rm(directory, { recursive: true, force: true });
}
