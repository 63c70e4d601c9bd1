import type { CompactionRun } from '@commitlog/replicated-log';
import { Counter, type Registry } from 'prom-client';
import { ScrapedMetrics } from './scraped-metrics.js';

/** The last run of compaction on a log. */
export interface LogRun extends Pick<CompactionRun, 'timeMs' | 'bytesBefore' | 'bytesAfter'> {
  readonly log: string;
}

export type CompactionObserver = (outcome: 'done' | 'failed') => void;

/** Only the largest logs have metrics, so that thousands of logs need few time series. */
const logsMax = 100;

/**
 * Adds the metrics of compaction to a registry.
 *
 * @param lastRuns of the logs that this node leads; called at each scrape
 */
export function registerCompactionMetrics(registry: Registry, lastRuns: () => Iterable<LogRun>): CompactionObserver {
  const scraped = new ScrapedMetrics(registry);
  const runs = new Counter({
    name: 'commitlog_compaction_runs_total',
    help: 'Runs of compaction that this node has ended, by outcome.',
    labelNames: ['outcome'],
    registers: [registry],
  });
  const gauge = (name: string, help: string, read: (run: LogRun) => number): void =>
    scraped.gauges(name, help, ['log'], () => {
      const largest = [...lastRuns()].sort((one, other) => other.bytesAfter - one.bytesAfter).slice(0, logsMax);
      return largest.map((run) => ({ labels: { log: run.log }, value: read(run) }));
    });
  gauge(
    'commitlog_compaction_last_run_timestamp_seconds',
    'When the last run of compaction on a log ended, in seconds since 1970.',
    ({ timeMs }) => timeMs / 1000,
  );
  gauge('commitlog_compaction_before_bytes', 'Size of a log before its last compaction.', (run) => run.bytesBefore);
  gauge('commitlog_compaction_after_bytes', 'Size of a log after its last compaction.', (run) => run.bytesAfter);
  return (outcome) => runs.inc({ outcome });
}
