/** Which followers are stopped to see what the quorum is worth. */
import { expect, test } from 'vitest';
import { chooseFollowersToStop } from '../../../../../src/extensions/programs/grader/harness/run-outage.ts';

const followers = (...containers: readonly (string | undefined)[]) =>
  containers.map((container, index) => ({ name: `f${index + 1}`, url: '', ...(container === undefined ? {} : { container }) }));

test.each<[string, (string | undefined)[], number | null, string[], string[]]>([
  ['each alone', [undefined, undefined, undefined, undefined, undefined], 3, ['f1', 'f2'], ['f3']],
  ['each in a container', ['a', 'b', 'c'], 3, [], ['f1']],
  ['all in one container', ['a', 'a', 'a', 'a', 'a'], 3, [], ['f1', 'f2', 'f3', 'f4', 'f5']],
  ['two in one of them', ['a', 'a', 'b', 'c', 'd'], 3, ['f1', 'f2'], ['f3']],
  ['more in one than may be down', ['a', 'a', 'a', 'b', 'c'], 3, ['f4', 'f5'], ['f1', 'f2', 'f3']],
  ['an unknown quorum', ['a', 'b'], null, [], ['f1', 'f2']],
  ['a quorum of none', ['a', 'b'], 0, ['f1', 'f2'], []],
])('%s: first as many as the quorum allows, then one more', (_what, containers, quorum, first, then) => {
  const names = chooseFollowersToStop(followers(...containers), quorum).map((some) => some.map(({ name }) => name));
  expect(names).toEqual([first, then]);
});
