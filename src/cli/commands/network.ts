/** `kvctl network`: shows or changes the simulated network, which delays and loses replication messages. */
import type { Command } from 'commander';
import { ownStateOf } from '../../cluster/admin/backup-store.ts';
import { changeNetwork } from '../../cluster/admin/change-settings.ts';
import { accessTo, type Cluster, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { findLeader } from '../../cluster/inspect/leader.ts';
import { describeStopped, isClusterStopped } from '../../cluster/inspect/liveness.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { tableOf, withNetworkInForce } from '../../cluster/spec/network-table.ts';
import { encodeLinks, linkChanges } from '../../cluster/spec/runtime-settings.ts';
import type { ClusterState, NodeAddress } from '../../cluster/state/cluster-state.ts';
import { type DelayPlan, formatDelays, parseDelays } from '../../lib/delay-plan.ts';
import { KvctlError } from '../../lib/errors.ts';
import { count, list } from '../../lib/text.ts';
import { formatMs } from '../../lib/units.ts';
import type { NetworkRequest, NetworkResponse } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { Context } from '../context.ts';
import { warnOfLongDelay } from '../long-delays.ts';
import { examples, integer, parsedBy, share, usage } from '../options/parsers.ts';
import { clusterOf, interactiveQuery, targetNodeOf } from '../target.ts';
import { noteRunningBenchmark } from '../views/benchmark-settings.ts';

interface NetworkOptions {
  readonly delay?: DelayPlan;
  readonly loss?: number;
  readonly seed?: number;
  /** A selector of followers. */
  readonly node?: string;
}

type ReportedLink = NetworkResponse['nodes'][string];
/** Without a leader, the state file has the delay and the loss of each node, but nothing is known of a link to the leader. */
type ShownLink = Partial<ReportedLink> & Pick<ReportedLink, 'delay' | 'loss'>;

interface ShownNetwork {
  readonly seed: number;
  readonly writes_since_seed: number | null;
  readonly nodes: Readonly<Record<string, ShownLink>>;
}

const COLUMNS = ['node', 'delay', 'loss', 'is_partitioned', 'one_way', 'blocked'];

export function describe(command: Command): void {
  command
    .option(
      '--delay <delays>',
      'delay of replication in ms, for all and then exceptions: 0-1000,n2=5,n3=lognormal:20,0.5; n2=5 alone leaves the others as they are',
      parsedBy(parseDelays),
    )
    .option('--loss <fraction>', 'probability that a record is lost, 0 to 1', share)
    .option('--node <nodes>', 'for these followers only, like n2,n3')
    .option('--seed <n>', 'restart the random delays and losses with this seed', integer(0))
    .addHelpText(
      'after',
      '\nIn a cluster of `kvctl up`, the settings stay until they are changed again, also after a failover or restart. In other clusters, such as that of `docker compose up`, they end when the leader restarts. While a benchmark uses the cluster, a change is refused.',
    )
    .addHelpText('after', examples('kvctl network', 'kvctl network --delay 0-200', 'kvctl network --node n2 --delay 500 --loss 0.1'));
}

export async function run(context: Context, options: NetworkOptions): Promise<void> {
  // Each node gets a change, because it may lead later.
  const isChange = (options.delay ?? options.loss ?? options.seed) !== undefined;
  const cluster = await clusterOf(context, { needs: isChange ? 'all' : 'leader' });
  const { leader, network: before } = await readNetwork(context, cluster, isChange);
  if (leader !== null && options.delay?.perNode.has(leader)) {
    const followers = Object.keys(before.nodes).join(', ');
    throw new KvctlError(
      'bad_request',
      `--delay: expected followers (${followers}), got ${leader}, which leads: nothing is replicated to it`,
    );
  }
  const selected = await selectedFollowers(cluster, options.node, Object.keys(before.nodes));
  const change = changeOf(options, selected);
  if (change === null) {
    noteRunningBenchmark(context, cluster);
    context.out.result({
      table: () => show(context, before, selected),
      json: { leader, ...before, nodes: linksInForce(before) },
      rows: rowsOf(before),
      columns: COLUMNS,
    });
    return noteEarlierDelays(context, before);
  }
  const unknown = [...(options.delay?.perNode.keys() ?? [])].find((id) => !Object.hasOwn(before.nodes, id));
  if (unknown !== undefined)
    throw new KvctlError(
      'bad_request',
      `--delay: expected followers (${Object.keys(before.nodes).join(', ')}), got ${JSON.stringify(unknown)}`,
    );
  const { state, responses } = await changeNetwork(cluster, change, async () => leader as string, context.signal);
  // Only a cluster with a state file can do without the response of a leader.
  const after = responses.get(leader ?? '') ?? recordedNetwork(state as ClusterState, leader);
  if (state?.behind !== undefined) context.out.note(`${list(state.behind)} did not get the change yet: kvctl sends it as soon as it can`);
  // The links of a database belong to its gateway, which outlasts a restart of the leader.
  const isKeptOnlyByLeader = state === null && !traitsOf(storeOf(cluster)).hasGateway;
  if (isKeptOnlyByLeader) context.out.note(`this setting ends when the leader, ${leader}, restarts`);
  context.out.result({
    table: () => differences(before, after).join('\n') || 'nothing changed: the network is like that already',
    json: { leader, ...after, nodes: linksInForce(after), previous: { seed: before.seed, nodes: linksInForce(before) } },
    rows: rowsOf(after),
    columns: COLUMNS,
  });
  noteEarlierDelays(context, after);
  if (options.delay !== undefined) await warnOfLongDelay(context, state ?? cluster);
}

/** Returns the links as the leader reports them. If no node leads, they are those of the state file. */
async function readNetwork(
  context: Context,
  cluster: Cluster,
  isChange: boolean,
): Promise<{ readonly leader: string | null; readonly network: ShownNetwork }> {
  const state = ownStateOf(cluster);
  const isStopped = await isClusterStopped(cluster);
  if (state === null || (isStopped && !isChange)) {
    const { client, node } = await targetNodeOf(context, { cluster });
    return { leader: node.id, network: await client.network(node.url) };
  }
  const { leader } = await findLeader(state, interactiveQuery(context));
  if (leader === null) {
    context.out.note(isStopped ? describeStopped(state.name) : 'no node leads, so these are the settings for each node as a follower');
    return { leader, network: recordedNetwork(state, null) };
  }
  const { url } = state.nodes.find(({ id }) => id === leader.node) as NodeAddress;
  const reported = await new KvClient(accessTo(state)).network(url).catch(() => null);
  return { leader: leader.node, network: reported ?? recordedNetwork(state, leader.node) };
}

function recordedNetwork(state: ClusterState, leader: string | null): ShownNetwork {
  const inForce = withNetworkInForce(state);
  const links = Object.entries(encodeLinks(tableOf(inForce).links)).filter(([id]) => id !== leader);
  return { seed: inForce.spec.seed, writes_since_seed: null, nodes: Object.fromEntries(links) };
}

/** Leaves out `given_delay`, by which kvctl recognises its own setting at a gateway. */
function linksInForce({ nodes }: ShownNetwork): ShownNetwork['nodes'] {
  return Object.fromEntries(Object.entries(nodes).map(([id, { given_delay: _given, ...link }]) => [id, link]));
}

/** A database replicates by a stream, which keeps its order. So a lower delay applies only when the earlier messages have arrived. */
function noteEarlierDelays({ out }: Context, network: ShownNetwork): void {
  const waiting = rowsOf(network).filter((link) => link.earlier_delay_ms !== undefined);
  if (waiting.length === 0) return;
  const longestMs = Math.max(...waiting.map((link) => link.earlier_delay_ms ?? 0));
  const followers = list(waiting.map(({ node }) => node));
  out.note(`earlier messages to ${followers} keep the old delay, so new writes wait behind them for up to ${formatMs(longestMs)}`);
}

async function selectedFollowers(cluster: Cluster, selector: string | undefined, followers: readonly string[]): Promise<readonly string[]> {
  if (selector === undefined) return followers;
  const ids = await resolveNodes(cluster, selector);
  const selected = ids.filter((id) => followers.includes(id));
  if (selected.length > 0) return selected;
  throw usage(`--node: expected followers (${followers.join(', ')}), got ${selector}; nothing is replicated to the leader`);
}

/** Returns null if no option asks for a change. */
function changeOf(options: NetworkOptions, selected: readonly string[]): NetworkRequest | null {
  const { delay, loss, seed } = options;
  if (delay !== undefined && delay.perNode.size > 0 && options.node !== undefined) {
    throw usage(`expected nodes in --delay or in --node, got both: --delay ${formatDelays(delay)} --node ${options.node}`);
  }
  const nodes = linkChanges({ delay: delay ?? null, loss: loss ?? null }, options.node === undefined ? ['*'] : selected);
  const hasSettings = Object.keys(nodes).length > 0;
  if (seed === undefined && !hasSettings) return null;
  return { ...(seed === undefined ? {} : { seed }), ...(hasSettings ? { nodes } : {}) };
}

function show(context: Context, network: ShownNetwork, selected: readonly string[]): string {
  const rows = rowsOf(network).filter(({ node }) => selected.includes(node));
  const table = context.out.table(
    ['node', '>delay ms', '>loss', 'connection'],
    rows.map((row) => [row.node, row.delay, row.loss, linkCell(context, row)]),
  );
  const { seed, writes_since_seed: writes } = network;
  return `${table}\nseed ${seed} of the random delays${writes === null ? '' : `, used for ${count(writes, 'write')} so far`}`;
}

function linkCell({ out }: Context, { is_partitioned: isPartitioned, one_way: oneWay }: ShownLink): string | null {
  if (isPartitioned === undefined) return null;
  if (isPartitioned) return out.paint('red', 'partitioned');
  return oneWay === null ? 'open' : out.paint('red', oneWay === 'in' ? 'nothing comes in' : 'nothing goes out');
}

function differences(before: ShownNetwork, after: ShownNetwork): string[] {
  const lines = before.seed === after.seed ? [] : [`seed ${before.seed} → ${after.seed}`];
  const isRestarted = after.writes_since_seed !== null && after.writes_since_seed < (before.writes_since_seed ?? 0);
  if (lines.length === 0 && isRestarted) lines.push(`seed ${after.seed}, restarted`);
  for (const [id, now] of Object.entries(after.nodes)) {
    const then = before.nodes[id];
    if (then?.delay !== now.delay) lines.push(`${id}: delay ${then?.delay ?? 'none'} → ${now.delay} ms`);
    if (then?.loss !== now.loss) lines.push(`${id}: loss ${then?.loss ?? 0} → ${now.loss}`);
  }
  return lines;
}

function rowsOf(network: ShownNetwork) {
  return Object.entries(network.nodes).map(([node, setting]) => ({ node, ...setting }));
}
