/** An interleaving that the simulation of the gateway draws only once in thousands of seeds. */
import { expect, test } from 'vitest';
import { Leadership } from '../../../src/extensions/databases/engines/gateway/leadership.ts';
import { openRecords } from '../../../src/extensions/databases/engines/gateway/records.ts';
import { Home } from '../../cli/kvctl.ts';

test('a change of the quorum that was displaced does not release the claim of the promotion', () => {
  using home = new Home();
  const leadership = new Leadership(openRecords(`${home.path}/term.json`, 2, 1).term, 1, () => undefined);
  const displaced = { kind: 'quorum', quorum: 0 } as const;
  expect([leadership.claim(displaced), leadership.claim({ kind: 'promotion' })]).toEqual([true, true]);
  leadership.release(displaced);
  expect(leadership.claim({ kind: 'promotion' })).toBe(false);
});
