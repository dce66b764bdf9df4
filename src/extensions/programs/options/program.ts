/** The options that name the user's own program instead of a cluster of kvctl. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Context } from '../../../cli/context.ts';
import { flagOf, usage } from '../../../cli/options/parsers.ts';
import type { RemoteAddress } from '../../../cluster/inspect/cluster-ref.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { LabNode } from '../labs/servers.ts';

/** The options that describe the program. */
export interface ProgramOptions {
  readonly mapping?: string | undefined;
  readonly trust?: boolean | undefined;
  readonly follower?: readonly LabNode[] | undefined;
  readonly quorumCmd?: string | undefined;
  /** The same as a single one of `quorums`. */
  readonly quorum?: number;
  readonly quorums: readonly number[] | null;
  /** As in `--delay`. */
  readonly delay: string | null;
}

/** A directory with a Compose file, or servers that already run. */
export type Program = { readonly root: string } | { readonly remote: RemoteAddress };

/** Returns the program to measure instead of a cluster of kvctl; null if none is named. Throws `usage`. */
export function programOf({ remote }: Context, options: Partial<ProgramOptions>, directory: string | undefined): Program | null {
  const { follower, quorumCmd } = options;
  if (directory !== undefined) {
    if (remote !== null) throw usage(`expected --leader URL or a directory, got both: ${directory}`);
    const strange = follower === undefined ? quorumCmd && '--quorum-cmd' : '--follower';
    if (strange) throw usage(`${strange}: expected only with --leader URL, because the Compose file names the servers`);
    if (existsSync(resolve(directory))) return { root: directory };
    throw new KvctlError('usage', `${JSON.stringify(directory)} is neither an option nor a directory`, { is_stray_word: true });
  }
  if (follower !== undefined && remote !== null) return { remote };
  const lonely = (['follower', 'quorumCmd', 'quorum', 'mapping', 'trust'] as const).find((name) => options[name] !== undefined);
  if (lonely === undefined) return null;
  const place = lonely === 'follower' ? '--leader URL' : 'a directory, or --leader URL --follower URL';
  throw usage(`${flagOf(lonely)}: expected only with ${place}, for a program of your own`);
}
