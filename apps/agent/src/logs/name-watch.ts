import { ApiError, type CallContext } from '@commitlog/api';
import type { Clock, Timer } from '@commitlog/runtime';
import { withCatalog } from '../service/catalog-errors.js';
import { isForksOnly } from './catalog-records.js';
import type { Catalog, CatalogLog } from './catalog-types.js';
import type { LogChanges } from './log-changes.js';

export interface NameWatchComponents {
  /** `undefined` until every node knows more than one log. */
  readonly logs: () => { readonly catalog: Catalog; readonly changes: Pick<LogChanges, 'next'> } | undefined;
  readonly clock: Clock;
}

/** A reader of an empty log is woken by the first append. This is in case it was missed. */
const emptyCheckMs = 10_000;
/** Interval at which a read that follows a log checks whether the log still has its name. */
const nameCheckMs = 5000;

/** Watches the catalog for readers that wait, and ends their reads when a log loses its name. */
export class NameWatch {
  readonly #with: NameWatchComponents;

  constructor(components: NameWatchComponents) {
    this.#with = components;
  }

  /**
   * Waits until something is appended to an empty log, or the log is deleted.
   *
   * @throws ApiError `LOG_NOT_FOUND` if another log has its name now; the signal's reason
   */
  async untilAppended(empty: CatalogLog, { signal }: CallContext): Promise<void> {
    const { logs } = this.#with;
    const hasForksOnly = isForksOnly(empty);
    for (;;) {
      // This node's copy of the catalog is enough: thousands of readers must not load the leader.
      const log = await withCatalog(async () => (await logs()?.catalog.find(empty.name, { hasForksOnly }))?.log);
      if (log !== undefined && log.id !== empty.id) throw lostName(empty.name);
      if (log?.state !== 'created') return;
      signal.throwIfAborted();
      await logs()?.changes.next(log.id, emptyCheckMs, signal);
    }
  }

  /**
   * A signal that is aborted with `LOG_NOT_FOUND` soon after the log was deleted or renamed. Call
   * `stop` in the end.
   *
   * @param hasForksOnly whether the log may be deleted as long as forks read it
   */
  watch(
    log: CatalogLog,
    hasForksOnly: boolean = isForksOnly(log),
  ): { readonly signal: AbortSignal; readonly stop: () => void } {
    const { logs, clock } = this.#with;
    const { id, name } = log;
    const renamed = new AbortController();
    let timer: Timer | undefined;
    const check = async (): Promise<void> => {
      const entry = await logs()?.catalog.find(name, { hasForksOnly });
      if (entry?.log.id !== id) renamed.abort(lostName(name));
      else if (timer !== undefined) checkLater();
    };
    const checkLater = (): void => {
      // Without its copy of the catalog, this node is about to stop.
      timer = clock.after(nameCheckMs, () => void check().catch(() => {}));
    };
    checkLater();
    const stop = (): void => {
      timer?.cancel();
      timer = undefined;
    };
    return { signal: renamed.signal, stop };
  }

  /**
   * Runs a read that may follow the log. It ends when the log is deleted or renamed: there may be
   * another log with the name, and the reader may have no right to the new name.
   *
   * @throws ApiError `LOG_NOT_FOUND` then; errors of the read
   */
  async whileNamed<T>(
    log: CatalogLog,
    context: CallContext,
    read: (context: CallContext) => Promise<T>,
    { hasForksOnly }: { readonly hasForksOnly?: boolean } = {},
  ): Promise<T> {
    const named = this.watch(log, hasForksOnly || isForksOnly(log));
    const signal = AbortSignal.any([context.signal, named.signal]);
    const result = await read({ ...context, signal }).finally(named.stop);
    named.signal.throwIfAborted();
    return result;
  }
}

function lostName(name: string): ApiError {
  return new ApiError('LOG_NOT_FOUND', `the log "${name}" was deleted or renamed`, { metadata: { log: name } });
}
