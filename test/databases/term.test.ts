import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { persistTerm, readTerm } from '../../src/databases/gateway/term.ts';

const newFile = (): string => join(mkdtempSync(join(tmpdir(), 'term-')), 'term.json');

test('n1 is the primary until a promotion is recorded', () => {
  const file = newFile();
  expect(readTerm(file)).toEqual({ primary: 0, epoch: 1 });
  persistTerm(file, { primary: 2, epoch: 3 });
  expect(readTerm(file)).toEqual({ primary: 2, epoch: 3 });
});

test.for(['', '{"primary":2,"ep', 'null', '{"primary":"n2","epoch":2}'])('the damaged file %j does not make n1 the primary', (text) => {
  const file = newFile();
  writeFileSync(file, text);
  expect(() => readTerm(file)).toThrow('the file is damaged');
});
