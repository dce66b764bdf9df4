/**
 * Reads the bodies of responses with a limit on their size, because any program may listen at the address, and may send without end. The
 * limit is for the whole body or, if the body consists of lines (lines.ts), for each line.
 */
import getStream, { MaxBufferError } from 'get-stream';

/** Largest size in MiB. The largest value that a node can be configured to accept has 64 MiB (MAX_VALUE_BYTES). */
const MAX_MIB = 68;
export const MAX_RESPONSE_BYTES = MAX_MIB * 2 ** 20;

/** Returns the whole text. Throws an Error if it is too long. */
export async function textOf(pieces: AsyncIterable<Uint8Array>): Promise<string> {
  return getStream(pieces, { maxBuffer: MAX_RESPONSE_BYTES }).catch((error: unknown) => {
    throw error instanceof MaxBufferError ? tooLong() : error;
  });
}

/** Throws an Error for a body, or a line, that is too long. */
export function refuseMoreThan(bytes: number): void {
  if (bytes > MAX_RESPONSE_BYTES) throw tooLong();
}

function tooLong(): Error {
  return new Error(`more than ${MAX_MIB} MiB`);
}
