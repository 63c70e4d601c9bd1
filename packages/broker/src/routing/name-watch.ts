import { ApiError } from '@commitlog/api';
import type { Catalog, CatalogLog } from '@commitlog/catalog';
import { isForksOnly, isSealed, type LogChanges, mayLackSeal } from '@commitlog/catalog';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Clock, repeat, untilAborted, withTimeout } from '@commitlog/runtime';
import { withCatalog } from '../calls/catalog-errors.js';
import type { ReadWatch } from '../calls/read-scope.js';

export interface NameWatchComponents {
  readonly logs: { readonly catalog: Catalog; readonly changes: Pick<LogChanges, 'next'> };
  readonly clock: Clock;
}

/** A reader of an empty log is woken by the first append. This is in case it was missed. */
const emptyCheckMs = 10_000;
/** Interval at which a read that follows a log checks whether the log still has its name. */
const nameCheckMs = 5000;
/** A node that has missed a deletion may be cut off. Its clients should try another one soon. */
const catchUpMsMax = 1000;
const retryAfterMs = 100;

/** Finds out when a log has lost its name: for waiting readers, and requests that meet a seal. */
export class NameWatch {
  readonly #with: NameWatchComponents;

  constructor(components: NameWatchComponents) {
    this.#with = components;
  }

  /**
   * Waits until this node's copy of the catalog has the deletion that a seal tells of.
   *
   * @throws ApiError `NO_LEADER` if that takes long
   */
  async catchUp(name: string): Promise<void> {
    const { logs, clock } = this.#with;
    const message = `a log "${name}" was deleted, and this node cannot reach the catalog of logs: try another node`;
    const reason = (): ApiError => new ApiError('NO_LEADER', message, { retryAfterMs });
    const found = withCatalog(() => logs.catalog.find(name, { isCurrent: true }));
    await withTimeout({ timeoutMs: catchUpMsMax, reason }, clock, (late) => untilAborted(found, late));
  }

  /**
   * Checks that no deletion of a log was answered before a linearizable read began. Call this once
   * the log's leader has confirmed the read: then the replica has the seal.
   *
   * @param hasForksOnly whether the log may be deleted as long as forks read it
   * @throws ApiError `LOG_NOT_FOUND`; `NO_LEADER` if another attempt may find a log with the name
   */
  async confirm(log: CatalogLog, replica: ServedLog, hasForksOnly: boolean): Promise<void> {
    const { id, name } = log;
    // A read that was passed on finds such a log even if it has not asked for one.
    if (isForksOnly(log) && log.sealRevision !== undefined && !hasForksOnly) throw lostName(name);
    if (isSealed(log, replica.metadata)) await this.catchUp(name);
    else if (!mayLackSeal(log, replica)) return;
    const options = { isCurrent: true, hasForksOnly: hasForksOnly || isForksOnly(log) };
    const current = await withCatalog(() => this.#with.logs.catalog.find(name, options));
    if (current === undefined) throw lostName(name);
    if (current.log.id === id) return;
    throw new ApiError('NO_LEADER', `the log "${name}" was deleted and created again: try again`, { retryAfterMs });
  }

  /**
   * Waits until something is appended to an empty log, or the log is deleted.
   *
   * @throws ApiError `LOG_NOT_FOUND` if another log has its name now; the signal's reason
   */
  async untilAppended(empty: CatalogLog, { signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { logs } = this.#with;
    const hasForksOnly = isForksOnly(empty);
    for (;;) {
      // This node's copy of the catalog is enough: thousands of readers must not load the leader.
      const log = await withCatalog(async () => (await logs.catalog.find(empty.name, { hasForksOnly }))?.log);
      if (log !== undefined && log.id !== empty.id) throw lostName(empty.name);
      if (log?.state !== 'created') return;
      signal.throwIfAborted();
      await logs.changes.next(log.id, emptyCheckMs, signal);
    }
  }

  /**
   * Ends a read with `LOG_NOT_FOUND` soon after its log was deleted or renamed: there may be
   * another log with the name, and the reader may have no right to the new name.
   *
   * @param hasForksOnly whether the log may be deleted as long as forks read it
   */
  watch(log: CatalogLog, hasForksOnly = false): ReadWatch {
    const { logs, clock } = this.#with;
    const { id, name } = log;
    return (abort) => {
      // Without its copy of the catalog, this node is about to stop.
      const onError = (): void => timer.cancel();
      const timer = repeat({ everyMs: nameCheckMs, onError }, clock, async () => {
        const entry = await logs.catalog.find(name, { hasForksOnly: hasForksOnly || isForksOnly(log) });
        if (entry?.log.id === id) return;
        timer.cancel();
        abort(lostName(name));
      });
      return () => timer.cancel();
    };
  }
}

function lostName(name: string): ApiError {
  return new ApiError('LOG_NOT_FOUND', `the log "${name}" was deleted or renamed`, { metadata: { log: name } });
}
