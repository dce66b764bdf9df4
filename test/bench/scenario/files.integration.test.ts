import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { inFile, readScenario, scenarioNames } from '../../../src/bench/scenario/files.ts';
import { Home } from '../../cli/kvctl.ts';
import { failureOf } from '../../support/failure-of.ts';
import { isWindows } from '../../support/windows.ts';

const home = new Home();
const MINE = join(home.path, 'mine.yaml');
const TEXT = 'name: mine\nwhy: w\nsteps:\n  - load: { writes: 5 }\n';
beforeAll(() => {
  writeFileSync(MINE, TEXT);
  writeFileSync(join(home.path, 'no-ending'), TEXT);
  writeFileSync(join(home.path, 'mine.json'), JSON.stringify({ name: 'mine', why: 'w', steps: [{ kill: 'n2' }] }));
  writeFileSync(join(home.path, 'wrong.yaml'), 'name: mine\nwhy: w\nsteps:\n  - kil: n2\nextra: 1\n');
  mkdirSync(join(home.path, 'directory.yaml'));
});
afterAll(() => home[Symbol.dispose]());

const refusal = (nameOrPath: string, overrides: readonly string[] = []) => failureOf(readScenario(nameOrPath, overrides));

test('the scenarios that come with kvctl are its YAML files, sorted, each under its own name', async () => {
  const files = readdirSync(join(packageRoot, 'scenarios')).filter((file) => file.endsWith('.yaml'));
  expect(scenarioNames()).toEqual(files.map((file) => file.slice(0, -'.yaml'.length)).sort());
  for (const name of scenarioNames()) expect((await readScenario(name)).scenario.name).toBe(name);
});

test('an included scenario accepts unreliable means only if it has a threshold on latency', async () => {
  for (const name of scenarioNames()) {
    const { accept_inconclusive: accepts, expect: thresholds = {} } = (await readScenario(name)).scenario;
    if (accepts) expect(JSON.stringify(thresholds), name).toMatch(/\b(mean|med|min|max|p)\b/);
  }
});

test('a scenario is found by a path, also a relative one, without an ending, or of JSON', async () => {
  for (const path of [MINE, relative(process.cwd(), MINE), join(home.path, 'no-ending'), join(home.path, 'mine.json')])
    expect((await readScenario(path)).scenario.name).toBe('mine');
});

describe('an invalid scenario is refused', () => {
  test.each(['my.json', 'My.YAML'])('%s is the path of a file that is not there, and no name', async (file) => {
    expect(await refusal(file)).toMatchObject({ code: 'io', message: expect.stringContaining(`expected a scenario file at ${file}`) });
  });

  test('a name that there is not, with all that there are', async () => {
    const { code, message } = await refusal('lab-6');
    expect(code).toBe('usage');
    expect(message).toBe(
      `expected a scenario among ${scenarioNames().join(', ')}, or the path of a file, got "lab-6"; \`kvctl scenarios\` says what they show`,
    );
  });

  test.each([
    ['lab2', 'lab-2'],
    ['Split_Brain', 'split-brain'],
    ['quik', 'quick'],
    ['slow', 'slow-disk or slow-follower'],
  ])('the name %s, with the suggestion %s', async (typed, meant) => {
    expect((await refusal(typed)).message.split('. ').at(-1)).toBe(`Did you mean ${meant}?`);
  });

  test.each([
    ['that is not there', 'absent.yaml', 'no such file or directory'],
    ['that is a directory', 'directory.yaml', 'illegal operation on a directory'],
    ['below a file', 'mine.yaml/x.yaml', isWindows ? 'no such file or directory' : 'not a directory'],
  ])('a path %s', async (_name, file, reason) => {
    const path = join(home.path, file);
    const { code, message } = await refusal(path);
    expect([code, message]).toEqual([
      'io',
      `expected a scenario file at ${path}, got "${reason}": \`kvctl scenarios\` lists those that come with kvctl`,
    ]);
  });

  test('a file with mistakes, each in a line with the file in front, as compilers do', async () => {
    const path = join(home.path, 'wrong.yaml');
    const error = await refusal(path);
    expect([error.code, error.exitCode, error.detail]).toEqual(['invalid_scenario', 104, { file: path }]);
    expect(error.message.split('\n')).toEqual([
      expect.stringMatching(/^.*wrong\.yaml: steps\.0 \(line 4\): expected one of load, sweep, .*, got \{"kil":"n2"\}$/),
      `${path}: extra (line 5): unknown field "extra": the fields here are name, description, why, shows, metrics, target, seed, cluster, steps, expect, accept_slow_machine, accept_inconclusive`,
    ]);
    expect(inFile('f', 'a\nb')).toBe('f: a\nf: b');
    expect(inFile('f', '--set: a\nb')).toBe('--set: a\nf: b');
  });
});
