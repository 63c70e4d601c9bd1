/*
 * How the space in the store of the system group is divided. A full store would refuse to mark a
 * log as deleted or purged. So each kind of key has a budget, which is checked when a log or cursor
 * is created, and the store is larger than all budgets together.
 */

const mebibyte = 2 ** 20;

/** In bytes, as the store counts them. */
export const budgets: Readonly<Record<'logs' | 'deletedLogs' | 'groups' | 'transactions' | 'reserve', number>> = {
  /** 50,000 small logs, or 20,000 with the longest names and five replicas. */
  logs: 96 * mebibyte,
  /** 100,000 small logs with names of 100 characters. */
  deletedLogs: 96 * mebibyte,
  /** 250,000 consumer groups and cursors of 640 bytes. A larger one counts as several. */
  groups: 160 * mebibyte,
  /** 100,000 transactional ids of 670 bytes, and 32 MiB for their unfinished transactions. */
  transactions: 96 * mebibyte,
  /**
   * For what is never refused: up to 16 replicas for each existing log, the marks of deletions,
   * records of nodes, sessions, and what crashes and replays add to existing cursors.
   */
  reserve: 192 * mebibyte,
};

/** Maximum size of the store. The value of its leader applies to all nodes. */
export const storeBytesMax: number = Object.values(budgets).reduce((sum, bytes) => sum + bytes);
