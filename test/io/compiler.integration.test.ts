import { execa } from 'execa';
import { expect, test } from 'vitest';
import type { CompilerMode } from '../../src/lib/compiler-mode.ts';

/** Returns the compilers that optimise a function in a new process. They run in its main thread, so the result depends on no timing. */
async function compilersOf(modes: readonly CompilerMode[], calls: number): Promise<string[]> {
  const program = `import { setCompilerMode } from '${new URL('../../src/io/compiler.ts', import.meta.url)}';
    for (const mode of ${JSON.stringify(modes)}) setCompilerMode(mode);
    function probe(text) { return text.repeat(2).length + text.indexOf('b') + text.slice(1).length; }
    Array(${calls}).fill('abc').forEach(probe);`;
  const { stdout, stderr } = await execa(process.execPath, ['--trace-opt', '--no-concurrent-recompilation', '-e', program]);
  expect(stderr).not.toContain('unrecognized flag');
  return [
    ...new Set(stdout.matchAll(/compiling method [^\n]{0,40}probe [^\n]{0,60}target (MAGLEV|TURBOFAN)/g).map(([, name]) => `${name}`)),
  ];
}

test.each<[CompilerMode[], number, string[]]>([
  [['early'], 200, ['MAGLEV']],
  [['early', 'usual'], 200, []],
  [['early'], 100_000, ['MAGLEV']],
  [['early', 'off'], 100_000, []],
  [['early', 'off', 'usual'], 100_000, ['MAGLEV', 'TURBOFAN']],
])('after the modes %j, %i calls make these compilers run: %j', async (modes, calls, compilers) => {
  expect(await compilersOf(modes, calls)).toEqual(compilers);
});
