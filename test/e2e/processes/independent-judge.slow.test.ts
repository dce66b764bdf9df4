import { expect, test } from 'vitest';
import { IndependentJudge, parseVersion } from '../independent-judge.ts';

const row = (value: string, version: string) => ({ value, version: parseVersion(version) });

/** Has seen `a` and then `b` acknowledged, and `c` rejected. */
function judgeAfterWrites(): IndependentJudge {
  const judge = new IndependentJudge();
  for (const value of ['a', 'b', 'c']) judge.onAttempt('k', value);
  judge.onAcknowledged('k', 'a', parseVersion('1.9'));
  judge.onAcknowledged('k', 'b', parseVersion('2.10'));
  judge.onRejected('k', 'c');
  return judge;
}

test.each([
  { seen: row('b', '2.10'), violation: null },
  { seen: row('a', '1.9'), violation: /1\.9 after 2\.10|2\.10 was acknowledged, but the node has 1\.9/ },
  { seen: null, violation: /nothing/ },
  { seen: row('c', '2.11'), violation: /was rejected/ },
  { seen: row('d', '2.11'), violation: /never written/ },
  { seen: row('a', '2.10'), violation: /is both k = b and k = a/ },
])('a read and a node that have $seen: $violation', ({ seen, violation }) => {
  const expected = violation === null ? [] : [expect.stringMatching(violation)];
  const ofRead = judgeAfterWrites();
  ofRead.beginRead('k')(seen);
  expect(ofRead.violations).toEqual(expected);
  const ofNode = judgeAfterWrites();
  ofNode.checkNode('n2', () => seen ?? undefined);
  expect(ofNode.violations).toEqual(expected);
});
