/**
 * `npm run bench requests`: requests per second, and the CPU time of all servers for one request, for each kind of request that clients send.
 * Reads are compared with those of readers.ts, and `--against DIRECTORY` compares every kind with the kvctl of another checkout.
 *
 * The servers of one API run side by side and take turns. Each ratio is that of the medians of the rounds. Linux only.
 * Options: --only read,put (kinds of KINDS, and lab-1 to lab-5), --stores sqlite,memory, --peers koa,etcd,redis, --connections 10,64,256,
 * --rounds 5, --seconds 1, --warm 5 (seconds of each load before it is measured), and --port, the first of 200 free ports.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { packageRoot } from '#entry';
import { seldomUsedPort } from '../../../../src/cluster/drivers/ports.ts';
import { type RenderedRequest, renderRequest } from '../../../../src/extensions/programs/labs/api/render-request.ts';
import { DIALECT_HEADER, NATIVE } from '../../../../src/store/api/dialect-header.ts';
import { DIALECTS } from '../../../../src/store/api/labs/all.ts';
import type { Dialect } from '../../../../src/store/api/labs/dialect.ts';
import { wordParameter } from '../../../../src/store/api/query.ts';
import { FOLLOWERS, startCheckout } from '../../../perf/checkout.ts';
import { median, withCleanup } from '../../../perf/cluster.ts';
import { usage } from '../../../perf/usage.ts';
import { getRequest, headersOf, httpLoad, KEYS, type Load, MISSING_KEYS, putRequest, VALUE } from '../../../perf/wrk.ts';
import { type Place, READERS } from './readers.ts';
import { requirePrograms } from './writers.ts';

const WARM_CONNECTIONS = 64;
/** A database needs two ports for each node. */
const PORTS_OF_CLUSTER = 2 * (FOLLOWERS + 1);

interface Kind {
  readonly name: string;
  readonly at: 'leader' | 'follower';
  readonly requests: readonly RenderedRequest[];
  /** The load of the peers with which this kind is compared. */
  readonly reads?: 'existing' | 'missing';
}

const KINDS: readonly Kind[] = [
  { name: 'read', at: 'follower', requests: KEYS.map(getRequest), reads: 'existing' },
  { name: 'read-missing', at: 'follower', requests: MISSING_KEYS.map(getRequest), reads: 'missing' },
  { name: 'leader-read', at: 'leader', requests: KEYS.map(getRequest), reads: 'existing' },
  { name: 'leader-missing', at: 'leader', requests: MISSING_KEYS.map(getRequest), reads: 'missing' },
  { name: 'list', at: 'follower', requests: [{ method: 'GET', target: '/kv', body: null }] },
  { name: 'put', at: 'leader', requests: KEYS.map(putRequest) },
  { name: 'put-if-match', at: 'leader', requests: KEYS.map((key) => ({ ...putRequest(key), headers: { 'if-match': '*' } })) },
  // A delete is replicated even if its key has no value, so these leave the keys of the other kinds alone.
  { name: 'delete', at: 'leader', requests: KEYS.map((key) => ({ method: 'DELETE', target: `/kv/deleted-${key}`, body: null })) },
];

function kindsOf({ name, write, read }: Dialect): Kind[] {
  return [
    { name: `${name} write`, at: 'leader', requests: KEYS.map((key) => renderRequest(write, { key, value: VALUE })) },
    { name: `${name} read`, at: 'follower', requests: KEYS.map((key) => renderRequest(read, { key })) },
  ];
}

/** A load on one server, and what its rounds have measured. */
interface Trial {
  readonly kind: string;
  /** A store of kvctl, or a peer. */
  readonly server: string;
  readonly load: Load;
  readonly pids: readonly number[];
  /** The trials with which this one is compared, by the heading of their column. */
  readonly references: ReadonlyMap<string, Trial>;
  readonly rounds: { readonly connections: number; readonly perSecond: number; readonly us: number }[];
}

const NAMES = [...KINDS.map(({ name }) => name), ...DIALECTS.keys()];
const PEERS = Object.keys(READERS) as (keyof typeof READERS)[];

const { values: options } = parseArgs({
  options: {
    against: { type: 'string' },
    only: { type: 'string', default: NAMES.join() },
    stores: { type: 'string', default: 'sqlite,memory' },
    peers: { type: 'string', default: PEERS.join() },
    connections: { type: 'string', default: '10,64,256' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '1' },
    warm: { type: 'string', default: '5' },
    port: { type: 'string', default: `${seldomUsedPort()}` },
  },
});
const chosen = options.only.split(',').map((name) => wordParameter('--only', name, NAMES));
const peers = options.peers.split(',').map((name) => wordParameter('--peers', name, PEERS));
const sizes = options.connections.split(',').map(Number);

await requirePrograms(['wrk']);
const nativeKinds = KINDS.filter(({ name }) => chosen.includes(name));
if (nativeKinds.length > 0) await measureApi(NATIVE, nativeKinds);
for (const dialect of DIALECTS.values()) if (chosen.includes(dialect.name)) await measureApi(dialect.name, kindsOf(dialect));

