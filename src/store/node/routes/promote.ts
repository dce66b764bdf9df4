/**
 * The calls that make a node the leader, and list the rows that it gave
 * up when another node became the leader. They need the cluster's token.
 */
import { KvctlError } from '../../../lib/errors.ts';
import { formatVersion } from '../../core/version.ts';
import type { NodeContext } from '../context.ts';
import type { Handlers } from '../operation-routes.ts';
import type { RolledBack } from '../store/store.ts';

/** How long a promotion may take by default, in ms. It usually takes a few round trips; if it takes longer, a node is missing. */
const PROMOTE_TIMEOUT_MS = 30_000;

export function promoteHandlers({ runtime, nodeName, streams }: NodeContext): Handlers {
  return {
    promote: async ({ body }) => {
      const result = await runtime.promote({
        isDryRun: body.dry_run ?? false,
        isForced: body.force ?? false,
        quorum: body.quorum ?? null,
        gathers: body.gather !== 'none',
        timeoutMs: body.timeout_ms ?? PROMOTE_TIMEOUT_MS,
      });
      if (!result.ok) throw new KvctlError(result.code, result, result.detail);
      const { isDryRun, epoch, responders, missing, losslessForQuorum, kMin, isForced, recovered, recoveredFrom, quorum } = result;
      return {
        node: nodeName(),
        dry_run: isDryRun,
        epoch,
        responders: [...responders],
        missing: [...missing],
        lossless_for_quorum: losslessForQuorum,
        k_min: kMin,
        forced: isForced,
        recovered,
        ...(recoveredFrom.length > 0 && { recovered_from: [...recoveredFrom] }),
        write_quorum: quorum,
      };
    },

    getRolledBack: async (_, context) => {
      const rows = runtime.store.rolledBack()[Symbol.asyncIterator]();
      // The first row is read before the response begins, so that an error can still be reported with its status.
      const first = await rows.next().catch((error: Error) => {
        throw new KvctlError('storage_failed', error.message, {}, error);
      });
      return streams.body(context.res, linesOf(nodeName(), first, rows), () => void rows.return?.().catch(() => undefined));
    },

    markRollbacksSeen: async ({ body: { seen } }) => {
      await runtime.store.markRollbacksSeen(seen).catch((error: Error) => {
        throw new KvctlError('storage_failed', error.message, {}, error);
      });
      return { node: nodeName(), unseen_rollbacks: runtime.store.unseenRollbacks() };
    },
  };
}

/** Yields a line with the node's name, then one line for each row. */
async function* linesOf(node: string, first: IteratorResult<RolledBack>, rows: AsyncIterator<RolledBack>): AsyncGenerator<string> {
  yield `${JSON.stringify({ node })}\n`;
  for (let row = first; !row.done; row = await rows.next()) yield lineOf(row.value);
}

function lineOf({ record: { key, value, version, timestampMs }, instead, mayLoseAcknowledged }: RolledBack): string {
  const rest = {
    version: formatVersion(version),
    timestamp_ms: timestampMs,
    instead: instead === null ? null : formatVersion(instead),
    may_lose_acknowledged: mayLoseAcknowledged,
  };
  // The value is JSON text already.
  return `{"key":${JSON.stringify(key)}${value === null ? '' : `,"value":${value}`},${JSON.stringify(rest).slice(1)}\n`;
}
