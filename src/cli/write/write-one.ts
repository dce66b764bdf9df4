/** What `put` and `del` share: their options, the call itself, and the text about its outcome. */

import type { Command } from 'commander';
import { type Cluster, commandsFor, failoverMsOf, optionOf } from '../../cluster/inspect/cluster-ref.ts';
import { requireLeader } from '../../cluster/inspect/leader.ts';
import { host } from '../../io/host/host.ts';
import { sleep } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { commandLine, suggest } from '../../lib/suggested-command.ts';
import { formatMs } from '../../lib/units.ts';
import type { WriteResponse } from '../../store/api/api.ts';
import { NO_VERSION } from '../../store/api/key.ts';
import { lacksIfVersion } from '../../store/api/older-messages.ts';
import { isRefusedConnection } from '../../store/client/response.ts';
import type { Context } from '../context.ts';
import { duration, integer, writtenVersion } from '../options/parsers.ts';
import { awaitFailover, failoverTimeoutMs, type TargetNode } from '../target.ts';

/** The pause before a write is made again at the next leader, in ms. */
export const RETRY_MS = 100;

const olderNodeMessage = (): string =>
  'expected a leader that can compare versions, but it runs an older kvctl, which has written nothing: ' +
  `${suggest('restart all', '')}, where its cluster runs, starts the nodes with this one`;

export interface WriteCommandOptions {
  readonly quorum?: number;
  /** How long to wait for the quorum, in ms. */
  readonly timeout?: number;
  readonly ifVersion?: string;
}

export function addWriteOptions(command: Command): Command {
  return command
    .option('--quorum <k>', "follower acks that this write needs, instead of the cluster's", integer(0))
    .option('--timeout <duration>', 'timeout, for example 500ms or 2s: to find the leader, and for the quorum', duration)
    .option(
      '--if-version <version>',
      `only if the key still has this version, for example 1.42; ${NO_VERSION}: only if it has no value`,
      writtenVersion(NO_VERSION),
    );
}

/** The node's answer with the time from the call to the parsed answer, as a benchmark measures it. */
export type TimedPut = WriteResponse & { readonly latency_ms: number };

/**
 * Makes one write at the leader. If another node takes over meanwhile, the write is made there, unless it may have happened
 * already. After an error or Ctrl-C this may be unknown. The message then names the command that shows it, because a retry might
 * replace another client's newer value.
 */
export async function timedWrite(
  context: Context,
  chosen: TargetNode,
  { key, quorum, left }: { readonly key: string; readonly quorum: number | undefined; readonly left: () => number | undefined },
  write: (at: TargetNode) => Promise<WriteResponse>,
): Promise<TimedPut> {
  const { cluster } = chosen;
  const caveat = 'the write may or may not happen, so read the key before you write again\n';
  const option = optionOf(cluster);
  const read = commandLine(`get ${key.startsWith('-') ? '-- ' : ''}${host.quoteForShell(key)}`, option);
  const look = `${suggest('status', option)} shows who is away, \`${read}\` what the key holds`;
  context.setInterruptMessage(`interrupted: ${caveat}${look}`);
  let startMs = performance.now();
  const endMs = startMs + (left() ?? failoverTimeoutMs(cluster));
  const attempt = async (at: TargetNode): Promise<WriteResponse> => {
    startMs = performance.now();
    return write(at).catch(async (error: unknown) => {
      if (failoverMsOf(cluster) === 0 || !isWithoutLeader(error) || performance.now() >= endMs) throw error;
      await sleep(RETRY_MS, context.signal);
      const found = await awaitFailover(context, cluster, endMs - performance.now());
      const id = await requireLeader(cluster, found).catch((cause: unknown) => {
        // Nothing was written, and the first error says so.
        throw cause instanceof KvctlError
          ? new KvctlError(error.code, `${error.message}; ${cause.message}`, error.detail, error.cause)
          : cause;
      });
      const node = cluster.nodes.find((item) => item.id === id);
      if (node === undefined || found.leader?.phase !== 'open') throw error;
      return attempt({ ...at, node });
    });
  };
  try {
    const answer = await attempt(chosen);
    return { ...answer, latency_ms: Number((performance.now() - startMs).toFixed(3)) };
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    if (error.code === 'version_differs')
      throw new KvctlError(error.code, `${error.message}\n\`${read} -o json\` shows value and version`, error.detail, error);
    if (lacksIfVersion(error)) throw new KvctlError(error.code, olderNodeMessage(), error.detail, error);
    if (error.code === 'not_open') throw await withAdviceOfCluster(error, cluster, quorum);
    if (error.definite || isRefusedConnection(error)) throw error;
    // The node's own message says this already.
    const isSaid = error.code === 'quorum_not_met';
    const trouble = isSaid ? await (await import('../../cluster/inspect/advice.ts')).diagnoseNodes(cluster, quorum) : null;
    const advice = trouble === null ? look : `${trouble.finding}: ${trouble.advice}\n\`${read}\` shows what the key holds`;
    const message = `${error.message}\n${isSaid ? '' : caveat}${advice}`;
    throw new KvctlError(error.code, { message, finding: error.finding, next: trouble?.next ?? [] }, error.detail, error);
  }
}

/** Replaces the advice of a node, because only the diagnosis of the whole cluster shows whether a promotion needs --force. */
async function withAdviceOfCluster(error: KvctlError, cluster: Cluster, quorum: number | undefined): Promise<KvctlError> {
  const trouble = await (await import('../../cluster/inspect/advice.ts')).diagnoseNodes(cluster, quorum);
  return trouble?.advice ? error.shownAt(commandsFor(cluster), trouble.next) : error;
}

/** Returns true if the node did not lead any more, or not yet, so that the write certainly did not happen. */
export function isWithoutLeader(error: unknown): error is KvctlError {
  if (!(error instanceof KvctlError)) return false;
  return ['not_leader', 'not_open', 'draining'].includes(error.code) || isRefusedConnection(error);
}

/** Returns a text like `in 512 ms, version 1.7, on n1 and 4 followers (3 needed)`. */
export function describeWrite({ latency_ms, version, node, follower_acks, required, risk }: TimedPut): string {
  const followers = follower_acks === 1 ? '1 follower' : `${follower_acks} followers`;
  const written = `in ${formatMs(latency_ms)}, version ${version}, on ${node} and ${followers} (${required} needed)`;
  return risk === undefined ? written : `${written}\n${risk}`;
}
