/** Compares texts with files, which `npm run test:update` writes again. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { packageRoot } from '#entry';
import { isUpdating } from './datadriven/golden-tests.ts';

/** `file` is relative to the package's root. */
export function expectGolden(file: string, text: string): void {
  const path = join(packageRoot, file);
  if (isUpdating()) writeFileSync(path, text);
  else expect(text, `${file}: if the change is wanted, \`npm run test:update TEST_FILE\` writes it again`).toBe(readFileSync(path, 'utf8'));
}
