/**
 * Keeps the requests of a connection in order. With HTTP pipelining, a client sends the next request before it has the response
 * to the last one. Node then reports all requests at once, and only orders the responses.
 *
 * Invariant: the requests of a connection take effect in the order in which they arrived, so each waits for the response to the
 * one before it. A read after a read that has begun does not wait, because neither has an effect.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { BrokenRequests } from './broken-requests.ts';

type Serve = (request: IncomingMessage, response: ServerResponse) => void;
type CanOverlap = (earlier: IncomingMessage, request: IncomingMessage) => boolean;

const never: CanOverlap = () => false;

/** Event of a response when its request begins. */
const BEGINS = Symbol('begins');

/**
 * @param canOverlap Whether a request may begin when the one before it has been received, so that both wait for their quorum
 * together. This needs a server that fixes the order of such requests when it receives them, without waiting for I/O or a timer.
 */
export function inOrder(broken: BrokenRequests, serve: Serve, canOverlap: CanOverlap = never): Serve {
  const waiting = new WeakSet<ServerResponse>();
  return (request, response) => {
    const earlier = broken.began(response);
    if (earlier === null) return serve(request, response);
    waiting.add(response);
    const begin = () => {
      waiting.delete(response);
      response.emit(BEGINS);
      // A request that arrived only in part has got an error already.
      if (!request.socket.destroyed && !response.writableEnded) serve(request, response);
    };
    if (isRead(request) && isRead(earlier.req)) {
      if (waiting.has(earlier)) earlier.once(BEGINS, begin);
      else begin();
    } else if (canOverlap(earlier.req, request)) whenReceived(earlier, begin);
    else earlier.once('close', begin);
  };
}

export function isRead({ method }: IncomingMessage): boolean {
  return method === 'GET' || method === 'HEAD';
}

function whenReceived(earlier: ServerResponse, begin: () => void): void {
  if (earlier.req.readableEnded) {
    begin();
    return;
  }
  const beginOnce = () => {
    earlier.req.off('end', beginOnce);
    earlier.off('close', beginOnce);
    // The earlier body reaches its handler through promises. Node runs all of them before the tick in which it then reads the next body.
    queueMicrotask(begin);
  };
  earlier.req.once('end', beginOnce);
  // A request that is refused may never be read to its end.
  earlier.once('close', beginOnce);
}
