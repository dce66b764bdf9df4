/** Says why an election cannot proceed, and what an operator can do about it. The rules are in responders.ts. */
import { majorityOf } from '../../lib/majority.ts';
import type { Advice, NextStep, Plans } from '../../lib/next-step.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { NodeId } from './message.ts';
import type { Assessment, CandidateInfo, Obstacle, Rule } from './responders.ts';

export interface Explanation extends Advice {
  readonly code: 'not_open' | 'not_lossless';
  readonly message: string;
}

type BrokenRule = Extract<Obstacle, { t: Rule }>;

export function explainObstacle(obstacle: Obstacle, candidate: CandidateInfo): Explanation {
  const { nodeId, members } = candidate;
  switch (obstacle.t) {
    case 'outdated':
      return explainOutdated(nodeId, obstacle.assessment);
    case 'needs-refill':
      return explainRefill(nodeId, obstacle.assessment);
    case 'minority':
      return explainMinority(candidate, obstacle);
    case 'behind':
      return explainBehind(candidate, obstacle);
    case 'not-gathered':
      return explainLoss(nodeId, 'the data of one node alone may lack acknowledged writes', obstacle.assessment);
    case 'may-lose-writes':
      return explainLoss(nodeId, describeLoss(candidate, obstacle), obstacle.assessment);
    case 'blank':
      return notOpen(`${nodeId} is blank: it holds nothing that counts`, ', so promote another node', [[{ kind: 'status' }]]);
    case 'all-blank':
      return explainAllBlank(nodeId, obstacle);
    case 'foreign-node':
      return notOpen(`${obstacle.node} belongs to another cluster (lineage ${obstacle.lineage}, ours is ${obstacle.ours})`);
    case 'leader-heard':
      return notOpen(describeContact(members.length, obstacle));
    case 'other-candidate':
      return notOpen(`${obstacle.node} is taking over already`);
    case 'lost-tie-break':
      return notOpen(`${obstacle.node} wants to lead, too, and goes first`);
    case 'handover':
      return notOpen(`${obstacle.node} reached an epoch that this node did not, and is asked to lead`);
    case 'bootstrap-lacks-nodes':
      return notOpen(`the first start needs every node; missing: ${obstacle.nodes.join(', ')}`);
    case 'bootstrap-finds-rows':
      return notOpen(`this is not a first start: ${describeMissingHardState(obstacle.nodes)}`);
    case 'bootstrap-finds-cluster':
      return explainExistingCluster(obstacle.nodes);
    case 'awaits-pre-votes':
      return notOpen('not every node has answered yet');
    case 'awaits-votes':
      return notOpen(`missing: ${obstacle.nodes.join(', ')}`);
    case 'awaits-store':
      return notOpen('the local store takes the opening of the epoch');
  }
}

export function describeMissingHardState(nodes: readonly NodeId[]): string {
  return `${nodes.join(', ')} ${nodes.length === 1 ? 'has' : 'have'} data, but the file hard-state.json is missing`;
}

/** An outdated node leads only by force, which is needed only if the others cannot elect a leader without a loss. */
function explainOutdated(nodeId: NodeId, assessment: Assessment): Explanation {
  const { isMajority, isLossless, needsRefill, sources, responders } = assessment;
  const why = describeOutdated([nodeId]);
  const other = sources.find((node) => node !== nodeId) ?? responders[0];
  if (isMajority && isLossless) return notOpen(why, `: promote ${other}, which fills ${nodeId} again`, [promotion(`${other}`)]);
  const unreachable = unreachableNodes(assessment);
  if (!isMajority && !needsRefill) return notOpen(why, `: start ${unreachable.join(', ')}`, start(unreachable));
  const advice = `: ${startOr(assessment)}promote ${nodeId} with --force, which may lose acknowledged writes`;
  return notLossless(why, advice, startOrForce(nodeId, assessment));
}

function explainAllBlank(nodeId: NodeId, { hasHardState, missing, best }: Extract<Obstacle, { t: 'all-blank' }>): Explanation {
  const why = hasHardState ? describeOutdated([nodeId]) : describeMissingHardState([nodeId]);
  if (missing.length > 0) return notOpen(why, `: start ${missing.join(', ')}`, start(missing));
  const advice = `: promote ${best} with --force, which may lose acknowledged writes`;
  return (best === nodeId ? notLossless : notOpen)(why, advice, [promotion(best, true)]);
}

function explainLoss(nodeId: NodeId, why: string, assessment: Assessment): Explanation {
  const advice = `; ${startOr(assessment)}use --force and lose the missing writes`;
  return notLossless(`${why}${outdatedSuffix(assessment)}`, advice, startOrForce(nodeId, assessment));
}

