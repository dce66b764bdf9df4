/** The calls between nodes except the replication of writes, which node/fast-path.ts handles. */
import type { ServerResponse } from 'node:http';
import type Router from '@koa/router';
import type { Context } from 'koa';
import { decodeInstall, decodePreVote, decodeRows, decodeVote, FROM_HEADER, INTERNAL_PATHS, MAX_ROWS_BYTES } from '../../api/internal.ts';
import { encodeResponse, rejectionError } from '../../api/internal-responses.ts';
import type { PeerRequest, PeerResponse } from '../../core/message.ts';
import { withAddress } from '../addressed.ts';
import type { NodeContext } from '../context.ts';
import { send, sendError } from '../response.ts';

export function respondToPeer(response: ServerResponse, answer: PeerResponse): void {
  if (answer.t === 'refused') sendError(response, rejectionError(answer));
  else send(response, 200, encodeResponse(answer));
}

/** Largest body of such a request in bytes. It contains little more than the list of members. */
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
    context.type = 'application/json';
    context.body = encodeResponse(answer);
  };
  const post = (path: string, decode: (text: string) => PeerRequest, maxBytes: number) =>
    router.post(
      path,
      handle(async (context) => decode(await peerBodies.text(context.req, maxBytes))),
    );
  post(INTERNAL_PATHS.preVote, decodePreVote, MAX_QUESTION_BYTES);
  post(INTERNAL_PATHS.vote, decodeVote, MAX_QUESTION_BYTES);
  post(INTERNAL_PATHS.install, decodeInstall, MAX_ROWS_BYTES);
  router.get(
    INTERNAL_PATHS.rows,
    handle((context) => decodeRows(String(context.req.headers[FROM_HEADER]), context.querystring)),
  );
}
