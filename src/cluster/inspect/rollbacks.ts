/**
 * Finds the nodes that have rolled back writes which may have been acknowledged. A node reports them until an operator has listed
 * them. See docs/protocol.md, "Rollbacks".
 *
 * A rollback is *unseen* until `kvctl list --rolled-back` has shown it.
 */

import { pollFor } from '../../io/wait.ts';
import { commandLine } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { Engines } from '../drivers/engines.ts';
import { type Cluster, optionOf, REMOTE_RESPONSE_TIMEOUT_MS, storeOf } from './cluster-ref.ts';
import { askNodes, leaderOf } from './leader-rules.ts';
import { inspectNodes } from './node-reports.ts';
import { remarksOn } from './remarks.ts';

/** How long a local node may take to respond. One that does not is neither waited for nor reported. */
const ANSWER_MS: Ms = 5_000;
/** How long a command waits for nodes to join their leader. A leader calls a node that was away at least every 1.5 s. */
const JOIN_MS: Ms = 3_000;
const POLL_MS: Ms = 25;

/** Returns the warning about a node's `unseen_rollbacks`. That is a lower bound, because a node keeps only the last write of each key. */
export function formatRollbacks(cluster: Cluster, node: string, unseen: number): string {
  const command = commandLine(`list --rolled-back --node ${node}`, optionOf(cluster));
  return `${node} rolled back at least ${count(unseen, 'write')} that may have been acknowledged; \`${command}\` shows ${unseen === 1 ? 'it' : 'them'}`;
}

/** Returns a warning for each node, after a command that may have made nodes join a newer leader. It waits a moment until they have. */
export async function rollbackWarnings(
  cluster: Cluster,
  { engines, signal }: { readonly engines: Engines; readonly signal?: AbortSignal },
): Promise<readonly string[]> {
  if (traitsOf(storeOf(cluster)).hasGateway) return (await remarksOn(cluster, { at: 'after rejoin' }, engines)).warnings;
  const running = (await inspectNodes(cluster)).filter(({ process, isDisconnected }) => process === 'running' && !isDisconnected);
  const query =
    cluster.target === 'remote' ? { timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS, lineage: cluster.lineage } : { timeoutMs: ANSWER_MS };
  const answers = await pollFor(() => askNodes(running, query), haveJoined, { withinMs: JOIN_MS, everyMs: POLL_MS, signal });
  const warnings: string[] = [];
  for (const { id } of running) {
    const unseen = answers.find(({ node }) => node === id)?.unseen_rollbacks ?? 0;
    if (unseen !== 0) warnings.push(formatRollbacks(cluster, id, unseen));
  }
  return warnings;
}

/** Returns true unless a node that the leader can reach may still have to roll back. */
function haveJoined(answers: readonly NodeStatus[]): boolean {
  const leader = leaderOf(answers);
  // A candidate in the phase `looking` still waits for a majority, so no node joins it yet.
  if (leader === null || leader.phase === 'looking') return true;
  return answers.every(({ node, watermark, cut_from: cutFrom }) => {
    const isCut = leader.cut_from?.includes(node) || cutFrom?.includes(leader.node);
    // The watermark has the form `epoch.number`.
    const hasJoinedEpoch = watermark.startsWith(`${leader.epoch}.`);
    return isCut || hasJoinedEpoch;
  });
}
