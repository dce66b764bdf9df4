/**
 * Refuses a record of `put --from` that does not fit into a small heap, because Node would crash after a long garbage collection. The length
 * of a text alone does not show that: parsed, `{},` takes 20 times as much.
 */
import { getHeapStatistics } from 'node:v8';
import { closingQuote } from '../../lib/json-members.ts';
import { usage } from '../options/parsers.ts';

const HEAP_BYTES = getHeapStatistics().heap_size_limit;
const SMALL_HEAP_BYTES = 2 ** 30;
/**
 * The rest of a small heap is for young objects, and for the writes in flight. A larger heap has no budget, because the estimate is
 * cautious, and would refuse exports that fit.
 */
const BUDGET_BYTES = HEAP_BYTES < SMALL_HEAP_BYTES ? 0.6 * HEAP_BYTES : Number.POSITIVE_INFINITY;
/** A text exists in pieces, as a whole, and as parsed strings. */
const CHARACTER_BYTES = 3;
/** What V8 needs for an object, an array or a line, and for one element of an array. */
const OBJECT_BYTES = 56;
const ELEMENT_BYTES = 8;

/** This advice fits every format, because a line can be too long before the format is detected. */
export const SHORTER_RECORDS = 'shorten its value, or give each entry its own line';

/** The longest text that can be kept. */
export const ROOM_CHARACTERS = BUDGET_BYTES / CHARACTER_BYTES;

/** Throws `usage` unless a text of this size can be kept. */
export function requireRoomForText(characters: number, lines = 1): void {
  requireRoom(characters * CHARACTER_BYTES + lines * OBJECT_BYTES);
}

/** Throws `usage` unless the text can be parsed as JSON. */
export function requireRoomForJson(text: string): void {
  if (text.length * (CHARACTER_BYTES + OBJECT_BYTES) <= BUDGET_BYTES) return;
  let bytes = text.length * CHARACTER_BYTES;
  for (let at = 0; at < text.length && bytes <= BUDGET_BYTES; at += 1) {
    const character = text[at];
    if (character === '"') at = closingQuote(text, at);
    else if (character === '{' || character === '[') bytes += OBJECT_BYTES;
    else if (character === ',') bytes += ELEMENT_BYTES;
  }
  requireRoom(bytes);
}

function requireRoom(bytes: number): void {
  if (bytes <= BUDGET_BYTES) return;
  const advice = `${SHORTER_RECORDS}, or allow more with NODE_OPTIONS=--max-old-space-size=MB`;
  throw usage(`a line or a record needs more than the ${Math.round(BUDGET_BYTES / 2 ** 20)} MiB of memory that are available: ${advice}`);
}
