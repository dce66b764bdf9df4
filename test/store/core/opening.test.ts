import { expect, test } from 'vitest';
import { LIMITS } from '../../../src/cluster/simulation/stepped-cluster.ts';
import { Election } from '../../../src/store/core/election.ts';
import { Follower } from '../../../src/store/core/follower.ts';
import type { PeerRequest } from '../../../src/store/core/message.ts';
import { EMPTY_POSITION, type HardState, type OpenedEpoch, type OpenedEpochs } from '../../../src/store/core/record.ts';
import { electionOptionsFor } from '../../../src/store/core/responders.ts';
import { extendHistory, fateOf } from '../../../src/store/core/rollback.ts';
import { ZERO } from '../../../src/store/core/version.ts';
import { idleHost, MEMBERS, PROMISE, positionOf } from './replicas.ts';

const HARD: HardState = { ...PROMISE, nodeId: 'n1', incarnation: 'n1-now' };

/** A leader that restarts, with the requests that it has sent. */
class Restart {
  now = 0;
  readonly sent: { readonly to: string; readonly message: PeerRequest }[] = [];
  readonly follower: Follower;
  readonly opening: Election;

  constructor() {
    const host = idleHost({
      now: () => this.now,
      saveHard: (_state, then) => then(),
      send: (to, message) => this.sent.push({ to, message }) - 1,
    });
    const head = { epoch: 1, seq: 5 };
    const history = [{ epoch: 1, leader: 'n1', seq: 0, completeTo: ZERO, isForced: false }];
    const position = { ...EMPTY_POSITION, watermark: head, cursor: head, movedInEpoch: 1, kMin: 2, history };
    const self = { nodeId: 'n1', incarnation: 'n1-now', start: 1 };
    this.follower = new Follower(self, MEMBERS, { hard: HARD, position, head }, host);
    const config = { ...self, newLineage: 'other', quorum: 1, limits: LIMITS };
    this.opening = new Election({ config, options: electionOptionsFor('start'), follower: this.follower, host, onWon: () => {} });
    this.opening.turn(0);
  }

  /** The node answers its newest request. */
  answers(node: string, promisedEpoch: number, promisedTo: string, request = this.newest(node)): void {
    const watermark = { epoch: 1, seq: 5 };
    this.opening.onResponse(request, positionOf(node, { promisedEpoch, promisedTo, watermark, kMin: 3 }), this.now);
  }

  /** The node has promised the epoch, and answers that it has no newer rows. */
  handsOver(node: string): void {
    const head = { epoch: 1, seq: 5 };
    this.opening.turn(this.now);
    this.opening.onResponse(
      this.newest(node),
      { t: 'rows', page: { since: head, coversTo: head, head }, rows: [], start: positionOf(node, {}).start },
      this.now,
    );
    this.opening.turn(this.now);
  }

  newest(node: string): number {
    return this.sent.findLastIndex((each) => each.to === node);
  }

  /** Returns the epoch that the node promises to itself, if it does now. */
  promise(): number | null {
    this.opening.turn(this.now);
    if (this.opening.phase === 'looking') return null;
    this.opening.turn(this.now);
    return this.follower.hard?.promisedEpoch ?? null;
  }
}

test('a restarted leader needs the promise of a majority, and takes over the smallest k_min', () => {
  const restart = new Restart();
  restart.answers('n2', 1, 'n1');
  expect(restart.promise()).toBe(2);
  expect(restart.opening.voteResult()).toMatchObject({ t: 'wait', obstacle: { t: 'minority', assessment: { responders: ['n1'] } } });
  restart.answers('n2', 2, 'n1');
  restart.handsOver('n2');
  expect(restart.opening.voteResult()).toMatchObject({ t: 'won', won: { kMin: 2, completeTo: { epoch: 1, seq: 5 }, isForced: false } });
});

test('a refusal that comes after the epoch was won changes nothing', () => {
  const restart = new Restart();
  restart.answers('n2', 1, 'n1');
  expect(restart.promise()).toBe(2);
  restart.answers('n2', 2, 'n1');
  restart.handsOver('n2');
  expect(restart.opening.phase).toBe('storing');
  restart.opening.onResponse(restart.newest('n3'), { t: 'refused', code: 'stale_epoch', epoch: 5, message: '' }, restart.now);
  expect([restart.opening.phase, restart.opening.epoch]).toEqual(['storing', 2]);
});

