/** `kvctl network`: shows or changes the simulated network, which delays and loses replication messages. */
import type { Command } from 'commander';
import { readOwnState } from '../../cluster/admin/backup-store.ts';
import { changeNetwork } from '../../cluster/admin/change-settings.ts';
import { storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { resolveNodes } from '../../cluster/inspect/resolve-nodes.ts';
import { linkChanges } from '../../cluster/spec/runtime-settings.ts';
import { traitsOf } from '../../databases/traits.ts';
import { type DelayPlan, formatDelays, parseDelays } from '../../lib/delay-plan.ts';
import { KvctlError } from '../../lib/errors.ts';
import { count, list } from '../../lib/text.ts';
import { formatMs } from '../../lib/units.ts';
import type { NetworkRequest, NetworkResponse } from '../../store/api/api.ts';
import type { Context } from '../context.ts';
import { warnOfLongDelay } from '../long-delays.ts';
import { examples, integer, parsedBy, share, usage } from '../options/parsers.ts';
import { type TargetNode, targetNodeOf } from '../target.ts';
import { noteRunningBenchmark, warnOfKilledRun } from '../views/benchmark-settings.ts';

interface NetworkOptions {
  readonly delay?: DelayPlan;
  readonly loss?: number;
  readonly seed?: number;
  /** A selector of followers. */
  readonly node?: string;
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
      '\nIn a cluster of `kvctl up`, the settings stay until they are changed again, also after a failover or restart. In other clusters, such as that of `docker compose up`, they end when the leader restarts.',
    )
    .addHelpText('after', examples('kvctl network', 'kvctl network --delay 0-200', 'kvctl network --node n2 --delay 500 --loss 0.1'));
}

export async function run(context: Context, options: NetworkOptions): Promise<void> {
  // Each node gets a change, because it may lead later.
  const isChange = (options.delay ?? options.loss ?? options.seed) !== undefined;
  const target = await targetNodeOf(context, { needs: isChange ? 'all' : 'leader' });
  const { client, node } = target;
  const before = await client.network(node.url);
  if (options.delay?.perNode.has(node.id)) {
    const followers = Object.keys(before.nodes).join(', ');
    throw new KvctlError(
      'bad_request',
      `--delay: expected followers (${followers}), got ${node.id}, which leads: nothing is replicated to it`,
    );
  }
  const selected = await selectedFollowers(target, options.node, Object.keys(before.nodes));
  const change = changeOf(options, selected);
  noteRunningBenchmark(context, target.cluster);
  if (change === null) {
    await warnOfKilledRun(context, target.cluster);
    context.out.result({
      table: () => show(context, before, selected),
      json: { leader: node.id, ...before, nodes: linksInForce(before) },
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
  const { answer: after, warning } = await changeNetwork({ ...target, signal: context.signal }, change);
  if (warning !== null) context.out.warn(warning);
  // The links of a database belong to its gateway, which outlasts a restart of the leader.
  const isKeptOnlyByLeader = readOwnState(target.cluster) === null && !traitsOf(storeOf(target.cluster)).hasGateway;
  if (isKeptOnlyByLeader) context.out.note(`this setting ends when the leader, ${node.id}, restarts`);
  context.out.result({
    table: () => differences(before, after).join('\n') || 'nothing changed: the network is like that already',
    json: { leader: node.id, ...after, nodes: linksInForce(after), previous: { seed: before.seed, nodes: linksInForce(before) } },
    rows: rowsOf(after),
    columns: COLUMNS,
  });
  noteEarlierDelays(context, after);
  if (options.delay !== undefined) await warnOfLongDelay(context, target.cluster);
}

/** Leaves out `given_delay`, by which kvctl recognises its own setting at a gateway. */
function linksInForce({ nodes }: NetworkResponse): NetworkResponse['nodes'] {
  return Object.fromEntries(Object.entries(nodes).map(([id, { given_delay: _given, ...link }]) => [id, link]));
}

/** A database replicates by a stream, which keeps its order. So a lower delay applies only when the earlier messages have arrived. */
function noteEarlierDelays({ out }: Context, network: NetworkResponse): void {
  const waiting = rowsOf(network).filter((link) => link.earlier_delay_ms !== undefined);
  if (waiting.length === 0) return;
  const longestMs = Math.max(...waiting.map((link) => link.earlier_delay_ms ?? 0));
  const followers = list(waiting.map(({ node }) => node));
  out.note(`earlier messages to ${followers} keep the old delay, so new writes wait behind them for up to ${formatMs(longestMs)}`);
}

async function selectedFollowers(
  target: TargetNode,
  selector: string | undefined,
  followers: readonly string[],
): Promise<readonly string[]> {
  if (selector === undefined) return followers;
  const ids = await resolveNodes(target.cluster, selector);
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

function show(context: Context, network: NetworkResponse, selected: readonly string[]): string {
  const rows = rowsOf(network).filter(({ node }) => selected.includes(node));
  const table = context.out.table(
    ['node', '>delay ms', '>loss', 'connection'],
    rows.map((row) => [row.node, row.delay, row.loss, linkCell(context, row)]),
  );
  return `${table}\nseed ${network.seed} of the random delays, used for ${count(network.writes_since_seed, 'write')} so far`;
}

function linkCell({ out }: Context, { is_partitioned: isPartitioned, one_way: oneWay }: NetworkResponse['nodes'][string]): string {
  if (isPartitioned) return out.paint('red', 'partitioned');
  return oneWay === null ? 'open' : out.paint('red', oneWay === 'in' ? 'nothing comes in' : 'nothing goes out');
}

function differences(before: NetworkResponse, after: NetworkResponse): string[] {
  const lines = before.seed === after.seed ? [] : [`seed ${before.seed} → ${after.seed}`];
  if (lines.length === 0 && after.writes_since_seed < before.writes_since_seed) lines.push(`seed ${after.seed}, restarted`);
  for (const [id, now] of Object.entries(after.nodes)) {
    const then = before.nodes[id];
    if (then?.delay !== now.delay) lines.push(`${id}: delay ${then?.delay ?? 'none'} → ${now.delay} ms`);
    if (then?.loss !== now.loss) lines.push(`${id}: loss ${then?.loss ?? 0} → ${now.loss}`);
  }
  return lines;
}

function rowsOf(network: NetworkResponse) {
  return Object.entries(network.nodes).map(([node, setting]) => ({ node, ...setting }));
}
