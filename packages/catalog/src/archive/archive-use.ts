import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';
import { decodeLog, keys, logsPerTurn, ownCopy, prefixes } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';

export interface ArchiveUseComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
}

/**
 * Knows whether any log needs the bucket, which an operator may remove after the last one. It
 * remembers one such log, and searches the catalog only when that log is gone.
 */
export class ArchiveUse {
  readonly #with: ArchiveUseComponents;
  #logId: string | undefined;

  constructor(components: ArchiveUseComponents) {
    this.#with = components;
  }

  /** Call this for each log at the start, and when its record changes. */
  note(log: CatalogLog): void {
    if (hasArchive(log)) this.#logId = log.id;
  }

  async isInUse(): Promise<boolean> {
    const { store } = this.#with;
    const known = this.#logId;
    if (known !== undefined && (await store.get(keys.log(known), ownCopy)) === undefined) {
      const other = await this.#search();
      // The search may have missed a log that was noted meanwhile.
      if (this.#logId === known) this.#logId = other;
    }
    if (this.#logId !== undefined) return true;
    return (await store.range({ prefix: prefixes.purgedArchives, limit: 1, ...ownCopy })).entries.length > 0;
  }

  async #search(): Promise<string | undefined> {
    for await (const { entries } of pagesOf({ prefix: prefixes.logs, limit: logsPerTurn, ...ownCopy }, this.#with)) {
      const found = entries.map(decodeLog).find(hasArchive);
      if (found !== undefined) return found.id;
    }
    return undefined;
  }
}

function hasArchive({ settings }: CatalogLog): boolean {
  return settings.archive !== undefined;
}
