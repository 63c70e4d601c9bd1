import type { Alarm } from '@commitlog/cluster/internal';
import type { BackgroundBudget, BackgroundCost, CarrierUsage, ReplicatedLog } from '@commitlog/replicated-log';
import type { Registry } from 'prom-client';
import { ScrapedMetrics } from './scraped-metrics.js';

type Group = Pick<ReplicatedLog, 'carrierUsage' | 'hasShedProducers'>;

/** The replicas of a node, and the budget of their background work. */
export interface BackgroundWork {
  readonly budget: Pick<BackgroundBudget, 'costs'>;
  groups(): Iterable<readonly [log: unknown, group: Group]>;
}

/** @param work `undefined` while the node starts */
export function registerBackgroundMetrics(registry: Registry, work: () => BackgroundWork | undefined): void {
  const scraped = new ScrapedMetrics(registry);
  const counter = (name: string, help: string, read: (cost: BackgroundCost) => number): void =>
    scraped.counters(name, help, ['kind'], () =>
      Object.entries(work()?.budget.costs ?? {}).map(([kind, cost]) => ({ labels: { kind }, value: read(cost) })),
    );
  const gauge = (name: string, help: string, field: 'parts' | 'unusedBytes'): void =>
    scraped.gauge(name, help, () => {
      const known = work();
      return known && sumOf(usagesOf(known), field);
    });
  counter(
    'commitlog_background_seconds_total',
    'Duration of the background work that this node has led, by kind.',
    ({ ms }) => ms / 1000,
  );
  counter('commitlog_background_bytes_total', 'Bytes that this work has copied, by kind.', ({ bytes }) => bytes);
  gauge('commitlog_small_log_parts', 'Number of separate places in which this node stores small logs.', 'parts');
  gauge('commitlog_small_log_unused_bytes', 'Bytes in the files of small logs that no log needs.', 'unusedBytes');
}

/** Reports the cleaning of small logs if it cannot go on, or has to forget producers early. */
export function* cleaningAlarms(work: BackgroundWork): Generator<Alarm, void, undefined> {
  const usages = usagesOf(work);
  const blocked = usages.filter(({ missingBytes }) => missingBytes > 0);
  if (blocked.length > 0) {
    const megabytes = (field: 'unusedBytes' | 'missingBytes'): number => Math.ceil(sumOf(blocked, field) / 1e6);
    const message = `Its disk is too full to free ${megabytes('unusedBytes')} MB of removed records, because the other records in the same files must be copied first. Add ${megabytes('missingBytes')} MB of disk space.`;
    yield { kind: 'cleaning-needs-space', message };
  }
  const failure = usages.find((usage) => usage.failure !== undefined)?.failure;
  if (failure instanceof Error) {
    const message = `It cannot free or erase the removed records of small logs: ${failure.message}. Check its disk.`;
    yield { kind: 'cleaning-failed', message, isWarning: true };
  }
  if ([...work.groups()].some(([, { hasShedProducers }]) => hasShedProducers)) {
    const message =
      'Its small logs have too many producers that never expire, so it has forgotten the oldest in the last 24 hours. Upgrade clients with an SDK up to 0.2.0, and reuse the names and ids of producers.';
    yield { kind: 'producers-forgotten', message, isWarning: true };
  }
}

function usagesOf(work: BackgroundWork): CarrierUsage[] {
  return Array.from(work.groups(), ([, { carrierUsage }]) => carrierUsage);
}

function sumOf(usages: readonly CarrierUsage[], field: 'parts' | 'unusedBytes' | 'missingBytes'): number {
  return usages.reduce((sum, usage) => sum + usage[field], 0);
}
