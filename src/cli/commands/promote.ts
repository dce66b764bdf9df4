/**
 * `kvctl promote NODE`: makes a node the leader of a new epoch. It refuses if acknowledged writes could be lost, before anything has
 * changed. With --force it goes on, and the cluster records this. Other nodes roll back the writes that the new leader does not have.
 */

import { type Command, Option } from 'commander';
import { type Promoted, promote } from '../../cluster/admin/change-settings.ts';
import { forcedQuorumWarning } from '../../cluster/admin/promotion-checks.ts';
import { type Cluster, optionOf, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { settingsOfNode } from '../../cluster/inspect/database-remarks.ts';
import { remarksOn } from '../../cluster/inspect/remarks.ts';
import { rollbackWarnings } from '../../cluster/inspect/rollbacks.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count, list } from '../../lib/text.ts';
import type { PromoteResponse } from '../../store/api/api.ts';
import type { StoreName } from '../../store/api/store.ts';
import type { Settings } from '../../traits/database-settings.ts';
import { quorumCaveat, traitsOf } from '../../traits/traits.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites } from '../failing-writes.ts';
import { durationOption, examples, integer, usage } from '../options/parsers.ts';
import { type TargetNode, targetNodeOf, withClusterOfQuorum } from '../target.ts';

interface PromoteOptions {
  readonly dryRun?: boolean;
  readonly force?: boolean;
  readonly quorum?: number;
  readonly gather: 'all' | 'none';
  readonly waitTimeout: number;
}

interface Outcome extends PromoteResponse, Pick<PromoteOptions, 'gather'> {
  readonly store: StoreName;
  /** The settings of the promoted server that differ from their defaults; null if they are unknown. */
  readonly settings: Settings | null;
  /** What happens to the writes that are lost. */
  readonly fate: string;
  /** True if the old leader may have acknowledged writes with a quorum that the others have not stored. */
  readonly hasForcedQuorum: boolean;
}

const DEFAULT_WAIT_MS = 30_000;
/** Time that the client waits longer than the node, in ms, so that the node's own error arrives. */
const GRACE_MS = 2_000;

export function describe(command: Command): void {
  command
    .argument('<node>', 'the node to promote')
    .option('--dry-run', 'only report which nodes respond, and whether writes would be lost')
    .option('--force', 'promote even if acknowledged writes may be lost')
    .option('--quorum <k>', 'write quorum of the new leader (default: the one in force)', integer(0))
    .addOption(
      new Option('--gather <what>', 'whose data the new leader has; none: only its own (needs --force)')
        .choices(['all', 'none'])
        .default('all'),
    )
    .addOption(durationOption('--wait-timeout <duration>', 'timeout for the promotion', DEFAULT_WAIT_MS))
    .addHelpText('after', examples('kvctl promote n3 --dry-run', 'kvctl promote n3', 'kvctl promote n3 --force --quorum 2'));
}

export async function run(context: Context, options: PromoteOptions, selector: string): Promise<void> {
  const { dryRun = false, force = false, gather, quorum, waitTimeout } = options;
  if (gather === 'none' && !force)
    throw usage('expected --force with --gather none: the data of one node alone may lack acknowledged writes');
  const { paint } = context.out;
  const target = await targetNodeOf(context, { selector, selectedBy: 'promote', timeoutMs: waitTimeout + GRACE_MS });
  const { node, cluster } = target;
  const request = { dry_run: dryRun, force, gather, timeout_ms: waitTimeout, ...(quorum === undefined ? {} : { quorum }) };
  if (!dryRun)
    for (const warning of (await remarksOn(cluster, { at: 'before rejoin' }, context.engines)).warnings) context.out.warn(warning);
  if (!dryRun) context.setInterruptMessage(`interrupted: the promotion may go on; ${suggest('status', optionOf(cluster))} shows who leads`);
  // The gateway has no reading of the settings for a moment after a promotion.
  const settings = await readSettingsOf(target);
  const send = (): Promise<Promoted> =>
    promote({ ...target, signal: context.signal }, request).catch((error: unknown) => {
      throw withClusterOfQuorum(error, cluster, request.quorum);
    });
  const hadWork = ({ wasLeader }: Promoted): boolean => dryRun || !wasLeader || request.force === true || request.quorum !== undefined;
  const title = `${dryRun ? 'checking the promotion of' : 'promoting'} ${node.id}`;
  const { response: answer, wasLeader, warnings } = await context.out.change(title, send, hadWork);
  for (const warning of warnings) context.out.warn(warning);
  const hasForcedQuorum = forcedQuorumWarning(cluster, answer) !== null;
  const outcome = (painter: typeof paint): string =>
    describeAnswer(
      { ...answer, gather, store: storeOf(cluster), settings, fate: fateOfLostWrites(cluster), hasForcedQuorum },
      wasLeader,
      cluster.nodes.length,
      painter,
    );
  if (!dryRun) context.setInterruptMessage(`interrupted after the promotion: ${outcome((_, text) => text)}`);
  // This waits for the followers. An epoch is open with a majority, and until the others have responded, they are connecting.
  const rollbacks = dryRun ? [] : await rollbackWarnings(cluster, context);
  const { needs_copy: _, recovered_from: _sources, ...row } = answer;
  context.out.result({
    table: () => [outcome(paint), ...(wasLeader ? [] : adviceOnCopies(answer, cluster))].join('\n'),
    json: answer,
    rows: [{ ...row, responders: answer.responders.join(' '), missing: answer.missing.join(' ') }],
  });
  for (const rollback of rollbacks) context.out.warn(rollback);
  if (!dryRun) await noteFailingWrites(context, cluster);
}

/** Only the sentence about a database that stops waiting for its followers needs the settings. */
async function readSettingsOf({ cluster, client, node }: TargetNode): Promise<Settings | null> {
  if (traitsOf(storeOf(cluster)).withoutQuorum !== 'waits for a time') return null;
  return client.status(node.url).then(settingsOfNode, () => null);
}

function adviceOnCopies(
  { dry_run: isDryRun, missing, responders, needs_copy: stale = missing }: PromoteResponse,
  cluster: Cluster,
): string[] {
  const { title, copiesOldLeader } = traitsOf(storeOf(cluster));
  if (!copiesOldLeader || isDryRun || stale.length === 0) return [];
  // The promotion has stopped the old primary. Any other node that does not follow yet may run.
  const isAlone = responders.length === 1 && missing.length === 1;
  return [
    `${title}'s old primary follows only with a new copy of the data: ${suggest(`restart ${stale.join(',')}`)} makes one`,
    ...(isAlone ? ['while no follower runs, REPLICA_DATABASE_URL leads to the leader'] : []),
  ];
}

function fateOfLostWrites(cluster: Cluster): string {
  const { hasGateway, successor, copiesOldLeader } = traitsOf(storeOf(cluster));
  if (!hasGateway) return `${suggest('list --rolled-back --node NODE')} shows what a node kept of them`;
  const isKept =
    cluster.target === 'compose' ? copiesOldLeader : cluster.target === 'local' && cluster.owner === undefined && successor !== 'elected';
  return isKept ? `a node sets them aside when it rejoins, and ${suggest('status')} shows where` : 'a node discards them when it rejoins';
}

function describeAnswer(answer: Outcome, wasLeader: boolean, nodes: number, paint: Context['out']['paint']): string {
  const { node, dry_run: isDryRun, missing, recovered, recovered_from: sources, write_quorum: quorum } = answer;
  const isAgain = wasLeader && !answer.forced;
  const leads = `${node} leads ${isAgain ? 'already' : 'now'}, with write quorum ${quorum}`;
  const prediction = isAgain ? `${node} leads already, and would have write quorum ${quorum}` : `${node} could lead`;
  // A replica that is not complete may have diverged, and its writes are then given up, or those of all others.
  const areAllComplete = answer.responders.every((id) => answer.log?.compared.includes(id) ?? true);
  const mayLackOthers = answer.gather === 'none' || !areAllComplete || answer.doubts !== undefined;
  const given = mayLackOthers || missing.length === 0 ? `${node} lacks` : `only ${missing.join(', ')} had`;
  const lines = [
    paint('bold', isDryRun ? prediction : leads),
    describeNodes(answer, nodes),
    ...(answer.forced ? [`by force: acknowledged writes that ${given} may be lost; ${answer.fate}`] : describeKept(answer)),
  ];
  if (sources !== undefined) {
    // A database does not count the writes of its other clients.
    const counted = answer.log === undefined ? count(recovered ?? 0, 'write') : `${recovered} of kvctl's writes`;
    lines.push(`${recovered === null ? 'the writes' : counted} that it lacked came from ${list(sources)}`);
  }
  return lines.join('\n');
}

function describeNodes(answer: PromoteResponse & Pick<PromoteOptions, 'gather'>, nodes: number): string {
  const { node, responders, missing, gather, log, dry_run: isDryRun } = answer;
  const own = `only the data of ${node} ${isDryRun ? 'would be' : 'was'} used`;
  const absent = missing.length === 0 ? '' : `; not: ${missing.join(', ')}`;
  // After the promotion of a database, `responders` are the nodes that follow. An old primary may have answered and been stopped.
  if (log !== undefined && !isDryRun) {
    const pending = missing.length === 0 ? '' : `; not yet: ${missing.join(', ')}`;
    const following = responders.filter((id) => id !== node);
    return `${gather === 'none' ? `${own}; ` : ''}following it: ${following.join(', ') || 'none'}${pending}`;
  }
  const answered = `${responders.length} of ${nodes} nodes answered`;
  const names = `${responders.join(', ')}${absent}`;
  return gather === 'none' ? `${own}; ${answered}: ${names}` : `${answered} with their data: ${names}`;
}

/** Returns what was compared for a promotion that was not forced, and which writes it therefore keeps. */
function describeKept(answer: Outcome): string[] {
  const { store, doubts } = answer;
  if (doubts !== undefined)
    return doubts.map((doubt) => `acknowledged writes may be lost: ${doubt.node} may lack them, because its ${doubt.setting} was changed`);
  const { hasGateway, successor } = traitsOf(store);
  return hasGateway && successor !== 'elected' ? describeLog(answer) : [describeGathered(answer)];
}

function describeGathered({ store, dry_run: isDryRun, lossless_for_quorum: quorum, hasForcedQuorum }: Outcome): string {
  const lost = isDryRun ? 'would be lost' : 'is lost';
  const reason = 'each is on a node that answered';
  if (quorum === 0 || traitsOf(store).hasGateway) return `no acknowledged write ${lost}: ${reason}`;
  if (hasForcedQuorum) return `no write that waited for ${count(quorum, 'follower')} ${lost}: ${reason}`;
  // Only the old leader knows whether a request or a forced change has lowered the quorum.
  return `no acknowledged write ${lost}, unless it had ${quorum === 1 ? 'quorum 0' : `a quorum below ${quorum}`}`;
}

/** Promises only the log, because a replica can be made to skip a write and still report its position. */
function describeLog(answer: Outcome): string[] {
  const { node, store, settings, log, dry_run: isDryRun, lossless_for_quorum: quorum, write_quorum: inForce } = answer;
  if (log === undefined) return [];
  const has = isDryRun ? 'would get' : 'has';
  if (quorum === 0 && log.source === node) return [];
  if (quorum === 0) return [`${node} ${has} the whole log of ${log.source}, whose writes ${isDryRun ? 'would be' : 'were'} stopped first`];
  const compared = log.compared.length === 1 ? 'the only complete log' : `the longest log of ${list(log.compared)}`;
  const caveat = quorumCaveat(store, inForce, settings);
  const kept = `${node} ${has} ${compared}; it contains every write that waited for ${count(quorum, 'follower')}`;
  return caveat === null ? [kept] : [kept, caveat];
}
