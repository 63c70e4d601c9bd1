import type { Clock } from '@commitlog/runtime';
import type { SystemStore } from '../system/system-store.js';
import { CatalogError } from './catalog-error.js';
import { prefixes } from './catalog-records.js';
import { KeyCount } from './key-count.js';

/**
 * Maximum number of logs, deleted ones included. Their records take at most about 4 KB each, so
 * they stay below half of the store's limit, and can always be deleted: a full store refuses the
 * transaction that marks a log as deleted.
 */
export const logsMax = 20_000;

const recountMs = 1000;

/** Limits the number of logs. */
export class LogCount {
  readonly #count: KeyCount;

  constructor(components: { readonly store: SystemStore; readonly clock: Clock }) {
    this.#count = new KeyCount({ prefix: prefixes.logs, max: logsMax, everyMs: recountMs }, components);
  }

  /**
   * @param name of the new log
   * @throws CatalogError `too-many-logs`
   */
  async requireRoom(name: string): Promise<void> {
    if (await this.#count.hasRoom(name)) return;
    const message = `the cluster has ${logsMax} logs, deleted ones included: delete some, and wait until their data is deleted`;
    throw new CatalogError('too-many-logs', message);
  }
}
