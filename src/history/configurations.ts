/**
 * The memory of the search for a linearization (linearizability.ts). A configuration is the set of operations that have
 * taken effect, and the value of the register after them. Lowe's improvement of Wing's and Gong's search is to remember
 * all configurations, so that none is searched twice.
 *
 * Invariant: two configurations are equal only if all their bits are equal; equal hashes are not enough.
 *
 * The set of required operations, in the order of their calls, is a bitset that begins with full words and ends with empty ones. Only the
 * words between are stored, so their number depends on the concurrency of the history and not on its length.
 *
 * Sources: G. Lowe, "Testing for linearizability" (2017); the bitset is taken from porcupine.
 */
import { mixBits } from '../lib/prng.ts';
import type { Value } from './history.ts';

const FULL = 0xffff_ffff;
/** Initial sizes. They are small because most searches are short: shrinking a violation starts thousands of them. */
const FIRST_ARENA = 1 << 6;
const FIRST_SLOTS = 1 << 4;
/** The most memory that a search may use, in words of 4 bytes: 256 MB. Beyond it the search gives up. */
const MAX_ARENA = 1 << 26;
/** Each entry begins with its hash, the register's value, the index of its first stored word and their number. */
const HEAD = 4;

/** The set of operations that have taken effect: bits of required operations first, then those of optional ones. */
export class Configuration {
  readonly words: Uint32Array;
  /** Index of the first word that belongs to optional operations. */
  readonly requiredWords: number;
  hash = 0;
  /** Index of the first word of required operations that is not full. */
  first = 0;
  /** Index of the last word of required operations that is not empty, or -1. */
  last = -1;

  constructor(required: number, optional: number) {
    this.requiredWords = Math.ceil(required / 32);
    this.words = new Uint32Array(this.requiredWords + Math.ceil(optional / 32));
  }

  flipRequired(operation: number): void {
    this.#flip(operation);
    const word = operation >>> 5;
    const { words, requiredWords } = this;
    if ((words[word] as number) & (1 << (operation & 31))) {
      this.last = Math.max(this.last, word);
      while (this.first < requiredWords && words[this.first] === FULL) this.first += 1;
    } else {
      this.first = Math.min(this.first, word);
      while (this.last >= 0 && words[this.last] === 0) this.last -= 1;
    }
  }

  flipOptional(operation: number): void {
    this.#flip(this.requiredWords * 32 + operation);
  }

  hasOptional(operation: number): boolean {
    return ((this.words[this.requiredWords + (operation >>> 5)] as number) & (1 << (operation & 31))) !== 0;
  }

  #flip(bit: number): void {
    const word = bit >>> 5;
    this.words[word] = (this.words[word] as number) ^ (1 << (bit & 31));
    this.hash ^= mixBits(bit + 1);
  }
}

/**
 * The set of configurations seen so far. It is a hash table in two flat arrays, because millions of
 * small objects would cost more than the search itself.
 */
export class Memo {
  #arena = new Uint32Array(FIRST_ARENA);
  #used = 0;
  /** Maps a slot of the hash table to the position in the arena at which its entry begins, plus 1; 0 means empty. */
  #slots = new Int32Array(FIRST_SLOTS);
  #size = 0;
  isFull = false;

  /** Returns false if the configuration was there before. Once `isFull` is set nothing is remembered, and the search has to end. */
  add(configuration: Configuration, state: Value): boolean {
    const { words, requiredWords, first, last } = configuration;
    const hash = (configuration.hash ^ mixBits(~state)) >>> 0;
    const length = Math.max(0, last - first + 1);
    const needed = HEAD + length + words.length - requiredWords;
    if (!this.#reserve(needed)) return true;
    const at = this.#used;
    const arena = this.#arena;
    arena[at] = hash;
    arena[at + 1] = state;
    arena[at + 2] = first;
    arena[at + 3] = length;
    arena.set(words.subarray(first, first + length), at + HEAD);
    arena.set(words.subarray(requiredWords), at + HEAD + length);
    const slot = this.#find(hash, at, needed);
    if (this.#slots[slot] !== 0) return false;
    this.#slots[slot] = at + 1;
    this.#used += needed;
    this.#size += 1;
    if (this.#size * 2 > this.#slots.length) this.#rehash();
    return true;
  }

  /**
   * Returns the slot of an equal entry, or the empty slot where the entry belongs. Entries of different lengths differ in the word that
   * holds the length, so comparing `needed` words is enough.
   */
  #find(hash: number, at: number, needed: number): number {
    const slots = this.#slots;
    const arena = this.#arena;
    const mask = slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const other = (slots[slot] as number) - 1;
      if (other < 0) return slot;
      let word = 0;
      while (word < needed && arena[other + word] === arena[at + word]) word += 1;
      if (word === needed) return slot;
    }
  }

  #reserve(words: number): boolean {
    const wanted = this.#used + words;
    if (wanted <= this.#arena.length) return true;
    if (wanted > MAX_ARENA) {
      this.isFull = true;
      return false;
    }
    const arena = new Uint32Array(Math.min(MAX_ARENA, Math.max(2 * this.#arena.length, wanted)));
    arena.set(this.#arena);
    this.#arena = arena;
    return true;
  }

  #rehash(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    const mask = this.#slots.length - 1;
    for (const entry of old) {
      if (entry === 0) continue;
      let slot = (this.#arena[entry - 1] as number) & mask;
      while (this.#slots[slot] !== 0) slot = (slot + 1) & mask;
      this.#slots[slot] = entry;
    }
  }
}
