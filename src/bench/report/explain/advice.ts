/** The advice for a database in words. Each sentence repeats members of an evaluation (databases/advice/evaluate.ts). */
import { isConnected } from '../../../databases/advice/evaluate.ts';
import type { Advice, Evaluation, Topology, TopologyReplica } from '../../../databases/advice/topology.ts';
import { count, list } from '../../../lib/text.ts';
import type { QuorumTradeoffs } from '../../measure/result-schema.ts';
import { ms } from '../format.ts';

/**
 * Returns the first sentence and the others.
 * @param basis what an estimate leaves out
 * @param unreachable the number of followers that did not respond during the measurement
 */
export function explainChoice(answer: QuorumTradeoffs, chosen: Evaluation, basis: string, unreachable: number): readonly string[] {
  const { advice, source, quorums } = answer;
  if (advice === undefined) return [];
  const { quorum, replicas: ids } = chosen.setting;
  const { replicas } = advice.topology;
  const among = ids.length === replicas.length ? '' : ` of ${namesOf(replicas.filter(({ id }) => ids.includes(id)))}`;
  const isExact = source !== 'model' && !chosen.is_estimated && !quorums.some((row) => row.quorum === quorum && row.is_doubted === true);
  const cost = chosen.ms === null ? '' : `, at ${isExact ? '' : 'about '}${ms(chosen.ms)} per write${basis}`;
  // A given topology has all replicas as streaming, while an observed one has their conditions.
  const isIncomplete = advice.topology.source === 'given' && unreachable > 0;
  const condition = isIncomplete ? ' in a complete cluster' : '';
  const absence = `In this run ${count(unreachable, 'replica')} ${unreachable === 1 ? 'was' : 'were'} unreachable, so fewer nodes may fail.`;
  return [
    `Recommended: quorum ${quorum}${among}${cost}.`,
    toleranceText(chosen, condition),
    ...zoneTexts(chosen, condition),
    ...(isIncomplete ? [absence] : []),
    ...assumptionTexts(chosen, replicas),
    ...presentTexts(advice),
    ...conditionTexts(advice.topology),
  ];
}

/** Returns why there is no recommendation although writes succeeded; null if the reason is not in the topology. */
export function explainObstacle({ obstacle, replicas }: Topology): readonly string[] | null {
  if (obstacle !== undefined) return [`No setting is recommended, because ${obstacle}.`];
  if (replicas.some(({ condition }) => condition === 'streaming')) return null;
  const reason = replicas.some(isConnected) ? 'no connected replica applies writes' : 'no replica is connected';
  return [`No setting is recommended, because ${reason}.`, ...conditionTexts({ replicas })];
}

function toleranceText({ may_be_down: mayBeDown, safe_failover_after: failures }: Evaluation, condition: string): string {
  const writes =
    mayBeDown === 0
      ? `With the recommended setting${condition}, writes miss their quorum if one of the replicas that they wait for is down`
      : `With the recommended setting${condition}, writes go on while ${count(mayBeDown, 'replica')} ${mayBeDown === 1 ? 'is' : 'are'} down`;
  if (failures === 0) return `${writes}. It does not ensure a safe failover.`;
  const failed = failures === 1 ? 'the primary' : `the primary and ${count(failures - 1, 'replica')}`;
  return `${writes}, ${mayBeDown === 0 ? 'but' : 'and'} a failover loses no acknowledged write after the failure of ${failed}.`;
}

function zoneTexts({ zones }: Evaluation, condition: string): readonly string[] {
  const clausesOf = (wanted: Evaluation['zones'][number]['outcome'], beginning: string): readonly string[] => {
    const names = zones.filter(({ outcome }) => outcome === wanted).map(({ name }) => name);
    return names.length === 0 ? [] : [`${beginning} the failure of zone ${names.join(' or ')}`];
  };
  const outcomes = [
    ...clausesOf('safe failover', 'a failover is safe after'),
    ...clausesOf('writes go on', 'writes go on after'),
    ...clausesOf('writes stop', 'writes miss their quorum after'),
  ];
  return [
    ...clausesOf('no safe failover', 'The recommended setting does not protect against').map((clause) => `${clause}.`),
    ...(outcomes.length === 0 ? [] : [`With that setting${condition}, ${outcomes.join(', and ')}.`]),
  ];
}

/** The evaluation takes a replica that is not connected for one that can be promoted, which kvctl has not seen. */
function assumptionTexts({ setting, safe_failover_after: failures }: Evaluation, replicas: readonly TopologyReplica[]): readonly string[] {
  const absent = replicas.filter(({ id, condition }) => condition === 'not connected' && setting.replicas.includes(id));
  if (absent.length === 0 || failures === 0) return [];
  return [`The failover is safe only if ${namesOf(absent)} can be promoted on return; kvctl could not check that.`];
}

function presentTexts({ present, lines }: Advice): readonly string[] {
  if (present === null) return [];
  if (lines.length === 0) return ['The server has this setting.'];
  const { setting, copies, zones } = present;
  if (present.commits_hang) return ['With the present setting, commits hang, because too few replicas can acknowledge them.'];
  if (copies === 1) {
    const cause = setting.quorum === 0 ? '' : `, because synchronous_commit is ${setting.level}`;
    return [
      `Commits wait for no replica now${cause}. The failure of the primary can lose acknowledged writes, unless its storage is replicated.`,
    ];
  }
  const exposed = zones.find(({ outcome }) => outcome === 'no safe failover');
  if (present.safe_failover_after === 0) return ['The present setting does not ensure a safe failover.'];
  if (exposed !== undefined) return [`The present setting does not protect against the failure of zone ${exposed.name}.`];
  return [
    present.may_be_down === 0 ? 'With the present setting, no replica that it waits for may be down.' : 'The server has another setting.',
  ];
}

const CONDITIONS: Readonly<Record<Exclude<TopologyReplica['condition'], 'streaming' | 'no standby'>, string>> = {
  delayed: 'Applying writes with a delay, so not counted for a failover',
  'not applying': 'Not applying writes, or with a delay, so not counted for a failover',
  filtered: 'Applying only some writes because of a replication filter, so not counted for a failover',
  'not connected': 'Not streaming from the primary, so unable to acknowledge now',
  cascading: 'Following another server, so unable to acknowledge',
};

function conditionTexts({ replicas }: Pick<Topology, 'replicas'>): readonly string[] {
  return Object.entries(CONDITIONS).flatMap(([condition, text]) => {
    const own = replicas.filter((replica) => replica.condition === condition);
    return own.length === 0 ? [] : [`${text}: ${namesOf(own)}.`];
  });
}

/** Names can occur twice, and ids cannot. */
function namesOf(replicas: readonly TopologyReplica[]): string {
  return list(replicas.map(({ id, name }) => (name === id ? id : `${name} (${id})`)));
}
