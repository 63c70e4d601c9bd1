import type { Buffer } from 'node:buffer';

/**
 * Keys are divided among this many tables by their hash. Each grows on its own, so that no step
 * takes long, and a pass over the log takes as many of them as fit into memory.
 */
export const shardCount = 256;

/** A key's entry: three words of 32 bits, and the key, padded to a whole word. */
const [ordinalAt, sizeAt, lengthAt, headerWords] = [0, 1, 2, 3];
/** A slot has two words, and at least every second slot is free. */
const slotBytes = 16;

/**
 * The last record of each key, for one pass over a log. It compares whole keys, and allocates
 * nothing for a record. When it is full, it forgets the keys of its last shard and ignores them
 * from then on. They need another pass.
 */
export class KeyTable {
  /** The size of the record that `replace` has last returned. */
  replacedBytes = 0;
  readonly #firstShard: number;
  readonly #bytesMax: number;
  readonly #seed: number;
  readonly #shards: (Shard | undefined)[] = new Array(shardCount).fill(undefined);
  #endShard: number = shardCount;
  #bytes = 0;

  /**
   * @param settings.bytesMax limit on the keys and their entries; one shard may exceed it. Space
   * for growth adds up to half as much
   * @param settings.seed random, so that no producer can choose keys that collide
   */
  constructor(settings: { readonly firstShard: number; readonly bytesMax: number; readonly seed: number }) {
    this.#firstShard = settings.firstShard;
    this.#bytesMax = settings.bytesMax;
    this.#seed = settings.seed;
  }

  /** The first shard that this table does not cover; `shardCount` if it needs no further pass. */
  get endShard(): number {
    return this.#endShard;
  }

  /**
   * Makes a record the last one of its key.
   *
   * @param ordinal the record's number in the pass, below 2^32
   * @returns the number of the record that it replaces; -1 if there is none, or this table does not
   * cover the key
   */
  replace(bytes: Buffer, keyAt: number, keyLength: number, ordinal: number, recordBytes: number): number {
    const hash = hashOf(bytes, keyAt, keyLength, this.#seed);
    const at = hash >>> 24;
    if (at < this.#firstShard || at >= this.#endShard) return -1;
    this.#shards[at] ??= new Shard();
    const shard = this.#shards[at];
    const bytesBefore = shard.bytes;
    const entry = shard.entryOf(hash, bytes, keyAt, keyLength);
    const { words } = shard;
    const isNew = shard.bytes > bytesBefore;
    const replaced = isNew ? -1 : words[entry + ordinalAt]!;
    this.replacedBytes = words[entry + sizeAt]!;
    words[entry + ordinalAt] = ordinal;
    words[entry + sizeAt] = recordBytes;
    if (isNew) this.#grown(shard.bytes - bytesBefore);
    return replaced;
  }

  #grown(bytes: number): void {
    this.#bytes += bytes;
    while (this.#bytes > this.#bytesMax && this.#endShard > this.#firstShard + 1) {
      const lastBytes = this.#shards[this.#endShard - 1]?.bytes ?? 0;
      if (lastBytes === this.#bytes) return;
      this.#endShard -= 1;
      this.#bytes -= lastBytes;
      this.#shards[this.#endShard] = undefined;
    }
  }
}

/** A hash table with linear probing. */
class Shard {
  /** The size that counts for the limit. */
  bytes = 0;
  /** The entries. The first word is not used, so that 0 marks a free slot. */
  words: Uint32Array = new Uint32Array(16);
  /** The same memory. */
  #keys: Uint8Array = new Uint8Array(this.words.buffer);
  #usedWords = 1;
  /** Pairs of a hash and the position of an entry. */
  #slots: Int32Array = new Int32Array(8);
  #count = 0;

  /** The position of a key's entry in `words`. A new key is added. */
  entryOf(hash: number, bytes: Buffer, keyAt: number, keyLength: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = (hash << 1) & mask;
    for (; slots[slot + 1] !== 0; slot = (slot + 2) & mask) {
      if (slots[slot] === hash && this.#hasKey(slots[slot + 1]!, bytes, keyAt, keyLength)) return slots[slot + 1]!;
    }
    const entry = this.#add(bytes, keyAt, keyLength);
    slots[slot] = hash;
    slots[slot + 1] = entry;
    this.#count += 1;
    if (4 * this.#count > slots.length) this.#doubleSlots();
    return entry;
  }

  #hasKey(entry: number, bytes: Buffer, keyAt: number, keyLength: number): boolean {
    if (this.words[entry + lengthAt] !== keyLength) return false;
    const keys = this.#keys;
    const start = 4 * (entry + headerWords);
    for (let at = 0; at < keyLength; at += 1) if (keys[start + at] !== bytes[keyAt + at]) return false;
    return true;
  }

  #add(bytes: Buffer, keyAt: number, keyLength: number): number {
    const entry = this.#usedWords;
    const entryWords = headerWords + Math.ceil(keyLength / 4);
    this.#usedWords += entryWords;
    if (this.#usedWords > this.words.length) {
      const words = new Uint32Array(Math.ceil(1.5 * this.#usedWords));
      words.set(this.words);
      this.words = words;
      this.#keys = new Uint8Array(words.buffer);
    }
    this.words[entry + lengthAt] = keyLength;
    const keys = this.#keys;
    const start = 4 * (entry + headerWords);
    for (let at = 0; at < keyLength; at += 1) keys[start + at] = bytes[keyAt + at]!;
    this.bytes += 4 * entryWords + slotBytes;
    return entry;
  }

  #doubleSlots(): void {
    const old = this.#slots;
    const slots = new Int32Array(2 * old.length);
    const mask = slots.length - 1;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      let slot = (old[from]! << 1) & mask;
      while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
      slots[slot] = old[from]!;
      slots[slot + 1] = old[from + 1]!;
    }
    this.#slots = slots;
  }
}

/** FNV-1a from a seed, with MurmurHash3's final mixing. A signed number of 32 bits. */
export function hashOf(bytes: Buffer, keyAt: number, keyLength: number, seed: number): number {
  let hash = seed | 0;
  for (let at = keyAt; at < keyAt + keyLength; at += 1) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
