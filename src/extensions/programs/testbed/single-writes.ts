/**
 * Writes to the user's own program with a single client, and reads each write at all followers after its acknowledgement. Several ways of
 * sending give similar latencies under load, and these writes tell them apart (analysis/infer-fan-out.ts).
 */

import type { SingleWrites } from '../analysis/infer-fan-out.ts';
import { Api, shows } from '../labs/api/client.ts';
import type { Lab } from '../labs/lab.ts';
import { freshPrefix, LabWriter } from './writes.ts';

export const SINGLE_WRITES = 12;
/** No further write begins after this time. */
const MAX_MS = 20_000;

/** Throws if it is interrupted. */
export async function writeSingly(
  lab: Pick<Lab, 'servers'> & Partial<Pick<Lab, 'whyUnreadable'>>,
  quorum: number,
  signal: AbortSignal,
): Promise<SingleWrites> {
  const { followers } = lab.servers;
  const writer = new LabWriter(lab, signal);
  const api = new Api(lab.servers, signal);
  const prefix = freshPrefix();
  const endMs = performance.now() + MAX_MS;
  const writes: SingleWrites['writes'][number][] = [];
  while (writes.length < SINGLE_WRITES && performance.now() < endMs) {
    const key = `${prefix}single${writes.length}`;
    const { ok, sentMs, answeredMs } = await writer.write({ key, value: key });
    const readings = await Promise.all(followers.map((node) => api.read(node, key)));
    const areRead = lab.whyUnreadable == null && readings.every(({ outcome }) => outcome === 'value' || outcome === 'absent');
    const holders = readings.filter((reading) => shows(reading, key)).map(({ node }) => node);
    writes.push({ ok, latency_ms: answeredMs - sentMs, stored_on: areRead ? holders : null });
  }
  return { quorum, writes };
}
