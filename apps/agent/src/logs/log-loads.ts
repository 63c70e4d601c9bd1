import type { Clock, Timer } from '@commitlog/runtime';
import type { Logger } from '../observability/logger.js';
import type { SystemStore } from '../system/system-store.js';
import { encodeLog, keys, readEntry } from './catalog-records.js';
import type { CatalogLog } from './catalog-types.js';
import { transact } from './transact.js';

/** A replica, as far as its load is concerned. */
interface Measured {
  readonly member: { readonly isLeader: boolean };
  readonly endOffset: number;
  describe(): { readonly bytes: number };
}

export interface LogLoadsComponents {
  readonly store: SystemStore;
  /** The replicas that are open on this node. */
  readonly replicas: () => Iterable<readonly [CatalogLog, Measured]>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Long, so that a burst of appends moves no replicas. */
const everyMs = 300_000;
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
  /** The end of each log at the last check, by its id. */
  #ends: ReadonlyMap<string, number> = new Map();
  #timer: Timer | undefined;

  constructor(components: LogLoadsComponents) {
    this.#with = components;
  }

  start(): void {
    if (this.#stopped.signal.aborted) return;
    this.#timer = this.#with.clock.after(everyMs, () => {
      this.start();
      void this.#check().catch((error: unknown) => {
        this.#with.logger.debug({ error }, 'could not note the loads of the logs: trying again later');
      });
    });
  }

  stop(): void {
    this.#stopped.abort(new Error('this node stops'));
    this.#timer?.cancel();
  }

  async #check(): Promise<void> {
    const led = [...this.#with.replicas()].filter(([, { member }]) => member.isLeader);
    const changed = led.flatMap(([{ id, load: noted = 1 }, replica]) => {
      const before = this.#ends.get(id);
      if (before === undefined) return [];
      const recordsPerSecond = (1000 * (replica.endOffset - before)) / everyMs;
      const load = 1 + replica.describe().bytes / unit.bytes + recordsPerSecond / unit.recordsPerSecond;
      const rounded = Math.floor(load);
      return rounded >= 2 * noted || 2 * Math.round(load) <= noted ? [{ id, load: rounded }] : [];
    });
    this.#ends = new Map(led.map(([{ id }, { endOffset }]) => [id, endOffset]));
    for (const { id, load } of changed) await this.#note(id, load);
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
