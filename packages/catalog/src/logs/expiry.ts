import type { LastUses } from '@commitlog/cluster';
import { isForksOnly, readEntry } from '../records/catalog-records.js';
import type { CatalogLog, LogStream } from '../records/catalog-types.js';
import { transact } from '../records/transact.js';
import { type DeletionComponents, deletion } from './deletion.js';

export interface ExpiryComponents extends DeletionComponents {
  readonly uses: LastUses;
}

/** Maximum number of logs that one check deletes, and of those that it deletes at the same time. */
const deletedMax = 500;
const parallelMax = 50;
/** A check looks only at the logs that may expire within this time. */
const soonMs = 60_000;

/**
 * Nodes report uses at most ten times per time to live, so the last report may be this much older
 * than the last use.
 */
const reportDelay = 0.1;

/** Deletes logs at their expiry time, or when they were not used for their time to live. */
export class Expiry {
  readonly #with: ExpiryComponents;
  /** The logs that can expire, by id. */
  readonly #streams: Map<string, LogStream> = new Map();
  /** The ids of those that may expire before the next search of all. */
  readonly #soon: Set<string> = new Set();
  #searchedMs: number = Number.NEGATIVE_INFINITY;

  constructor(components: ExpiryComponents) {
    this.#with = components;
  }

  /** Call this for each log, and when it has changed. */
  note(log: CatalogLog): void {
    const stream = expiringStreamOf(log);
    this.#forget(log.id);
    if (stream === undefined) return;
    this.#streams.set(log.id, stream);
    this.#soon.add(log.id);
  }

  clear(): void {
    this.#streams.clear();
    this.#soon.clear();
  }

  /** @throws errors of the store. The next check continues */
  async check(): Promise<void> {
    const nowMs = this.#with.clock.wallMs();
    // The clock may also have been set back.
    if (Math.abs(nowMs - this.#searchedMs) >= soonMs) {
      this.#searchedMs = nowMs;
      for (const [id, stream] of this.#streams) if (this.#leftMs(id, stream) <= soonMs) this.#soon.add(id);
    }
    const over: string[] = [];
    for (const id of this.#soon) {
      const leftMs = this.#leftMs(id, this.#streams.get(id)!);
      if (leftMs > soonMs) this.#soon.delete(id);
      if (leftMs <= 0) over.push(id);
      if (over.length === deletedMax) break;
    }
    while (over.length > 0) await Promise.all(over.splice(0, parallelMax).map((id) => this.#delete(id)));
  }

  /** The time until a log expires, unless a client uses it. */
  #leftMs(id: string, { ttlSeconds, ttlSinceMs, expiresAtMs = Number.POSITIVE_INFINITY }: LogStream): number {
    const { clock, uses } = this.#with;
    const leftMs = expiresAtMs - clock.wallMs();
    if (ttlSeconds === undefined) return leftMs;
    const sinceChangeMs = clock.wallMs() - (ttlSinceMs ?? Number.NEGATIVE_INFINITY);
    return Math.min(leftMs, ttlSeconds * 1000 * (1 + reportDelay) - Math.min(uses.idleMs(id), sinceChangeMs));
  }

  async #delete(id: string): Promise<void> {
    const { store, uses } = this.#with;
    await transact(store, async () => {
      const stored = await readEntry(store, id, { isCurrent: true });
      // A watch does not report that a log has disappeared.
      if (stored === undefined) this.#forget(id);
      const stream = stored && expiringStreamOf(stored.log);
      // A client may have used it meanwhile, or this node may have lost its leadership.
      if (stored === undefined || stream === undefined || this.#leftMs(id, stream) > 0) return { result: undefined };
      const { conditions, operations } = await deletion(stored, this.#with);
      return { result: undefined, transaction: { if: conditions, do: operations } };
    });
    uses.forget(id);
  }

  #forget(id: string): void {
    this.#streams.delete(id);
    this.#soon.delete(id);
  }
}

/** `undefined` if the log never expires, or is deleted already. */
function expiringStreamOf(log: CatalogLog): LogStream | undefined {
  const { stream, state } = log;
  if (isForksOnly(log) || (state !== 'created' && state !== 'active')) return undefined;
  return (stream?.ttlSeconds ?? stream?.expiresAtMs) === undefined ? undefined : stream;
}
