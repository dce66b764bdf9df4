import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { listCopies, ReplacedData } from '../../../src/extensions/databases/engines/replaced-data.ts';

test('each different log gets the next number, and the same log is kept once', async () => {
  const dataRoot = mkdtempSync(join(tmpdir(), 'copies-'));
  const write = (directory: string, text: string): void => {
    mkdirSync(join(dataRoot, directory), { recursive: true });
    writeFileSync(join(dataRoot, directory, 'log'), text);
  };
  for (const directory of ['n1.replaced', 'n1.replaced.9', 'n1.replaced.draft', 'n11.replaced.20']) write(directory, 'old');
  const replaced = new ReplacedData({ ports: [], linkPorts: [], password: '', dataRoot }, /^log$/);
  for (const text of ['one', 'one', 'two']) {
    write('n1', text);
    await replaced.keep(0);
  }
  const copies = listCopies(join(dataRoot, 'n1')).map((copy) => `${basename(copy)}: ${readFileSync(join(copy, 'log'))}`);
  expect(copies).toEqual(['n1.replaced: old', 'n1.replaced.9: old', 'n1.replaced.10: one', 'n1.replaced.11: two']);
});
