/**
 * Number of groups that a backup reads, or a restore writes, at a time. The coordinator answers the
 * requests that arrive together in one round, and each round takes at least 30 ms.
 */
export const groupsAtOnce = 100;
