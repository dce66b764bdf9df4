/** docs/command-line.md promises that a path of `--set` into an included scenario keeps its meaning. An upgrade step is no excuse. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { pathsOf, scenarioPaths } from './scenario-paths.ts';

/** Returns the released paths that lead nowhere now. A value may become an object, as `parity` becomes `parity: { within: 5s }`. */
function broken(released: readonly string[], present: readonly string[]): string[] {
  return released.filter((path) => !present.some((each) => each === path || each.startsWith(`${path}.`)));
}

test('each path into the steps of a scenario of the latest release leads to the same field', () => {
  const released = readFileSync(new URL('scenario-paths.txt', import.meta.url), 'utf8');
  expect(broken(released.trimEnd().split('\n'), scenarioPaths())).toEqual([]);
});

const LOAD = { name: 'crash', load: { duration: '3s' }, during: [{ kill: ['n2', 'n3'] }] };

test.each([
  { change: 'an appended step', steps: [LOAD, 'parity', 'heal'], paths: [] },
  { change: 'another value', steps: [{ ...LOAD, during: [{ kill: 'n2' }] }, { parity: { within: '5s' } }], paths: [] },
  { change: 'an inserted step', steps: [LOAD, 'heal', 'parity'], paths: ['steps.1.parity'] },
  { change: 'another name', steps: [{ ...LOAD, name: 'fault' }, 'parity'], paths: ['steps.0.name=crash'] },
  { change: 'a replaced field', steps: [{ ...LOAD, load: { writes: 20 } }, 'parity'], paths: ['steps.0.load.duration'] },
  { change: 'a moved action', steps: [{ ...LOAD, during: [], after: LOAD.during }, 'parity'], paths: ['steps.0.during.0.kill'] },
])('$change breaks the paths $paths', ({ steps, paths }) => {
  expect(broken(pathsOf('steps', [LOAD, 'parity']), pathsOf('steps', steps))).toEqual(paths);
});
