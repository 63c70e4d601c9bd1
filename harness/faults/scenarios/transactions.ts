import type { OwnScenario } from '../stage.js';
import { runTransactions } from '../transactions/transactions.js';

/** Clients transfer money between logs through faults. */
export const transactions: OwnScenario = {
  name: 'transactions',
  needs: 'network',
  // Each account moves to its own Raft group while it has open transactions.
  flags: ['--small-log-max-bytes', '64 KiB'],
  settings: { hasKafka: true },
  run: ({ cluster, network, options, cleanups }) =>
    runTransactions({ cluster, network: network!, cycles: options.cycles }, cleanups),
};
