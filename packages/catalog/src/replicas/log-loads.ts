import type { SystemStore } from '@commitlog/cluster';
import { type Clock, type Logger, repeat, type Timer } from '@commitlog/runtime';
import { encodeLog, keys, readEntry } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { transact } from '../records/transact.js';

/** A replica, as far as its load is concerned. */
interface Measured {
  readonly member: { readonly isLeader: boolean; readonly appliedIndex?: number };
  readonly endOffset: number;
  describe(): { readonly bytes: number };
}

interface Seen {
  readonly endOffset: number;
  readonly ofAppends: number;
}

export interface LogLoadsComponents {
  readonly store: SystemStore;
  /** The replicas that are open on this node. */
  readonly replicas: () => Iterable<readonly [CatalogLog, Measured]>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const everyMs = 300_000;
/** Weight of a check in the average rate, which covers about an hour, to level out bursts. */
const weight = 1 / 12;
/** Each of these counts as much as one more log. */
const unit = { bytes: 2 ** 30, recordsPerSecond: 1000 };

/**
 * Notes in the catalog what the logs that this node leads cost a node, so that the placer can
 * balance them. It writes a load only when that has doubled or halved. So it never writes that of
 * most logs.
 */
export class LogLoads {
  readonly #with: LogLoadsComponents;
  readonly #stopped = new AbortController();
  /** The end of each log at the last check, and the load of its appends, by its id. */
  #seen: ReadonlyMap<string, Seen> = new Map();
  #timer: Timer | undefined;

  constructor(components: LogLoadsComponents) {
    this.#with = components;
  }

  start(): void {
    if (this.#stopped.signal.aborted) return;
    const onError = (error: unknown): void =>
      this.#with.logger.debug({ error }, 'could not note the loads of the logs: trying again later');
    this.#timer ??= repeat({ everyMs, mayOverlap: true, onError }, this.#with.clock, () => this.#check());
  }

  stop(): void {
    this.#stopped.abort(new Error('this node stops'));
    this.#timer?.cancel();
  }

  async #check(): Promise<void> {
    const seen = new Map<string, Seen>();
    const changed = new Map<string, number>();
    for (const [{ id, isCarrier, load: noted = 1 }, replica] of this.#with.replicas()) {
      if (!replica.member.isLeader) continue;
      // A carrier has no records, but an entry for each batch of its logs.
      const endOffset = (isCarrier ? replica.member.appliedIndex : undefined) ?? replica.endOffset;
      const ofSize = 1 + replica.describe().bytes / unit.bytes;
      const before = this.#seen.get(id);
      // A new leader continues with what the previous one has noted.
      let ofAppends = Math.max(0, noted - ofSize);
      if (before !== undefined) {
        const recordsPerSecond = (1000 * (endOffset - before.endOffset)) / everyMs;
        ofAppends = (1 - weight) * before.ofAppends + (weight * recordsPerSecond) / unit.recordsPerSecond;
      }
      seen.set(id, { endOffset, ofAppends });
      const load = ofSize + ofAppends;
      if (load >= 2 * noted || 2 * Math.round(load) <= noted) changed.set(id, Math.round(load));
    }
    this.#seen = seen;
    for (const [id, load] of changed) await this.#note(id, load);
  }

  async #note(id: string, load: number): Promise<void> {
    const { store } = this.#with;
    const key = keys.log(id);
    const plan = async () => {
      const stored = await readEntry(store, id, { isCurrent: true });
      if (stored === undefined) return { result: undefined };
      const put = { kind: 'put', key, value: encodeLog({ ...stored.log, load }) } as const;
      return { result: undefined, transaction: { if: [{ key, modRevision: stored.revision }], do: [put] } };
    };
    await transact(store, plan, this.#stopped);
  }
}
