/** `kvctl compare` for programs: measures the sides that are programs first, and explains the latencies and differences of each. */

import { type CompareOptions, compareSides, describe as describeCompare } from '../../../cli/commands/compare.ts';
import type { Context } from '../../../cli/context.ts';
import { programsText } from '../report/program.ts';
import { runsOf } from './compare-programs.ts';

export const describe = describeCompare;

export async function run(context: Context, options: CompareOptions, nameA: string, nameB: string): Promise<number> {
  const names = [nameA, nameB] as const;
  return compareSides(context, options, { names, runs: await runsOf(context, names), explain: programsText });
}
