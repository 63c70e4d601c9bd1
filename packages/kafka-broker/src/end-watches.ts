import { ApiError } from '@commitlog/api';
import type { Broker, Caller, ReadOptions } from '@commitlog/broker';
import type { KafkaUncommitted } from './isolation.js';
import type { ReadMemory } from './read-memory.js';

/** The memory of an open read without its records, roughly. */
export const openReadBytes: number = 16 * 2 ** 10;
/** After this time without a leader, a replica refuses to wait: others may have new records. */
const stallTimeoutMs = 3000;
export const readOptions: Omit<ReadOptions, 'from'> = {
  follow: true,
  decompresses: true,
  scope: 'stored',
  failover: 'node',
  stallTimeoutMs,
};
export const readClosed: ApiError = new ApiError('CANCELLED', 'the client reads elsewhere');

export interface LogEnd {
  readonly log: string;
  readonly logId: string | undefined;
  readonly offset: number;
  /** Decides which open transactions hold this end back. */
  readonly uncommitted: KafkaUncommitted;
}

/** @param error why the watch has failed, possibly for another caller; absent if the log has grown */
type Listener = (error?: unknown) => void;

interface Watch {
  readonly listeners: Set<Listener>;
  readonly ended: AbortController;
}

/**
 * Waits at the ends of quiet logs, with one read for all consumers of a log that have the same
 * isolation level. It passes on no records: each consumer reads them with its own permissions.
 */
export class EndWatches {
  readonly #broker: Pick<Broker, 'session'>;
  readonly #memory: ReadMemory;
  readonly #watches = new Map<string, Watch>();

  constructor({ broker, memory }: { readonly broker: Pick<Broker, 'session'>; readonly memory: ReadMemory }) {
    this.#broker = broker;
    this.#memory = memory;
  }

  /**
   * Calls the listener once, later.
   *
   * @returns removes the listener
   */
  watch(end: LogEnd, caller: Caller, listener: Listener): () => void {
    const key = `${end.log} ${end.logId} ${end.offset} ${end.uncommitted}`;
    const watch = this.#watches.get(key) ?? this.#open(key, end, caller);
    watch.listeners.add(listener);
    return () => {
      if (watch.listeners.delete(listener) && watch.listeners.size === 0) this.#close(key, watch);
    };
  }

  #open(key: string, end: LogEnd, caller: Caller): Watch {
    const watch: Watch = { listeners: new Set(), ended: new AbortController() };
    this.#watches.set(key, watch);
    this.#memory.addFixed(openReadBytes);
    const tell = (error?: unknown): void => {
      this.#close(key, watch);
      for (const listener of watch.listeners) listener(error);
    };
    // The read outlives the connection of its first caller.
    this.#untilGrown(end, { ...caller, signal: watch.ended.signal }).then(tell, tell);
    return watch;
  }

  async #untilGrown({ log, logId, offset, uncommitted }: LogEnd, caller: Caller): Promise<void> {
    const options = { ...readOptions, from: { offset }, maxBytes: openReadBytes, uncommitted };
    for await (const { endOffset } of this.#broker.session(caller).read({ log, logId }, options)) {
      if (endOffset > offset) return;
    }
  }

  #close(key: string, { ended }: Watch): void {
    if (ended.signal.aborted) return;
    ended.abort(readClosed);
    this.#watches.delete(key);
    this.#memory.addFixed(-openReadBytes);
  }
}
