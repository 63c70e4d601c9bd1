import type { KeyValue } from '@commitlog/kv';
import type { Transaction } from '@commitlog/replicated-log';
import { decodeId, type GroupOffsets, transactionKeys } from '../transactions/transaction-records.js';

/** The commits that the store of a stopped node knows: at most the latest one of each id. */
export interface StoredCommits {
  /** For a transaction that is still open in a copy of a log. */
  readonly isCommitted: (transaction: Pick<Transaction, 'id' | 'producerId' | 'number'>) => boolean;
  /** The cursors that these commits have yet to move, in the order in which a coordinator would. */
  readonly pending: readonly GroupOffsets[];
}

/** Finds the commits among the keys of a stopped node's store. */
export function commitsIn(entries: readonly KeyValue[]): StoredCommits {
  const { prefix } = transactionKeys;
  const commits = entries
    .filter(({ key }) => key.startsWith(prefix))
    .map((entry) => {
      const stored = decodeId(entry);
      // A finished transaction counts too, because the copy of a log may be older than the store.
      const { producerId, outcome } = stored.unfinished ?? stored;
      const { number, usedMs, unfinished } = stored;
      return { id: entry.key.slice(prefix.length), producerId, number, outcome, usedMs, groups: unfinished?.groups };
    })
    .filter(({ outcome }) => outcome === 'commit')
    .sort((one, other) => one.usedMs - other.usedMs);
  const byId = new Map(commits.map((commit) => [commit.id, commit]));
  return {
    isCommitted: ({ id, producerId, number }) =>
      byId.get(id)?.producerId === producerId && byId.get(id)?.number === number,
    pending: commits.flatMap(({ groups = [] }) => groups),
  };
}
