/** What `kvctl bench` needs of each of its modes. modes.ts lists those of the core, and extensions add others. */
import type { Command } from 'commander';
import type { Feature } from '../../io/host/types.ts';
import type { Context } from '../context.ts';
import type { BenchOptions } from './options.ts';

export interface BenchMode<Request = unknown, Options extends BenchOptions = BenchOptions> {
  /** What selects the mode, as error messages name it: `--database`. */
  readonly selectedBy: string;
  /** The mode is refused on a system without this feature. */
  readonly feature?: Feature;
  /** The options that the mode takes. Any other one is an error, unless it has its default value. */
  readonly options: readonly string[];
  /** Returns all that the options ask for, and starts nothing. Throws `usage`. */
  prepare(context: Context, options: Options, directory?: string): Request | Promise<Request>;
  /** Returns the exit code. */
  run(context: Context, request: Request): Promise<number>;
}

/** A mode of an extension. `Options` adds its own options, all of which may be absent, to those of the core. */
export interface AddedMode<Request = unknown, Options extends BenchOptions = BenchOptions> extends BenchMode<Request, Options> {
  /** Adds its group of options, and its argument. */
  describe(command: Command): void;
  /** Throws `usage` if the command line selects the mode only in part. */
  isSelected(context: Context, options: Options, directory?: string): boolean;
}
