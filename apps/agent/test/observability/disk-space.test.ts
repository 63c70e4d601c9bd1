import { Alarms } from '@commitlog/cluster';
import type { DiskOutlook } from '@commitlog/replicated-log';
import type { Logger } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { DiskSpaceWatch, registerDiskSpaceMetrics, type StoredReplica } from '../../src/observability/disk-space.js';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

function outlookOf(usedGigabytes: number, freeGigabytes: number, fullInMs?: number): DiskOutlook {
  return { usedBytes: usedGigabytes * 1e9, freeBytes: freeGigabytes * 1e9, fullInMs };
}

/** @param sizes by name; a name with a slash is that of a partition */
function watching(sizes: Record<string, number> = { orders: 5e6 }) {
  const clock = new SimulatedClock();
  const lines: string[] = [];
  const write = (_: object, line: string): void => void lines.push(line);
  const replicas = (): StoredReplica[] =>
    Object.entries(sizes).map(([name, bytes]) => {
      const log = { name, partition: name.includes('/') ? {} : undefined };
      return [log, { describe: () => ({ bytes }) }] as unknown as StoredReplica;
    });
  const watch = new DiskSpaceWatch({ replicas, clock });
  const alarms = new Alarms({ clock, logger: { warn: write, info: write } as unknown as Logger });
  alarms.watch(watch);
  alarms.start();
  return { watch, clock, lines };
}

it.each([
  { used: 7.9, free: 2.1, warns: false },
  { used: 8, free: 2, warns: true },
  { used: 85, free: 15, warns: false },
  { used: 91, free: 9, warns: true },
  { used: 940, free: 60, warns: false },
  { used: 950, free: 50, warns: true },
  { used: 0, free: 0, warns: false },
  { used: 10, free: 90, fullInMs: 25 * hourMs, warns: false },
  { used: 10, free: 90, fullInMs: 23 * hourMs, warns: true },
])('$used GB used, $free GB free, full in $fullInMs ms: warns is $warns', async ({ used, free, fullInMs, warns }) => {
  const { watch } = watching();
  await watch.observe(outlookOf(used, free, fullInMs));
  expect(watch.alarms()).toHaveLength(Number(warns));
});

it('names the largest logs, and counts the partitions of a log together', async () => {
  const { watch } = watching({ tiny: 1, debug: 30e9, 'clicks/0': 20e9, 'clicks/1': 20e9, orders: 2e6 });
  await watch.observe(outlookOf(75, 25, 5 * hourMs));
  const message =
    'Its disk is 75 % full, with 23.3 GiB free, and will be full in about 5 h at the present rate. Its logs take 65.2 GiB. The largest: "clicks" (37.3 GiB), "debug" (27.9 GiB), "orders" (1.9 MiB). Add disk space, or limit the retention of large logs.';
  expect(watch.alarms()).toEqual([{ kind: 'low-disk-space', message, isWarning: true }]);
});

it('counts the logs at most every 10 s', async () => {
  const sizes = { orders: 0 };
  const { watch, clock } = watching(sizes);
  await watch.observe(outlookOf(8, 2));
  sizes.orders = 1e9;
  await watch.observe(outlookOf(9, 1));
  expect(watch.alarms()[0]!.message).toMatch(/^Its disk is 90 % full, with 953.7 MiB free. Its logs are empty/);
  clock.advance(10_000);
  await watch.observe(outlookOf(9, 1));
  expect(watch.alarms()[0]!.message).toContain('"orders" (953.7 MiB)');
});

it('writes one warning to the log, also if the use moves around a limit', async () => {
  const { watch, clock, lines } = watching();
  for (let minute = 0; minute < 60; minute += 1) {
    await watch.observe(minute % 5 === 0 ? outlookOf(8.1, 1.9) : outlookOf(7, 3));
    expect(watch.alarms()).toHaveLength(Number(minute % 5 === 0));
    clock.advance(minuteMs);
  }
  expect(lines).toEqual([expect.stringMatching(/^this node is running out of disk space. .*"orders"/)]);

  clock.advance(10 * minuteMs);
  for (const used of [7, 7, 9, 9]) {
    await watch.observe(outlookOf(used, 10 - used));
    clock.advance(5000);
  }
  expect(lines.slice(1)).toEqual(['this node has enough disk space again', expect.stringContaining('90 % full')]);
});

it('has metrics of the last measurement, and a time only with a prediction', async () => {
  const scraped = async (outlook: DiskOutlook | undefined): Promise<string[]> => {
    const registry = new Registry();
    registerDiskSpaceMetrics(registry, () => outlook);
    return (await registry.metrics()).split('\n').filter((line) => line.startsWith('commitlog_'));
  };
  const sizes = ['commitlog_disk_used_bytes 1000000000', 'commitlog_disk_free_bytes 9000000000'];
  expect(await scraped(undefined)).toEqual([]);
  expect(await scraped(outlookOf(1, 9))).toEqual([...sizes, 'commitlog_disk_space_low 0']);
  expect(await scraped(outlookOf(1, 9, hourMs))).toEqual([
    ...sizes,
    'commitlog_disk_full_in_seconds 3600',
    'commitlog_disk_space_low 1',
  ]);
});
