/** What `kvctl bench` needs of each of its modes. modes.ts lists them. */
import type { Feature } from '../../io/host/types.ts';
import type { Context } from '../context.ts';
import type { BenchOption, BenchOptions } from './options.ts';

export interface BenchMode<Request = unknown> {
  /** What selects the mode, as error messages name it: `--database`. */
  readonly selectedBy: string;
  /** The mode is refused on a system without this feature. */
  readonly feature?: Feature;
  /** The options that the mode takes. Any other one is an error, unless it has its default value. */
  readonly options: readonly BenchOption[];
  /** Returns all that the options ask for, and starts nothing. Throws `usage`. */
  prepare(context: Context, options: BenchOptions, directory?: string): Request | Promise<Request>;
  /** Returns the exit code. */
  run(context: Context, request: Request): Promise<number>;
}
