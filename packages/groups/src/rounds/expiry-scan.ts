import { ownCopy } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import type { KeyValue } from '@commitlog/kv';
import { type Clock, type Logger, repeat, type Timer } from '@commitlog/runtime';
import { groupKeys } from '../state/group-records.js';

const scanEveryMs = 600_000;

/** Gets the groups' keys in their order, and deletes those that are no longer needed. */
export interface ExpiryRule {
  onPage(entries: readonly KeyValue[]): Promise<void>;
  onEnd?(): Promise<void>;
}

export interface ExpiryScanComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isLeading: () => boolean;
}

/** Regularly applies rules to all stored groups, because no request loads an abandoned one. */
export class ExpiryScan {
  readonly #newRules: () => readonly ExpiryRule[];
  readonly #with: ExpiryScanComponents;
  readonly #timer: Timer;

  /** @param newRules called for each scan */
  constructor(newRules: () => readonly ExpiryRule[], components: ExpiryScanComponents) {
    this.#newRules = newRules;
    this.#with = components;
    const onError = (error: unknown): void =>
      components.logger.warn({ error }, 'cannot delete unused consumer groups and cursors: trying again later');
    this.#timer = repeat({ everyMs: scanEveryMs, onError }, components.clock, () => this.#scan());
  }

  close(): void {
    this.#timer.cancel();
  }

  async #scan(): Promise<void> {
    if (!this.#with.isLeading()) return;
    const rules = this.#newRules();
    for await (const { entries } of pagesOf({ prefix: groupKeys.prefix, ...ownCopy }, this.#with)) {
      for (const rule of rules) await rule.onPage(entries);
    }
    for (const rule of rules) await rule.onEnd?.();
  }
}
