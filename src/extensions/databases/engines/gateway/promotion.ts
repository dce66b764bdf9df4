/** Serves a request for a promotion: claims the leadership, gets the verdict (verdict.ts), takes over (takeover.ts), and reports. */

import { until } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { PromoteRequest, PromoteResponse } from '../../../../store/api/api.ts';
import { catchUpLimitMs } from '../../../../traits/database-settings.ts';
import { EPOCH_SIZE } from '../engine.ts';
import { tryWithin } from '../try-within.ts';
import type { Assessment } from './assessment.ts';
import type { GatewayContext } from './context.ts';
import type { Opening } from './opening.ts';
import { changeQuorum } from './quorum-change.ts';
import { requireQuorumInRange } from './refusals.ts';
import { whileReleased } from './release.ts';
import { NODE_STATUS_TIMEOUT_MS, type Observation } from './servers.ts';
import { Takeover, type TakeoverOrder } from './takeover.ts';
import { judgePromotion, type PromotionVerdict, whyCannotCatchUp } from './verdict.ts';

/** How long a promotion may take by default. */
const PROMOTE_MS: Ms = 30_000;
/** How long after its deadline a promotion waits for the new primary to open, or for the old one to open again. */
const OPEN_MS: Ms = 2_000;
/** How long a promotion waits at most for the other nodes to follow. Redis reconnects to its primary once a second. */
const FOLLOW_MS: Ms = 3_000;
const POLL_MS: Ms = 5;

interface PromotionOutcome {
  readonly verdict: PromotionVerdict;
  readonly assessment: Assessment;
  /** How many of kvctl's writes the candidate has received from the source; null if it has received some, and their number is unknown. */
  readonly recovered: number | null;
  /** The nodes that do not replicate from the new primary. */
  readonly missing: readonly number[];
}

/** Throws `not_lossless` if acknowledged writes could be lost and `force` is not set. */
export async function promote(
  context: GatewayContext,
  opening: Opening,
  candidate: number,
  request: PromoteRequest,
): Promise<PromoteResponse> {
  const { leadership, servers, engine, time } = context;
  const {
    dry_run: isDryRun = false,
    force = false,
    gather = 'all',
    timeout_ms: timeoutMs = PROMOTE_MS,
    quorum = leadership.quorum,
  } = request;
  requireQuorumInRange(context, quorum);
  engine.requireClusterQuorum?.(quorum);
  const claim = { kind: 'promotion' } as const;
  if (isDryRun) {
    // A dry run changes nothing, so it claims nothing.
    if (leadership.change?.kind === 'promotion') throw anotherPromotionError();
  } else {
    const isClaimed = leadership.claim(claim);
    if (!isClaimed) throw anotherPromotionError();
  }
  try {
    const verdict = await judgePromotion(context, { candidate, force, gather, timeoutMs });
    const order = { candidate, force, gather, timeoutMs, quorum, deadline: time.now() + timeoutMs };
    // Promoting the present primary only sets the quorum. An incomplete primary gets here only with `gather: 'none'`, which gives up the
    // writes that it has lost. It needs a full takeover to lead again.
    const isAlreadyPrimary = candidate === leadership.roles.primary && !verdict.incomplete.includes(candidate);
    const unchanged = { verdict, assessment: verdict, recovered: 0, missing: verdict.unreachable };
    if (isDryRun) {
      const obstacle = await whyCannotCatchUp(context, candidate, verdict);
      if (obstacle === null) return toResponse(context, order, unchanged, true);
      const detail = { missing: servers.idsOf(verdict.unreachable) };
      throw new KvctlError('not_open', `${servers.idOf(candidate)} would not be promoted, because ${obstacle}`, detail);
    }
    // If `kvctl exec --hold` keeps the replicas from applying the log, they may apply it during the promotion.
    return await whileReleased(context, { reason: 'promotion', skipsDelays: false }, async () => {
      const outcome = isAlreadyPrimary ? unchanged : await replacePrimary(context, opening, order, verdict);
      // Once the claim is released, another promotion may change the epoch while this one waits for the followers. So the epoch of the
      // response is read now.
      const { epoch } = leadership.roles;
      leadership.release(claim);
      // A change of the quorum makes its own claim, so it can begin only now.
      if (isAlreadyPrimary) await changeQuorum(context, quorum);
      const others = servers.except(candidate).filter((node) => !outcome.missing.includes(node));
      const notFollowing = await awaitFollowers(context, others);
      const missing = [...outcome.missing, ...notFollowing];
      return { ...toResponse(context, order, { ...outcome, missing }, false), epoch };
    });
  } finally {
    leadership.release(claim);
  }
}

