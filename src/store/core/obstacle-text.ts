/** Says why an election cannot proceed, and what an operator can do about it. The rules are in responders.ts. */
import { majorityOf } from '../../lib/majority.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { NodeId } from './message.ts';
import type { Assessment, CandidateInfo, Obstacle, Rule } from './responders.ts';

export interface Explanation {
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
      return notLossless(describeRefill(obstacle.assessment));
    case 'minority':
      return notOpen(describeMinority(candidate, obstacle));
    case 'behind':
      return notLossless(describeBehind(candidate, obstacle));
    case 'not-gathered':
      return explainLoss('the data of one node alone may lack acknowledged writes', obstacle.assessment);
    case 'may-lose-writes':
      return explainLoss(describeLoss(candidate, obstacle), obstacle.assessment);
    case 'blank':
      return notOpen(`${nodeId} is blank: it holds nothing that counts, so promote another node`);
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
      return notOpen(describeExistingCluster(obstacle.nodes));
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
  if (isMajority && isLossless) return notOpen(`${why}: promote ${other}, which fills ${nodeId} again`);
  if (!isMajority && !needsRefill) return notOpen(`${why}: start ${unreachableNodes(assessment).join(', ')}`);
  return notLossless(`${why}: ${startOr(assessment)}promote ${nodeId} with --force, which may lose acknowledged writes`);
}

function explainAllBlank(nodeId: NodeId, { hasHardState, missing, best }: Extract<Obstacle, { t: 'all-blank' }>): Explanation {
  const why = hasHardState ? describeOutdated([nodeId]) : describeMissingHardState([nodeId]);
  if (missing.length > 0) return notOpen(`${why}: start ${missing.join(', ')}`);
  const message = `${why}: promote ${best} with --force, which may lose acknowledged writes`;
  return best === nodeId ? notLossless(message) : notOpen(message);
}

function explainLoss(why: string, assessment: Assessment): Explanation {
  return notLossless(`${why}${outdatedSuffix(assessment)}; ${startOr(assessment)}use --force and lose the missing writes`);
}

function describeMinority({ members }: CandidateInfo, { assessment, votedEpoch }: BrokenRule): string {
  const { responders, missing } = assessment;
  const needed = majorityOf(members.length);
  const found = `${responders.length} of the ${needed} nodes of a majority ${verbOf(votedEpoch)}`;
  return `${found}; missing: ${missing.join(', ')}${outdatedSuffix(assessment)}; start ${needed - responders.length} more`;
}

function describeBehind({ nodeId, options }: CandidateInfo, { own, assessment }: BrokenRule): string {
  const { leader, newestEpoch, sources } = assessment;
  if (leader === null)
    return `${sources.join(', ')} reached epoch ${newestEpoch}, and ${nodeId} only ${own.watermark.epoch}: promote ${sources[0]}`;
  const advice = options.reason === 'start' ? '' : `: ask again in a moment, if ${nodeId} is to lead instead`;
  return `${leader} leads epoch ${newestEpoch}, which ${nodeId} has not reached yet${advice}`;
}

function describeLoss({ members }: CandidateInfo, { assessment, votedEpoch }: BrokenRule): string {
  const { responders, kMin, losslessForQuorum } = assessment;
  const found = `${responders.length} of ${members.length} nodes ${verbOf(votedEpoch)}, and writes were acknowledged with a quorum of ${kMin}`;
  return `${found}: only those with ${losslessForQuorum} or more are certainly there`;
}

function describeRefill(assessment: Assessment): string {
  const { responders, blank, outdated, missing } = assessment;
  const holders = responders.join(', ');
  const reasons = [
    ...(blank.length === 0 ? [] : [`${blank.join(', ')} lost theirs`]),
    ...(outdated.length === 0 ? [] : [describeOutdated(outdated)]),
  ];
  const advice = `${startOr(assessment)}use --force to fill the others from ${holders}, and lose the writes that only ${missing.join(', ')} had`;
  return `only ${holders} ${responders.length === 1 ? 'has' : 'have'} data that count, because ${reasons.join(', and ')}: ${advice}`;
}

function describeContact(nodes: number, { missed, heard, withoutFailover }: Extract<Obstacle, { t: 'leader-heard' }>): string {
  const inContact = heard.length === 0 ? '' : `; still in touch with one: ${heard.join(', ')}`;
  const off = withoutFailover.length === 0 ? '' : `; started without failover: ${withoutFailover.join(', ')}`;
  return `${majorityOf(nodes)} of ${nodes} nodes must miss their leader, and only ${missed.join(', ')} did${inContact}${off}`;
}

function describeExistingCluster(nodes: readonly NodeId[]): string {
  const found = `this node holds no data, but ${nodes.join(', ')} ${nodes.length === 1 ? 'does' : 'do'}`;
  return `${found}: an empty leader must not lead them; make one of them lead with ${suggest(`promote ${nodes[0]}`)}`;
}

function describeOutdated(nodes: readonly NodeId[]): string {
  return `${nodes.join(', ')} lost stored writes (a damaged log, or an older copy of the data)`;
}

function outdatedSuffix({ outdated }: Assessment): string {
  return outdated.length === 0 ? '' : ` (${describeOutdated(outdated)})`;
}

/** Returns what the responders have done. */
function verbOf(votedEpoch: number | null): string {
  return votedEpoch === null ? 'answer' : `promised epoch ${votedEpoch} and handed over what they hold`;
}

/** Returns the alternative to force, if there is one. */
function startOr(assessment: Assessment): string {
  const unreachable = unreachableNodes(assessment);
  return unreachable.length === 0 ? '' : `start ${unreachable.join(', ')}, or `;
}

function unreachableNodes({ missing, blank, outdated }: Assessment): NodeId[] {
  return missing.filter((node) => !blank.includes(node) && !outdated.includes(node));
}

function notLossless(message: string): Explanation {
  return { code: 'not_lossless', message };
}

function notOpen(message: string): Explanation {
  return { code: 'not_open', message };
}
