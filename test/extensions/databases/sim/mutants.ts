/** Gateways with one mistake each in a rule of safety, and a seed that shows it. */

import { Leadership } from '../../../../src/extensions/databases/engines/gateway/leadership.ts';
import { EarlierQuorums } from '../../../../src/extensions/databases/engines/gateway/quorum.ts';
import { RefillWatch } from '../../../../src/extensions/databases/engines/gateway/refill-watch.ts';
import { Replicas } from '../../../../src/extensions/databases/engines/gateway/replicas.ts';
import { RewindWatch } from '../../../../src/extensions/databases/engines/gateway/rewind-watch.ts';
import { Servers } from '../../../../src/extensions/databases/engines/gateway/servers.ts';
import { TermStore } from '../../../../src/extensions/databases/engines/gateway/term-store.ts';
import { type Mutant, mutant } from '../../../sim/checks/mutants.ts';

export const GATEWAY_MUTANTS: readonly (Mutant & { readonly seed: number })[] = [
  { seed: 60, ...mutant('the quorum is not stored', TermStore.prototype, 'save', (right, { quorum, ...term }) => right(term)) },
  { seed: 7, ...mutant('a failed save is not undone', TermStore.prototype, 'restore', () => undefined) },
  {
    seed: 901,
    ...mutant(
      'only an open primary gives way to an election',
      Leadership.prototype,
      'elected',
      (right, seen, ...others) => seen.name === 'open' && right(seen, ...others),
    ),
  },
  { seed: 13, ...mutant('a stuck replica seems to catch up', Servers.prototype, 'whyReplicaIsStuck', async () => null) },
  {
    seed: 281,
    ...mutant(
      'the advice purges an excluded replica',
      Replicas.prototype,
      'whyExcluded',
      (right, node, ...others) =>
        right(node, ...others) && { finding: '', next: [[{ kind: 'purge', nodes: [`n${node + 1}`], isForced: false }]] },
    ),
  },
  { seed: 328, ...mutant('a primary may go backwards', RewindWatch.prototype, 'sawPrimary', () => undefined) },
  { seed: 515, ...mutant('a replica counts as soon as it has restarted', RefillWatch.prototype, 'isComplete', () => true) },
  {
    seed: 127,
    ...mutant('a raised quorum protects earlier writes', EarlierQuorums.prototype, 'recordRaise', (right, _, quorum) => right(0, quorum)),
  },
  { seed: 32, ...mutant('a lower quorum is not recorded', EarlierQuorums.prototype, 'willUse', () => undefined) },
  {
    seed: 47,
    ...mutant('a promotion may miss one node more', EarlierQuorums.prototype, 'kMinAfter', (right, position) => right(position) + 1),
  },
  { seed: 14, ...mutant('a primary opens although a replica is ahead', Replicas.prototype, 'isPrimaryOutdated', () => false) },
  { seed: 23, ...mutant('comparisons outlast a restart', Replicas.prototype, 'invalidateComparison', () => undefined) },
  { seed: 168, ...mutant('replicas stay connected to the old primary', Leadership.prototype, 'linkGeneration', () => 0) },
  {
    seed: 226,
    ...mutant('all replicas receive the log of a diverged candidate', Leadership.prototype, 'advancePromotion', (right, step) =>
      right('receivers' in step ? { ...step, receivers: [0, 1, 2, 3] } : step),
    ),
  },
  { seed: 53, ...mutant('a failed promotion leaves the primary closed', Leadership.prototype, 'abortPromotion', () => undefined) },
  {
    seed: 72,
    ...mutant(
      'a change of the quorum that was displaced reports success',
      Leadership.prototype,
      'commitQuorum',
      (right, change) => right(change) || true,
    ),
  },
];
