/** Cores that are broken in a change of leader, one mistake each (see mutants.ts). */

import { Election, type VoteResult, type WonEpoch } from '../../../src/store/core/election.ts';
import { Follower } from '../../../src/store/core/follower.ts';
import { Leader } from '../../../src/store/core/leader.ts';
import type { Link } from '../../../src/store/core/link.ts';
import type { Effect, Input, NodePosition, PeerResponse } from '../../../src/store/core/message.ts';
import { Recovery } from '../../../src/store/core/recovery.ts';
import { Replica } from '../../../src/store/core/replica.ts';
import { Rollback, type SuspectPage } from '../../../src/store/core/rollback.ts';
import { ZERO } from '../../../src/store/core/version.ts';
import { Disk } from '../disk.ts';
import { effects, type Mutant, mutant, together } from './mutants.ts';

/** Changes what an opening was won with. */
function opened(name: string, change: (opened: WonEpoch) => WonEpoch): Mutant {
  return mutant(name, Election.prototype, 'voteResult', (right) => {
    const vote = right() as VoteResult;
    return vote.t === 'won' ? { t: 'won', won: change(vote.won) } : vote;
  });
}

/** Changes what a candidate hears. */
function heard(name: string, change: (answer: PeerResponse, replica: Replica) => PeerResponse): Mutant {
  return mutant(name, Replica.prototype, 'step', function (right, now, input: Input) {
    return right(now, input.t === 'answer' ? { ...input, message: change(input.message, this) } : input);
  });
}

const hasRows = new WeakSet<Election>();
const storing = new WeakSet<Replica>();
const boundaries = new WeakMap<Rollback, number>();

export const PROMOTION_MUTANTS: readonly Mutant[] = [
  mutant('one responder fewer is taken for enough', Follower.prototype, 'nodePosition', (right) => {
    const standing = right() as NodePosition;
    return { ...standing, kMin: standing.kMin === null ? null : standing.kMin + 1 };
  }),
  heard('the candidate takes its own data for everything', (answer) => (answer.t === 'rows' ? { ...answer, rows: [] } : answer)),
  mutant(
    'the best single node is taken instead of all together',
    Election.prototype,
    'onResponse',
    function (right, request, answer: PeerResponse, now) {
      const isLater = answer.t === 'rows' && hasRows.has(this);
      if (answer.t === 'rows' && answer.rows.length > 0) hasRows.add(this);
      right(request, isLater ? { ...answer, rows: [] } : answer, now);
    },
  ),
  mutant(
    'what comes while the candidate stores what it has is taken for stored',
    Replica.prototype,
    'step',
    function (right, now, input: Input) {
      if (input.t === 'persisted') storing.delete(this);
      const isLate = input.t === 'answer' && input.message.t === 'rows' && storing.has(this);
      const effects = right(now, isLate ? { ...input, message: { ...input.message, rows: [] } } : input) as Effect[];
      if (effects.some(({ t }) => t === 'persist')) storing.add(this);
      return effects;
    },
  ),
  together(
    'nodes of an older lineage are gathered from, with all that they hold',
    heard('', (answer, replica) => {
      if (answer.t !== 'position' || answer.isBlank) return answer;
      const own = replica.nodePosition().watermark.epoch;
      return answer.watermark.epoch < own ? { ...answer, watermark: { epoch: own, seq: 0 } } : answer;
    }),
    effects('', (effect) =>
      effect.t === 'send' && effect.message.t === 'rows' ? { ...effect, message: { ...effect.message, since: ZERO } } : effect,
    ),
  ),
  heard('candidates are compared by seq alone, whatever epoch they reached', (answer, replica) => {
    if (answer.t !== 'position' || answer.isBlank || answer.watermark.epoch === 0) return answer;
    return { ...answer, watermark: { ...answer.watermark, epoch: replica.nodePosition().watermark.epoch } };
  }),
  mutant('a promoted leader opens at once', Leader.prototype, 'nodesInEpoch', function (right) {
    return this.epoch === 1 ? right() : ['n1', ...this.links.map(({ node }: Link) => node)];
  }),
  heard('a blank node counts for a promotion', (answer, replica) => {
    if (answer.t !== 'position' || !answer.isBlank) return answer;
    const { hard } = replica.follower;
    return { ...answer, isBlank: false, promisedEpoch: hard?.promisedEpoch ?? 0, promisedTo: replica.nodeId };
  }),
  mutant(
    'a blank node takes any leader that calls it for the newest',
    Recovery.prototype,
    'onResponse',
    (right, request, answer: NodePosition) => right(request, { ...answer, promisedEpoch: Math.min(answer.promisedEpoch, 1) }),
  ),
  mutant('a node does not notice that a row was damaged', Disk.prototype, 'isDamaged', () => false),
  mutant('a node has no commit mark', Disk.prototype, 'syncMark', function () {
    this.markedChanges = 0;
  }),
  mutant('a restarted leader gathers nothing', Election.prototype, 'onResponse', function (right, request, answer: PeerResponse, now) {
    if (answer.t !== 'rows' || this.assessment.losslessForQuorum > 0) return right(request, answer, now);
    right(request, { ...answer, rows: [] }, now);
  }),
  mutant('a node that has restarted is taken for complete', Follower.prototype, 'nodePosition', (right) => ({
    ...right(),
    hasCaughtUp: true,
  })),
  effects('a rollback is silent', (effect) =>
    effect.t === 'persist' && effect.replacements !== undefined
      ? { ...effect, replacements: effect.replacements.map((each) => ({ ...each, mayLoseAcknowledged: false })) }
      : effect,
  ),
  opened('what was gathered is not remembered: the floor is the head', (won) => ({
    ...won,
    completeTo: { epoch: won.completeTo.epoch, seq: 2 ** 31 },
  })),
  opened('the smallest need is forgotten at the opening', (won) => ({ ...won, kMin: null })),
  mutant('nothing is rolled back', Rollback.prototype, 'nextSuspects', (right, ...args) => ({ ...right(...args), suspects: [] })),
  together(
    'what is above the boundary is rolled back, not what the lineage lacks',
    mutant('', Rollback.prototype, 'begin', function (right, message, position) {
      boundaries.set(this, message.history.at(-1)?.seq ?? 0);
      return right(message, position);
    }),
    mutant('', Rollback.prototype, 'nextSuspects', function (right, ...args) {
      const named = right(...args) as SuspectPage;
      return { ...named, suspects: named.suspects.filter(({ version }) => version.seq > (boundaries.get(this) ?? 0)) };
    }),
  ),
  mutant(
    'everything that was named is rolled back, whether the lineage has it or not',
    Rollback.prototype,
    'begin',
    (right, message, position) => right({ ...message, rows: new Map([...message.rows.keys()].map((key) => [key, null])) }, position),
  ),
  mutant(
    'who promised an epoch to the one who lost refuses the one who won it',
    Replica.prototype,
    'step',
    function (right, now, input: Input): Effect[] {
      const { hard } = (this as Replica).follower;
      const message = input.t === 'request' ? input.message : null;
      const isWinners = message?.t === 'replicate' && message.epoch === hard?.promisedEpoch && message.from !== hard.promisedTo;
      if (input.t !== 'request' || !isWinners || message?.lineage !== hard?.lineage) return right(now, input);
      const refusal = { t: 'refused', code: 'stale_epoch', epoch: hard?.promisedEpoch ?? 0, message: '' } as const;
      return [{ t: 'respond', id: input.id, message: refusal }];
    },
  ),
];
