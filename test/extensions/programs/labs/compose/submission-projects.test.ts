import { expect, test } from 'vitest';
import { imageNameOf } from '../../../../../src/extensions/programs/labs/compose/submission-projects.ts';
import { makeHome } from '../../../../cluster/sandbox.ts';

test('the name of a submission’s images stays the same, and does not follow from its directory', () => {
  const [home, another] = [makeHome(), makeHome()];
  const names = [imageNameOf('/anna', home), imageNameOf('/boris', home), imageNameOf('/anna', another), imageNameOf('/anna', home)];
  expect(names.map((name) => names.indexOf(name))).toEqual([0, 1, 2, 0]);
  expect(names[0]).toMatch(/^kvctl-check-[0-9a-f]{8}$/);
});
