import { type ListedObject, urlOf } from '@commitlog/bucket';
import { untilAborted } from '@commitlog/runtime';
import type { Archive, ArchivedObject } from '../archive/archive-types.js';
import { type ArchiveBucket, isDamage } from './archive-bucket.js';
import type { Downloads } from './downloads.js';
import type { ObjectKeys } from './object-format.js';

export interface MissingObjectsSettings {
  readonly keys: ObjectKeys;
  readonly archive: Archive;
  readonly signal: AbortSignal;
}

export interface MissingObjectsComponents {
  readonly bucket: ArchiveBucket;
  readonly downloads: Downloads;
}

/** One comparison of an archive with the bucket's listing. It downloads only the indexes. */
export class MissingObjects {
  readonly #settings: MissingObjectsSettings;
  readonly #with: MissingObjectsComponents;
  /** The part of the listing that the comparison still needs. */
  #listed: readonly ListedObject[] = [];
  /** Absent before the first page. */
  #listing: { readonly url: string; readonly token: string | undefined } | undefined;

  constructor(settings: MissingObjectsSettings, components: MissingObjectsComponents) {
    this.#settings = settings;
    this.#with = components;
  }

  /** Visits an index after its children, so that the end offsets rise as in the listing. */
  async *among(objects: readonly ArchivedObject[]): AsyncGenerator<string, void> {
    const { keys, archive, signal } = this.#settings;
    for (const object of objects.filter(({ nextOffset }) => nextOffset > archive.firstOffset)) {
      const stored = keys.locate(object);
      try {
        if (object.level > 0) yield* this.among(await this.#with.downloads.childrenOf(stored, signal));
        if ((await this.#listedBytesOf(object)) !== stored.bytes) yield urlOf(this.#listing!, stored.key);
      } catch (error) {
        if (!isDamage(error)) throw error;
        yield error.cause.url;
      }
    }
  }

  async #listedBytesOf(object: ArchivedObject): Promise<number | undefined> {
    const { keys, signal } = this.#settings;
    const [wanted, lowest] = [keys.keyOf(object), keys.keyOf({ ...object, id: '' })];
    while ((this.#listed.at(-1)?.key ?? '') < wanted && (!this.#listing || this.#listing.token !== undefined)) {
      const listing = this.#with.bucket.read(keys.prefix, async (bucket) => {
        const { objects, token } = await bucket.list({ prefix: keys.prefix, token: this.#listing?.token, signal });
        this.#listed = [...this.#listed, ...objects].filter(({ key }) => key >= lowest);
        this.#listing = { url: bucket.url, token };
      });
      await untilAborted(listing, signal);
    }
    return this.#listed.find(({ key }) => key === wanted)?.bytes;
  }
}
