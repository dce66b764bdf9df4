/** Cores that are broken where the environment and the operator set quorum and addresses, one mistake each (see mutants.ts). */
import { Confirmations } from '../../../src/store/core/confirmations.ts';
import { Election } from '../../../src/store/core/election.ts';
import { Follower } from '../../../src/store/core/follower.ts';
import { ClusterQuorum } from '../../../src/store/core/quorum.ts';
import { Replica } from '../../../src/store/core/replica.ts';
import { effects, type Mutant, mutant } from './mutants.ts';

export const SETTINGS_MUTANTS: readonly Mutant[] = [
  mutant('a new epoch takes the quorum of the environment', Election.prototype, 'assessment', (right) => ({ ...right(), quorum: null })),
  mutant('a node keeps the addresses that it has stored', Follower.prototype, 'members', function (right) {
    return this.hard?.members ?? right();
  }),
  mutant('a leader without NODES waits for nodes that it does not name', Replica.prototype, 'waitingFor', function (right) {
    const text = right() as string | null;
    return this.leader === null || text === null ? text : text.replace(/missing: .*/, 'missing: ');
  }),
  mutant('a change of the quorum needs one node less than a majority', Confirmations.prototype, 'missingSince', (right, after) => {
    return Math.max(0, right(after) - 1);
  }),
  effects('a change that some nodes have stored is reported as refused for certain', (effect) =>
    effect.t === 'quorumReply' && !effect.result.ok
      ? { ...effect, result: { ...effect.result, detail: { ...effect.result.detail, may_apply_later: false } } }
      : effect,
  ),
  mutant('a write after a forced lower quorum reports no risk', ClusterQuorum.prototype, 'promised', function () {
    return this.inForce;
  }),
];
