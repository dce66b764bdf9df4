/** `kvctl quorum [K]`: sets the write quorum, or shows it with the number of followers that a promotion without losses needs. */

import type { Command } from 'commander';
import { changeQuorum } from '../../cluster/admin/change-settings.ts';
import { type Cluster, describeUnusedQuorumVariable, failoverMsOf, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { quorumRemarks } from '../../cluster/inspect/database-remarks.ts';
import { failoverWarning } from '../../cluster/model/failover-warning.ts';
import { DEFAULT_NAME } from '../../cluster/spec/names.ts';
import { DEFAULT_BASE_PORT } from '../../cluster/spec/spec.ts';
import { promotionOf } from '../../lib/majority.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { quorumCurl } from '../../store/api/curl.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites } from '../failing-writes.ts';
import { warnOfLongDelay } from '../long-delays.ts';
import { examples, integer } from '../options/parsers.ts';
import { targetNodeOf, withClusterOfQuorum } from '../target.ts';
import { noteRunningBenchmark } from '../views/benchmark-settings.ts';

interface QuorumOptions {
  readonly force?: boolean;
}

type Promotion = ReturnType<typeof promotionOf>;

const FIRST_NODE = `http://127.0.0.1:${DEFAULT_BASE_PORT}`;

/** Returns the command in three lines, which fit 80 columns. */
function curlIn(cluster: string | null): string {
  return quorumCurl(FIRST_NODE, cluster, 'POST').replace(' | ', ' |\n    ').replace(" -H '", " \\\n    -H '");
}

export function describe(command: Command): void {
  command
    .argument('[k]', 'number of followers, not counting the leader, that must store a write', integer(0))
    .option('--force', 'change it even if a majority of nodes is unreachable')
    .addHelpText(
      'after',
      `${examples('kvctl quorum', 'kvctl quorum 5', 'kvctl quorum 0')}

After --force with a lower quorum, a promotion may lose writes.

The same as \`kvctl quorum 2\` with curl and bash or zsh, in a cluster of \`kvctl up\`:
  ${curlIn(DEFAULT_NAME)}
In a cluster of \`docker compose up\`:
  ${curlIn(null)}
After \`kvctl up --set DIALECT=lab-2\`, this request needs no token, as in that lab assignment.`,
    );
}

export async function run(context: Context, options: QuorumOptions, k: number | undefined): Promise<void> {
  const target = await targetNodeOf(context);
  const { cluster, client, node } = target;
  const isChange = k !== undefined;
  const request = isChange ? changeQuorum({ ...target, signal: context.signal }, k, options.force) : client.quorum(node.url);
  const { write_quorum, previous } = await request.catch((error: unknown) => {
    throw withClusterOfQuorum(error, cluster, k);
  });
  const followers = cluster.nodes.length - 1;
  if (isChange) warnAfterChange(context, cluster, write_quorum);
  else warnWhenShown(context, cluster, write_quorum);

  const status = await client.status(node.url).catch((error: unknown) => {
    // A change has succeeded even if the leader no longer responds.
    if (isChange) return null;
    throw error;
  });
  const remarks = quorumRemarks(cluster, write_quorum, status);
  for (const warning of remarks.warnings) context.out.warn(warning);

  const { effective } = remarks;
  const setting = isChange ? describeChange(previous, k) : `quorum ${write_quorum}`;
  const heading = effective === write_quorum ? setting : `${setting}, but ${effective} is in force`;
  const lines = [`${context.out.paint('bold', heading)}: ${remarks.meaning ?? meaningOf(effective, followers)}`, ...remarks.lines];

  const promotionAt = (quorum: number): Promotion => promotionOf(quorum, followers, traitsOf(storeOf(cluster)).successor !== 'any');
  // After a raise from 1 to 3, a promotion must still protect the writes of quorum 1, until all followers have them.
  const kMin = status === null ? Math.min(previous, write_quorum) : (earlierQuorum(status) ?? effective);
  if (!isChange) {
    const usual = sentenceOf(promotionAt(effective), followers);
    const present = sentenceOf(promotionAt(kMin), followers);
    lines.push(present === usual ? usual : `${present} until all followers have the writes of quorum ${kMin}`);
  }
  context.out.result({
    table: () => lines.join('\n'),
    json: {
      write_quorum,
      previous,
      followers,
      ...promotionAt(kMin),
      k_min: kMin,
      effective_quorum: effective,
      lossless_promotion_needs_now: promotionAt(kMin).lossless_promotion_needs,
    },
  });
  if (isChange && !remarks.explainsFailingWrites) await noteFailingWrites(context, cluster);
  if (isChange) await warnOfLongDelay(context, cluster);
}

function warnAfterChange(context: Context, cluster: Cluster, quorum: number): void {
  const warning = failoverMsOf(cluster) === 0 ? null : failoverWarning(quorum, cluster.nodes.length - 1);
  if (warning !== null) context.out.warn(warning);
}

function warnWhenShown(context: Context, cluster: Cluster, quorum: number): void {
  noteRunningBenchmark(context, cluster);
  const unusedVariable = describeUnusedQuorumVariable(cluster, quorum);
  if (unusedVariable !== null) context.out.note(unusedVariable);
}

/** A lower quorum counts until every follower has its writes. Returns null if they have, which the leader records only later. */
function earlierQuorum({ k_min: kMin, replicas }: NodeStatus): number | null {
  return replicas.every((replica) => replica.is_up && replica.lag_records === 0) ? null : kMin;
}

function describeChange(previous: number, k: number): string {
  return previous === k ? `quorum ${k}, as before` : `quorum ${previous} → ${k}`;
}

function meaningOf(k: number, followers: number): string {
  if (k === 0) return `a write is acknowledged when the leader has stored it; followers get it afterwards`;
  return `a write is acknowledged when the leader and ${k} of ${followers} followers have stored it`;
}

function sentenceOf({ lossless_promotion_needs: needed }: Promotion, followers: number): string {
  if (needed === null) return 'if the leader fails, a safe promotion of another node is not possible';
  return `if the leader fails, a safe promotion needs responses from ${needed} of the ${followers} followers`;
}
