import { expect, test } from 'vitest';
import { checkProof, newChallenge, Prover } from '../../../src/store/handshake/proof.ts';

const TOKEN = 'a-token-of-this-test';

test('a caller with the token checks the proof, and derives what this process of the node accepts', () => {
  const [prover, challenge] = [new Prover(TOKEN), newChallenge()];
  const answer = prover.answer(challenge, 'n2') as string;
  expect(checkProof(TOKEN, challenge, 'n2', answer)).toBe(prover.authorization);
  expect(checkProof(TOKEN, challenge, null, answer)).toBe(prover.authorization);
  expect(new Prover(TOKEN).authorization).not.toBe(prover.authorization);
  expect(answer + prover.authorization).not.toContain(TOKEN);
});

test('no other answer is a proof', () => {
  const [prover, challenge] = [new Prover(TOKEN), newChallenge()];
  const answer = prover.answer(challenge, 'n2') as string;
  const changed = (members: object) => JSON.stringify({ ...JSON.parse(answer), ...members });
  expect(checkProof(TOKEN, newChallenge(), 'n2', answer)).toBe(null);
  expect(checkProof(TOKEN, challenge, 'n3', answer)).toBe(null);
  expect(checkProof('another-token', challenge, 'n2', answer)).toBe(null);
  for (const other of [changed({ node: 'n3' }), changed({ start: 'x' }), changed({ proof: '' }), changed({ proof: 1 }), '', 'null', '[]'])
    expect([other, checkProof(TOKEN, challenge, null, other)]).toEqual([other, null]);
});

test.each(['', 'x'.repeat(32), 'a'.repeat(31), 'A'.repeat(32)])('%j is not accepted as a challenge', (challenge) => {
  expect(new Prover(TOKEN).answer(challenge, 'n1')).toBe(null);
});
