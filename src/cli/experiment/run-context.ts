import { portableDelay } from '../../bench/analysis/repeatability.ts';
import type { ExperimentPlan } from '../../bench/plan/plan.ts';
import type { RunContext } from '../../bench/run-experiment.ts';
import { programName } from '../../lib/suggested-command.ts';
import { shellWord } from '../../lib/text.ts';
import { isEngine } from '../../store/api/store.ts';
import type { Context } from '../context.ts';
import { RunProgress } from '../views/run-progress.ts';

/** How a run folder records the command that has made it. */
export interface RecordedCommand {
  readonly plan: ExperimentPlan;
  /** The words after `kvctl` that repeat this run alone; by default those of this process. */
  readonly args?: readonly string[];
  /** Removes the secrets from the values of these options, because a run folder is passed on to others. */
  readonly recordedAs?: Readonly<Record<string, (value: string) => string>>;
}

export function createRunContext({ out, engines, signal }: Context, command: RecordedCommand): RunContext {
  return { out, observer: new RunProgress(out), command: reproducingCommand(command), isWide: out.isWide, engines, signal };
}

function reproducingCommand({ plan, args = process.argv.slice(2), recordedAs = {} }: RecordedCommand): string {
  // The directory of --out has this run in it, and is refused the next time. Of several runs each has a seed of its own.
  const omitted = ['--out', '--runs', '--seed', ...(plan.testbed.kind === 'running' ? ['--delay'] : [])];
  const others = without(args, ...omitted, ...Object.keys(recordedAs));
  const cleaned = Object.entries(recordedAs).flatMap(([name, recorded]) => {
    const value = lastValueOf(args, name);
    return value === undefined ? [] : [name, recorded(value)];
  });
  return [programName(), ...[...others, ...cleaned, ...settingsOfCluster(args, plan), '--seed', `${plan.seed}`].map(shellWord)].join(' ');
}

/** Returns the options that a running cluster made unnecessary, and that a reader without this cluster needs. */
function settingsOfCluster(args: readonly string[], { testbed, delay: changed }: ExperimentPlan): string[] {
  if (testbed.kind !== 'running') return [];
  const { nodes, delays, store } = testbed.view;
  const delay = portableDelay(changed ?? { all: null, perNode: delays }, [...delays.keys()]) ?? lastValueOf(args, '--delay');
  const unless = (names: readonly string[], ...words: readonly string[]): readonly string[] =>
    names.some((name) => lastValueOf(args, name) !== undefined) ? [] : words;
  return [
    ...unless(['--followers'], '--followers', `${nodes.length - 1}`),
    ...(delays.size === 0 || delay === undefined ? [] : unless(['--ping'], '--delay', delay)),
    ...unless(['--store', '--engine'], isEngine(store) ? '--engine' : '--store', store),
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
