import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { persistTerm, readTerm } from '../../../src/extensions/databases/engines/gateway/term.ts';

const NODES = 3;
const newFile = (): string => join(mkdtempSync(join(tmpdir(), 'term-')), 'term.json');

test('n1 is the primary until a promotion is recorded', () => {
  const file = newFile();
  expect(readTerm(file, NODES)).toEqual({ primary: 0, epoch: 1 });
  persistTerm(file, { primary: 2, epoch: 3 });
  expect(readTerm(file, NODES)).toEqual({ primary: 2, epoch: 3 });
});

test.for([
  '',
  '{"primary":2,"ep',
  'null',
  '{"primary":1,"epoch":2,"quorum":3}',
  '{"primary":1,"epoch":2,"quorum":null}',
  '{"primary":"n2","epoch":2}',
])('the damaged file %j does not make n1 the primary', (text) => {
  const file = newFile();
  writeFileSync(file, text);
  expect(() => readTerm(file, NODES)).toThrow('the file is damaged');
});

test('a primary that is not a node of the cluster is rejected', () => {
  const file = newFile();
  writeFileSync(file, '{"primary":3,"epoch":2}');
  expect(() => readTerm(file, NODES)).toThrow('it names n4, and the last node is n3');
});

test('a file that is lost after a promotion does not make n1 the primary', () => {
  const file = newFile();
  persistTerm(file, { primary: 1, epoch: 2 });
  rmSync(file);
  expect(() => readTerm(file, NODES)).toThrow('the file is missing, although a promotion has written it');
});
