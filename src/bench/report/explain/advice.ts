/**
 * The advice for a database in words. The sentences state what a setting guarantees when a commit returns. None of them promises
 * anything about a failover, which kvctl neither performs nor sees there.
 *
 * An `Evaluation` is a setting with its latency (`ms`), the number of `copies` of a write, and how many replicas may be down. The
 * `Topology` describes the primary and its replicas.
 */

import { count, list } from '../../../lib/text.ts';
import type { MeasuredStore } from '../../../store/api/store.ts';
import { isConnected, leavesZone, membersOf } from '../../../traits/advice/evaluate.ts';
import type { Evaluation, Topology, TopologyReplica } from '../../../traits/advice/topology.ts';
import { descriptorOf, traitsOf } from '../../../traits/traits.ts';
import type { QuorumTradeoffs } from '../../analysis/schemas/result-schema.ts';
import { ms } from '../format.ts';

export const FAILOVER =
  'Keeping these writes when the primary fails is the job of your failover procedure: see docs/choose-a-quorum.md#failover.';

/**
 * Returns the recommendation for a database that is planned, or that kvctl has started.
 * @param basis a clause that follows the latency if that is an estimate, like `, estimated from the delays alone`; otherwise empty
 * @param unreachable the number of followers that did not respond during the measurement
 */
export function explainChoice(answer: QuorumTradeoffs, chosen: Evaluation, basis: string, unreachable: number): readonly string[] {
  const { advice, source, quorums, store = 'sqlite' } = answer;
  if (advice === undefined) return [];
  const { quorum } = chosen.setting;
  // `is_doubted` marks a mean that is not reliable.
  const isUnreliable = quorums.some((row) => row.quorum === quorum && row.is_doubted === true);
  const isExact = source === 'measured' && !chosen.is_estimated && !isUnreliable;
  const cost = chosen.ms === null ? '' : `, at ${isExact ? '' : 'about '}${ms(chosen.ms)} per write${basis}`;
  const sentences = [
    `Recommended: quorum ${quorum}${cost}.`,
    `A write then waits until ${awaitedClause(store, chosen, advice.topology)}.`,
    ...consequenceTexts(store, chosen, advice.topology),
  ];
  if (unreachable > 0)
    sentences.push(`In this run ${count(unreachable, 'replica')} ${unreachable === 1 ? 'was' : 'were'} unreachable already.`);
  return [...sentences, FAILOVER];
}

/** Returns why no settings are compared; null if they are. */
export function explainObstacle({ obstacle, replicas }: Topology): readonly string[] | null {
  const reason = obstacle ?? (replicas.some(isConnected) ? null : 'no replica is connected');
  return reason === null ? null : [`No settings are compared, because ${reason}.`];
}

/** What a standby has done with a write when it acknowledges, by the level of `synchronous_commit`. */
const STAGES: Readonly<Record<string, string>> = { remote_write: 'received', remote_apply: 'applied' };

/** For example `1 of near (n2) and far (n3) has stored it`. */
export function awaitedClause(store: MeasuredStore, { setting }: Evaluation, topology: Topology): string {
  // An ordered setting waits for the first connected replicas of its list, and not for the fastest.
  const { quorum, level = '', is_ordered: isOrdered } = setting;
  const awaited = membersOf(setting, topology);
  const { isDurable, withoutQuorum } = traitsOf(store);
  const { timeout_ms: timeoutMs } = topology.primary;
  const timeout = timeoutMs === undefined ? 'a timeout (10 s by default)' : `the timeout of ${timeoutMs / 1_000} s`;
  const limit = withoutQuorum === 'waits for a time' ? `, or until ${timeout}` : '';
  const verb = STAGES[level] ?? (isDurable ? 'stored' : 'received');
  const predicate = `${quorum === 1 ? 'has' : 'have'} ${verb} it${limit}`;

  if (quorum === awaited.length) return `${namesOf(awaited)} ${predicate}`;
  if (!isOrdered) return `${quorum} of ${namesOf(awaited)} ${predicate}`;
  return `the first ${quorum === 1 ? '' : `${quorum} `}connected of ${namesOf(awaited)} ${predicate}`;
}

/** Returns sentences that say in which zones the copies of a write are, and what happens to writes while replicas are down. */
export function consequenceTexts(store: MeasuredStore, evaluation: Evaluation, topology: Topology): readonly string[] {
  const { setting, may_be_down: mayBeDown, zones } = evaluation;
  const awaited = membersOf(setting, topology);
  // An ordered setting passes over a replica only if it is disconnected. One that is down but still connected blocks commits, even if
  // another replica could take its place.
  const needsDisconnection = setting.is_ordered && mayBeDown > 0;
  const down = needsDisconnection ? 'disconnected' : 'down';
  // If an awaited replica is disconnected or silent already, the sentence counts how many *more* may be down. A silent replica is
  // connected, but has not stored the writes of the run.
  const areAllUp = awaited.every((replica) => isConnected(replica) && !replica.is_silent);
  const someAreDown = (number: number): string => `${number} ${areAllUp ? '' : 'more '}of them ${number === 1 ? 'is' : 'are'} ${down}`;
  const consequence = withoutQuorumClause(store, topology);
  const neededZones = zones.filter(({ outcome }) => outcome === 'writes stop').map(({ name }) => name);
  const { zone } = topology.primary;

  const sentences: string[] = [];
  if (zone !== undefined) {
    if (leavesZone(setting, topology)) sentences.push(`A write with this quorum has a copy outside zone ${zone}.`);
    else sentences.push(`All copies of a write can be in zone ${zone}.`);
  }
  if (mayBeDown === 0) sentences.push(`If ${awaited.length === 1 ? 'that replica is down' : someAreDown(1)}, ${consequence}.`);
  else sentences.push(`Writes go on while ${someAreDown(mayBeDown)}; with more, ${consequence}.`);
  if (needsDisconnection) sentences.push('A replica that stops responding blocks commits until the server disconnects it.');
  if (neededZones.length > 0) sentences.push(`That also happens without zone ${neededZones.join(' or ')}.`);
  if (setting.has_wildcard) sentences.push('The * in the list lets any other receiver acknowledge, too, such as a WAL archive.');
  return sentences;
}

/** Says what happens to a write if too few replicas are up. `min_replicas` is Redis' setting `min-replicas-to-write`. */
export function withoutQuorumClause(store: MeasuredStore, { primary }: Topology): string {
  const clause = descriptorOf(store)?.advice.withoutQuorum ?? 'writes fail';
  return primary.min_replicas === undefined ? clause : `the server refuses writes (min-replicas-to-write), or ${clause}`;
}

/** Lists replicas like `near (n2) and far (n3)`. The id is added because two replicas can have the same name. */
export function namesOf(replicas: readonly TopologyReplica[]): string {
  return list(replicas.map(({ id, name }) => (name === id ? id : `${name} (${id})`)));
}
