/** What a run of `kvctl bench --database` leaves. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { RunResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import type { Ran } from '../../../../cli/kvctl.ts';
import { home } from '../../../../e2e/home-per-test.ts';

export const resultOf = (): RunResult => JSON.parse(readFileSync(join(home.path, 'runs', 'latest', 'summary.json'), 'utf8'));

export function expectNoSecret({ stdout, stderr }: Ran, ...secrets: string[]): void {
  const files = readdirSync(join(home.path, 'runs'), { recursive: true, withFileTypes: true }).filter((file) => file.isFile());
  expect(files.length).toBeGreaterThan(5);
  const texts = [stdout, stderr, ...files.map((file) => readFileSync(join(file.parentPath, file.name), 'utf8'))];
  for (const secret of secrets) expect(texts.filter((text) => text.includes(secret))).toEqual([]);
}