test('rows above the watermark of a former leader do not raise it, because gathered rows have gaps', () => {
  const { position } = new Restart().follower;
  const host = idleHost();
  const self = { nodeId: 'n1', incarnation: 'n1-now', start: 2 };
  const stored = { hard: HARD, position, head: { epoch: 1, seq: 9 } };
  expect(new Follower(self, MEMBERS, stored, host).nodePosition()).toMatchObject({ watermark: position.watermark, ledEpoch: 1 });
});

test('a promise for an epoch that was given up does not count for the next one', () => {
  const restart = new Restart();
  restart.answers('n2', 1, 'n1');
  expect(restart.promise()).toBe(2);
  const fenceOfN2 = restart.newest('n2');
  // n3 answers late and has promised a newer epoch to another node, so n1 looks again and asks for a still newer one.
  restart.answers('n3', 5, 'n3', restart.newest('n3'));
  restart.now = 1000;
  restart.opening.turn(restart.now);
  expect(restart.sent.at(-1)).toMatchObject({ to: 'n3', message: { t: 'vote', epoch: 2 } });
  restart.opening.onResponse(restart.newest('n3'), { t: 'refused', code: 'stale_epoch', epoch: 5, message: '' }, restart.now);
  restart.now = 2000;
  restart.opening.turn(restart.now);
  restart.answers('n3', 5, 'n3');
  expect(restart.promise()).toBe(6);
  // n2 answers the request for epoch 2 only now.
  restart.answers('n2', 2, 'n1', fenceOfN2);
  expect(restart.opening.voteResult()).toMatchObject({ t: 'wait', obstacle: { t: 'minority', assessment: { responders: ['n1'] } } });
  restart.now = 3000;
  restart.opening.turn(restart.now);
  expect(restart.sent.findLast(({ to }) => to === 'n2')).toMatchObject({ to: 'n2', message: { t: 'vote', epoch: 6 } });
  restart.answers('n2', 6, 'n1');
  restart.handsOver('n2');
  expect(restart.opening.voteResult()).toMatchObject({ t: 'won', won: { kMin: 2 } });
});

test('a leader that lost its newest epoch to another does not lead again', () => {
  const restart = new Restart();
  const newer = positionOf('n2', { promisedEpoch: 4, promisedTo: 'n2', ledEpoch: 4, watermark: { epoch: 4, seq: 9 } });
  restart.opening.onResponse(restart.newest('n2'), newer, 0);
  restart.answers('n3', 1, 'n1');
  expect(restart.promise()).toBe(null);
  expect(restart.opening.obstacle).toMatchObject({ t: 'behind', assessment: { leader: 'n2', newestEpoch: 4 } });
  // The leader of that epoch will call this node.
  expect(restart.opening.isOvertaken).toBe(true);
});

test('a node remembers the newest 64 openings, and whether one that it forgot was forced', () => {
  const openings = Array.from({ length: 70 }, (_, i): OpenedEpoch => {
    return { epoch: i + 1, leader: 'n1', seq: i, completeTo: { epoch: i, seq: i }, isForced: i === 3 };
  });
  const history = openings.reduce(extendHistory, [] as OpenedEpochs);
  expect(history.map(({ epoch }) => epoch)).toEqual(Array.from({ length: 64 }, (_, i) => i + 7));
  expect(history.flatMap(({ epoch, isForced }) => (isForced ? [epoch] : []))).toEqual([7]);
});

test('a write of an earlier epoch is kept up to what its next leader had completely, and void above what that had gathered', () => {
  const history = [{ epoch: 4, leader: 'n2', seq: 7, completeTo: { epoch: 2, seq: 5 }, isForced: false }];
  expect([5, 6, 7, 8].map((seq) => fateOf({ epoch: 2, seq }, 4, history))).toEqual(['kept', 'doubtful', 'doubtful', 'void']);
  // Epoch 1 is older than the history, and epoch 3 is not part of it.
  expect([1, 3, 4].map((epoch) => fateOf({ epoch, seq: 9 }, 4, history))).toEqual(['kept', 'void', 'kept']);
});
