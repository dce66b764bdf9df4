/**
 * `node test/support/parts.ts PART` lists the test files of one part of `.ci/run`. A file belongs to the first part whose programs it
 * requires (require.ts), itself or through a file of `test` that it imports.
 */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const PARTS = {
  browser: /\b(?:requireBrowser|hasBrowser)\b/,
  containers: /\brequireDocker\(|\brequireOrSkip\(\w+, 'docker'/,
  databases: /\b(?:requireEngine|whyNoEngine)\(/,
  core: /^/,
};

function addWithImports(files: Set<string>, file: string): Set<string> {
  if (files.has(file) || !file.startsWith('test/') || file === 'test/support/require.ts') return files;
  files.add(file);
  for (const [, path = ''] of readFileSync(file, 'utf8').matchAll(/^(?:import [^'\n]{1,200}|\}) from '(\.[^']+\.ts)';$/gm))
    addWithImports(files, join(dirname(file), path));
  return files;
}

function partOf(file: string): string | undefined {
  const sources = [...addWithImports(new Set(), file)].map((each) => readFileSync(each, 'utf8'));
  return Object.entries(PARTS).find(([, mark]) => sources.some((source) => mark.test(source)))?.[0];
}

const files = globSync('test/**/*.test.ts', { exclude: ['test/prerelease/**'] }).filter((file) => partOf(file) === process.argv[2]);
if (files.length === 0) throw new Error(`expected one of ${Object.keys(PARTS).join(', ')}, got "${process.argv[2]}"`);
console.log(files.toSorted().join('\n'));
