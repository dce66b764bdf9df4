/** Runs a plan for `bench`, `run` and `chaos`, shows its progress, and prints the result. */

import { describeUnmet, unmetOf } from '../../bench/measure/run-verdict.ts';
import { type MeasuredRun, type MeasureOptions, measureRun } from '../../bench/measure-run.ts';
import type { ExperimentPlan } from '../../bench/plan/plan.ts';
import { reportPath } from '../../bench/run-folder/write-report.ts';
import { withoutPassword } from '../../databases/address.ts';
import { formatDelayMap } from '../../lib/delay-plan.ts';
import { EXIT } from '../../lib/errors.ts';
import { programName } from '../../lib/suggested-command.ts';
import { shellWord } from '../../lib/text.ts';
import { isEngine } from '../../store/api/store.ts';
import type { Context } from '../context.ts';
import { openPage } from '../open-page.ts';
import { showRun } from '../views/run.ts';
import { showExperiment } from '../views/run-progress.ts';

export interface ExperimentOptions extends MeasureOptions {
  readonly openReport?: boolean | undefined;
  /** The words after `kvctl` that repeat this run alone; by default those of this process. */
  readonly args?: readonly string[];
}

/** Returns the exit code. Throws the errors of starting a cluster, and `io` if the results cannot be stored. */
export async function runExperiment(context: Context, options: ExperimentOptions): Promise<number> {
  const { out } = context;
  const { error, exitCode, ...view } = await measureVisibly(context, options);
  // An empty line separates the result from the list of steps.
  if (out.format === 'table') out.note('');
  out.result(showRun(out, view));
  // The result lists the expectations and the error that ended the run, so warnings are only for a result that is redirected or in another format.
  const isListed = out.format === 'table' && out.isTty;
  if (exitCode !== EXIT.interrupted && !isListed)
    for (const expectation of unmetOf(view.result)) out.warn(`threshold failed: ${describeUnmet(expectation)}`);
  if (error !== null && !(isListed && view.result.verdict === 'failed')) out.failure(error);
  if (options.openReport && view.hasReport) await openPage(context, reportPath(view.folder));
  return exitCode;
}

/** Carries out the plan and shows its progress, but prints no result. Throws like runExperiment. */
export function measureVisibly({ out, signal }: Context, options: ExperimentOptions): Promise<MeasuredRun> {
  return measureRun(options, {
    out,
    show: (plan, start) => showExperiment(out, plan, start),
    command: commandOf(options.args ?? process.argv.slice(2), options.plan),
    isWide: out.isWide,
    signal,
  });
}

function commandOf(args: readonly string[], plan: ExperimentPlan): string {
  // The directory of --out has this run in it, and is refused the next time. Of several runs each has a seed of its own.
  const others = without(args, '--out', '--runs', '--seed', '--database');
  // An address may have a password.
  const database = lastValueOf(args, '--database');
  const address = database === undefined ? [] : ['--database', withoutPassword(database)];
  return [programName(), ...[...others, ...address, ...settingsOfCluster(args, plan), '--seed', `${plan.seed}`].map(shellWord)].join(' ');
}

/** Returns the options that a running cluster made unnecessary, and that a reader without this cluster needs. */
function settingsOfCluster(args: readonly string[], { testbed }: ExperimentPlan): string[] {
  if (testbed.kind !== 'running') return [];
  const { nodes, delays, store } = testbed.view;
  const unless = (names: readonly string[], ...words: readonly string[]): readonly string[] =>
    names.some((name) => lastValueOf(args, name) !== undefined) ? [] : words;
  return [
    ...unless(['--followers'], '--followers', `${nodes.length - 1}`),
    ...(delays.size === 0 ? [] : unless(['--delay', '--ping'], '--delay', formatDelayMap(delays))),
    ...(store === 'sqlite' ? [] : unless(['--store', '--engine'], isEngine(store) ? '--engine' : '--store', store)),
  ];
}

/** Returns the last value that an option was given, which is the one that holds. */
function lastValueOf(args: readonly string[], name: string): string | undefined {
  const index = args.findLastIndex((arg) => arg === name || arg.startsWith(`${name}=`));
  return args[index] === name ? args[index + 1] : args[index]?.slice(name.length + 1);
}

function without(args: readonly string[], ...names: readonly string[]): readonly string[] {
  const isOne = (arg = '') => names.includes(arg);
  return args.filter((arg, index) => !isOne(arg.replace(/=.*/s, '')) && !isOne(args[index - 1]));
}