function explainMinority({ members }: CandidateInfo, { assessment, votedEpoch }: BrokenRule): Explanation {
  const { responders, missing } = assessment;
  const needed = majorityOf(members.length);
  const found = `only ${responders.length} of ${members.length} nodes ${verbOf(votedEpoch)}, but a majority of ${needed} is needed`;
  const finding = `${found}; missing: ${missing.join(', ')}${outdatedSuffix(assessment)}`;
  return notOpen(finding, `; start ${needed - responders.length} more`, start(unreachableNodes(assessment)));
}

function explainBehind({ nodeId, options }: CandidateInfo, { own, assessment }: BrokenRule): Explanation {
  const { leader, newestEpoch, sources } = assessment;
  if (leader === null) {
    const finding = `${sources.join(', ')} reached epoch ${newestEpoch}, and ${nodeId} only ${own.watermark.epoch}`;
    return notLossless(finding, `: promote ${sources[0]}`, [promotion(`${sources[0]}`)]);
  }
  const advice = options.reason === 'start' ? '' : `: ask again in a moment, if ${nodeId} is to lead instead`;
  return notLossless(`${leader} leads epoch ${newestEpoch}, which ${nodeId} has not reached yet`, advice, []);
}

function describeLoss({ members }: CandidateInfo, { assessment, votedEpoch }: BrokenRule): string {
  const { responders, kMin, losslessForQuorum } = assessment;
  const found = `${responders.length} of ${members.length} nodes ${verbOf(votedEpoch)}, and writes were acknowledged with a quorum of ${kMin}`;
  return `${found}: only writes with a quorum of ${losslessForQuorum} or more are certain to survive`;
}

function explainRefill(nodeId: NodeId, assessment: Assessment): Explanation {
  const { responders, blank, outdated, missing } = assessment;
  const holders = responders.join(', ');
  const reasons = [
    ...(blank.length === 0 ? [] : [`${blank.join(', ')} lost theirs`]),
    ...(outdated.length === 0 ? [] : [describeOutdated(outdated)]),
  ];
  const advice = `${startOr(assessment)}use --force to fill the others from ${holders}, and lose the writes that only ${missing.join(', ')} had`;
  const finding = `only ${holders} ${responders.length === 1 ? 'has' : 'have'} data that count, because ${reasons.join(', and ')}`;
  return notLossless(finding, `: ${advice}`, startOrForce(nodeId, assessment));
}

function describeContact(nodes: number, { missed, heard, withoutFailover }: Extract<Obstacle, { t: 'leader-heard' }>): string {
  const inContact = heard.length === 0 ? '' : `; still in touch with one: ${heard.join(', ')}`;
  const off = withoutFailover.length === 0 ? '' : `; started without failover: ${withoutFailover.join(', ')}`;
  return `${majorityOf(nodes)} of ${nodes} nodes must miss their leader, and only ${missed.join(', ')} did${inContact}${off}`;
}

function explainExistingCluster(nodes: readonly NodeId[]): Explanation {
  const found = `this node holds no data, but ${nodes.join(', ')} ${nodes.length === 1 ? 'does' : 'do'}`;
  const advice = `; make one of them lead with ${suggest(`promote ${nodes[0]}`)}`;
  return notOpen(`${found}: an empty leader must not lead them`, advice, [promotion(`${nodes[0]}`)]);
}

function describeOutdated(nodes: readonly NodeId[]): string {
  return `${nodes.join(', ')} lost stored writes (a damaged log, or an older copy of the data)`;
}

function outdatedSuffix({ outdated }: Assessment): string {
  return outdated.length === 0 ? '' : ` (${describeOutdated(outdated)})`;
}

/** Returns what the responders have done. */
function verbOf(votedEpoch: number | null): string {
  return votedEpoch === null ? 'responded' : `voted in epoch ${votedEpoch} and sent their data`;
}

/** Returns the alternative to force, if there is one. */
function startOr(assessment: Assessment): string {
  const unreachable = unreachableNodes(assessment);
  return unreachable.length === 0 ? '' : `start ${unreachable.join(', ')}, or `;
}

function unreachableNodes({ missing, blank, outdated }: Assessment): NodeId[] {
  return missing.filter((node) => !blank.includes(node) && !outdated.includes(node));
}

function start(nodes: readonly NodeId[]): Plans {
  return nodes.length === 0 ? [] : [[{ kind: 'restart', nodes }]];
}

function promotion(nodeId: NodeId, isForced = false): readonly NextStep[] {
  return [{ kind: 'promote', nodes: [nodeId], isForced }];
}

function startOrForce(nodeId: NodeId, assessment: Assessment): Plans {
  return [...start(unreachableNodes(assessment)), promotion(nodeId, true)];
}

/** @param advice `next` in words, which end the message */
function notLossless(finding: string, advice: string, next: Plans): Explanation {
  return { ...notOpen(finding, advice, next), code: 'not_lossless' };
}

function notOpen(finding: string, advice = '', next: Plans = []): Explanation {
  return { code: 'not_open', message: `${finding}${advice}`, finding, next };
}
