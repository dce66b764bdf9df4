import { describe, expect, test } from 'vitest';
import type { VoteRequest } from '../../../src/store/core/message.ts';
import { EMPTY_POSITION } from '../../../src/store/core/record.ts';
import { heartbeat, MEMBERS, PROMISE, positionOf, startN2, take } from './replicas.ts';

const { start } = startN2().nodePosition();
const vote = (incarnation: string | null): VoteRequest => {
  return { t: 'vote', from: 'n1', lineage: 'ours', epoch: 1, incarnation, start, members: MEMBERS, peers: new Map(), isBootstrap: true };
};
const refusal = [{ t: 'respond', message: { t: 'refused', code: 'wrong_incarnation' } }];
const position = [{ t: 'respond', message: { t: 'position', promisedEpoch: 0, isBlank: true } }];

test.each([
  ['makes a member of the node that it means', vote('n2-now'), [{ t: 'saveHard', state: { promisedEpoch: 1, blank: false } }]],
  ['that comes late, to a disk that came later, is refused', vote('n2-before'), refusal],
  [
    'that was sent before the node started again is refused, for its disk may be an older copy',
    { ...vote('n2-now'), start: start - 1 },
    refusal,
  ],
  ['without a name gets no promise', vote(null), position],
  ['gets one, but that of a later epoch does not', { ...vote('n2-now'), isBootstrap: false }, position],
  [
    'nor that of a forced epoch, if it does not name the start',
    { ...vote(null), start: null, isBootstrap: false, refills: true },
    position,
  ],
])('the vote of a bootstrap %s', (_what, message, effects) => {
  expect(take(startN2(), 1, message)).toMatchObject(effects);
});

test('what a node knows of the others, by which their older copies are found out, is not taken back by a message that comes late', () => {
  const node = startN2({ hard: PROMISE });
  for (const changes of [16, 17, 16]) {
    const peers = new Map([['n3', { incarnation: 'n3-now', start: 1, changes }]]);
    for (const effect of take(node, changes, heartbeat({ start: 1, peers })))
      if (effect.t === 'persist') node.step(0, { t: 'persisted', token: effect.token, previous: new Map() });
  }
  expect(node.nodePosition().peers.get('n3')?.changes).toBe(17);
});

test('a leader that does not know the start of a node, whose data may be an older copy, is told it and promised nothing (failure 84)', () => {
  const node = startN2({ hard: PROMISE });
  const first = heartbeat({ from: 'n3', epoch: 2 });
  expect(take(node, 1, first)).toMatchObject([{ t: 'respond', message: { t: 'replicated', start: 1, isCounted: false } }]);
  expect(take(node, 2, { ...first, start: 1 })).toMatchObject([{ t: 'saveHard', state: { promisedEpoch: 2, promisedTo: 'n3' } }]);
});

test.each([
  ['a leader that knows this start of a node may raise its k_min', 1, 3, [3]],
  ['and lower it', 1, 0, [0]],
  ['what was on its way before this start changes nothing', 0, 3, []],
  ['nor does what comes from a leader that knows no start', null, 0, []],
])('%s', (_what, start, kMin, stored) => {
  const head = { epoch: 1, seq: 5 };
  const position = { ...EMPTY_POSITION, watermark: head, cursor: head, movedInEpoch: 1, kMin: 1 };
  const effects = take(startN2({ hard: PROMISE, position }), 1, heartbeat({ start, kMin, head, committedThrough: head }));
  expect(effects.flatMap((effect) => (effect.t === 'persist' ? [effect.position?.kMin] : []))).toEqual(stored);
});

describe('a leader of another lineage', () => {
  const stranger = heartbeat({ lineage: 'another' });

  test('does not keep a node from bringing its own to life', () => {
    const node = startN2({ isInitialLeader: true });
    take(node, 1, stranger);
    expect([node.role, node.phase]).toEqual(['leader', 'looking']);
  });

  test('does not keep a blank node from being filled by its own', () => {
    const node = startN2();
    take(node, 1, stranger);
    const asked = take(node, 2, heartbeat()).flatMap((effect) => (effect.t === 'send' ? [effect] : []));
    expect(asked).toMatchObject([
      { to: 'n1', message: { t: 'preVote' } },
      { to: 'n3', message: { t: 'preVote' } },
    ]);
    const effects = asked.flatMap(({ to, request }) =>
      node.step(0, { t: 'answer', request, message: positionOf(to, { promisedEpoch: 3 }) }),
    );
    expect(effects).toMatchObject([{ t: 'saveHard', state: { lineage: 'ours', promisedEpoch: 3, blank: true } }]);
  });
});
