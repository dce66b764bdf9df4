/** Finds the failed writes whose absence makes a mean latency too low. */
import { latencyOf, type Sample } from '../../../store/client/sample.ts';
import { mean } from '../../stats/statistics.ts';

/**
 * Returns the failed writes that waited longer than the successful ones did on average; all failed writes if none succeeded. The error
 * code does not identify them: `quorum_not_met` also comes at once, if too few followers are up.
 */
export function longFailures(writes: readonly Sample[]): Sample[] {
  const latencies = writes.filter(({ ok }) => ok).map(latencyOf);
  const meanMs = latencies.length === 0 ? -Infinity : mean(latencies);
  return writes.filter((write) => !write.ok && latencyOf(write) > meanMs);
}
