/** A scenario can change the write quorum during a load. The events of the run say when it did. */
import type { Ms } from '../../../lib/units.ts';
import type { Sample } from '../../../store/client/sample.ts';
import type { RunEvent } from '../schemas/result-schema.ts';

/** Returns the requests of a load that began at `beganMs`, each with the quorum that the last action before it had set. */
export function withQuorumsInForce<Each extends Sample>(
  samples: readonly Each[],
  beganMs: Ms,
  events: readonly RunEvent[],
): readonly Each[] {
  // Events from before the load do not count, because a row sets its own quorum without an event.
  const changes = events.filter(({ quorum, at_ms: atMs }) => quorum !== undefined && atMs >= beganMs);
  if (changes.length === 0) return samples;
  return samples.map((sample) => {
    if (sample.phase !== 'load') return sample;
    const quorum = changes.findLast(({ at_ms: atMs }) => atMs <= beganMs + sample.startMs)?.quorum;
    return quorum === undefined ? sample : { ...sample, quorum };
  });
}
