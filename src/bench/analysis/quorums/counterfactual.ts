/**
 * Computes from the trace of one run what other write quorums would have cost. The trace has the acks of all followers, also of those
 * that a write did not wait for, so the time of the k-th ack is known for every k.
 *
 * All times are measured at the leader, from the admission of a write until it could be answered; the way to the client is not included.
 */

import { responseTime, type WriteTrace } from '../../../cluster/model/write-trace.ts';
import { mean } from '../../stats/statistics.ts';
import type { Counterfactual } from '../schemas/result-schema.ts';

export function counterfactual(
  measuredQuorum: number,
  trace: readonly WriteTrace[],
  followers: number,
  loop: 'closed' | 'open',
): Counterfactual {
  return {
    measured_quorum: measuredQuorum,
    // An open loop sends its writes at fixed times, whatever the quorum is. In a closed loop, clients wait for their responses, so another
    // quorum would have shifted the later writes.
    accuracy: loop === 'open' ? 'exact' : 'approximate',
    costs: Array.from({ length: followers + 1 }, (_, quorum) => costOf(trace, quorum)),
  };
}

function costOf(trace: readonly WriteTrace[], quorum: number): Counterfactual['costs'][number] {
  const answered = trace.map((write) => responseTime(write, quorum)).filter(Number.isFinite);
  return {
    quorum,
    answered: answered.length,
    unanswered: trace.length - answered.length,
    mean_ms: answered.length === 0 ? null : mean(answered),
  };
}
