/**
 * `kvctl parity`: compares every replica with the leader. Rows are only read if digests differ, or with --full. Lag is not a
 * fault, unless --wait asks for equal replicas.
 */

import type { Command } from 'commander';
import { adviceFor, areProcessesKnown, type Cluster, optionOf, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { inspectNodes } from '../../cluster/inspect/node-reports.ts';
import { clusterStatus, conditionOfRow } from '../../cluster/inspect/status.ts';
import type { ParityReason, ParityRow } from '../../cluster/model/parity-schema.ts';
import { hasCaughtUp, isUnread } from '../../cluster/model/replica-diff.ts';
import { compareDigests, compareReplicas } from '../../cluster/parity/compare-replicas.ts';
import { LOG_GRACE_MS, type LogParityRow, waitForLog, withLog } from '../../cluster/parity/log-parity.ts';
import { DEFAULT_SEED } from '../../cluster/spec/spec.ts';
import { requireFeature } from '../../io/host/features.ts';
import { pollFor } from '../../io/wait.ts';
import { EXIT } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import type { FollowerLog } from '../../store/api/api.ts';
import { isEngine } from '../../store/api/store.ts';
import type { Context } from '../context.ts';
import { collectPeers } from '../options/external-servers.ts';
import { duration, examples, path, usage } from '../options/parsers.ts';
import { type Program, type ProgramOptions, programOf } from '../options/program.ts';
import { type TargetNode, targetNodeOf } from '../target.ts';

interface ParityOptions extends Pick<ProgramOptions, 'follower' | 'mapping' | 'trust'> {
  /** Longest time to wait for equal replicas, in ms. */
  readonly wait?: number;
  readonly full?: boolean;
}

/** Pause between two comparisons. It grows, because each comparison makes every node read its data. */
const FIRST_PAUSE_MS = 50;
const MAX_PAUSE_MS = 1000;
/** Number of keys per node in the table. The JSON document has more. */
const SHOWN_REASONS = 5;

export function describe(command: Command): void {
  command
    .argument('[directory]', 'your own program: a directory with a Compose file (default: the running cluster)')
    .option('--wait <duration>', 'wait until all replicas are in sync, at most this long, for example 20s', duration)
    .option('--full', 'read every row, also to find changes on disk')
    .option('--follower <url>', 'with --leader URL: followers of your own program, for example URL,name=URL', collectPeers)
    .option('--mapping <file>', 'description of an HTTP API that is not detected (docs/check-command.md)', path)
    .option('--trust', 'run a Compose file without restrictions')
    .addHelpText(
      'after',
      `
Exit codes: 0 no fault found (with --wait: all in sync), 3 a replica is wrong (with --wait: or still behind), 1 one could not be compared.
missing, stale, extra, corrupt: keys that a replica does not have, has in an old version, has in addition, or has with another value.
Reasons for a difference: lag, which is normal; lost-update (the replica claims to have it), corruption (another value of the same version), \
phantom (a version that the leader never wrote).
cut off: the replica lags, and cannot catch up while the leader does not reach it. In JSON and CSV its status is lag.
not read: kvctl cannot reach the replica, which has acknowledged every write to the leader. In JSON and CSV its status is unknown.
Each node keeps a digest of its data. If it shows that a replica is in sync, kvctl reads no rows of it, unless --full is given.
log: whether the replica of a database has applied the leader's log. Data of other clients are compared only by this position.
Your own program gets 200 writes of 10 keys first, because only keys that kvctl knows can be compared.
${examples('kvctl parity', 'kvctl parity --wait 20s', 'kvctl parity my-lab')}`,
    );
}

export async function run(context: Context, options: ParityOptions, directory?: string): Promise<number> {
  const program = programOf(context, options, directory);
  if (program !== null) return runForProgram(context, options, program);
  context.setCleanUpMessage('ending the comparison');
  const target = await targetNodeOf(context);
  const isFull = options.full ?? false;
  const rows =
    options.wait === undefined
      ? await compareNow(target, isFull, context.signal)
      : await context.out.step(
          'waiting until all replicas are in sync',
          () => compareUntilInSync(target, isFull, options.wait ?? 0, context.signal),
          areInSync,
        );
  const cutOff = await findCutOffFollowers(target, rows);
  const unread = rows.filter(isUnread).map(({ node }) => node);
  if (unread.length > 0) context.out.note(`${unread.join(', ')} cannot be reached from here: ${adviceFor(unread)}`);
  for (const { node, why } of rows.filter((row) => !isUnread(row))) {
    if (why !== undefined) context.out.warn(`${node} answers, but could not be compared: ${why}`);
  }
  for (const { log_error: error } of rows) {
    if (error) context.out.warn(error);
  }
  if (isDatabase(target.cluster) && rows.some(({ log }) => log === undefined))
    context.out.note("only kvctl's keys were compared, because the cluster was started by an earlier version of kvctl");
  for (const node of new Set(rows.flatMap(({ altered }) => altered))) {
    const command = target.cluster.target === 'remote' ? '' : ` with ${suggest(`restart ${node} --purge`, optionOf(target.cluster))}`;
    context.out.warn(
      `the rows of ${node} do not fit the digest that it keeps of them: they were changed on disk behind the node. ` +
        `Remove its data${command}, and the others fill it again`,
    );
  }
  context.out.result({
    table: () => renderParity(context, rows, cutOff),
    json: { parity: rows, cut_off: cutOff },
    rows: context.out.format === 'ndjson' ? rows : rows.map(({ reasons, ...row }) => row),
  });
  return exitCodeOf(rows, options.wait !== undefined);
}

async function runForProgram(context: Context, { wait, full, ...options }: ParityOptions, program: Program): Promise<number> {
  requireFeature('programs', 'parity of your own program');
  if (wait !== undefined || full !== undefined)
    throw usage(`--${wait === undefined ? 'full' : 'wait'}: expected none with a program of your own, which is always compared to the end`);
  // It loads the benchmark, the reports and the sandbox.
  const { compareProgram } = await import('../experiment/parity-program.ts');
  const { rows, run: runFields, settings, explanation } = await compareProgram(context, program, options, DEFAULT_SEED);
  const { out } = context;
  // The table of reasons would show versions that kvctl has assigned and the program does not know. `explanation` replaces it.
  const withoutReasons = rows.map((row) => ({ ...row, reasons: [] }));
  out.result({
    table: () => [settings, renderParity(context, withoutReasons), ...explanation].join('\n\n'),
    json: { parity: rows, ...runFields },
    rows,
  });
  return exitCodeOf(rows, true);
}

function areInSync(rows: readonly ParityRow[]): boolean {
  return rows.every(hasCaughtUp);
}

/** Compares once. If a database's replica has the same keys, it gets a short time to apply the rest of the log, too. */
async function compareNow(target: TargetNode, isFull: boolean, signal: AbortSignal): Promise<LogParityRow[]> {
  const rows = await compareOnce(target, isFull);
  const hasMatch = rows.some(({ status }) => status === 'match');
  return withLog(rows, await waitForDatabaseLogs(target, hasMatch ? LOG_GRACE_MS : 0, signal));
}

async function compareUntilInSync(target: TargetNode, isFull: boolean, withinMs: number, signal: AbortSignal): Promise<LogParityRow[]> {
  const deadlineMs = performance.now() + withinMs;
  const logs = await waitForDatabaseLogs(target, withinMs, signal);
  const hasFailed = logs?.some(({ state }) => state === 'failed');
  // A replica that has failed to apply the log will not catch up, so compare only once.
  const leftMs = hasFailed ? 0 : deadlineMs - performance.now();
  const pollOptions = { withinMs: leftMs, everyMs: FIRST_PAUSE_MS, slowingToMs: MAX_PAUSE_MS, signal };
  return withLog(await pollFor(() => compareOnce(target, isFull), areInSync, pollOptions), logs);
}

/** Waits until the followers of a database have applied its log, and returns their states. Returns null for kvctl's store. */
async function waitForDatabaseLogs(
  { cluster, client, node }: TargetNode,
  withinMs: number,
  signal: AbortSignal,
): Promise<readonly FollowerLog[] | null> {
  return isDatabase(cluster) ? waitForLog(client, node, withinMs, signal) : null;
}

function isDatabase(cluster: Cluster): boolean {
  return isEngine(storeOf(cluster));
}

async function compareOnce({ cluster, client, node: leader }: TargetNode, isFull: boolean): Promise<ParityRow[]> {
  const compare = isFull ? compareReplicas : compareDigests;
  const nodes = (await inspectNodes(cluster)).map(({ id, url, process, isDisconnected }) => ({
    id,
    url,
    isRunning: areProcessesKnown(cluster) && process === 'running' && !isDisconnected,
  }));
  const followers = nodes.filter(({ id }) => id !== leader.id);
  return compare(client, { leader: { ...leader, isRunning: true }, followers, isRemote: cluster.target === 'remote' });
}

/** Returns the followers that lag and that the leader does not reach. Unlike other lag, theirs does not end by itself. */
async function findCutOffFollowers({ cluster }: TargetNode, rows: readonly ParityRow[]): Promise<string[]> {
  const lagging = rows.filter(({ status }) => status === 'lag').map(({ node }) => node);
  if (lagging.length === 0) return [];
  const { nodes } = await clusterStatus(cluster);
  return nodes.filter((row) => lagging.includes(row.node) && conditionOfRow(row) === 'cut off').map(({ node }) => node);
}

function exitCodeOf(rows: readonly ParityRow[], mustBeEqual: boolean): number {
  const has = (status: ParityRow['status']) => rows.some((row) => row.status === status);
  if (has('mismatch')) return EXIT.violation;
  if (has('unreachable') || has('unknown') || rows.some(isUnread)) return EXIT.error;
  return mustBeEqual && has('lag') ? EXIT.violation : EXIT.ok;
}

function renderParity(context: Context, rows: readonly LogParityRow[], cutOff: readonly string[] = []): string {
  const style = { match: 'green', lag: 'yellow', mismatch: 'red', unreachable: 'red', unknown: 'red' } as const;
  const hasDifferences = rows.some(({ keys }) => keys.length > 0);
  // Only databases have a log position. A heading that begins with `>` is aligned to the right.
  const hasLog = rows.some(({ log }) => log !== undefined);
  const replicas = context.out.table(
    [
      'node',
      'status',
      'by',
      '>missing',
      '>stale',
      '>extra',
      '>corrupt',
      ...(hasLog ? ['log'] : []),
      ...(hasDifferences ? ['differing keys'] : []),
    ],
    rows.map((row) => {
      const counts =
        row.compared_by === null || isUnread(row) ? [null, null, null, null] : [row.missing, row.stale, row.extra, row.corrupt];
      const word = cutOff.includes(row.node) ? 'cut off' : row.status;
      const status =
        isUnread(row) && hasCaughtUp(row) ? context.out.paint('yellow', 'not read') : context.out.paint(style[row.status], word);
      return [
        row.node,
        status,
        row.compared_by,
        ...counts,
        ...(hasLog ? [row.log ?? null] : []),
        ...(hasDifferences ? [row.keys.join(' ')] : []),
      ];
    }),
  );
  const reasons = rows.flatMap(({ node, reasons }) => reasons.slice(0, SHOWN_REASONS).map((reason) => ({ node, ...reason })));
  return [replicas, ...(reasons.length === 0 ? [] : ['', renderReasons(context, reasons), '']), formatConclusion(rows)].join('\n');
}

function formatConclusion(rows: readonly LogParityRow[]): string {
  if (rows.length === 0) return 'nothing was compared: the cluster has no followers';
  if (rows.every(({ compared_by }) => compared_by === null)) return 'nothing was compared: no follower could be read';
  const unread = rows.filter(isUnread).map(({ node }) => node);
  if (unread.length > 0) {
    const caughtUp = `${rows.filter(hasCaughtUp).length} of ${count(rows.length, 'follower')}`;
    return `${caughtUp} acknowledged every write; the data of ${unread.join(', ')} were not read`;
  }
  const inSync = rows.filter(({ status }) => status === 'match').length;
  const finding = `${inSync} of ${count(rows.length, 'follower')} ${inSync === 1 || rows.length === 1 ? 'is' : 'are'} in sync with the leader`;
  // The leader may be read twice, so during writes the number of compared keys can differ by follower.
  const counts = rows.flatMap(({ compared_keys: keys }) => keys ?? []);
  if (counts.length === 0) return finding;
  const fewest = Math.min(...counts);
  const most = Math.max(...counts);
  const keys = `${fewest === most ? '' : `${fewest} to `}${count(most, 'key')} compared`;
  if (rows.some(({ log }) => log !== undefined)) return `${finding} (${keys}; other data by position in the log)`;
  if (most > 0) return `${finding} (${keys})`;
  return rows.some(({ keys }) => keys.length > 0) ? `${finding}, which has no keys` : 'nothing was compared: the leader has no keys';
}

function renderReasons(context: Context, reasons: readonly (ParityReason & { readonly node: string })[]): string {
  return context.out.table(
    ['node', 'key', 'reason', 'leader has', 'replica has'],
    reasons.map(({ node, key, reason, leader, replica }) => {
      const word = context.out.paint(reason === 'lag' ? 'yellow' : 'red', reason);
      return [node, key, word, leader, replica];
    }),
  );
}
