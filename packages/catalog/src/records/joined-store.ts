import type { SystemStore } from '@commitlog/cluster';
import {
  type Change,
  type KeyValue,
  KvError,
  type Page,
  type RangeOptions,
  type ReadOptions,
  type Transaction,
  type TransactionResult,
  type WatchOptions,
} from '@commitlog/kv';
import { type Clock, Queue, Wakeup } from '@commitlog/runtime';

interface Call {
  readonly transaction: Transaction;
  readonly resolve: (result: TransactionResult) => void;
  readonly reject: (error: unknown) => void;
}

/** Maximum number of transactions that share one. */
const joinedMax = 100;
/** While the leader changes, later transactions do not wait longer than this for earlier ones. */
const patienceMs = 100;

/**
 * A store whose transactions share the way to the leader: those that arrive while one is under way
 * become one transaction. It succeeds if all of them do, which is nearly always so. Otherwise, each
 * is run by itself.
 */
export class JoinedStore implements SystemStore {
  readonly #store: SystemStore;
  /** Rung when a transaction has ended. */
  readonly #ended: Wakeup;
  readonly #waiting = new Queue<Call>();
  #isRunning = false;

  constructor(store: SystemStore, components: { readonly clock: Clock }) {
    this.#store = store;
    this.#ended = new Wakeup(components);
  }

  get(key: string, options?: ReadOptions): Promise<KeyValue | undefined> {
    return this.#store.get(key, options);
  }

  range(options?: RangeOptions): Promise<Page> {
    return this.#store.range(options);
  }

  version(): symbol | undefined {
    return this.#store.version?.();
  }

  watch(options?: WatchOptions): AsyncGenerator<Change, void, undefined> {
    return this.#store.watch(options);
  }

  transact(transaction: Transaction, { signal }: { readonly signal?: AbortSignal } = {}): Promise<TransactionResult> {
    return new Promise<TransactionResult>((resolve, reject) => {
      signal?.throwIfAborted();
      const abort = (): void => reject(signal?.reason);
      const over = (): void => signal?.removeEventListener('abort', abort);
      signal?.addEventListener('abort', abort, { once: true });
      this.#waiting.push({
        transaction,
        resolve: (result) => {
          over();
          resolve(result);
        },
        reject: (error) => {
          over();
          reject(error);
        },
      });
      if (!this.#isRunning) void this.#runAll();
    });
  }

  /** Never throws. */
  async #runAll(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      const ended = this.#ended.next(patienceMs);
      const { together, later } = this.#next();
      void this.#runTogether(together).then(() => this.#ended.ring());
      await ended;
      // Most of them expect what an earlier one has just changed: they fail, and are planned again.
      for (const call of later) void this.#run([call]);
    }
    this.#isRunning = false;
  }

  /** Never throws. */
  async #runTogether(calls: readonly Call[]): Promise<void> {
    if (!(await this.#run(calls))) await Promise.all(calls.map((call) => this.#run([call])));
  }

  /**
   * Takes the next calls: those that can share a transaction, because none of them uses a key that
   * an earlier one changes, and the others, which run by themselves.
   */
  #next(): { readonly together: readonly Call[]; readonly later: readonly Call[] } {
    const changed = new Set<string>();
    const together: Call[] = [];
    const later: Call[] = [];
    for (const call of this.#waiting.take(joinedMax)) {
      const keys = keysOf(call.transaction);
      if (keys === undefined || keys.some((key) => changed.has(key))) later.push(call);
      else {
        together.push(call);
        for (const operation of call.transaction.do ?? []) if ('key' in operation) changed.add(operation.key);
      }
    }
    return { together: together.length > 0 ? together : later.splice(0, 1), later };
  }

  /** @returns false if nothing was written, and the calls must be run one by one */
  async #run(calls: readonly Call[]): Promise<boolean> {
    const isOne = calls.length === 1;
    try {
      const result = await this.#store.transact(isOne ? calls[0]!.transaction : joined(calls));
      if (!isOne && !result.succeeded) return false;
      let at = 0;
      for (const { transaction, resolve } of calls) {
        const end = isOne ? result.results.length : at + (transaction.do?.length ?? 0);
        resolve({ ...result, results: result.results.slice(at, end) });
        at = end;
      }
    } catch (error) {
      // One of them may fit where all together do not.
      if (!isOne && error instanceof KvError && (error.code === 'full' || error.code === 'invalid')) return false;
      for (const { reject } of calls) reject(error);
    }
    return true;
  }
}

/** The keys that a transaction reads or changes; `undefined` if it cannot be joined with others. */
function keysOf({ if: conditions = [], do: operations = [], else: others }: Transaction): string[] | undefined {
  const keys = conditions.map(({ key }) => key);
  if (others !== undefined) return undefined;
  for (const operation of operations) {
    if (operation.kind === 'delete-prefix') return undefined;
    keys.push(operation.key);
  }
  return keys;
}

function joined(calls: readonly Call[]): Transaction {
  return {
    if: calls.flatMap(({ transaction }) => transaction.if ?? []),
    do: calls.flatMap(({ transaction }) => transaction.do ?? []),
  };
}
