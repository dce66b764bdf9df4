/**
 * `kvctl bench`: measures every write quorum with the same load and the same delays.
 *
 * The command has three modes (bench/modes.ts), and those of the extensions. It chooses one, rejects the options that this mode does not take, and runs it.
 */

import type { Command } from 'commander';
import { requireFeature } from '../../io/host/features.ts';
import type { AddedMode } from '../bench/mode.ts';
import { chooseMode } from '../bench/modes.ts';
import { addBenchOptions, type BenchOptions, type RawBenchOptions, withoutAliases } from '../bench/options.ts';
import type { CommandModule } from '../command.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { asNewRun } from '../experiment/new-run.ts';
import { limitWarnings } from '../options/fail-on.ts';
import { examples } from '../options/parsers.ts';

export function benchCommand(added: readonly AddedMode[]): CommandModule {
  return {
    describe: (command) => describe(command, added),
    run: (context, options: RawBenchOptions, directory?: string) => run(context, withoutAliases(options), directory, added),
  };
}

function describe(command: Command, added: readonly AddedMode[]): void {
  addBenchOptions(command);
  // The help lists the modes by rising precedence.
  for (const mode of added.toReversed()) mode.describe(command);
  command.addHelpText(
    'after',
    examples(
      'kvctl bench --quorums 1-5',
      'kvctl bench --quorums 1-5 --delay 0-400',
      'kvctl bench my-lab',
      'kvctl bench --dry-run --delay n2=0.4,n3=0.9,n4=12',
      'kvctl bench --quorums 3 --rate 50 --duration 30s',
      'kvctl bench --quorums 3 --runs 5',
      'kvctl bench --quorums 3 --expect "p(95) < 2000" --expect "failed==0"',
      'kvctl bench --durability --quorums 0-5',
      'kvctl bench --database postgres://bench@db1.internal/test --dry-run',
    ) +
      '\n\nBenchmarks the running cluster, or a temporary one if none runs that fits the options.' +
      '\nWith --durability, it always uses a temporary cluster.' +
      '\nCtrl-C ends it early, and reports what was measured until then.' +
      '\nA running cluster gets its quorum and delays back at the end, also if the run is killed.' +
      `\n${exitCodes({ 1: 'failed requests that no limit allows', 3: 'a replica is wrong, or a safe promotion lost a write', 4: null, 5: 'dropped requests, or an unreliable mean', 99: 'a limit of --expect or --fail-on' })}`,
  );
}

async function run(context: Context, options: BenchOptions, directory: string | undefined, added: readonly AddedMode[]): Promise<number> {
  const mode = chooseMode(context, options, directory, added);
  if (mode.feature !== undefined) requireFeature(mode.feature, `bench with ${mode.selectedBy}`);
  for (const warning of limitWarnings(options.failOn)) context.out.warn(warning);
  return asNewRun(context, options, async () => mode.run(context, await mode.prepare(context, options, directory)));
}
