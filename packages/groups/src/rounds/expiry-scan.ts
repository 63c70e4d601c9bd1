import { ownCopy } from '@commitlog/catalog/internal';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster/internal';
import type { KeyValue } from '@commitlog/kv';
import type { Clock, Logger, Timer } from '@commitlog/runtime';
import { groupKeys } from '../state/group-records.js';

const scanEveryMs = 600_000;

/** Gets one page of the groups' keys, and deletes those that are no longer needed. */
export type ExpiryRule = (entries: readonly KeyValue[]) => Promise<void>;

export interface ExpiryScanComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isLeading: () => boolean;
}

/** Regularly applies rules to all stored groups, because no request loads an abandoned one. */
export class ExpiryScan {
  readonly #rules: readonly ExpiryRule[];
  readonly #with: ExpiryScanComponents;
  #timer: Timer | undefined;

  constructor(rules: readonly ExpiryRule[], components: ExpiryScanComponents) {
    this.#rules = rules;
    this.#with = components;
    this.#schedule();
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #schedule(): void {
    this.#timer = this.#with.clock.after(scanEveryMs, () => void this.#check());
  }

  async #check(): Promise<void> {
    const { isLeading, logger } = this.#with;
    try {
      if (isLeading()) await this.#scan();
    } catch (error) {
      logger.warn({ error }, 'cannot delete unused consumer groups and cursors: trying again later');
    }
    if (this.#timer !== undefined) this.#schedule();
  }

  async #scan(): Promise<void> {
    for await (const { entries } of pagesOf({ prefix: groupKeys.prefix, ...ownCopy }, this.#with)) {
      for (const rule of this.#rules) await rule(entries);
    }
  }
}
