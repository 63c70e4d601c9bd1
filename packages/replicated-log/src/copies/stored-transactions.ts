import type { Index } from '@commitlog/raft';
import type { LogState } from '../state/log-state.js';
import type { AbortedRange, Transaction } from '../transactions/marker.js';

export interface StoredDecisions {
  /**
   * Whether the coordinator has stored the commit of a transaction whose marker a log lacks.
   * Default: never.
   */
  readonly isCommitted?: ((transaction: Transaction) => boolean) | undefined;
}

/**
 * The batches of a stopped member that a restore must replace by blanks: the aborted ones, and
 * those of open transactions, which no coordinator will commit any more.
 */
export async function uncommittedRanges(
  { transactions }: LogState,
  { isCommitted }: StoredDecisions,
  pageAt: (index: Index) => readonly AbortedRange[] | Promise<readonly AbortedRange[]>,
): Promise<readonly AbortedRange[]> {
  if (transactions === undefined) return [];
  const { ranges, pages } = transactions.aborted.saved;
  const found = [...ranges];
  for (const { index } of pages) found.push(...(await pageAt(index)));
  for (const open of transactions.open) {
    const { producerId, before, endOffset } = open;
    if (before && !isCommitted?.(open)) found.push({ producerId, firstOffset: before.nextOffset, endOffset });
  }
  return found;
}
