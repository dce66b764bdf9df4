/** Each option has its effect or fails with a reason. An ignored option would change the meaning of the result. */
import { Command } from 'commander';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { chooseMode } from '../../src/cli/bench/modes.ts';
import { type RawBenchOptions, withoutAliases } from '../../src/cli/bench/options.ts';
import { benchCommand } from '../../src/cli/commands/bench.ts';
import * as run from '../../src/cli/commands/run.ts';
import { loadBenchModes } from '../../src/cli/extension.ts';
import { EXTENSIONS } from '../../src/commands.ts';
import { sharedHome } from '../e2e/home-per-test.ts';
import { command } from '../support/datadriven/command.ts';
import { goldenTests } from '../support/datadriven/golden-tests.ts';
import { watchedContext } from './experiment/watched.ts';
import { succeed } from './here.ts';

const home = sharedHome();
const added = await loadBenchModes(EXTENSIONS);
const bench = benchCommand(added);

/** Returns all that the words ask `bench` for, as text, or why they are refused. */
async function askedOfBench(words: readonly string[]): Promise<string> {
  const context = { ...watchedContext().context, clusterName: 'none' };
  const command = new Command().exitOverride();
  bench.describe(command);
  try {
    const options = withoutAliases(command.parse(words, { from: 'user' }).opts<RawBenchOptions>());
    const mode = chooseMode(context, options, command.args[0], added);
    return JSON.stringify([mode.selectedBy, await mode.prepare(context, options, command.args[0])]);
  } catch (error) {
    return `refused: ${(error as Error).message}`;
  }
}

/** A value for each option, which is not its default. */
const OF_BENCH: Readonly<Record<string, readonly string[]>> = {
  '--quorums': ['2'],
  '--writes': ['7'],
  '--duration': ['3s'],
  '--concurrency': ['3'],
  '--rate': ['50'],
  '--keys': ['7'],
  '--value-bytes': ['99'],
  '--read-share': ['0.5'],
  '--read-from': ['followers'],
  '--read-quorum': ['2'],
  '--initial-warmup': ['0'],
  '--warmup': ['3'],
  '--followers': ['2', '2,4'],
  '--delay': ['0-7'],
  '--ping': [[1, 2, 3, 4, 5].map((ms) => `rtt min/avg/max/mdev = 0/${ms}/9/0 ms`).join('\n')],
  '--zones': ['n1=a,n2=a,n3=b,n4=b,n5=b,n6=b'],
  '--store': ['memory'],
  '--engine': ['postgres', 'etcd', 'kvctl,redis'],
  '--database': ['redis://h'],
  '--separate-loads': [''],
  '--port': ['23000'],
  '--target': ['compose'],
  '--seed': ['99'],
  '--wait-timeout': ['9s'],
  '--durability': [''],
  '--trials': ['3'],
  '--runs': ['5'],
  '--expect': ['mean<5'],
  '--fail-on': ['mean>5'],
  '--restore': [''],
  '--dry-run': [''],
  '--out': ['x'],
  '--open': [''],
  '--follower': ['http://127.0.0.1:1'],
  '--quorum-cmd': ['set {quorum}'],
  '--quorum': ['2'],
  '--mapping': ['api.yaml'],
  '--trust': [''],
};
const wordsOf = (option: string, value: string) => (value === '' ? [option] : [option, value]);

test('the table has every option of bench', () => {
  const command = new Command();
  bench.describe(command);
  expect(Object.keys(OF_BENCH).sort()).toEqual(command.options.map(({ long }) => long).sort());
});

test('--durability accepts the default concurrency with a warning', () => {
  const { context, said } = watchedContext();
  const command = new Command();
  bench.describe(command);
  const options = command.parse(['--durability', '--concurrency', '10'], { from: 'user' }).opts<RawBenchOptions>();
  expect(chooseMode(context, options, undefined, added).selectedBy).toBe('--durability');
  expect(said()).toContain('--concurrency is ignored with --durability');
});

goldenTests(import.meta, () => {
  const seen = new Set<string>();
  const refusedWith = command({
    args: { name: z.literal('bench') },
    rest: 'WORD',
    run: async ({ rest: base }) => {
      const before = await askedOfBench(base);
      expect(before).not.toMatch(/^refused/);
      const refusals = new Set<string>();
      for (const [option, values] of Object.entries(OF_BENCH).filter(([name]) => !base.includes(name)))
        for (const value of values) {
          const asked = await askedOfBench([...base, ...wordsOf(option, value)]);
          expect(asked, `${option} ${value}`).not.toBe(before);
          if (asked.startsWith('refused: ')) refusals.add(asked.replace('refused', `with ${option}`));
        }
      const news = [...refusals.difference(seen)];
      for (const refusal of news) seen.add(refusal);
      return news.join('\n');
    },
  });
  return { commands: { 'refused-with': refusedWith } };
});

test('each option of `run` changes the plan that it prints', async () => {
  const planned = (...words: readonly string[]) => succeed(home, 'run', 'lab-2', ...words, '--dry-run');
  const values: Readonly<Record<string, string>> = {
    '--set': 'cluster.network.delay=7',
    '--target': 'compose',
    '--port': '23000',
    '--runs': '3',
    '--seed': '99',
    '--initial-warmup': '0',
    '--wait-timeout': '9s',
    '--out': 'x',
    '--no-report': '',
    '--open': '',
  };
  const command = new Command();
  run.describe(command);
  expect([...Object.keys(values), '--dry-run'].sort()).toEqual(command.options.map(({ long }) => long).sort());
  const before = await planned();
  for (const [option, value] of Object.entries(values)) expect(await planned(...wordsOf(option, value)), option).not.toBe(before);
});
