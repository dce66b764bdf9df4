/** `kvctl parity` with a directory, or with --leader and --follower. Without them, the command of the core compares the cluster. */
import type { Command } from 'commander';
import { describe as describeParity, exitCodeOf, type ParityOptions, run as runForCluster } from '../../../cli/commands/parity.ts';
import type { Context } from '../../../cli/context.ts';
import { path, usage } from '../../../cli/options/parsers.ts';
import { renderParity } from '../../../cli/views/replicas.ts';
import { DEFAULT_SEED } from '../../../cluster/spec/spec.ts';
import { requireFeature } from '../../../io/host/features.ts';
import { EXIT } from '../../../lib/errors.ts';
import { collectPeers } from '../options/external-servers.ts';
import { type Program, type ProgramOptions, programOf } from '../options/program.ts';

type Options = ParityOptions & Pick<ProgramOptions, 'follower' | 'mapping' | 'trust'>;

export function describe(command: Command): void {
  describeParity(command);
  command
    .argument('[directory]', 'your own program: a directory with a Compose file (default: the running cluster)')
    .option('--follower <url>', 'with --leader URL: followers of your own program, for example URL,name=URL', collectPeers)
    .option('--mapping <file>', "what kvctl does not detect (default: the directory's kvctl-mapping.yaml)", path)
    .option('--trust', 'run a Compose file without restrictions');
}

export async function run(context: Context, options: Options, directory?: string): Promise<number> {
  const program = programOf(context, options, directory);
  return program === null ? runForCluster(context, options) : runForProgram(context, options, program);
}

async function runForProgram(context: Context, { wait, full, ...options }: Options, program: Program): Promise<number> {
  requireFeature('programs', 'parity of your own program');
  if (wait !== undefined || full !== undefined)
    throw usage(`--${wait === undefined ? 'full' : 'wait'}: expected none with a program of your own, which is always compared to the end`);
  // It loads the benchmark, the reports and the sandbox.
  const { compareProgram } = await import('./parity-program.ts');
  const { rows, whyNotChecked, run: runFields, settings, explanation } = await compareProgram(context, program, options, DEFAULT_SEED);
  const { out } = context;
  // The table of reasons would show versions that kvctl has assigned and the program does not know. `explanation` replaces it.
  const withoutReasons = rows.map((row) => ({ ...row, reasons: [] }));
  out.result({
    table: () => [settings, renderParity(context, withoutReasons), ...explanation].join('\n\n'),
    json: { parity: rows, ...runFields },
    rows,
  });
  const checked = rows.filter(({ why }) => why !== whyNotChecked);
  const exitCode = exitCodeOf(checked, true);
  if (checked.length === rows.length) return exitCode;
  out.warn(`parity was not checked: ${whyNotChecked}`);
  return exitCode === EXIT.ok ? EXIT.inconclusive : exitCode;
}
