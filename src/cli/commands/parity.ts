/**
 * `kvctl parity`: compares every replica with the leader. In a large store, rows are only read if digests differ, or with --full.
 * Lag is not a fault, unless a cut keeps it from ending, or --wait asks for equal replicas.
 */

import { type Command, Option } from 'commander';
import { areProcessesKnown, commandsFor, memberWarnings } from '../../cluster/inspect/cluster-ref.ts';
import { inspectNodes } from '../../cluster/inspect/node-reports.ts';
import { clusterStatus, conditionOfRow, type NodeRow } from '../../cluster/inspect/status.ts';
import { describeCutOffLeader } from '../../cluster/model/diagnosis.ts';
import type { ParityRow } from '../../cluster/model/parity-schema.ts';
import { isUnread } from '../../cluster/model/replica-diff.ts';
import { type ComparedCluster, checkParity, type ParityAtVersion } from '../../cluster/parity/check-parity.ts';
import { readAllRows, readRowsIfFew } from '../../cluster/parity/first-reading.ts';
import type { ProgressText } from '../../io/progress.ts';
import { columnsOf } from '../../lib/csv.ts';
import { EXIT } from '../../lib/errors.ts';
import { formatPlans } from '../../lib/next-step-text.ts';
import { count, list } from '../../lib/text.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { duration, examples } from '../options/parsers.ts';
import { type TargetNode, targetNodeOf } from '../target.ts';
import { type Cause, printRemarks, renderParity } from '../views/replicas.ts';

export interface ParityOptions {
  /** Longest time to wait for equal replicas, in ms. */
  readonly wait?: number;
  readonly full?: boolean;
}

const COLUMNS = [
  'url',
  'node',
  'status',
  'missing',
  'stale',
  'extra',
  'corrupt',
  'keys',
  'altered',
  'compared_by',
  'compared_keys',
  'unverified_keys',
];
const DEFAULT_WAIT = '30s';
/** Reading fewer rows takes less than about a second. */
const MANY_ROWS = 10_000;
/** A node may report the number of its rows only after it has read them. So a terminal also shows the step after this time. */
const LONG_MS = 1_000;

export function describe(command: Command): void {
  command
    .addOption(
      new Option('--wait [duration]', `wait until all replicas are in sync, by default at most ${DEFAULT_WAIT}`)
        .preset(DEFAULT_WAIT)
        .argParser(duration),
    )
    .option('--full', 'read every row, even with more than 10,000 keys')
    .addHelpText(
      'after',
      `${examples('kvctl parity', 'kvctl parity --wait 20s', 'kvctl parity my-lab')}

Other clients may write meanwhile. docs/parity.md explains each status and column, and how to repair a mismatch.
Your own program first gets 200 writes of 10 keys, because kvctl can compare only keys that it knows.
${exitCodes({ 0: 'no fault was found; with --wait, all replicas are in sync', 1: 'a replica could not be compared', 3: 'a replica is wrong, or lags behind a cut; with --wait, if it still lags', 5: 'the followers of your own program could not be read' })}`,
    );
}

export async function run(context: Context, options: ParityOptions): Promise<number> {
  context.setCleanUpMessage('ending the comparison');
  const target = await targetNodeOf(context, { needs: 'all' });
  const parity = await compare(context, target, options);
  context.signal.throwIfAborted();
  const { rows, version, hasNewerWrites } = parity;
  const { cutOff, advice } = await findCutOffFollowers(target, rows);
  const causes = await findCauses(target, rows, cutOff);
  if (advice !== null) context.out.note(advice);
  const warnings = memberWarnings(target.cluster);
  printRemarks(context, target.cluster, parity);
  context.out.result({
    table: () => renderParity(context, rows, causes),
    json: { parity: rows, cut_off: cutOff, version, has_newer_writes: hasNewerWrites, ...(warnings.length > 0 && { warnings }) },
    columns: COLUMNS,
    rows: context.out.format === 'ndjson' ? rows : tableRows(rows),
  });
  return cutOff.length > 0 ? EXIT.violation : exitCodeOf(rows, options.wait !== undefined);
}

/** The columns have the order of `COLUMNS`, however the rows were compared. Others such as `why` come before `unverified_keys`. */
function tableRows(rows: readonly ParityRow[]): object[] {
  const flat = rows.map(({ reasons, unverified_keys, ...row }) => row);
  const present = columnsOf(flat);
  const ordered = [...COLUMNS.filter((column) => present.includes(column)), ...present];
  const columns = Object.fromEntries(ordered.map((column) => [column, null]));
  return flat.map((row, index) => ({ ...columns, ...row, unverified_keys: rows[index]?.unverified_keys ?? 0 }));
}

