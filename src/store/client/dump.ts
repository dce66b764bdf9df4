/**
 * Parses the response to `GET /dump` while it arrives: a header line, then one row per line.
 *
 * Values are kept as the JSON text that the node sent, because nodes are compared by
 * these texts. If the dump ends too early, that is an error and never a shorter dump.
 *
 * The digest is computed again from the rows, with the formula in api/api.ts but without the code of the store. This reveals data that were
 * changed on disk without the node's knowledge.
 */
import { hash } from 'node:crypto';
import { type Dump, type DumpedRow, type DumpHeader, dumpHeader, dumpRow } from '../api/api.ts';
import { linesOf, parseLine } from './lines.ts';

const DIGEST_DIGITS = 32;
/** A batch ends after this number of rows or characters. Nodes with the same rows so have the same batches. */
const BATCH_ROWS = 256;
const BATCH_CHARACTERS = 2 ** 20;

/** A dump whose header has arrived. */
export interface OpenDump extends Readonly<DumpHeader> {
  /**
   * Yields all rows in batches, in the order of the node. Throws an Error with what was received if the dump is invalid. Can be
   * read once.
   */
  readonly batches: AsyncGenerator<readonly KeyedRow[], void>;
  /** Returns false if the rows do not have the digest that the node keeps. Call it after the last batch. */
  readonly isIntact: () => boolean;
}

/** An open dump of a client. */
export interface ReceivedDump extends OpenDump {
  /** Ends the response. Call it if not all rows were read: otherwise the node keeps its data open for the dump. */
  readonly end: () => void;
}

export interface KeyedRow extends DumpedRow {
  readonly key: string;
  /** The digest of key, value and version; null for a tombstone. */
  readonly digest: string | null;
}

/** Reads the header of a dump. Throws an Error that shows what was received if it is invalid. */
export async function openDump(chunks: AsyncIterable<Uint8Array>): Promise<OpenDump> {
  const lines = linesOf(chunks);
  const first = await lines.next();
  if (first.done) throw new Error('an empty answer');
  const header = parseLine(first.value, dumpHeader, 'a dump');
  let digest = 0n;
  async function* batches(): AsyncGenerator<readonly KeyedRow[], void> {
    let [live, characters] = [0, 0];
    let batch: KeyedRow[] = [];
    for await (const line of lines) {
      const row = parseRow(line);
      if (row.digest !== null) {
        live += 1;
        if (live > header.count) throw new Error(`a dump with more than the ${header.count} values that its header announces`);
        digest += BigInt(`0x${row.digest}`);
      }
      batch.push(row);
      characters += line.length;
      if (batch.length < BATCH_ROWS && characters < BATCH_CHARACTERS) continue;
      yield batch;
      [batch, characters] = [[], 0];
    }
    yield batch;
    if (live !== header.count) throw new Error(`a dump with ${live} of the ${header.count} values that its header announces`);
  }
  return { ...header, batches: batches(), isIntact: () => BigInt(`0x${header.digest}`) === BigInt.asUintN(128, digest) };
}

/** Reads a whole dump. Throws an Error that shows what was received if it is invalid. */
export async function parseDump(chunks: AsyncIterable<Uint8Array>): Promise<Dump> {
  const { batches, isIntact, ...header } = await openDump(chunks);
  const rows = new Map<string, DumpedRow>();
  for await (const batch of batches) for (const { key, value, version } of batch) rows.set(key, { value, version });
  return { ...header, isIntact: isIntact(), rows };
}

function parseRow(line: string): KeyedRow {
  const { key, value, version } = parseLine(line, dumpRow, 'a dump');
  const text = value === undefined ? null : valueText(line, key, version, value);
  const digest = text === null ? null : hash('sha256', `${key}\0${text}\0${version}`).slice(0, DIGEST_DIGITS);
  return { key, value: text, version: versionOf(version), digest };
}

/**
 * Returns the text of the value as it is in the line. If the line's members
 * are not in the order that nodes use, the text is made from the parsed value.
 */
function valueText(line: string, key: string, version: string, value: unknown): string {
  const before = `{"key":${JSON.stringify(key)},"value":`;
  const after = `,"version":"${version}"}`;
  if (line.startsWith(before) && line.endsWith(after)) return line.slice(before.length, line.length - after.length);
  return JSON.stringify(value);
}

function versionOf(text: string): DumpedRow['version'] {
  const dot = text.indexOf('.');
  return { epoch: Number(text.slice(0, dot)), seq: Number(text.slice(dot + 1)) };
}
