/** Removes `runs/latest` as soon as a command is to make a run, because the command can fail long before it has a folder. */
import { removeLatest, restoreLatest } from '../../bench/run-folder/latest.ts';
import { RUNS } from '../../bench/run-folder/reader.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Context } from '../context.ts';

/** With any of these options, a command makes no run below `runs/`. */
interface RunOptions {
  readonly dryRun?: boolean | undefined;
  readonly restore?: boolean | undefined;
  readonly out?: string | undefined;
}

/** Returns the result of `work`. A command line that turns out to be invalid has begun no run, so the link then returns. */
export async function asNewRun<T>({ out }: Context, options: RunOptions, work: () => Promise<T>): Promise<T> {
  if (options.dryRun || options.restore || options.out !== undefined) return work();
  const removed = await removeLatest(RUNS);
  if (removed.kind === 'renamed') out.note(`runs/latest was not a link, and is now ${removed.path}`);
  try {
    return await work();
  } catch (error) {
    if (error instanceof KvctlError && error.code === 'usage') await restoreLatest(RUNS, removed);
    throw error;
  }
}
