/**
 * Finds reasons to doubt that a promotion keeps all writes. An assessment (assessment.ts) assumes that equal positions in the log mean
 * equal data. A data setting can break that. This file only reads.
 */

import type { Doubt } from '../../../../store/api/api.ts';
import { hasApplied } from '../engine.ts';
import { tryWithin } from '../try-within.ts';
import type { Assessment } from './assessment.ts';
import type { GatewayContext } from './context.ts';
import { NODE_STATUS_TIMEOUT_MS, type Observation } from './servers.ts';

/** Looks at the replicas whose data the new primary would have: the candidate, and the source from which it catches up. */
export async function findDoubts(context: GatewayContext, candidate: number, { source, observations }: Assessment): Promise<Doubt[]> {
  const { engine, leadership, readings, servers, time } = context;
  const doubts: Doubt[] = [];
  for (const node of new Set([candidate, source])) {
    // These settings concern only replicas, and an engine without `readDataSettings` has none.
    if (node === leadership.roles.primary || engine.readDataSettings === undefined) continue;
    const { incarnation } = observations[node] as Observation;
    // The gateway reads the settings in the background, too, but that reading may be a second old.
    const present = await tryWithin(NODE_STATUS_TIMEOUT_MS, engine.readDataSettings(node), time);
    // A setting that was reset meanwhile still counts, because the data may have changed under it.
    const setting = present?.[0] ?? readings.earlierDataSetting(node, incarnation);
    if (setting !== undefined) doubts.push({ node: servers.idOf(node), setting: setting.name });
  }
  return doubts;
}

/**
 * Returns a node with a write of kvctl that the candidate lacks, although it has applied that part of the log; null if none is seen.
 *
 * An observation does not read the position and the newest write at the same instant, so a write that arrives meanwhile could look skipped.
 * Four values are therefore read one after the other, each from its own observation: the other node's newest write, the other node's
 * position, the candidate's position, and the candidate's newest write.
 */
export async function findHolderOfSkippedWrite(
  { servers }: GatewayContext,
  candidate: number,
  { observations }: Assessment,
): Promise<number | null> {
  const observe = (node: number): Promise<Observation | null> => servers.tryObserve(node, NODE_STATUS_TIMEOUT_MS);
  const ofCandidate = observations[candidate] as Observation;
  for (const [other, ofOther] of observations.entries()) {
    if (!ofOther?.isComplete || ofOther.head <= ofCandidate.head) continue;
    // The other node has a newer write of kvctl. If the candidate has applied the log up to there and still lacks it, it was skipped.
    const otherForPosition = await observe(other);
    const candidateForPosition = await observe(candidate);
    if (otherForPosition === null || candidateForPosition === null || !hasApplied(candidateForPosition, otherForPosition)) continue;
    const candidateForHead = await observe(candidate);
    if (candidateForHead !== null && candidateForHead.head < ofOther.head) return other;
  }
  return null;
}
