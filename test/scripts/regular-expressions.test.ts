import { expect, test } from 'vitest';
import { backtrackingIn } from '../../scripts/lint/regular-expressions.ts';

test.each([
  ['const a: RegExp = /^(a+)+$/;', /^1: .* needs exponential time for many "a"/],
  ['\ntext.replace(/ +$/, "");', /^2: .* needs quadratic time for many " "/],
  [`const WORD = String.raw\`\\w+\`;\nnew RegExp(\`\${WORD}=\`, 'g');`, /^2: \/\\w\+=\/ needs quadratic time/],
])('%j backtracks', (source, finding) => {
  expect(backtrackingIn(source)).toEqual([expect.stringMatching(finding)]);
});

test('anchored and bounded expressions are accepted', () => {
  expect(backtrackingIn('[/^\\w+=/, /\\w{1,9}=/, new RegExp(name)];')).toEqual([]);
});