async function measureApi(dialect: string, kinds: readonly Kind[]): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), 'kvctl-requests-'));
  const stops: (() => Promise<unknown>)[] = [];
  const nextPlace = (): Place => ({
    home,
    port: Number(options.port) + stops.length * PORTS_OF_CLUSTER,
    onStarted: (stop) => stops.push(stop),
  });
  const end = async () => {
    await Promise.all(stops.map((stop) => stop()));
    rmSync(home, { recursive: true, force: true });
  };
  await withCleanup(end, async () => {
    const trials = await startTrials(dialect, kinds, nextPlace);
    for (const { load } of trials) await load(WARM_CONNECTIONS, Number(options.warm));
    for (let round = 0; round < Number(options.rounds); round++) {
      // The order is reversed in every second round, so that no server profits from its place.
      for (const connections of sizes)
        for (const trial of round % 2 === 0 ? trials : trials.toReversed()) await measure(trial, connections);
    }
    for (const connections of sizes) print(trials, connections);
  });
}

async function startTrials(dialect: string, kinds: readonly Kind[], nextPlace: () => Place): Promise<Trial[]> {
  const trials: Trial[] = [];
  const add = (trial: Omit<Trial, 'rounds' | 'references'>, references = new Map<string, Trial>()): Trial => {
    const added = { ...trial, references, rounds: [] };
    trials.push(added);
    return added;
  };
  const reads = new Set(kinds.flatMap((kind) => kind.reads ?? []));
  const ofPeers = { existing: new Map<string, Trial>(), missing: new Map<string, Trial>() };
  for (const server of reads.size === 0 ? [] : peers) {
    const reader = await READERS[server](nextPlace());
    for (const key of reads) ofPeers[key].set(server, add({ kind: `${key} key`, server, load: reader[key], pids: reader.pids }));
  }
  for (const store of options.stores.split(',')) {
    const settings = ['--store', store, '--set', `DIALECT=${dialect}`];
    const ours = await startKvctl(packageRoot, settings, nextPlace());
    const other = options.against === undefined ? null : await startKvctl(options.against, settings, nextPlace());
    for (const kind of kinds) {
      const references = new Map(kind.reads === undefined ? [] : ofPeers[kind.reads]);
      if (other !== null) references.set('other', add({ ...other(kind), server: `${store}, other` }));
      add({ ...ours(kind), server: store }, references);
    }
  }
  return trials;
}

/** Starts a cluster in which every node has the keys, and returns a function that makes its loads. */
async function startKvctl(checkout: string, settings: readonly string[], { home, port, onStarted }: Place) {
  const nodes = await startCheckout(checkout, { home, options: [...settings, '--port', `${port}`], onStarted });
  const urls = { leader: nodes[0]?.url ?? '', follower: nodes[1]?.url ?? '' };
  for (const request of KEYS.map(putRequest)) {
    const headers = { ...headersOf(request), [DIALECT_HEADER]: NATIVE };
    const response = await fetch(`${urls.leader}${request.target}?quorum=${FOLLOWERS}`, { ...request, headers });
    if (!response.ok) throw new Error(`expected the leader to take the keys, got ${await response.text()}`);
  }
  const pids = nodes.map(({ pid }) => pid);
  return ({ name, at, requests, reads }: Kind) => ({ kind: name, pids, load: httpLoad(home, urls[at], requests, reads === 'missing') });
}

async function measure({ load, pids, rounds }: Trial, connections: number): Promise<void> {
  const cpuUs = () => pids.reduce((sum, pid) => sum + usage(pid).us, 0);
  const [usBefore, begunMs] = [cpuUs(), performance.now()];
  const perSecond = await load(connections, Number(options.seconds));
  const seconds = (performance.now() - begunMs) / 1_000;
  rounds.push({ connections, perSecond, us: (cpuUs() - usBefore) / (perSecond * seconds) });
}

function print(trials: readonly Trial[], connections: number): void {
  const medianOf = ({ rounds }: Trial, metric: 'perSecond' | 'us') =>
    median(rounds.filter((round) => round.connections === connections).map((round) => round[metric]));
  const columns = [...new Set(trials.flatMap(({ references }) => [...references.keys()]))];
  const line = (kind: string, server: string, cells: readonly string[]) =>
    console.log(`${kind.padEnd(16)}${server.padEnd(14)}${cells.map((cell) => cell.padStart(8)).join('')}`.trimEnd());
  console.log();
  line(`${connections} connections`, 'server', ['per s', 'CPU µs', ...columns.map((name) => `/ ${name}`)]);
  for (const trial of trials) {
    const perSecond = medianOf(trial, 'perSecond');
    const ratios = columns.map((name) => {
      const reference = trial.references.get(name);
      return reference === undefined ? '' : (perSecond / medianOf(reference, 'perSecond')).toFixed(2);
    });
    line(trial.kind, trial.server, [perSecond.toFixed(0), medianOf(trial, 'us').toFixed(0), ...ratios]);
  }
}
