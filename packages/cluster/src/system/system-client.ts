import {
  type Change,
  type KeyValue,
  KvError,
  type KvErrorCode,
  type Page,
  type RangeOptions,
  type ReadOptions,
  type Store,
  type Transaction,
  type TransactionResult,
  type WatchOptions,
} from '@commitlog/kv';
import { type Clock, untilAborted, type Wakeup } from '@commitlog/runtime';
import { requireOpen, type SystemLeader, type SystemPeer } from './system-leader.js';
import type { SystemReadOptions, SystemStore } from './system-store.js';
import { WriteWindow } from './write-window.js';

export interface SystemClientComponents {
  /** This node's member; `undefined` until it is open. */
  readonly store: () => Pick<Store, 'get' | 'range' | 'version' | 'watch'> | undefined;
  /** Whether that member is a follower whose disk is full. Default: never. */
  readonly isFullFollower?: () => boolean;
  readonly leader: SystemLeader & Pick<SystemPeer, 'get'>;
  readonly clock: Clock;
  /** Rung when the leader changes, and when the member has been opened. */
  readonly wakeup: Wakeup;
}

/** Time after which a call without an answer fails. An election takes a few seconds. */
const answerMsMax = 15_000;
/** The same for a read on a full disk, which may prevent this node from ever catching up. */
const fullReadMsMax = 1000;
/** Maximum interval between two attempts. */
const againMs = 50;

/** Errors after which another attempt may succeed. */
const passing: ReadonlySet<KvErrorCode> = new Set(['not-leader', 'unavailable', 'unknown']);

/** The cluster's key-value store on this node. Repeats calls while the leader changes. */
export class SystemClient implements SystemStore {
  readonly #with: SystemClientComponents;
  #session: Promise<WriteWindow> | undefined;
  /** Number of reads that have outlasted `fullReadMsMax`, and still wait for this member. */
  #overdueReads = 0;

  constructor(components: SystemClientComponents) {
    this.#with = components;
  }

  get(key: string, options: SystemReadOptions = {}): Promise<KeyValue | undefined> {
    const { leader, isFullFollower } = this.#with;
    const own = (): Promise<KeyValue | undefined> =>
      this.#read(() => requireOpen(this.#with.store()).get(key, options), options);
    if (options.mayAskLeader !== true || !isFullFollower?.()) return own();
    // The leader may not answer, and this member may still be current.
    return leader.get(key, options.signal).catch(own);
  }

  range(options: RangeOptions = {}): Promise<Page> {
    return this.#read(() => requireOpen(this.#with.store()).range(options), options);
  }

  version(): symbol | undefined {
    return this.#with.store()?.version?.();
  }

  /** Waits until this node's member is open, however long that takes. */
  watch(options: WatchOptions = {}): AsyncGenerator<Change, void, undefined> {
    return this.#with.store()?.watch(options) ?? this.#watchLater(options);
  }

  async transact(
    transaction: Transaction,
    { signal }: { readonly signal?: AbortSignal } = {},
  ): Promise<TransactionResult> {
    for (;;) {
      const current = this.#currentSession();
      const session = await untilAborted(current, signal);
      const endMs = this.#endMs;
      const written = session.run((requestOf) =>
        this.#repeated(() => this.#with.leader.transact(transaction, requestOf(), signal), signal, endMs),
      );
      try {
        return await untilAborted(written, signal);
      } catch (error) {
        // This node has written nothing for an hour, and nothing now.
        if (!(error instanceof KvError && error.code === 'session-expired')) throw error;
        if (this.#session === current) this.#session = undefined;
      }
    }
  }

  #read<T>(call: () => Promise<T>, { consistency, signal }: ReadOptions): Promise<T> {
    const { isFullFollower, clock } = this.#with;
    if (!isFullFollower?.()) return this.#repeated(call, signal);
    // It would end after the overdue ones, so its client had better ask another node at once.
    if (this.#overdueReads > 0 && consistency !== 'serializable') return Promise.reject(behind());
    return new Promise((resolve, reject) => {
      const read = this.#repeated(call, signal).then(resolve, reject);
      const timer = clock.after(fullReadMsMax, () => {
        this.#overdueReads += 1;
        void read.then(() => {
          this.#overdueReads -= 1;
        });
        reject(behind());
      });
      void read.then(() => timer.cancel());
    });
  }

  async *#watchLater(options: WatchOptions): AsyncGenerator<Change, void, undefined> {
    const { store, wakeup } = this.#with;
    const { signal } = options;
    for (;;) {
      signal?.throwIfAborted();
      const opened = store();
      if (opened !== undefined) return yield* opened.watch(options);
      await wakeup.next(againMs, signal);
    }
  }

  /** All writes share a session. If it cannot be opened, the next write tries again. */
  #currentSession(): Promise<WriteWindow> {
    if (this.#session === undefined) {
      const opening = this.#repeated(() => this.#with.leader.openSession()).then((id) => new WriteWindow(id));
      this.#session = opening;
      opening.catch(() => {
        if (this.#session === opening) this.#session = undefined;
      });
    }
    return this.#session;
  }

  /** When a call that begins now has taken too long. */
  get #endMs(): number {
    return this.#with.clock.monotonicMs() + answerMsMax;
  }

  /**
   * Repeats a call until it succeeds, fails for good, or has taken too long. It makes one attempt
   * in any case.
   *
   * @throws KvError `unknown` if an earlier attempt may have taken effect
   */
  async #repeated<T>(call: () => Promise<T>, signal?: AbortSignal, endMs = this.#endMs): Promise<T> {
    const { clock, wakeup } = this.#with;
    let isPerhapsWritten = false;
    for (;;) {
      signal?.throwIfAborted();
      try {
        return await untilAborted(call(), signal);
      } catch (error) {
        signal?.throwIfAborted();
        if (!(error instanceof KvError)) throw error;
        const isEnded = !passing.has(error.code) || clock.monotonicMs() >= endMs;
        const saysNothing = passing.has(error.code) || error.code === 'session-expired' || error.code === 'closed';
        if (isEnded) throw isPerhapsWritten && saysNothing ? unknown(error) : error;
        isPerhapsWritten ||= error.code === 'unknown';
      }
      await wakeup.next(againMs, signal);
    }
  }
}

function behind(): KvError {
  return new KvError('unavailable', 'the disk of this node is full, and it may lack changes: use another node');
}

function unknown(cause: unknown): KvError {
  const message = `it is unknown whether this was written, and no leader has answered in time: read the state, and decide (${(cause as Error).message})`;
  return new KvError('unknown', message, { cause });
}
