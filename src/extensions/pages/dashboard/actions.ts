/** Carries out the actions of the page with the functions of the command line, and returns the equivalent command. */

import { z } from 'zod';
import { type ChangeTarget, changeNetwork, changeQuorum, promote } from '../../../cluster/admin/change-settings.ts';
import type { Engines } from '../../../cluster/drivers/engines.ts';
import { killNodes, pauseNodes, restartNodes, resumeNodes } from '../../../cluster/faults/node-control.ts';
import { heal, partition } from '../../../cluster/faults/partitions.ts';
import { accessTo, areProcessesKnown, type Cluster, isOfProject, optionOf } from '../../../cluster/inspect/cluster-ref.ts';
import { withDiagnosis } from '../../../cluster/inspect/diagnosed-error.ts';
import { remarksOn } from '../../../cluster/inspect/remarks.ts';
import { resolveNodes } from '../../../cluster/inspect/resolve-nodes.ts';
import { nodesOf, type PageAction } from '../../../cluster/model/action.ts';
import { nameOption } from '../../../cluster/spec/names.ts';
import { linkChanges } from '../../../cluster/spec/runtime-settings.ts';
import { sleep } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { fail } from '../../../lib/result.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import { jsonStart } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import { KvClient } from '../../../store/client/kv-client.ts';
import { formatAction, parseAction } from '../model/action-text.ts';
import type { ActionResponse } from '../model/dashboard-protocol.ts';
import { namedNodes } from '../model/named-nodes.ts';
import { type Load, MAX_RATE } from './load.ts';

export interface ActionsOptions {
  /** Name of the cluster, for the time when none runs. */
  readonly name: string;
  readonly find: () => Cluster | null;
  readonly load: Load;
  /** Looks at the cluster, so that the stream tells what an action has done before the action is answered. */
  readonly look: () => Promise<void>;
  /** Puts the last writes of the leader into the stream. */
  readonly readTrace: () => Promise<void>;
  /** Prints a warning in the terminal of the dashboard. */
  readonly warn: (text: string) => void;
  readonly signal: AbortSignal;
  /** The program of the nodes, for those that are started; undefined: the node of this package. */
  readonly entry: string | undefined;
  readonly engines: Engines;
}

export const WHY_NO_READS = 'Only the playground shows reads, because it can pause all nodes at the moment of the read';

const PROMOTE_MS: Ms = 30_000;
const GRACE_MS: Ms = 2_000;
/** The time in which a leader usually accepts a write. */
const ADMISSION_MS: Ms = 30;

const NO_LEADER = 'no node accepts writes now';
const NO_RESPONSE = 'the last leader does not respond';
/** By the code of the error. */
const WHY_UNACKNOWLEDGED: Readonly<Record<string, string>> = {
  quorum_not_met: 'too few followers have it; it stays, and may be committed later',
  not_leader: NO_LEADER,
  not_open: NO_LEADER,
  unreachable: NO_RESPONSE,
  timeout: NO_RESPONSE,
};

const request = z.strictObject({ command: z.string() }).transform(({ command }) => parseAction(command));

/** Does what `body` asks for. Never throws what a person can do something about. */
export async function perform(body: unknown, options: ActionsOptions): Promise<ActionResponse> {
  const parsed = request.safeParse(body);
  const asked = parsed.success ? parsed.data : fail(`expected {"command": "kill n6"}, got ${jsonStart(body, 200)}`);
  if (!asked.ok) return { ok: false, command: null, error: 'bad_request', message: asked.message };
  const action = asked.value;
  if (action.kind === 'read') return { ok: false, command: null, error: 'bad_request', message: WHY_NO_READS };
  if (action.kind === 'write') return writeOnce(options);
  const command = commandOf(action, options);
  try {
    await carryOut(action, options);
    await options.look();
    return { ok: true, command, version: null };
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    const lacksOnlyLeader = action.kind === 'restart' && isOnlyLeaderMissing(error);
    if (lacksOnlyLeader) await options.look();
    const cluster = options.find();
    const explained = cluster === null ? error : await withDiagnosis(error, cluster);
    // The page has no buttons for the processes of a cluster of --leader.
    const { message } = cluster !== null && !areProcessesKnown(cluster) ? explained : explained.shownAt('page');
    return { ok: false, command, error: error.code, message, ...(lacksOnlyLeader && { lacksOnlyLeader }) };
  }
}

