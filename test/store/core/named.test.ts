import { describe, expect, test } from 'vitest';
import type { Effect, Input, VoteRequest } from '../../../src/store/core/message.ts';
import { heartbeat, MEMBERS, PROMOTION, startN2, take } from './replicas.ts';

const vote: VoteRequest = {
  ...{ t: 'vote', from: 'n1', lineage: 'ours', epoch: 1, incarnation: 'n2-now', start: 1 },
  ...{ members: MEMBERS.slice(0, 2), peers: new Map(), isBootstrap: true },
};

describe('a node that was told no name', () => {
  test('is named once, and promises under that name', () => {
    const node = startN2({ isUnnamed: true });
    expect([node.isUnnamed, node.nodePosition().node]).toEqual([true, 'unnamed']);
    node.step(0, { t: 'named', nodeId: 'n2' });
    expect([node.isUnnamed, node.nodeId, node.nodePosition().node]).toEqual([false, 'n2', 'n2']);
    expect(take(node, 1, vote)).toMatchObject([{ t: 'saveHard', state: { nodeId: 'n2', promisedTo: 'n1', promisedEpoch: 1 } }]);
    expect(() => node.step(2, { t: 'named', nodeId: 'n3' })).toThrow('a node keeps its name: this is n2, and was named n3');
  });

  test('wants to lead under that name, once it is promoted', () => {
    const node = startN2({ isUnnamed: true });
    node.step(0, { t: 'named', nodeId: 'n2' });
    /** Passes the input and a turn to the node, and completes everything that it stores. */
    const settle = (now: number, input: Input): Effect[] => {
      const effects = [...node.step(now, input), ...node.step(now, { t: 'turn' })];
      const done = effects.flatMap((effect): Input[] => {
        if (effect.t === 'saveHard') return [{ t: 'hardSaved', token: effect.token }];
        return effect.t === 'persist' ? [{ t: 'persisted', token: effect.token, previous: new Map() }] : [];
      });
      return [...effects, ...done.flatMap((each) => settle(now, each))];
    };
    settle(1, { t: 'request', id: 1, message: vote });
    const head = { epoch: 1, seq: 0 };
    const page = { since: { epoch: 0, seq: 0 }, coversTo: head, head };
    settle(2, { t: 'request', id: 2, message: heartbeat({ incarnation: 'n2-now', start: 1, head, page, history: [] }) });
    expect(node.nodePosition().watermark).toEqual(head);
    const asked = settle(3, { ...PROMOTION, id: 3 });
    expect(asked.flatMap((effect) => (effect.t === 'send' ? [[effect.to, effect.message]] : []))).toEqual([
      ['n1', { t: 'preVote', from: 'n2', isHandover: false }],
    ]);
  });
});
