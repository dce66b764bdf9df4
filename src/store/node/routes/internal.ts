/** The calls between nodes. A leader sends its writes to one of these routes only if it has no stream (node/stream-receiver.ts). */
import type Router from '@koa/router';
import type { Context } from 'koa';
import {
  decodeInstall,
  decodePreVote,
  decodeReplicate,
  decodeRows,
  decodeVote,
  FROM_HEADER,
  INTERNAL_PATHS,
  MAX_ROWS_BYTES,
} from '../../api/internal.ts';
import { encodeResponse, rejectionError } from '../../api/internal-responses.ts';
import type { PeerRequest, PeerResponse } from '../../core/message.ts';
import { withAddress } from '../addressed.ts';
import type { NodeContext } from '../context.ts';
import { reply } from '../response.ts';

/** Largest body of a request for a vote, in bytes. It contains little more than the list of members. */
const MAX_QUESTION_BYTES = 64 * 1024;

export function internalRoutes(router: Router, { runtime, checkReceiver, peerBodies }: NodeContext): void {
  const handle = (decode: (context: Context) => PeerRequest | Promise<PeerRequest>) => async (context: Context) => {
    const from = String(context.req.headers[FROM_HEADER]);
    const drop = () => {
      // Destroying the request would do nothing, because it was read to its end.
      context.res.destroy();
      context.respond = false;
    };
    if (runtime.replica.network.dropIfCut('in', from)) return drop();
    const message = withAddress(await decode(context), context.req);
    checkReceiver(context.req);
    const answer = await new Promise<PeerResponse>((resolve) => runtime.request(message, resolve));
    if (runtime.replica.network.dropIfCut('out', from)) return drop();
    if (answer.t === 'refused') throw rejectionError(answer);
    reply(context, 200, encodeResponse(answer));
  };
  const post = (path: string, decode: (text: string) => PeerRequest, maxBytes: number) =>
    router.post(
      path,
      handle(async (context) => decode(await peerBodies.text(context.req, maxBytes))),
    );
  post(INTERNAL_PATHS.replicate, decodeReplicate, MAX_ROWS_BYTES);
  post(INTERNAL_PATHS.preVote, decodePreVote, MAX_QUESTION_BYTES);
  post(INTERNAL_PATHS.vote, decodeVote, MAX_QUESTION_BYTES);
  post(INTERNAL_PATHS.install, decodeInstall, MAX_ROWS_BYTES);
  router.get(
    INTERNAL_PATHS.rows,
    handle((context) => decodeRows(String(context.req.headers[FROM_HEADER]), context.querystring)),
  );
}