/** Returns true if a restart has found that no node leads, or has waited in vain for a leader while its node responded. */
function isOnlyLeaderMissing({ code, detail, outline }: KvctlError): boolean {
  if (code !== 'not_ready' || outline?.lacks !== 'leader') return false;
  // An error with `missing` came before the timeout. Without one of these fields, it is that of a leader that has lost its data.
  return detail.is_leaderless === true || detail.lacks_majority === true || detail.missing === undefined;
}

/** What changes the cluster, or the load on it. */
type ChangeOfCluster = Exclude<PageAction, { readonly kind: 'write' | 'read' }>;

/** Returns the line of the command line that does the same. */
function commandOf(action: ChangeOfCluster, { find, name }: ActionsOptions): string {
  const cluster = find();
  const option = cluster === null ? nameOption(name) : optionOf(cluster);
  return `kvctl ${formatAction(action, option)}`;
}

async function writeOnce({ load, find, readTrace }: ActionsOptions): Promise<ActionResponse> {
  const writing = load.write(true);
  // The leader may fail before the next poll, and the write would then have no column.
  await Promise.race([writing, sleep(ADMISSION_MS)]);
  await readTrace();
  const written = await writing;
  const cluster = find();
  if (written === null || cluster === null) {
    return { ok: false, command: null, error: 'node_failed', message: 'expected a leader that takes the write, but none was seen yet' };
  }
  const { key, value, answer } = written;
  const command = `kvctl put${optionOf(cluster)} ${key} ${value}`;
  if (answer.error === null) return { ok: true, command, version: answer.version };
  const why = WHY_UNACKNOWLEDGED[answer.error] ?? `the leader responded with the error ${answer.error}`;
  return { ok: false, command, error: answer.error, message: `The write was not acknowledged: ${why}` };
}

/** Throws what the command line would print. */
async function carryOut(action: ChangeOfCluster, options: ActionsOptions): Promise<unknown> {
  const { find, load, name, warn, signal, entry, engines, readTrace } = options;
  if (action.kind === 'rate') {
    if (action.rate > MAX_RATE) throw new KvctlError('usage', `expected at most ${MAX_RATE} writes per second, got ${action.rate}`);
    load.rate = action.rate;
    return null;
  }
  const cluster = find();
  if (cluster === null)
    throw new KvctlError('no_cluster', `expected a cluster that runs: start one with ${suggest('up', nameOption(name))}`);
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: PROMOTE_MS + GRACE_MS });
  const at = (id: string | null | undefined): ChangeTarget => {
    const node = cluster.nodes.find((each) => each.id === id);
    if (node !== undefined) return { cluster, client, node, signal };
    throw new KvctlError('usage', `expected one of ${cluster.nodes.map((each) => each.id).join(', ')}, got ${JSON.stringify(id)}`);
  };
  const atLeader = async () => at((await resolveNodes(cluster, 'leader'))[0]);
  const id = nodesOf(action);
  if (action.kind === 'quorum') return void (await changeQuorum(await atLeader(), action.quorum));
  if (action.kind === 'network') {
    // Throws for an unknown node.
    for (const named of namedNodes(action)) at(named);
    const findLeader = async (): Promise<string> => (await atLeader()).node.id;
    return void (await changeNetwork(cluster, { nodes: linkChanges(action.change, [id ?? '*']) }, findLeader, signal));
  }
  const ids = [at(id).node.id];
  if (action.kind === 'promote') {
    for (const warning of (await remarksOn(cluster, { at: 'before rejoin' }, engines)).warnings) warn(warning);
    const { warnings } = await promote(at(id), { force: action.isForced ?? false, timeout_ms: PROMOTE_MS });
    for (const warning of warnings) warn(warning);
    return;
  }
  if (action.kind === 'partition') return partition(cluster, [ids], { engines, signal });
  if (action.kind === 'heal') return heal(cluster, [ids], { engines, signal });
  if (cluster.target === 'remote' && !isOfProject(cluster)) {
    throw new KvctlError('usage', `expected a cluster of this machine to ${action.kind} a node, got one at ${cluster.name}`);
  }
  switch (action.kind) {
    case 'kill':
      // The trace of a leader ends with its process.
      await readTrace();
      return killNodes(cluster, ids, 'SIGKILL', { engines, signal });
    case 'restart':
      return restartNodes(cluster, ids, { engines, signal, entry, onLoss: warn });
    case 'pause':
      return pauseNodes(cluster, ids, { engines, signal });
    case 'resume':
      return resumeNodes(cluster, ids, { engines, signal });
  }
}
