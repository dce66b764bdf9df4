/** A plugin of StrykerJS that prints each mistake that no test notices as soon as its tests have run, so that an interrupted run has results, too. */
import { readFileSync } from 'node:fs';
import type { MutantResult } from '@stryker-mutator/api/core';
import { declareValuePlugin, PluginKind } from '@stryker-mutator/api/plugin';

export const isSurvivor = ({ status }: MutantResult): boolean => status === 'Survived' || status === 'NoCoverage';

function onMutantTested(result: MutantResult): void {
  if (!isSurvivor(result)) return;
  const { fileName, location, replacement, status } = result;
  const [file = fileName] = /src\/.*/.exec(fileName) ?? [];
  const line = readFileSync(file, 'utf8').split('\n')[location.start.line - 1] ?? '';
  const why = status === 'NoCoverage' ? 'no test runs this line' : 'all tests pass';
  console.log(`\n${file}:${location.start.line}  ${why}\n  - ${line.trim()}\n  + ${replacement} (column ${location.start.column})`);
}

export const strykerPlugins = [declareValuePlugin(PluginKind.Reporter, 'survivors', { onMutantTested })];
