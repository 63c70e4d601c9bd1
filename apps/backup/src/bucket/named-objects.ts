import { BucketError } from '@commitlog/bucket';
import { mapAtOnce } from '@commitlog/runtime';
import { type BackupBucket, requestsMax } from './backup-bucket.js';
import { type BucketList, listedKeys } from './bucket-list.js';
import { isPage, parseDataKey } from './keys.js';
import { readPage } from './pages.js';

/**
 * All objects that a list names, itself or through its pages. It holds only the 8 random bytes of
 * each key, so a million objects need 8 MB. If two keys shared them, some garbage would stay.
 */
export class NamedObjects {
  /** The keys of all pages. */
  readonly pages: readonly string[];
  /** Those of which only the spare copy is intact. */
  readonly halfLostPages: string[] = [];
  /** Those that cannot be read. */
  readonly lostPages: string[] = [];
  #ids: BigUint64Array = new BigUint64Array(1024);
  #size = 0;
  /** For each id, 1 if the bucket has its object. */
  #found: Uint8Array = new Uint8Array(0);

  private constructor(pages: readonly string[]) {
    this.pages = pages;
  }

  /** @throws BucketError if a request fails */
  static async of(list: BucketList, backup: BackupBucket): Promise<NamedObjects> {
    const keys = listedKeys(list);
    const named = new NamedObjects(keys.filter(isPage));
    for (const key of keys) named.#add(key);
    await mapAtOnce(named.pages, requestsMax, async (page) => {
      const objects = await readPage(page, backup, () => named.halfLostPages.push(page));
      if (objects instanceof BucketError) named.lostPages.push(page);
      else for (const { key } of objects) named.#add(key);
    });
    named.#ids = named.#ids.subarray(0, named.#size).sort();
    named.#found = new Uint8Array(named.#size);
    return named;
  }

  get areAllFound(): boolean {
    // An object that is named twice, as by a copy and its progress, is marked only once.
    return this.#found.every((mark, at) => mark === 1 || this.#ids[at] === this.#ids[at - 1]);
  }

  /** Notes that the bucket has an object. */
  markFound(key: string): void {
    const position = this.#positionOf(key);
    if (position !== undefined) this.#found[position] = 1;
  }

  isFound(key: string): boolean {
    return this.#found[this.#positionOf(key) ?? -1] === 1;
  }

  /** Whether the list names an object, or a lost page may do so. */
  mayName(key: string): boolean {
    if (this.#positionOf(key) !== undefined) return true;
    const object = parseDataKey(key);
    if (object?.kind !== 'records') return false;
    return this.lostPages.some((lost) => {
      const page = parseDataKey(lost)!;
      return page.owner === object.owner && page.number >= object.number;
    });
  }

  /** A page and its spare copy have the same. */
  #positionOf(key: string): number | undefined {
    const id = idOf(key);
    let [low, high] = [0, this.#size];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#ids[middle]! < id) low = middle + 1;
      else high = middle;
    }
    return this.#ids[low] === id ? low : undefined;
  }

  #add(key: string): void {
    if (this.#size === this.#ids.length) {
      const larger = new BigUint64Array(2 * this.#size);
      larger.set(this.#ids);
      this.#ids = larger;
    }
    this.#ids[this.#size++] = idOf(key);
  }
}

function idOf(key: string): bigint {
  return BigInt(`0x${parseDataKey(key)?.id ?? 0}`);
}
