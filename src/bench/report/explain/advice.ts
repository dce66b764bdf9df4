/**
 * The advice for a database in words. The sentences state what a setting guarantees when a commit returns. None of them promises
 * anything about a failover, which kvctl neither performs nor sees there.
 */
import { isSameSetting } from '../../../databases/advice/compare.ts';
import { isConnected, leavesZone, membersOf } from '../../../databases/advice/evaluate.ts';
import type { Evaluation, Topology, TopologyReplica } from '../../../databases/advice/topology.ts';
import { descriptorOf, traitsOf } from '../../../databases/traits.ts';
import { count, list } from '../../../lib/text.ts';
import type { QuorumTradeoffs } from '../../measure/result-schema.ts';
import { ms } from '../format.ts';

const FAILOVER = 'Keeping these writes when the primary fails is the job of your failover procedure: see docs/choose-a-quorum.md#failover.';

/**
 * Returns the first sentence and the others.
 * @param chosen null if no setting is recommended
 * @param basis what an estimate leaves out
 * @param unreachable the number of followers that did not respond during the measurement
 */
export function explainChoice(answer: QuorumTradeoffs, chosen: Evaluation | null, basis: string, unreachable: number): readonly string[] {
  if (answer.advice === undefined) return [];
  const { present, topology } = answer.advice;
  // A given topology has all replicas as streaming, while an observed one has their conditions.
  const isIncomplete = topology.source === 'given' && unreachable > 0;
  return [
    ...(present === null ? [] : presentTexts(answer, present, topology)),
    ...(chosen === null ? [] : choiceTexts(answer, chosen, topology, basis)),
    ...(isIncomplete ? [`In this run ${count(unreachable, 'replica')} ${unreachable === 1 ? 'was' : 'were'} unreachable already.`] : []),
    ...((chosen === null ? explainObstacle(topology) : null) ?? [...managerTexts(topology), ...conditionTexts(topology)]),
    ...(chosen !== null || (present !== null && present.copies > 1 && !present.commits_hang) ? [FAILOVER] : []),
  ];
}

/** Returns why there is no recommendation although writes succeeded; null if the reason is not in the topology. */
export function explainObstacle(topology: Topology): readonly string[] | null {
  const { obstacle, replicas, manager } = topology;
  if (obstacle !== undefined) return [`No setting is recommended, because ${obstacle}.`, ...managerTexts(topology)];
  if (manager?.owns_setting) {
    const reason = `${manager.sign} is a sign that ${manager.name} manages this server`;
    return [
      `No setting is recommended, because ${reason}.`,
      `Change the setting only as the manual of ${manager.name} describes.`,
      ...conditionTexts(topology),
    ];
  }
  if (replicas.some(({ condition }) => condition === 'streaming' || condition === 'filtered')) return null;
  const reason = replicas.some(isConnected) ? 'no connected replica applies writes at once' : 'no replica is connected';
  return [`No setting is recommended, because ${reason}.`, ...conditionTexts(topology)];
}

function presentTexts(answer: QuorumTradeoffs, present: Evaluation, topology: Topology): readonly string[] {
  const { setting, copies } = present;
  if (present.commits_hang)
    return [
      `Commits hang now, because a write waits until ${awaitedClause(answer, present, topology)}.`,
      'Let these replicas catch up, or choose a setting that waits for fewer, which gives up copies.',
    ];
  const cost = present.ms === null ? '' : `takes ${latencyText(answer, present, present.ms)}, and `;
  if (copies === 1)
    return [`Now a write ${cost}waits for no replica${setting.quorum === 0 ? '' : `, because synchronous_commit is ${setting.level}`}.`];
  return [`Now a write ${cost}waits until ${awaitedClause(answer, present, topology)}.`, ...consequenceTexts(answer, present, topology)];
}

function choiceTexts(answer: QuorumTradeoffs, chosen: Evaluation, topology: Topology, basis: string): readonly string[] {
  const present = answer.advice?.present ?? null;
  if (present !== null && isSameSetting(present.setting, chosen.setting)) return ['Recommended: keep this setting.'];
  const cost = chosen.ms === null ? '' : `, at ${latencyText(answer, chosen, chosen.ms)} per write${basis}`;
  return [
    `Recommended: quorum ${chosen.setting.quorum}${cost}.`,
    `A write then waits until ${awaitedClause(answer, chosen, topology)}.`,
    ...consequenceTexts(answer, chosen, topology),
    ...(present !== null && present.copies > 1 && chosen.may_be_down < present.may_be_down
      ? ['So fewer replicas may be down than now.']
      : []),
    ...(topology.source === 'observed' && present === null ? ['If your application waits for more replicas today, keep that.'] : []),
  ];
}

