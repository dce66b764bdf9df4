import type { Ms } from '../../../lib/units.ts';
import type { Sample } from '../../../store/client/sample.ts';
import type { Mark } from '../schemas/result-schema.ts';

/** Returns the requests of a load that began at `beganMs`, each with the quorum that the last action before it had set. */
export function withQuorumsInForce(samples: readonly Sample[], beganMs: Ms, marks: readonly Mark[]): readonly Sample[] {
  // Earlier marks are outdated, because the setting of a row has no mark.
  const changes = marks.filter(({ quorum, at_ms: atMs }) => quorum !== undefined && atMs >= beganMs);
  if (changes.length === 0) return samples;
  return samples.map((sample) => {
    const quorum = sample.phase === 'load' ? changes.findLast(({ at_ms: atMs }) => atMs <= beganMs + sample.startMs)?.quorum : undefined;
    return quorum === undefined ? sample : { ...sample, quorum };
  });
}
