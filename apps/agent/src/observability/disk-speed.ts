import type { Alarm, AlarmLogging, AlarmWatch } from '@commitlog/cluster';
import type { Clock, SyncTiming } from '@commitlog/runtime';
import { Histogram, type Registry } from 'prom-client';

const bucketsSeconds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];

/** @returns the function that counts a sync */
export function registerSyncMetrics(registry: Registry): (timing: SyncTiming) => void {
  const histogram = (name: string, help: string): Histogram =>
    new Histogram({ name, help, buckets: bucketsSeconds, registers: [registry] });
  const duration = histogram('commitlog_fsync_duration_seconds', 'Time of an fsync of a file or a directory.');
  const wait = histogram('commitlog_fsync_wait_seconds', 'Time for which an fsync has waited for a thread.');
  return ({ syncMs, waitMs }) => {
    duration.observe(syncMs / 1000);
    wait.observe(waitMs / 1000);
  };
}

/** A sync is slow from this time on, with its wait for a thread. The alert has the same limit. */
const slowMs = 25;
/** The disk is judged for periods of this length, so that a short stall raises no warning. */
const periodMs = 30_000;
/** Fewer syncs in a period say too little about the disk. */
const syncsMin = 30;

export interface DiskSpeedComponents {
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/** Warns while most syncs are slow. */
export class DiskSpeedWatch implements AlarmWatch {
  readonly logging: AlarmLogging = {
    headline: 'this node delays appends',
    ended: 'appends no longer wait for a slow disk',
  };
  readonly #with: DiskSpeedComponents;
  #beganAtMs: number;
  #period = { count: 0, slowCount: 0, syncMs: 0, waitMs: 0 };
  #alarm: Alarm | undefined;

  constructor(components: DiskSpeedComponents) {
    this.#with = components;
    this.#beganAtMs = components.clock.monotonicMs();
  }

  observe({ syncMs, waitMs, diskMs }: SyncTiming): void {
    this.#judgeIfDue();
    const period = this.#period;
    period.count += 1;
    period.syncMs += syncMs;
    period.waitMs += waitMs;
    if (diskMs >= slowMs) period.slowCount += 1;
  }

  alarms(): Alarm[] {
    this.#judgeIfDue();
    return this.#alarm === undefined ? [] : [this.#alarm];
  }

  /** The next sync, or request for the alarms, ends the period. */
  #judgeIfDue(): void {
    const nowMs = this.#with.clock.monotonicMs();
    const lastedMs = nowMs - this.#beganAtMs;
    if (lastedMs < periodMs) return;
    const { count, slowCount, syncMs, waitMs } = this.#period;
    this.#period = { count: 0, slowCount: 0, syncMs: 0, waitMs: 0 };
    this.#beganAtMs = nowMs;
    this.#alarm = undefined;
    if (count >= syncsMin && 2 * slowCount > count && lastedMs < 2 * periodMs) {
      const message = `Its disk is slow: on average, an fsync takes ${Math.round(syncMs / count)} ms and waits ${Math.round(waitMs / count)} ms for a thread, so appends are slowed down. Use a faster disk, or raise its limit of operations per second.`;
      this.#alarm = { kind: 'slow-disk', message, isWarning: true };
    }
  }
}
