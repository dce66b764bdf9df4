import { expect, test } from 'vitest';
import { repeatedMembers } from '../../src/lib/json-members.ts';

test.each([
  ['{"a":1,"b":"a"}', 9, []],
  [String.raw`{"a" :1,"\u0061":2}`, 1, ['a']],
  [String.raw`{"a":"\",\"a\":{","b":"\\","b":1}`, 1, ['b']],
  ['{"a":[{"a":1},{"a":2}]}', 9, []],
  ['{"a":{"b":1,"b":2},"a":1}', 1, ['a']],
  ['{"a":{"b":1,"b":2},"a":1}', 2, ['b', 'a']],
])('up to its depth, %s (%i) repeats %j', (text, depth, names) => {
  expect(repeatedMembers(text, depth)).toEqual(names);
});
