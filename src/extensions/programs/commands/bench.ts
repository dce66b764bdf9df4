/** `kvctl bench DIRECTORY` and `kvctl bench --leader URL --follower URL`: measures the user's own program. */

import type { Command } from 'commander';
import { requestLimitWarnings } from '../../../bench/plan/request-limit.ts';
import type { AddedMode } from '../../../cli/bench/mode.ts';
import { type BenchOptions, LATENCY_OPTIONS, loadOf } from '../../../cli/bench/options.ts';
import type { Context } from '../../../cli/context.ts';
import { runRepeatedly } from '../../../cli/experiment/repeat-runs.ts';
import { type ExperimentOptions, runAndPrint } from '../../../cli/experiment/run-and-print.ts';
import { type RowLimit, withLimits } from '../../../cli/options/fail-on.ts';
import { path } from '../../../cli/options/parsers.ts';
import { afterwards } from '../../../cli/views/plan.ts';
import { DEFAULT_SEED } from '../../../cluster/spec/spec.ts';
import { assert } from '../../../lib/assert.ts';
import { EXIT } from '../../../lib/errors.ts';
import { collectPeers } from '../options/external-servers.ts';
import { type Program, type ProgramOptions, programOf } from '../options/program.ts';
import { PROGRAM_RUN } from '../run-kind.ts';
import { describeLab } from '../testbed/plan.ts';
import { opening, type ProgramLoad, planProgram } from './plan-program.ts';

interface ProgramRequest extends ProgramLoad, Pick<ExperimentOptions, 'out' | 'openReport'> {
  readonly program: Program;
  readonly runs: number;
  readonly failOn: readonly RowLimit[];
  /** True for `--dry-run`, which only reads the Compose file. */
  readonly isForecast: boolean;
}

type Options = BenchOptions & Pick<ProgramOptions, 'follower' | 'quorumCmd' | 'mapping' | 'trust'>;

export const PROGRAM_MODE: AddedMode<ProgramRequest, Options> = {
  feature: 'programs',
  selectedBy: 'your own program',
  options: [...LATENCY_OPTIONS, 'delay', 'follower', 'quorumCmd', 'mapping', 'trust'],
  describe,
  isSelected: (context, options, directory) => programOf(context, options, directory) !== null,
  prepare,
  run,
};

function describe(command: Command): void {
  command.argument('[directory]', 'your own program: a directory with a Compose file (default: nodes of kvctl)');
  command
    .optionsGroup('Your own program, as a directory or with --leader URL:')
    .option('--follower <url>', 'followers of running servers, for example URL,name=URL', collectPeers)
    .option('--quorum-cmd <command>', 'with --follower: a shell command that sets the quorum {quorum}, for example by a restart')
    .option('--mapping <file>', "what kvctl does not detect (default: the directory's kvctl-mapping.yaml)", path)
    .option('--trust', 'run a Compose file without restrictions');
}

function prepare(context: Context, options: Options, directory?: string): ProgramRequest {
  const { quorums = null, delay = null, seed = DEFAULT_SEED, runs = 1, dryRun: isForecast = false, open: openReport } = options;
  const { mapping, trust, follower, quorumCmd, out, failOn } = options;
  const program = programOf(context, options, directory);
  assert(program !== null, 'this mode is chosen only for a program');
  return {
    program,
    mapping,
    trust,
    follower,
    quorumCmd,
    quorums,
    delay,
    load: loadOf(options),
    seed,
    runs,
    isForecast,
    out,
    openReport,
    failOn,
  };
}

/** Throws `usage`, `node_failed` and `no_engine`. */
async function run(context: Context, request: ProgramRequest): Promise<number> {
  const { program, runs, isForecast, failOn, out, openReport } = request;
  const planned = await planProgram(context, program, request);
  const plan = withLimits(planned.plan, failOn);
  const description = [...describeLab(planned.about, plan, runs), ...afterwards({ out, openReport })];
  for (const warning of requestLimitWarnings(plan)) context.out.warn(warning);
  if (isForecast) {
    context.out.result({ table: () => description.join('\n'), json: { ...planned.about, expected_ms: plan.expectedMs } });
    return EXIT.ok;
  }
  const experiment: ExperimentOptions = {
    plan,
    description,
    out,
    openReport,
    openTestbed: opening(planned),
    runKind: PROGRAM_RUN,
    recordedAs: { '--quorum-cmd': () => 'COMMAND' },
  };
  return runs === 1 ? runAndPrint(context, experiment) : runRepeatedly(context, experiment, runs);
}
