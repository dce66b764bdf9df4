/**
 * Reads the bodies of requests that Koa's body parser does not read. There is a limit for each body, and one for all bodies that are being
 * read at the same time. response.ts deals with the rest of a body that was refused.
 *
 * Invariant: no listener stays on a request whose body was read, because it would keep the body in memory while the request waits.
 */
import { isUtf8 } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { decodeLeniently, decodeText } from '../../lib/decode.ts';
import { KvctlError } from '../../lib/errors.ts';

const LINE_FEED = 10;
/** The first byte of the mark with which some programs begin UTF-8. */
const UTF8_MARK = 0xef;

type Finish = (error: KvctlError) => void;

export class Bodies {
  readonly #maxBytes: number;
  /** Number of bytes received of all bodies that are not complete yet. */
  #bytes = 0;
  /** Ends the reading of the body that is arriving on a connection. Only its last request can be incomplete. */
  readonly #arriving = new WeakMap<Duplex, Finish | null>();

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Resolves to the text. Rejects if the client disconnects before the body was read. */
  text(request: IncomingMessage, maxBytes: number): Promise<string> {
    return new Promise((resolve, reject) => {
      const wrongType = mediaTypeError(request);
      if (wrongType !== null) return reject(wrongType);
      this.#collect(request, maxBytes, (chunks, refusal) => {
        if (refusal !== null) return reject(refusal);
        const text = textOf(chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks));
        if (text === null) reject(notUtf8());
        else resolve(text);
      });
    });
  }

  /** Like `text`, for a body that its operation does not use, or none. */
  unusedText(request: IncomingMessage, maxBytes: number): Promise<string> {
    const { 'content-length': length = '0', 'transfer-encoding': transfer } = request.headers;
    if (length === '0' && transfer === undefined) return Promise.resolve('');
    return new Promise((resolve, reject) => {
      this.#collect(request, maxBytes, (chunks, refusal) => {
        if (refusal === null) resolve(decodeLeniently(Buffer.concat(chunks)));
        else reject(refusal);
      });
    });
  }

  /** Calls back with the whole body, or with the reason why it was not read to its end. */
  #collect(request: IncomingMessage, maxBytes: number, done: (chunks: readonly Buffer[], refusal: KvctlError | null) => void): void {
    const announced = Number(request.headers['content-length'] ?? 0);
    const { socket, complete: hasArrived } = request;
    const isCutOff = hasArrived ? request.destroyed : socket.destroyed;
    const refusal = isCutOff ? disconnected() : this.#refusal(announced, maxBytes, this.#bytes + announced);
    if (refusal !== null) {
      done([], refusal);
      return;
    }
    const chunks: Buffer[] = [];
    let bytes = 0;
    const finish = (error: KvctlError | null) => {
      request.off('data', onData);
      request.off('end', onEnd);
      if (this.#arriving.get(socket) === finish) this.#arriving.set(socket, null);
      this.#bytes -= bytes;
      done(chunks, error);
    };
    const onData = (chunk: Buffer) => {
      chunks.push(chunk);
      bytes += chunk.length;
      this.#bytes += chunk.length;
      const error = this.#refusal(bytes, maxBytes, this.#bytes);
      if (error !== null) finish(error);
    };
    const onEnd = () => finish(null);
    request.on('data', onData);
    request.on('end', onEnd);
    if (!hasArrived) this.#finishOnClose(socket, finish);
  }

  /** A request does not always report that its client has disconnected. One listener serves all requests of a connection. */
  #finishOnClose(socket: Duplex, finish: Finish): void {
    if (!this.#arriving.has(socket)) this.#watch(socket);
    this.#arriving.set(socket, finish);
  }

  /** This is a function of its own, so that the listener does not keep the first body in memory. */
  #watch(socket: Duplex): void {
    socket.once('close', () => this.#arriving.get(socket)?.(disconnected()));
  }

  /**
   * Reads lines from a connection that no longer speaks HTTP, with the same limits. `onError` also gets what `onLine` throws. It
   * is called at most once, and must close the connection.
   */
  readLines(socket: Duplex, maxBytes: number, onLine: (text: string) => void, onError: (thrown: unknown) => void): void {
    let chunks: Buffer[] = [];
    /** Number of bytes of the line that is not complete yet. */
    let bytes = 0;
    const release = () => {
      this.#bytes -= bytes;
      bytes = 0;
      chunks = [];
    };
    const onData = (chunk: Buffer) => {
      try {
        let start = 0;
        for (let end = chunk.indexOf(LINE_FEED); end !== -1; end = chunk.indexOf(LINE_FEED, start)) {
          const piece = chunk.subarray(start, end);
          const line = chunks.length === 0 ? piece : Buffer.concat([...chunks, piece]);
          start = end + 1;
          release();
          if (!isUtf8(line)) throw notUtf8();
          onLine(line.toString());
        }
        if (start === chunk.length) return;
        chunks.push(chunk.subarray(start));
        bytes += chunk.length - start;
        this.#bytes += chunk.length - start;
        const error = this.#refusal(bytes, maxBytes, this.#bytes);
        if (error !== null) throw error;
      } catch (thrown) {
        release();
        socket.off('data', onData);
        onError(thrown);
      }
    };
    socket.on('data', onData);
    socket.once('close', release);
  }

  /** A body may not be larger than the memory that the others leave free, so that large bodies always leave room for small ones. */
  #refusal(bytes: number, maxBytes: number, allBytes: number): KvctlError | null {
    if (bytes > maxBytes)
      return new KvctlError('too_large', `expected a body of at most ${maxBytes} bytes, got more`, { max_bytes: maxBytes });
    if (bytes <= this.#maxBytes - allBytes) return null;
    return new KvctlError('overloaded', 'expected fewer large bodies at once: send this one again when others have arrived');
  }
}

/** Returns null for bytes that are not valid text. */
function textOf(bytes: Buffer): string | null {
  // Nearly every body is UTF-8 without a mark, and this is the fastest way to read it.
  if (bytes[0] !== UTF8_MARK && isUtf8(bytes)) return bytes.toString();
  const text = decodeText(bytes);
  return text.ok ? text.value : null;
}

function disconnected(): KvctlError {
  return new KvctlError('bad_request', 'expected the whole body, but the connection was closed');
}

function notUtf8(): KvctlError {
  return new KvctlError('bad_request', 'expected a body of UTF-8, got invalid bytes');
}

/** Returns an error unless the request says that its body is JSON. A web page cannot send this type to another site with a form. */
export function mediaTypeError(request: IncomingMessage): KvctlError | null {
  const { 'content-type': type, 'content-encoding': coding } = request.headers;
  if (coding !== undefined)
    return new KvctlError('unsupported_media_type', `expected a body without content-encoding, got ${JSON.stringify(coding)}`);
  if (type === 'application/json' || (type !== undefined && /^application\/json\s*(;|$)/i.test(type))) return null;
  return new KvctlError(
    'unsupported_media_type',
    `expected a body with content-type application/json, got ${type === undefined ? 'none' : JSON.stringify(type)}`,
  );
}
