import type { Alarm } from '@commitlog/cluster';
import type { CarrierUsage, Housekeeper, JobCost, JobFailure, JobKind, ReplicatedLog } from '@commitlog/replicated-log';
import { sizeText } from '@commitlog/runtime/internal';
import type { Registry } from 'prom-client';
import { ScrapedMetrics } from './scraped-metrics.js';

type Group = Pick<ReplicatedLog, 'carrierUsage' | 'hasShedProducers'>;

/** The replicas of a node, and their housekeeper. */
export interface BackgroundWork {
  readonly housekeeper: Pick<Housekeeper, 'costs' | 'failures'>;
  groups(): Iterable<readonly [log: unknown, group: Group]>;
}

/** The status names this many failing jobs, and counts the others. */
const namedMax = 3;
const ofCleaning: readonly JobKind[] = ['cleaning', 'gathering', 'erasing'];
/** The alarm `archive-backlog` reports these. */
const ofArchive: readonly JobKind[] = ['upload', 'listing', 'sweep'];

/** @param work `undefined` while the node starts */
export function registerBackgroundMetrics(registry: Registry, work: () => BackgroundWork | undefined): void {
  const scraped = new ScrapedMetrics(registry);
  const counter = (name: string, help: string, read: (cost: JobCost) => number): void =>
    scraped.counters(name, help, ['kind'], () =>
      Array.from(work()?.housekeeper.costs ?? [], ([kind, cost]) => ({ labels: { kind }, value: read(cost) })),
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
  counter(
    'commitlog_background_bytes_total',
    'Bytes that this work has copied or read, by kind.',
    ({ bytes }) => bytes,
  );
  gauge('commitlog_small_log_parts', 'Number of separate places in which this node stores small logs.', 'parts');
  gauge('commitlog_small_log_unused_bytes', 'Bytes in the files of small logs that no log needs.', 'unusedBytes');
}

/** Reports the jobs that cannot go on, and small logs that have to forget producers early. */
export function* backgroundAlarms(work: BackgroundWork): Generator<Alarm, void, undefined> {
  const usages = usagesOf(work);
  const blocked = usages.filter(({ missingBytes }) => missingBytes > 0);
  if (blocked.length > 0) {
    const message = `Its disk is too full to free ${sizeText(sumOf(blocked, 'unusedBytes'))} of removed records, because the other records in the same files must be copied first. Add ${sizeText(sumOf(blocked, 'missingBytes'))} of disk space.`;
    yield { kind: 'cleaning-needs-space', message };
  }
  const failures = work.housekeeper.failures.filter(({ kind }) => !ofArchive.includes(kind));
  const cleaning = failures.filter(({ kind }) => ofCleaning.includes(kind));
  if (cleaning.length > 0) {
    const message = `It cannot free or erase the removed records of small logs. ${failuresText(cleaning)} Check its disk.`;
    yield { kind: 'cleaning-failed', message, isWarning: true };
  }
  const others = failures.filter(({ kind, keepsFailing }) => keepsFailing && !ofCleaning.includes(kind));
  if (others.length > 0) {
    const message = `Its background work keeps failing, and is retried. ${failuresText(others)}`;
    yield { kind: 'job-failing', message, isWarning: true };
  }
  if ([...work.groups()].some(([, { hasShedProducers }]) => hasShedProducers)) {
    const message =
      'Its small logs have too many producers that never expire, so it has forgotten the oldest in the last 24 hours. Reuse the names and ids of producers.';
    yield { kind: 'producers-forgotten', message, isWarning: true };
  }
}

function failuresText(failures: readonly JobFailure[]): string {
  const worst = failures.toSorted((one, other) => other.attempts - one.attempts).slice(0, namedMax);
  const sentences = worst.map(({ kind, log, message, attempts }) => {
    const job = log === undefined ? `The job "${kind}"` : `The job "${kind}" of "${log}"`;
    const times = attempts === 1 ? '' : ` ${attempts} times`;
    return `${job} has failed${times}: ${message}.`;
  });
  if (failures.length > namedMax) sentences.push(`Other failing jobs: ${failures.length - namedMax}.`);
  return sentences.join(' ');
}

function usagesOf(work: BackgroundWork): CarrierUsage[] {
  return Array.from(work.groups(), ([, { carrierUsage }]) => carrierUsage);
}

function sumOf(usages: readonly CarrierUsage[], field: 'parts' | 'unusedBytes' | 'missingBytes'): number {
  return usages.reduce((sum, usage) => sum + usage[field], 0);
}