function anotherPromotionError(): KvctlError {
  return new KvctlError('not_open', {
    finding: 'expected one promotion at a time, but another one is under way',
    next: [[{ kind: 'status' }]],
  });
}

async function replacePrimary(
  context: GatewayContext,
  opening: Opening,
  order: TakeoverOrder,
  verdict: PromotionVerdict,
): Promise<PromotionOutcome> {
  const { leadership, servers, replicas, engine, time } = context;
  const { candidate, deadline } = order;
  const { assessment, candidate: atCommit } = await new Takeover(context, order).run(verdict).catch(async (error) => {
    leadership.abortPromotion();
    await tryWithin(OPEN_MS, opening.advance(), time);
    throw error;
  });
  await tryWithin(Math.max(0, deadline - time.now()) + OPEN_MS, opening.advance(), time);
  if (leadership.phase.name !== 'open') {
    const finding = `${servers.idOf(candidate)} was promoted, but takes no writes yet: the promotion goes on`;
    throw new KvctlError('not_open', { finding, next: [[{ kind: 'status' }]] }, { goes_on: true });
  }
  // `atCommit` was observed before the candidate began to lead. PostgreSQL applies the rest of its received log during the promotion, so it
  // is observed again to count those writes, too.
  const promoted = engine.appliesLogOnPromotion ? await servers.tryObserve(candidate, NODE_STATUS_TIMEOUT_MS) : null;
  const recovered = countRecovered(assessment, candidate, promoted ?? atCommit);
  const missing = [...new Set([...assessment.unreachable, ...replicas.needingCopy])];
  return { verdict, assessment, recovered, missing };
}

/** Writes that the candidate had received before the promotion do not count, even if it applies them only now. */
function countRecovered({ source, observations }: Assessment, candidate: number, after: Observation): number | null {
  const before = observations[candidate];
  if (before == null || source === candidate) return 0;
  // `head` is the version of kvctl's newest write. Its remainder is the number of that write, without the epoch.
  const applied = Math.max(0, (after.head % EPOCH_SIZE) - (before.head % EPOCH_SIZE));
  // `head` counts only what is applied, so it does not show where the candidate's own log had ended.
  if (applied === 0 || before.received <= before.position) return applied;
  return (observations[source]?.received ?? 0) > before.received ? null : 0;
}

/** Returns the nodes that do not follow the primary in time. */
async function awaitFollowers(context: GatewayContext, nodes: number[]): Promise<number[]> {
  const { leadership, replicas, servers, network, readings, config, time } = context;
  const { roles, linkGeneration } = leadership;
  // A standby changes to the new primary only when it has applied the log of the old one.
  const delayMs = Math.max(0, ...nodes.map((node) => network.delayOf(node, roles.primary)));
  const withinMs = catchUpLimitMs(FOLLOW_MS, { delayMs, replayMs: readings.replayDelayMs(config.settings) });
  const follows = async (node: number): Promise<boolean> => {
    const seen = replicas.isStreaming(node, linkGeneration) ? await servers.tryObserve(node) : null;
    return seen?.isComplete === true && seen.isStreaming;
  };
  const polling = { withinMs, everyMs: POLL_MS, slowingToMs: 4 * POLL_MS, time };
  const results = await Promise.all(nodes.map((node) => until(() => follows(node), polling)));
  return nodes.filter((_, index) => results[index] === null);
}

function toResponse(
  { servers, leadership, replicas, engine }: GatewayContext,
  order: TakeoverOrder,
  outcome: PromotionOutcome,
  isDryRun: boolean,
): PromoteResponse {
  const { verdict, assessment, missing, recovered } = outcome;
  const compared = servers.idsOf(servers.all.filter((node) => assessment.observations[node]?.isComplete));
  const response: PromoteResponse = {
    node: servers.idOf(order.candidate),
    dry_run: isDryRun,
    epoch: leadership.roles.epoch,
    responders: servers.idsOf(servers.all.filter((node) => !missing.includes(node))),
    missing: servers.idsOf(missing),
    lossless_for_quorum: assessment.minSafeQuorum,
    // The smallest quorum of a write that some node may lack: an earlier write, or one under the new quorum.
    k_min: Math.min(assessment.kMin, order.quorum),
    // A candidate with a skipped write lacks a write that no log will give it, so it too is promoted only by force.
    forced: !assessment.isLossless || verdict.hasSkippedWrite,
    recovered,
    write_quorum: order.quorum,
  };
  if (recovered !== 0) response.recovered_from = [servers.idOf(assessment.source)];
  if (!isDryRun && !engine.rollsBack) response.needs_copy = servers.idsOf(replicas.needingCopy);
  if (engine.control !== null) response.log = { source: servers.idOf(assessment.source), compared };
  if (verdict.doubts.length > 0) response.doubts = [...verdict.doubts];
  return response;
}
