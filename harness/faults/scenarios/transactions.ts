import type { TransactionsScenario } from '../stage.js';

/** Clients transfer money between logs through faults: see `../transactions/transactions.ts`. */
export const transactions: TransactionsScenario = {
  name: 'transactions',
  isTransactions: true,
  needs: 'network',
  // Each account moves to its own Raft group while it has open transactions.
  flags: ['--small-log-max-bytes', '64 KiB'],
};
