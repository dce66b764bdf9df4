/** Cores that are broken where a node takes over by itself, one mistake each (see mutants.ts). */

import { Prng } from '../../../src/lib/prng.ts';
import { Candidate } from '../../../src/store/core/candidate.ts';
import { Election } from '../../../src/store/core/election.ts';
import { Leader } from '../../../src/store/core/leader.ts';
import type { Link } from '../../../src/store/core/link.ts';
import { ClusterQuorum } from '../../../src/store/core/quorum.ts';
import { type Mutant, mutant } from './mutants.ts';

export const FAILOVER_MUTANTS: readonly Mutant[] = [
  mutant('a node takes over although the others hear the leader', Election.prototype, 'preVoteResult', (right, isLate) => {
    const outlook = right(isLate) as ReturnType<Election['preVoteResult']>;
    return outlook.t !== 'go' && outlook.obstacle.t === 'leader-heard' ? { t: 'go' } : outlook;
  }),
  mutant('a node takes over with fewer nodes than the smallest quorum asks for', Candidate.prototype, 'promote', (right, wish, ...rest) =>
    right(wish.reason === 'failover' ? { ...wish, isForced: true } : wish, ...rest),
  ),
  mutant('a leader without responses does not report it', Leader.prototype, 'replicate', function (right, ...args) {
    // Its followers would have to answer for it to know.
    for (const link of this.links) link.lastContactAt = Number.POSITIVE_INFINITY;
    return right(...args);
  }),
  mutant(
    'a leader that shuts down waits until every follower has everything',
    Leader.prototype,
    'transferLeadership',
    function (right, isLate) {
      const isBehind = this.links.some(({ isUp, watermark }: Link) => isUp && watermark.seq < this.head.seq);
      return !isBehind && right(isLate);
    },
  ),
  mutant('a raised quorum covers the writes from before', ClusterQuorum.prototype, 'recordEarlier', () => undefined),
  mutant('all nodes that miss their leader look around at the same moment', Prng.prototype, 'fork', (right, name: string) => {
    const stream = right(name) as Prng;
    return name.startsWith('failover of') ? Object.assign(stream, { next: () => 0 }) : stream;
  }),
];
