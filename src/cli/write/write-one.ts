/** What `put` and `del` share: their options, the call itself, and the text about its outcome. */

import type { Command } from 'commander';
import { type Cluster, failoverMsOf, optionOf, REMOTE_RESPONSE_TIMEOUT_MS, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { requireLeader } from '../../cluster/inspect/leader.ts';
import { type RetryOptions, retryUntilLeading } from '../../cluster/inspect/retry-until-leading.ts';
import { host } from '../../io/host/host.ts';
import { type ErrorOutline, KvctlError, NOT_LEADING_ERRORS } from '../../lib/errors.ts';
import { commandLine, suggest } from '../../lib/suggested-command.ts';
import { formatMs } from '../../lib/units.ts';
import type { WriteResponse } from '../../store/api/api.ts';
import { NO_VERSION } from '../../store/api/key.ts';
import { isRefusedConnection } from '../../store/client/response.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { Context } from '../context.ts';
import { duration, integer, writtenVersion } from '../options/parsers.ts';
import { awaitFailover, failoverTimeoutMs, type TargetNode, targetNodeOf, withClusterOfQuorum } from '../target.ts';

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
  key: string,
  { quorum, timeout }: WriteCommandOptions,
  write: (at: TargetNode) => Promise<WriteResponse>,
): Promise<TimedPut> {
  // A timeout that is long enough for the quorum can be too short for the way to the leader.
  const searchMs = timeout === undefined ? undefined : Math.max(timeout, REMOTE_RESPONSE_TIMEOUT_MS);
  const chosen = await targetNodeOf(context, { timeoutMs: searchMs, failoverWaitMs: timeout, needs: { quorum } });
  const { cluster } = chosen;
  const caveat = 'the write may or may not happen, so read the key before you write again\n';
  const option = optionOf(cluster);
  const keyWords = `${key.startsWith('-') ? '-- ' : ''}${host.quoteForShell(key)}`;
  const read = commandLine(`get ${keyWords}`, option);
  // An option cannot follow `--`.
  const readJson = suggest(key.startsWith('-') ? `get -o json ${keyWords}` : `get ${keyWords} -o json`, option);
  const look = `${suggest('status', option)} shows who is away, \`${read}\` what the key holds`;
  context.setInterruptMessage(`interrupted: ${caveat}${look}`);
  let startMs = performance.now();
  let target = chosen;
  const attempt = (): Promise<WriteResponse> => {
    startMs = performance.now();
    return write(target);
  };
  const beforeRetry = async (refusal: KvctlError, leftMs: number): Promise<void> => {
    target = { ...chosen, node: await nextLeader(context, cluster, refusal, leftMs) };
  };
  try {
    const answer = await retryUntilLeading(attempt, { ...retryOptionsOfWrite(context, cluster, timeout), beforeRetry });
    return { ...answer, latency_ms: Number((performance.now() - startMs).toFixed(3)) };
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    if (error.code === 'version_differs')
      throw new KvctlError(error.code, `${error.message}\n${readJson} shows value and version`, error.detail, error);
    if (error.definite || isRefusedConnection(error)) throw withClusterOfQuorum(error, cluster, quorum);
    if (error.code !== 'quorum_not_met') {
      const afterwards = `the write may or may not happen, so read the key with \`${read}\` before you write again`;
      throw new KvctlError(
        error.code,
        { message: `${error.message}\n${caveat}${look}`, finding: error.finding, outline: { afterwards } },
        error.detail,
        error,
      );
    }
    throw missedQuorumError(error, cluster, { quorum, timeout }, read);
  }
}

/** Returns the error with what a diagnosis needs. `read` is the command that shows what the key holds. */
function missedQuorumError(error: KvctlError, cluster: Cluster, write: NonNullable<ErrorOutline['write']>, read: string): KvctlError {
  const { code, message, finding, detail } = error;
  const failure = `${typeof detail.version === 'string' ? `write ${detail.version}` : 'the write'} was not acknowledged`;
  const check = `\`${read}\` shows what the key holds`;
  // The primary of a database has committed the write before it waits for its replicas.
  const fate = traitsOf(storeOf(cluster)).hasGateway ? 'is not undone, and may still reach the followers' : 'may still be committed';
  const outline = { failure, write, afterwards: `the write ${fate}: ${check}` };
  return new KvctlError(code, { message: `${message}\n${check}`, finding, outline }, detail, error);
}

/** A write is sent to the next leader only if a failover can elect one, and if the write certainly did not happen. */
export function retryOptionsOfWrite({ signal }: Context, cluster: Cluster, timeoutMs: number | undefined): RetryOptions {
  const isWithoutLeader = (error: KvctlError): boolean =>
    (NOT_LEADING_ERRORS.has(error.code) && error.definite) || isRefusedConnection(error);
  const withinMs = failoverMsOf(cluster) === 0 ? 0 : (timeoutMs ?? failoverTimeoutMs(cluster));
  return { withinMs, mayRepeat: isWithoutLeader, signal };
}

/** Waits for the failover. If no node takes over, throws an error with the code of the refusal, which says that nothing was written. */
async function nextLeader(context: Context, cluster: Cluster, refusal: KvctlError, timeoutMs: number): Promise<TargetNode['node']> {
  const found = await awaitFailover(context, cluster, timeoutMs);
  const id = await requireLeader(cluster, found).catch((cause: unknown) => {
    if (!(cause instanceof KvctlError)) throw cause;
    throw new KvctlError(refusal.code, `${refusal.message}; ${cause.message}`, refusal.detail, refusal.cause);
  });
  const node = cluster.nodes.find((item) => item.id === id);
  if (node === undefined || found.leader?.phase !== 'open') throw refusal;
  return node;
}

/** Returns a text like `in 512 ms, version 1.7, on n1 and 4 followers (3 needed)`. */
export function describeWrite({ latency_ms, version, node, follower_acks, required, risk }: TimedPut): string {
  const followers = follower_acks === 1 ? '1 follower' : `${follower_acks} followers`;
  const written = `in ${formatMs(latency_ms)}, version ${version}, on ${node} and ${followers} (${required} needed)`;
  return risk === undefined ? written : `${written}\n${risk}`;
}
