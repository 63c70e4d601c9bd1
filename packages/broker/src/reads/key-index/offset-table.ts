/** Thrown when a checksum of an {@link OffsetTable} is wrong. Discard the table. */
export class DamagedTable extends Error {}

export interface OffsetTableComponents {
  /**
   * Returns zeroed memory that replaces `oldWords` words, or `undefined` if the limit forbids it.
   * A word has 32 bits.
   */
  readonly allocate: (words: number, oldWords: number) => Int32Array | undefined;
  /** A shard that grows leaves out the offsets before this one. */
  readonly firstOffset: () => number;
}

/** Each shard grows on its own, so that no step takes long. */
const shardCount = 64;
/**
 * A slot has three words: 32 bits of the hash; 11 more, with the high bits of the offset; and the
 * low bits of the offset. The offset is stored plus one, so that a free slot has only zeros.
 */
const slotWords = 3;
const tagMask = -1 << 21;
/** A bucket fills one cache line: five slots, and then the XOR of their words and `checkSeed`. */
const bucketSlots = 5;
const checkAt = bucketSlots * slotWords;
const bucketWords = checkAt + 1;
/** Memory that was overwritten with zeros must not pass for an empty bucket. */
const checkSeed = 0x5bd1e995;
const loadMax = 0.85;

/**
 * A hash table from the hashes of keys to offsets, with linear probing. It stores no keys, so it
 * takes about 18 bytes for each. Two keys with the same 49 bits of hash share one offset.
 */
export class OffsetTable {
  readonly #seed: number;
  readonly #with: OffsetTableComponents;
  readonly #shards: Int32Array[] = new Array(shardCount).fill(new Int32Array(0));
  readonly #counts: number[] = new Array(shardCount).fill(0);
  /** The parts of the last hash. Fields avoid an allocation for each record. */
  #shard = 0;
  #hash = 0;
  #tag = 0;

  /** @param settings.seed random, so that no producer can choose keys that collide */
  constructor({ seed }: { readonly seed: number }, components: OffsetTableComponents) {
    this.#seed = seed;
    this.#with = components;
  }

  /**
   * The offset that was last set for this key, or for another one with the same hash.
   *
   * @throws DamagedTable
   */
  get(key: Uint8Array): number | undefined {
    this.#hashKey(key, 0, key.length);
    const words = this.#shards[this.#shard]!;
    const offset = words.length === 0 ? -1 : offsetAt(words, slotOf(words, this.#hash, this.#tag));
    return offset < 0 ? undefined : offset;
  }

  /**
   * @returns false, without a change, if the key is new and there is no memory for it
   * @throws DamagedTable
   */
  set(bytes: Uint8Array, keyAt: number, keyLength: number, offset: number): boolean {
    this.#hashKey(bytes, keyAt, keyLength);
    const shard = this.#shard;
    let words = this.#shards[shard]!;
    let slot = words.length === 0 ? -1 : slotOf(words, this.#hash, this.#tag);
    if (slot < 0 || isFree(words, slot)) {
      if (this.#counts[shard]! + 1 > (loadMax * bucketSlots * words.length) / bucketWords) {
        if (!this.#grow(shard)) return false;
        words = this.#shards[shard]!;
        slot = slotOf(words, this.#hash, this.#tag);
      }
      this.#counts[shard]! += 1;
    }
    write(words, slot, this.#hash, this.#tag | Math.floor((offset + 1) / 2 ** 32), (offset + 1) | 0);
    return true;
  }

  #grow(shard: number): boolean {
    const old = this.#shards[shard]!;
    const firstOffset = this.#with.firstOffset();
    let count = 0;
    forEachSlot(old, firstOffset, () => (count += 1));
    // Shards fill at the same rate. With different loads, they grow at different times.
    const load = 0.5 + (0.15 * shard) / shardCount;
    const words = this.#with.allocate(bucketWords * Math.ceil((count + 1) / (load * bucketSlots)), old.length);
    if (words === undefined) return false;
    for (let bucket = 0; bucket < words.length; bucket += bucketWords) words[bucket + checkAt] = checkSeed;
    forEachSlot(old, firstOffset, (slot) => {
      const hash = old[slot]!;
      write(words, slotOf(words, hash, old[slot + 1]! & tagMask), hash, old[slot + 1]!, old[slot + 2]!);
    });
    this.#shards[shard] = words;
    this.#counts[shard] = count;
    return true;
  }

  /** Two multiplicative hashes of 32 bits, each with MurmurHash3's final mixing. */
  #hashKey(bytes: Uint8Array, keyAt: number, keyLength: number): void {
    let one = this.#seed | 0;
    let other = mixed(one ^ keyLength);
    for (let at = keyAt; at < keyAt + keyLength; at += 1) {
      one = Math.imul(one ^ bytes[at]!, 0x9e3779b1);
      one ^= one >>> 15;
      other = Math.imul(other ^ bytes[at]!, 0x27d4eb2f);
      other ^= other >>> 13;
    }
    other = mixed(other);
    this.#hash = mixed(one);
    this.#tag = other & tagMask;
    this.#shard = other & (shardCount - 1);
  }
}

/** The position of the slot with a hash, or of the free slot that it would take. */
function slotOf(words: Int32Array, hash: number, tag: number): number {
  let bucket = bucketWords * Math.floor(((hash >>> 0) / 2 ** 32) * (words.length / bucketWords));
  for (;;) {
    requireIntact(words, bucket);
    for (let slot = bucket; slot < bucket + checkAt; slot += slotWords) {
      if (isFree(words, slot) || (words[slot] === hash && (words[slot + 1]! & tagMask) === tag)) return slot;
    }
    bucket = (bucket + bucketWords) % words.length;
  }
}

function forEachSlot(words: Int32Array, firstOffset: number, visit: (slot: number) => void): void {
  for (let bucket = 0; bucket < words.length; bucket += bucketWords) {
    requireIntact(words, bucket);
    for (let slot = bucket; slot < bucket + checkAt; slot += slotWords) {
      if (offsetAt(words, slot) >= firstOffset) visit(slot);
    }
  }
}

/** @returns -1 for a free slot */
function offsetAt(words: Int32Array, slot: number): number {
  return (words[slot + 1]! & ~tagMask) * 2 ** 32 + (words[slot + 2]! >>> 0) - 1;
}

function isFree(words: Int32Array, slot: number): boolean {
  return words[slot + 2] === 0 && words[slot + 1] === 0;
}

function write(words: Int32Array, slot: number, hash: number, high: number, low: number): void {
  words[slot - (slot % bucketWords) + checkAt]! ^=
    words[slot]! ^ words[slot + 1]! ^ words[slot + 2]! ^ hash ^ high ^ low;
  words[slot] = hash;
  words[slot + 1] = high;
  words[slot + 2] = low;
}

function requireIntact(words: Int32Array, bucket: number): void {
  let check = 0;
  for (let at = bucket; at < bucket + bucketWords; at += 1) check ^= words[at]!;
  if (check !== checkSeed) throw new DamagedTable('a checksum in the index of keys is wrong');
}

function mixed(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
