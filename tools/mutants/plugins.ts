/** The plugins of StrykerJS that select the drawn mistakes, and print those that no test notices. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type Checker, type CheckResult, CheckStatus } from '@stryker-mutator/api/check';
import type { Mutant, MutantResult } from '@stryker-mutator/api/core';
import { declareValuePlugin, PluginKind } from '@stryker-mutator/api/plugin';

export const isSurvivor = ({ status }: MutantResult): boolean => status === 'Survived' || status === 'NoCoverage';

const sourceOf = (fileName: string): string => fileName.slice(fileName.lastIndexOf('src/'));

export const nameOf = ({ fileName, location: { start, end }, replacement }: Mutant): string =>
  hash('sha1', JSON.stringify([sourceOf(fileName), start.line, start.column, end.line, end.column, replacement])).slice(0, 12);

/** StrykerJS makes all mistakes within a place. This rejects those that were not drawn. It runs in another process. */
const drawnOnly: Checker = {
  init: async () => {},
  check: async (mutants) => {
    const isDrawn = (mutant: Mutant) => process.env['KVCTL_TEST_DRAWN']?.includes(nameOf(mutant));
    const rejected: CheckResult = { status: CheckStatus.CompileError, reason: 'not drawn' };
    return Object.fromEntries(mutants.map((mutant) => [mutant.id, isDrawn(mutant) ? { status: CheckStatus.Passed } : rejected]));
  },
  group: async (mutants) => [mutants.map(({ id }) => id)],
};

/** Prints at once, so that an interrupted run has results, too. */
function onMutantTested(result: MutantResult): void {
  if (!isSurvivor(result)) return;
  const { fileName, location, replacement, status } = result;
  const file = sourceOf(fileName);
  const line = readFileSync(file, 'utf8').split('\n')[location.start.line - 1] ?? '';
  const why = status === 'NoCoverage' ? 'no test runs this line' : 'all tests pass';
  console.log(`\n${file}:${location.start.line}  ${why}\n  - ${line.trim()}\n  + ${replacement} (column ${location.start.column})`);
}

export const strykerPlugins = [
  declareValuePlugin(PluginKind.Checker, 'drawn', drawnOnly),
  declareValuePlugin(PluginKind.Reporter, 'survivors', { onMutantTested }),
];
