import type { KeyValue, ReadOptions, Store, Transaction, TransactionResult } from '@commitlog/kv';

export interface SystemReadOptions extends ReadOptions {
  /**
   * Whether the leader answers if a full disk keeps this node's member behind. Later reads of this
   * node's own copy may then be older than the answer. Default: false.
   */
  readonly mayAskLeader?: boolean;
}

/**
 * The key-value store of the cluster, as every node offers it. Reads and watches are answered by
 * this node's member, and are linearizable by default. Writes go to the leader.
 */
export type SystemStore = Pick<Store, 'range' | 'watch'> & {
  get: (key: string, options?: SystemReadOptions) => Promise<KeyValue | undefined>;
  /** See {@link Store.version}. Without it, no read is cached. */
  version?(): symbol | undefined;
  /**
   * Takes effect at most once, although this node repeats it until it has an answer. Any number
   * of calls may run at the same time.
   *
   * @throws KvError as {@link Store.transact} does; the signal's reason
   */
  transact(transaction: Transaction, options?: { readonly signal?: AbortSignal }): Promise<TransactionResult>;
};

/** The store of a single node. Writes succeed only while `store` leads its group. */
export function localStore(store: Store): SystemStore {
  return {
    get: (key, options) => store.get(key, options),
    range: (options) => store.range(options),
    version: () => store.version?.(),
    watch: (options) => store.watch(options),
    transact: (transaction) => store.transact(transaction),
  };
}
