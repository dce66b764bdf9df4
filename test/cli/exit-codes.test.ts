import { expect, test } from 'vitest';
import { exitCodes } from '../../src/cli/exit-codes.ts';

test('a list of exit codes has the codes of every command, even if the command does not name them', () => {
  expect(exitCodes({ 1: 'a node crashed', 5: 'no read to check', 99: null }).split('\n')).toEqual([
    '',
    'Exit codes:',
    '  0    success',
    '  1    an error, or a node crashed',
    '  2    the command line or its input is invalid',
    '  5    the result is not reliable: no read to check',
    '  99   a threshold was not met',
    '  105  you pressed Ctrl-C',
    'See docs/exit-codes.md for all cases.',
  ]);
});
