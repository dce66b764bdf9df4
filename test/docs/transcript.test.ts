import { expect, test } from 'vitest';
import { firstMissing } from './transcript.ts';

const OUTPUT = `greeting: written in 1.20 s, version 1.1, with
write quorum 3
quorum  mean  n2  in sync
     1   73?   ✓   2 of 3
hello
`;

test.for([
  ['another time', ['greeting: written in 449 ms, version 1.1, with', 'hello']],
  ['another line break', ['version 1.1, with write', 'quorum 3']],
  ['other measured cells', ['     1   80   3   1 of 3']],
  ['omitted words and lines', ['greeting: … version 1.1', '…', 'hello']],
] as const)('a transcript with %s is true', ([, lines]) => {
  expect(firstMissing(lines, OUTPUT)).toBeUndefined();
});

test.for([
  ['another word', ['greeting: stored in 449 ms']],
  ['another version', ['version 1.2']],
  ['another quorum', ['write quorum 2']],
  ['another column', ['quorum  median  n2  in sync']],
  ['lines in another order', ['hello', 'greeting: written in 449 ms']],
] as const)('a transcript with %s is not true', ([, lines]) => {
  expect(firstMissing(lines, OUTPUT)).toBe(lines.at(-1));
});

test('more followers than needed may have a write when it is acknowledged', () => {
  const lines = ['on n1 and 1 follower (1 needed)'];
  expect(firstMissing(lines, 'on n1 and 2 followers (1 needed)\n')).toBeUndefined();
  expect(firstMissing(lines, 'on n1 and 2 followers (2 needed)\n')).toBe(lines[0]);
});

test('a measured mean may have fewer decimals than that of the page', () => {
  expect(firstMissing(['1,100,59.12902949'], '1,100,61.40218\n')).toBeUndefined();
});
