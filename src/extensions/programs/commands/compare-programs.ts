/**
 * `kvctl compare my-lab kvctl`: measures two programs one after the other, with the same delays and the same load. A program is a directory
 * with a Compose file, or `kvctl` for nodes of kvctl.
 */

import { describePlan, planExperiment } from '../../../bench/plan/command-plans.ts';
import { LAB_LOAD } from '../../../bench/plan/load.ts';
import { runExperiment } from '../../../bench/run-experiment.ts';
import { isRun } from '../../../bench/run-folder/contents.ts';
import { findRun } from '../../../bench/run-folder/find-run.ts';
import type { Context } from '../../../cli/context.ts';
import { asNewRun } from '../../../cli/experiment/new-run.ts';
import type { ExperimentOptions } from '../../../cli/experiment/run-and-print.ts';
import { createRunContext } from '../../../cli/experiment/run-context.ts';
import { orUsage, usage } from '../../../cli/options/parsers.ts';
import { temporaryName } from '../../../cluster/lifecycle/temporary.ts';
import { DEFAULT_DELAY, DEFAULT_SEED, parseTemporarySpec } from '../../../cluster/spec/spec.ts';
import { requireFeature } from '../../../io/host/features.ts';
import { findComposeFile } from '../labs/source-files.ts';
import { PROGRAM_RUN } from '../run-kind.ts';
import { describeLab } from '../testbed/plan.ts';
import { opening, planProgram } from './plan-program.ts';

const KVCTL = 'kvctl';
const LOAD = LAB_LOAD;

/** Returns the names of the runs to compare: those that are given, or new ones of the programs that are. */
export async function runsOf(context: Context, names: readonly [string, string]): Promise<readonly [string, string]> {
  const programs = await Promise.all(names.map(isProgram));
  if (!programs.includes(true)) return names;
  const [other] = names.filter((_, index) => !programs[index]);
  if (other !== undefined)
    throw usage(`expected a program beside ${names[programs.indexOf(true)]}, a directory with a Compose file or kvctl, got ${other}`);
  if (names.every((name) => name === KVCTL)) throw usage('expected a directory with a Compose file beside kvctl, got kvctl twice');
  requireFeature('programs', 'compare of programs');
  return asNewRun(context, {}, () => measurePrograms(context, names));
}

async function measurePrograms(context: Context, names: readonly [string, string]): Promise<readonly [string, string]> {
  const planned = await Promise.all(names.map((name) => (name === KVCTL ? null : planOf(context, name))));
  const followers = Math.min(...planned.flatMap((each) => (each === null ? [] : [each.followers])));
  const measure = async (each: (typeof planned)[number] | undefined): Promise<string> => {
    const experiment = each?.experiment ?? ownNodes(followers);
    const { folder } = await runExperiment(experiment, createRunContext(context, experiment));
    context.signal.throwIfAborted();
    return folder;
  };
  return [await measure(planned[0]), await measure(planned[1])];
}

/** A run with this name comes before a program, and a program before a series. */
async function isProgram(name: string): Promise<boolean> {
  const namesRun = await findRun(name).then(isRun, () => false);
  return !namesRun && (name === KVCTL || isSubmission(name));
}

/** Returns true for a directory with a Compose file, which may be in a subdirectory. */
function isSubmission(name: string): boolean {
  try {
    return findComposeFile(name) !== '';
  } catch {
    return false;
  }
}

async function planOf(context: Context, root: string): Promise<{ readonly followers: number; readonly experiment: ExperimentOptions }> {
  const planned = await planProgram(context, { root }, { quorums: null, delay: null, load: LOAD, seed: DEFAULT_SEED });
  const { about, plan } = planned;
  return {
    followers: about.followers.length,
    experiment: { plan, description: describeLab(about, plan), openTestbed: opening(planned), runKind: PROGRAM_RUN, args: ['bench', root] },
  };
}

function ownNodes(followers: number): ExperimentOptions {
  const spec = parseTemporarySpec({ seed: DEFAULT_SEED, followers, delay: DEFAULT_DELAY, name: temporaryName('compare') });
  const plan = orUsage(
    planExperiment({ cluster: { kind: 'temporary', spec }, seed: DEFAULT_SEED, delay: null, quorums: null, load: LOAD }),
  );
  return { plan, description: describePlan(plan), args: ['bench', '--followers', `${followers}`] };
}
