import type { TransactionHealth } from '@commitlog/groups/internal';
import type { Registry } from 'prom-client';
import { ScrapedMetrics } from './scraped-metrics.js';

/** What a node knows of transactions. */
export interface NodeTransactions {
  readonly health: Pick<TransactionHealth, 'endings' | 'oldestAgeMs'>;
  readonly isCoordinator: boolean;
}

/** @param read returns `undefined` while the node starts */
export function registerTransactionMetrics(registry: Registry, read: () => NodeTransactions | undefined): void {
  const scraped = new ScrapedMetrics(registry);
  scraped.counters(
    'commitlog_transactions_total',
    'Transactions that this node has finished as their coordinator, by outcome.',
    ['outcome'],
    () => Object.entries(read()?.health.endings ?? {}).map(([outcome, value]) => ({ labels: { outcome }, value })),
  );
  scraped.gauge(
    'commitlog_oldest_transaction_age_seconds',
    'Age of the oldest unfinished transaction, or 0. Only the coordinator reports it.',
    () => {
      const known = read();
      return known?.isCoordinator ? known.health.oldestAgeMs / 1000 : undefined;
    },
  );
}
