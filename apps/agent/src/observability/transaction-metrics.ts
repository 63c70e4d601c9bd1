import type { TransactionHealth } from '@commitlog/groups';
import type { Registry } from 'prom-client';
import { ScrapedMetrics } from './scraped-metrics.js';

/** What a node knows of transactions. */
interface NodeTransactions {
  readonly groups: { readonly transactionHealth: Pick<TransactionHealth, 'endings' | 'oldestAgeMs'> };
  /** Its leader is the coordinator. */
  readonly system: { readonly isLeader: boolean };
}

/** @param read returns `undefined` while the node starts */
export function registerTransactionMetrics(registry: Registry, read: () => NodeTransactions | undefined): void {
  const scraped = new ScrapedMetrics(registry);
  scraped.counters(
    'commitlog_transactions_total',
    'Transactions that this node has finished as their coordinator, by outcome.',
    ['outcome'],
    () =>
      Object.entries(read()?.groups.transactionHealth.endings ?? {}).map(([outcome, value]) => ({
        labels: { outcome },
        value,
      })),
  );
  scraped.gauge(
    'commitlog_oldest_transaction_age_seconds',
    'Age of the oldest unfinished transaction, or 0. Only the coordinator reports it.',
    () => {
      const known = read();
      return known?.system.isLeader ? known.groups.transactionHealth.oldestAgeMs / 1000 : undefined;
    },
  );
}
