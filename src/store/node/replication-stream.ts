/**
 * The leader's end of the connection on which it streams records to one follower and gets the acks. It replaces a request for
 * each batch. The follower's end is in stream-receiver.ts.
 *
 * It begins with a GET of the path `replicate` with `Upgrade: kvctl-replication`, and is a plain socket after the answer 101. The leader writes
 * lines of JSON, each of which could be the body of a POST to that path. The follower answers each with a line that has the
 * `order` of the request, because answers may overtake each other. An invalid line ends the connection, and all requests without
 * an answer have failed. The core then sends a probe, an ordinary request.
 */
import type { Socket } from 'node:net';
import { Numbered } from '../../lib/numbered.ts';
import type { Ms } from '../../lib/units.ts';
import { encodeRequest } from '../api/internal.ts';
import { decodeStreamResponse } from '../api/internal-responses.ts';
import type { PeerResponse, ReplicateRequest } from '../core/message.ts';
import { Bodies } from './body.ts';

/** Largest line of a follower, in bytes. */
const MAX_ANSWER_BYTES = 64 * 1024;

type Done = (answer: PeerResponse | null, reason: string) => void;

export class ReplicationStream {
  readonly #socket: Socket;
  /** The requests without an answer, by their `order`. */
  #waiting = new Numbered<Done>();
  /** Fires when requests wait, and none of them has been answered for `timeoutMs`. */
  readonly #deadline: NodeJS.Timeout;
  #reason = 'the replication stream was closed';

  /** @param timeoutMs the stream is closed if requests wait, and no answer comes for this time */
  constructor(socket: Socket, timeoutMs: Ms) {
    this.#socket = socket;
    socket.setNoDelay(true);
    // The socket's own timeout would not do, because whatever the leader sends starts it again.
    this.#deadline = setTimeout(() => {
      if (this.#waiting.size > 0) this.#fail(`no answer within ${timeoutMs} ms`);
    }, timeoutMs).unref();
    socket.on('error', ({ message }) => this.#fail(message));
    socket.on('close', () => {
      clearTimeout(this.#deadline);
      const waiting = this.#waiting;
      this.#waiting = new Numbered();
      for (const done of waiting.values()) done(null, this.#reason);
    });
    new Bodies(MAX_ANSWER_BYTES).readLines(
      socket,
      MAX_ANSWER_BYTES,
      (text) => this.#take(text),
      (thrown) => this.#fail((thrown as Error).message),
    );
  }

  get isOpen(): boolean {
    return this.#socket.writable;
  }

  send(message: ReplicateRequest, done: Done): void {
    if (this.#waiting.size === 0) this.#deadline.refresh();
    this.#waiting.set(message.order, done);
    this.#socket.write(`${encodeRequest(message)}\n`);
  }

  /** Requests without an answer fail. */
  close(): void {
    this.#socket.destroy();
  }

  #take(text: string): void {
    const { order, answer } = decodeStreamResponse(text);
    const done = this.#waiting.take(order);
    this.#deadline.refresh();
    done?.(answer, '');
  }

  #fail(reason: string): void {
    this.#reason = reason;
    this.#socket.destroy();
  }
}
