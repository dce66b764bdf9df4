/**
 * Limits for long responses that are written while the data are read: dumps, and the rows that were rolled back.
 *
 * While a dump is read, the write-ahead log of the store keeps growing (store/sqlite-reader.ts). The number of dumps at once is therefore
 * limited, and a client that has stopped reading is disconnected. The client notices this, because its response has no end.
 */
import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import type { Log } from '../../io/log.ts';
import { KvctlError } from '../../lib/errors.ts';
import { waitForSlowReader } from './api-server.ts';

const MAX_AT_ONCE = 16;

export class Streams {
  readonly #log: Log;
  #count = 0;

  constructor(log: Log) {
    this.#log = log;
  }

  /**
   * Returns the text as the body of the response. Throws `overloaded` if there
   * are too many. `close` is always called once, also if the body is never read.
   */
  body(response: ServerResponse, text: Iterable<string> | AsyncIterable<string>, close: () => void): Readable {
    if (this.#count === MAX_AT_ONCE) {
      close();
      throw new KvctlError(
        'overloaded',
        `expected at most ${MAX_AT_ONCE} dumps at once of this node: try again when one of them has ended`,
      );
    }
    this.#count += 1;
    waitForSlowReader(response, this.#log);
    const body = Readable.from(text);
    response.once('close', () => body.destroy());
    body.once('close', () => {
      this.#count -= 1;
      close();
    });
    return body;
  }
}
