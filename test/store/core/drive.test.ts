import { expect, test } from 'vitest';
import { Drive } from '../../../src/store/core/drive.ts';
import type { Effect, Input } from '../../../src/store/core/message.ts';

/** Sends two requests for a read, and another one in its first turn. */
class Caller {
  readonly seen: string[] = [];

  step(_now: number, input: Input): readonly Effect[] {
    const isFirstTurn = input.t === 'turn' && !this.seen.includes('turn');
    this.seen.push(input.t === 'failed' ? `failed ${input.request}` : input.t);
    if (input.t === 'read') return [sendOf(1), sendOf(2)];
    return isFirstTurn ? [sendOf(3)] : [];
  }
}

function sendOf(request: number): Effect {
  return { t: 'send', to: 'n2', request, message: { t: 'preVote', from: 'n1', isHandover: false } };
}

test('what an effect returns is the next input, and turns are repeated until one returns nothing', () => {
  const core = new Caller();
  const drive = new Drive(core, (effect) => (effect.t === 'send' ? { t: 'failed', request: effect.request, reason: 'refused' } : null));
  expect(drive.take(0, { t: 'read', id: 1, key: 'a' })).toBe(3);
  drive.turn(0);
  expect(core.seen).toEqual(['read', 'failed 1', 'failed 2', 'turn', 'failed 3', 'turn']);
});

test('an input that comes while an effect is applied waits until all effects of its step are', () => {
  const core = new Caller();
  const order: string[] = [];
  const drive: Drive = new Drive(core, (effect) => {
    if (effect.t !== 'send') return null;
    order.push(`send ${effect.request}`);
    if (effect.request === 1) expect(drive.take(0, { t: 'left', id: 7 })).toBe(0);
    return null;
  });
  expect(drive.take(0, { t: 'read', id: 1, key: 'a' })).toBe(2);
  expect(order).toEqual(['send 1', 'send 2']);
  expect(core.seen).toEqual(['read', 'left']);
});