function latencyText({ source, quorums }: QuorumTradeoffs, { is_estimated: isEstimated, copies }: Evaluation, took: number): string {
  // A forecast computes the higher quorums from the writes of quorum 0.
  const isMeasured = source === 'measured' || (source === 'forecast' && copies === 1);
  const isExact = isMeasured && !isEstimated && !quorums.some((row) => row.quorum === copies - 1 && row.is_doubted === true);
  return `${isExact ? '' : 'about '}${ms(took)}`;
}

/** What a standby has done with a write when it acknowledges, by the level of `synchronous_commit`. */
const STAGES: Readonly<Record<string, string>> = { remote_write: 'received', remote_apply: 'applied' };

/** For example `1 of near (n2) and far (n3) has stored it`. */
function awaitedClause({ store = 'sqlite' }: QuorumTradeoffs, { setting }: Evaluation, topology: Topology): string {
  const { quorum, level = '', is_ordered: isOrdered } = setting;
  const members = membersOf(setting, topology);
  const { isDurable, withoutQuorum } = traitsOf(store);
  const { timeout_ms: timeoutMs } = topology.primary;
  const timeout = timeoutMs === undefined ? 'a timeout (10 s by default)' : `the timeout of ${timeoutMs / 1_000} s`;
  const limit = withoutQuorum === 'waits for a time' ? `, or until ${timeout}` : '';
  const stage = `${quorum === 1 ? 'has' : 'have'} ${STAGES[level] ?? (isDurable ? 'stored' : 'received')} it${limit}`;
  if (quorum === members.length) return `${namesOf(members)} ${stage}`;
  if (!isOrdered) return `${quorum} of ${namesOf(members)} ${stage}`;
  return `the first ${quorum === 1 ? '' : `${quorum} `}connected of ${namesOf(members)} ${stage}`;
}

/** In which zones a write is, and what happens to it when replicas are down. */
function consequenceTexts(answer: QuorumTradeoffs, evaluation: Evaluation, topology: Topology): readonly string[] {
  const { setting, may_be_down: mayBeDown, zones } = evaluation;
  const members = membersOf(setting, topology);
  const down = setting.is_ordered && mayBeDown > 0 ? 'disconnected' : 'down';
  const some = (number: number): string =>
    `${number} ${members.every(isConnected) ? '' : 'more '}of them ${number === 1 ? 'is' : 'are'} ${down}`;
  const without = withoutQuorumClause(answer, topology);
  const needed = zones.filter(({ outcome }) => outcome === 'writes stop').map(({ name }) => name);
  const { zone } = topology.primary;
  return [
    ...(zone === undefined
      ? []
      : [
          leavesZone(setting, topology)
            ? `A write with this quorum has a copy outside zone ${zone}.`
            : `All copies of a write can be in zone ${zone}.`,
        ]),
    mayBeDown === 0
      ? `If ${members.length === 1 ? 'that replica is down' : some(1)}, ${without}.`
      : `Writes go on while ${some(mayBeDown)}; with more, ${without}.`,
    ...(down === 'disconnected' ? ['A replica that stops responding blocks commits until the server disconnects it.'] : []),
    ...(needed.length === 0 ? [] : [`That also happens without zone ${needed.join(' or ')}.`]),
    ...(setting.has_wildcard ? ['The * in the list lets any other receiver acknowledge, too, such as a WAL archive.'] : []),
  ];
}

function withoutQuorumClause({ store = 'sqlite' }: QuorumTradeoffs, { primary }: Topology): string {
  if (traitsOf(store).withoutQuorum === 'waits for a time') return 'commits succeed unprotected, at the latest after the timeout';
  const clause = descriptorOf(store)?.advice.withoutQuorum ?? 'writes fail';
  return primary.min_replicas === undefined ? clause : `the server refuses writes (min-replicas-to-write), or ${clause}`;
}

function managerTexts({ manager }: Topology): readonly string[] {
  return manager === undefined ? [] : [`${manager.name} seems to manage this server, which has ${manager.sign}.`];
}

const CONDITIONS: Readonly<Record<Exclude<TopologyReplica['condition'], 'streaming'>, string>> = {
  delayed: 'Applying writes with a delay',
  'not applying': 'Not applying writes, or with a delay',
  filtered: 'Applying only some writes',
  'no standby': 'Not a standby, but a WAL archive or a logical subscriber',
  'not connected': 'Not streaming from the primary',
  cascading: 'Following another server',
};

function conditionTexts({ replicas }: Topology): readonly string[] {
  return Object.entries(CONDITIONS).flatMap(([condition, text]) => {
    const own = replicas.filter((replica) => replica.condition === condition);
    return own.length === 0 ? [] : [`${text}: ${namesOf(own)}.`];
  });
}

/** Names can occur twice, and ids cannot. */
function namesOf(replicas: readonly TopologyReplica[]): string {
  return list(replicas.map(({ id, name }) => (name === id ? id : `${name} (${id})`)));
}
