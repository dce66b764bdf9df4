/**
 * What the warnings about delays beyond the quorum timeout share: the timeout's setting and value, the smallest fraction of timeouts that
 * is reported, and the wording.
 */

import { recordedDelays } from '../../../lib/delay-plan.ts';
import { quantileOf } from '../../../lib/distribution.ts';
import { list } from '../../../lib/text.ts';
import { type Ms, SECOND_MS } from '../../../lib/units.ts';
import { NUMBER_SETTINGS } from '../../../store/api/settings.ts';

export const QUORUM_TIMEOUT_SETTING = 'QUORUM_TIMEOUT_MS';

/** The smallest expected fraction of timeouts that is reported: 1 write in 10,000. */
export const MIN_TIMEOUT_SHARE = 0.0001;

/** @param changed the settings of the nodes that differ from their defaults */
export function quorumTimeoutMs(changed: Readonly<Record<string, string>>): Ms {
  return Number(changed[QUORUM_TIMEOUT_SETTING] ?? NUMBER_SETTINGS.QUORUM_TIMEOUT_MS.default);
}

/** Returns the longest of these delays plus the present timeout, in whole seconds. */
export function sufficientTimeoutMs(recorded: string, presentMs: Ms): Ms {
  const { all, perNode } = recordedDelays(recorded);
  const longest = [...(all === null ? [] : [all]), ...perNode.values()].map((delay) => quantileOf(delay, 1 - MIN_TIMEOUT_SHARE));
  const wantedMs = Math.ceil((Math.max(presentMs, ...longest) + presentMs) / SECOND_MS) * SECOND_MS;
  return Math.min(wantedMs, NUMBER_SETTINGS.QUORUM_TIMEOUT_MS.max);
}

/** @param delays each in the notation of `--delay` */
export function describeLongDelay(delays: readonly string[], timeoutMs: Ms): string {
  const areConstant = delays.every((delay) => Number.isFinite(Number(delay)));
  return `a delay of ${list(delays, 'or')} ms ${areConstant ? 'exceeds' : 'can exceed'} the quorum timeout of ${timeoutMs} ms`;
}
