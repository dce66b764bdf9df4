/**
 * Asks the nodes for their positions before a promotion, and returns the assessment of whether the promotion is lossless (assessment.ts).
 * It only reads.
 *
 * A log *fits* the primary if a comparison has shown that its replica can follow.
 */
import { within } from '../../../../io/wait.ts';
import type { Ms } from '../../../../lib/units.ts';
import { type LogRelation, UNKNOWN_POSITION } from '../engine.ts';
import { tryWithin } from '../try-within.ts';
import { type Assessment, assess, notLosslessError, type PromotionChoice } from './assessment.ts';
import type { GatewayContext } from './context.ts';
import { NODE_STATUS_TIMEOUT_MS, type Observation, POLL_TIMEOUT_MS } from './servers.ts';

/** The fraction of its timeout for which a request waits for a silent node, if the promotion is safe without that node. */
const OPTIONAL_WAIT_FRACTION = 1 / 8;

export interface SurveyOrder extends PromotionChoice {
  readonly force: boolean;
  /** The timeout of the request. */
  readonly timeoutMs: Ms;
}

/** Throws `not_lossless` if acknowledged writes could be lost, unless that is forced; `storage_failed` if the candidate does not respond. */
export async function survey(context: GatewayContext, order: SurveyOrder, nodesToAsk: readonly number[]): Promise<Assessment> {
  const { servers, network, replicas, rewinds, leadership, time } = context;
  const { candidate, gather, timeoutMs, force } = order;
  const observe = (node: number): Promise<Observation | null> | null => {
    if (node === candidate) return servers.observe(node, NODE_STATUS_TIMEOUT_MS);
    if (!nodesToAsk.includes(node) || network.isCut(candidate, node)) return null;
    return servers.tryObserve(node, callTimeoutMs(timeoutMs));
  };
  const arrived: (Observation | null)[] = servers.all.map(() => null);
  const responses = servers.all.map(async (node) => {
    arrived[node] = await observe(node);
  });
  const allResponses = Promise.all(responses);
  // A silent node gets only a short time at first. It gets the full timeout only if the promotion would not be lossless without it.
  await Promise.all([responses[candidate], within(callTimeoutMs(timeoutMs * OPTIONAL_WAIT_FRACTION), allResponses, time)]);
  if (gather === 'all' && !assess(context, order, arrived, []).isLossless) await allResponses;
  // A copy, because late responses still arrive.
  const seen = [...arrived];

  // The first assessment chooses the source. The logs that are not known to fit are then compared with that source.
  // If the primary's position has just gone backwards (`rewinds.isUnrecorded`), the recorded comparisons are about its earlier log. Then
  // every replica with data counts as diverged.
  const hasDiverged = (node: number): boolean => (rewinds.isUnrecorded || replicas.mayHaveDiverged(node)) && !seen[node]?.isEmpty;
  const knownDiverged = servers.except(leadership.roles.primary).filter(hasDiverged);
  const first = assess(context, order, seen, knownDiverged);
  const newlyDiverged = await findDiverged(context, order, first);
  const assessment = assess(context, order, seen, [...knownDiverged, ...newlyDiverged]);
  if (assessment.isLossless) return assessment;
  if (force) return { ...assessment, source: await chooseSourceOfForcedPromotion(context, order, assessment) };
  throw notLosslessError(context, order, assessment);
}

/**
 * Returns the nodes whose logs differ from that of the source at the same positions. That happens if a primary lost the end of its log
 * and went on while they were away, so it is possible only if one of the two is not known to fit the primary. No log is compared if the
 * promotion is already known not to be lossless.
 */
async function findDiverged(
  context: GatewayContext,
  order: SurveyOrder,
  { observations, source, isLossless }: Assessment,
): Promise<number[]> {
  const { servers, replicas, leadership } = context;
  const { primary } = leadership.roles;
  const fits = (node: number): boolean => node === primary || replicas.mayFollow(node);
  const isReplicaWithPosition = (node: number): boolean =>
    node !== primary && (observations[node]?.received ?? UNKNOWN_POSITION) !== UNKNOWN_POSITION;
  const mayDiffer = (node: number): boolean => isReplicaWithPosition(node) && !(fits(node) && fits(source));
  const doubtful = isLossless ? servers.except(source).filter(mayDiffer) : [];
  const relations = await Promise.all(doubtful.map((node) => compare(context, order, node, source)));
  return doubtful.filter((_, index) => relations[index] === 'ahead');
}

/**
 * The assessment chooses the source by position, so it passes over a node whose position is unknown. That node may still have the longest
 * log, which a forced promotion should keep. So each such node is compared with the source, and replaces it if it has more.
 */
async function chooseSourceOfForcedPromotion(context: GatewayContext, order: SurveyOrder, assessment: Assessment): Promise<number> {
  const { observations, diverged } = assessment;
  const { primary } = context.leadership.roles;
  let { source } = assessment;
  const isReplaceable = order.gather !== 'none' && source !== primary && !diverged.includes(source);
  if (!isReplaceable) return source;
  for (const [node, seen] of observations.entries()) {
    if (seen === null || seen.received !== UNKNOWN_POSITION) continue;
    // As in the assessment, neither the primary nor a diverged replica competes for the longest log.
    if ([source, primary, ...diverged].includes(node)) continue;
    const relation = await compare(context, order, node, source);
    // If the logs cannot be compared, the newest write of kvctl (`head`) decides, and the candidate wins among equals.
    const headDifference = seen.head - (observations[source]?.head ?? 0);
    const hasNewerWrite = headDifference > 0 || (headDifference === 0 && node === order.candidate);
    if (relation === 'ahead' || (relation === 'unknown' && hasNewerWrite)) source = node;
  }
  return source;
}

async function compare({ engine, time }: GatewayContext, { timeoutMs }: SurveyOrder, node: number, other: number): Promise<LogRelation> {
  if (engine.control === null) return 'unknown';
  return (await tryWithin(callTimeoutMs(timeoutMs), engine.control.compareLog(node, other), time)) ?? 'unknown';
}

/** Returns the timeout of one call of a server: the available time, within a lower and an upper limit. */
function callTimeoutMs(availableMs: Ms): Ms {
  return Math.max(POLL_TIMEOUT_MS, Math.min(availableMs, NODE_STATUS_TIMEOUT_MS));
}
