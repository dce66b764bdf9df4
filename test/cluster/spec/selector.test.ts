import { expect, test } from 'vitest';
import { selectNodes } from '../../../src/cluster/spec/selector.ts';

const IDS = ['n1', 'n2', 'N2', 'n3'];

test('a node is named with any capitals, unless two differ by these alone', () => {
  expect(selectNodes('N1, n2', IDS, 'n1')).toEqual({ ok: true, value: ['n1', 'n2'] });
  expect(selectNodes('N3,followers', IDS, 'n1')).toEqual({ ok: true, value: ['n2', 'N2', 'n3'] });
  expect(selectNodes('n4', IDS, 'n1')).toMatchObject({ ok: false, message: expect.stringContaining('got "n4"') });
});

test('a number alone gets the node that it means as a question', () => {
  expect(selectNodes('3', IDS, 'n1')).toMatchObject({ ok: false, message: expect.stringMatching(/got "3" \(Did you mean n3\?\)$/) });
  expect(selectNodes('9', IDS, 'n1')).toMatchObject({ ok: false, message: expect.stringMatching(/got "9"$/) });
});