/** Shows a step while it waits, and during a long reading. */
async function compare({ out, signal }: Context, target: TargetNode, { wait, full }: ParityOptions): Promise<ParityAtVersion> {
  const cluster = await comparedCluster(target);
  const long = Promise.withResolvers<null>();
  if (out.isLive) setTimeout(long.resolve, LONG_MS, null).unref();
  let progress: ProgressText | undefined;
  const onRows = (read: number, total: number): void => {
    if (total >= MANY_ROWS) long.resolve(null);
    progress?.detail(`${read} of ${count(total, 'row')} read`);
  };
  const read = full ? readAllRows : readRowsIfFew;
  const checked = checkParity({ ...cluster, onRows }, { withinMs: wait ?? 0, read, waitsForAll: true, signal });
  // Drawing the step takes a moment, in which a failure must not count as unhandled.
  const ended = checked.catch(() => undefined);
  const show = (shown: ProgressText): Promise<ParityAtVersion> => {
    progress = shown;
    return checked;
  };
  if (wait !== undefined) return out.step('waiting until all replicas are in sync', show, ({ settleMs }) => settleMs !== null);
  const isLong = (await Promise.race([ended, long.promise])) === null;
  return isLong ? out.step('reading the rows of the replicas', show) : checked;
}

async function comparedCluster({ cluster, client, node: leader }: TargetNode): Promise<ComparedCluster> {
  const inspected = await inspectNodes(cluster);
  const nodes = inspected.map(({ id, url, process, isDisconnected }) => ({
    id,
    url,
    isRunning: areProcessesKnown(cluster) && process === 'running' && !isDisconnected,
  }));
  const followers = nodes.filter(({ id }) => id !== leader.id);
  return { client, leader: { ...leader, isRunning: true }, followers, isRemote: cluster.target === 'remote' };
}

async function findCauses(target: TargetNode, rows: readonly ParityRow[], cutOff: readonly string[]): Promise<Map<string, Cause>> {
  const causes = new Map<string, Cause>();
  for (const node of cutOff) causes.set(node, 'cut off');
  const silent = rows.filter(({ status }) => status === 'unreachable').map(({ node }) => node);
  if (silent.length === 0) return causes;
  const inspected = await inspectNodes(target.cluster);
  for (const { id, process } of inspected.filter((node) => silent.includes(node.id))) {
    if (process === 'stopped') causes.set(id, 'down');
    if (process === 'paused') causes.set(id, 'paused');
  }
  return causes;
}

/** Returns the followers that lag behind a cut, and how to end it. Unlike other lag, theirs does not end by itself. */
async function findCutOffFollowers(
  { cluster, node: leader }: TargetNode,
  rows: readonly ParityRow[],
): Promise<{ readonly cutOff: readonly string[]; readonly advice: string | null }> {
  const lagging = rows.filter(({ status }) => status === 'lag').map(({ node }) => node);
  if (lagging.length === 0) return { cutOff: [], advice: null };
  const status = await clusterStatus(cluster);
  const { conditionsOf } = await import('../../cluster/inspect/advice.ts');
  const isLeaderCutOff = conditionsOf(cluster, status).some(({ id, condition }) => id === leader.id && condition === 'cut off');
  const isBehindCut = (row: NodeRow): boolean => isLeaderCutOff || conditionOfRow(row) === 'cut off';
  const cutOff = status.nodes.filter((row) => lagging.includes(row.node) && isBehindCut(row)).map(({ node }) => node);
  if (cutOff.length === 0) return { cutOff, advice: null };
  const finding = isLeaderCutOff
    ? `${describeCutOffLeader(leader.id)}, so they cannot catch up`
    : `${list(cutOff)} cannot catch up while cut off from the leader`;
  return { cutOff, advice: `${finding}: ${formatPlans([[{ kind: 'heal', nodes: [] }]], commandsFor(cluster))}` };
}

export function exitCodeOf(rows: readonly ParityRow[], mustBeEqual: boolean): number {
  const has = (status: ParityRow['status']) => rows.some((row) => row.status === status);
  if (has('mismatch')) return EXIT.violation;
  if (has('unreachable') || has('unknown') || rows.some(isUnread)) return EXIT.error;
  return mustBeEqual && has('lag') ? EXIT.violation : EXIT.ok;
}
