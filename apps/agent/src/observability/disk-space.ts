import type { CatalogLog } from '@commitlog/broker';
import { partitionedNameOf } from '@commitlog/broker';
import type { Alarm, AlarmLogging, AlarmWatch } from '@commitlog/cluster';
import type { DiskOutlook, ServedLog } from '@commitlog/replicated-log';
import { type Clock, visitInTurns } from '@commitlog/runtime';
import { sizeText } from '@commitlog/runtime/internal';
import type { Registry } from 'prom-client';
import { ScrapedMetrics } from './scraped-metrics.js';

/** A log, and its replica on this node. */
export type StoredReplica = readonly [
  log: Pick<CatalogLog, 'name' | 'partition'>,
  replica: Pick<ServedLog, 'describe'>,
];

export interface DiskSpaceComponents {
  readonly replicas: () => Iterable<StoredReplica>;
  readonly clock: Clock;
}

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

/** A disk is running out of space if any of these rules applies. docs/monitor.md lists them. */
const rules: readonly ((outlook: DiskOutlook) => boolean)[] = [
  // A fifth of a large disk is too much to ask for.
  (outlook) => usedPercent(outlook) >= 80 && outlook.freeBytes < 10e9,
  (outlook) => usedPercent(outlook) >= 95,
  ({ fullInMs }) => fullInMs !== undefined && fullInMs < 24 * hourMs,
];

/** Number of logs that the warning names. */
const namedMax = 3;
/** Minimum time between two counts of all logs, of which a node may have 50,000. */
const countEveryMs = 10_000;

/** Warns before the disk is full. */
export class DiskSpaceWatch implements AlarmWatch {
  readonly logging: AlarmLogging = {
    headline: 'this node is running out of disk space',
    ended: 'this node has enough disk space again',
    // A disk near a limit must not flood the log.
    calmMs: 10 * minuteMs,
  };
  readonly #with: DiskSpaceComponents;
  /** The last measurement, if the disk is running out of space. */
  #low: DiskOutlook | undefined;
  /** The sentence about the largest logs; `undefined` until they are counted. */
  #aboutLogs: string | undefined;
  #nextCountMs = Number.NEGATIVE_INFINITY;

  constructor(components: DiskSpaceComponents) {
    this.#with = components;
  }

  /** Call this with each measurement. The status never waits for it. */
  async observe(outlook: DiskOutlook): Promise<void> {
    const { replicas, clock } = this.#with;
    const nowMs = clock.monotonicMs();
    this.#low = isRunningOut(outlook) ? outlook : undefined;
    if (this.#low === undefined || nowMs < this.#nextCountMs) return;
    this.#nextCountMs = nowMs + countEveryMs;
    this.#aboutLogs = aboutLogs(await sizesByName(replicas(), clock));
  }

  alarms(): Alarm[] {
    if (this.#low === undefined || this.#aboutLogs === undefined) return [];
    const message = `${aboutDisk(this.#low)} ${this.#aboutLogs} Add disk space, or limit the retention of large logs.`;
    return [{ kind: 'low-disk-space', message, isWarning: true }];
  }
}

/** @param outlook returns `undefined` until the disk is measured */
export function registerDiskSpaceMetrics(registry: Registry, outlook: () => DiskOutlook | undefined): void {
  const scraped = new ScrapedMetrics(registry);
  const gauge = (name: string, help: string, read: (known: DiskOutlook) => number | undefined): void =>
    scraped.gauge(name, help, () => {
      const known = outlook();
      return known && read(known);
    });
  gauge(
    'commitlog_disk_used_bytes',
    'Bytes in use on the file system of the data directory, also by other programs.',
    ({ usedBytes }) => usedBytes,
  );
  gauge('commitlog_disk_free_bytes', 'Bytes that this node can still write there.', ({ freeBytes }) => freeBytes);
  gauge(
    'commitlog_disk_full_in_seconds',
    'Predicted time until the disk is full, absent unless its use grows steadily.',
    ({ fullInMs }) => fullInMs && fullInMs / 1000,
  );
  gauge('commitlog_disk_space_low', '1 while this node warns that it is running out of disk space.', (known) =>
    Number(isRunningOut(known)),
  );
}

function isRunningOut(outlook: DiskOutlook): boolean {
  return rules.some((rule) => rule(outlook));
}

/** As `df` computes it. 0 for a file system that reports no size. */
function usedPercent({ usedBytes, freeBytes }: DiskOutlook): number {
  return (100 * usedBytes) / Math.max(usedBytes + freeBytes, 1);
}

/** The partitions of a log count together, because they share its retention. */
async function sizesByName(replicas: Iterable<StoredReplica>, clock: Clock): Promise<ReadonlyMap<string, number>> {
  const sizes = new Map<string, number>();
  await visitInTurns(replicas, clock, ([log, replica]) => {
    const name = partitionedNameOf(log) ?? log.name;
    sizes.set(name, (sizes.get(name) ?? 0) + replica.describe().bytes);
  });
  return sizes;
}

function aboutDisk(outlook: DiskOutlook): string {
  const { freeBytes, fullInMs } = outlook;
  const state = `Its disk is ${Math.ceil(usedPercent(outlook))} % full, with ${sizeText(freeBytes)} free`;
  if (fullInMs === undefined) return `${state}.`;
  const minutes = Math.max(Math.round(fullInMs / minuteMs), 1);
  const time = minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
  return `${state}, and will be full in about ${time} at the present rate.`;
}

/** The sum tells whether the logs have filled the disk, or other files. */
function aboutLogs(sizes: ReadonlyMap<string, number>): string {
  const largest = [...sizes].filter(([, bytes]) => bytes > 0).sort(([, one], [, other]) => other - one);
  if (largest.length === 0) return 'Its logs are empty.';
  const totalBytes = largest.reduce((sum, [, bytes]) => sum + bytes, 0);
  const named = largest.slice(0, namedMax).map(([name, bytes]) => `"${name}" (${sizeText(bytes)})`);
  return `Its logs take ${sizeText(totalBytes)}. The largest: ${named.join(', ')}.`;
}
