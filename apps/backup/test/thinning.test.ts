import { expect, it } from 'vitest';
import type { BackedUpLog, BackupContents } from '../src/backup-contents.js';
import type { OpenBackup } from '../src/backup-place.js';
import { thinOut } from '../src/run/thinning.js';

const hourMs = 3_600_000;
const yearHours = 365 * 24;

function log(name: string, firstOffset: number, nextOffset: number): BackedUpLog {
  const settings = { replicas: 3, retention: {}, createTimeMs: 0, term: 1 } as const;
  return { ...settings, id: name, name, directory: name, firstOffset, nextOffset };
}

/** Makes a run every hour, and returns the hours of the points that are left. */
async function hourlyRuns(hours: number, contentsAt: (hour: number) => Partial<BackupContents>) {
  const kept = new Set<number>();
  let [nowMs, reads] = [0, 0];
  const backup = {
    place: { clock: { wallMs: () => nowMs } },
    change: { forget: async ([name]: string[]) => void kept.delete(Number(name)) },
  } as unknown as OpenBackup;
  const pointOf = (hour: number) => ({
    name: String(hour),
    timeMs: hour * hourMs,
    read: async () => {
      reads += 1;
      return { logs: [], groups: [], ...contentsAt(hour) };
    },
  });
  for (let hour = 0; hour < hours; hour += 1) {
    nowMs = hour * hourMs;
    await thinOut([...kept].map(pointOf), backup);
    kept.add(hour);
  }
  return { kept: [...kept], reads };
}

it('leaves about a hundred points after a year, with gaps of a tenth of their age', async () => {
  const { kept } = await hourlyRuns(yearHours, (hour) => ({ logs: [log('orders', 0, hour)] }));

  expect(kept.length).toBeLessThan(130);
  expect(kept[0]).toBe(0);
  expect(kept.filter((hour) => hour >= yearHours - 24)).toHaveLength(24);
  for (const [at, hour] of kept.slice(1).entries()) {
    expect(hour - kept[at]!).toBeLessThanOrEqual(Math.max(1, (yearHours - hour) / 10));
  }
});

it.each<[string, (isLater: boolean, hour: number) => Partial<BackupContents>]>([
  ['a deletion', (isLater) => ({ logs: isLater ? [] : [log('orders', 0, 5)] })],
  [
    'the deletion of a source of forks',
    (isLater) => ({ logs: [{ ...log('orders', 0, 5), ...(isLater && { deleteTimeMs: 1 }) }] }),
  ],
  ['a trim', (isLater, hour) => ({ logs: [log('orders', isLater ? 3 : 0, hour + 5)] })],
  ['a gap', (isLater) => ({ logs: [{ ...log('orders', 0, 5), directory: isLater ? 'b' : 'a' }] })],
  ['a new name', (isLater) => ({ logs: [{ ...log('orders', 0, 5), name: isLater ? 'b' : 'a' }] })],
  ['another cluster', (isLater) => ({ clusterId: isLater ? 'b' : 'a' })],
  ['incomplete runs', (isLater) => ({ isIncomplete: isLater })],
])('keeps the last point before %s', async (_, contentsAt) => {
  const { kept } = await hourlyRuns(2000, (hour) => contentsAt(hour > 77, hour));

  expect(kept).toContain(77);
  expect(kept.filter((hour) => hour < 200).length).toBeLessThan(8);
});

it('keeps each record of a log with retention in some point', async () => {
  const logAt = (hour: number) => log('clicks', Math.max(0, hour - 30), hour);
  const { kept } = await hourlyRuns(2000, (hour) => ({ logs: [logAt(hour)] }));

  expect(kept.length).toBeLessThan(200);
  for (const [at, hour] of kept.slice(1).entries()) expect(logAt(hour).firstOffset).toBeLessThanOrEqual(kept[at]!);
});

it('thins out points although a schedule has a new copy in each', async () => {
  const logAt = (hour: number) => ({ ...log('jobs..schedule', 10 * hour, 10 * hour + 1), directory: `copy.${hour}` });
  const { kept } = await hourlyRuns(2000, (hour) => ({ logs: [logAt(hour)] }));

  expect(kept.length).toBeLessThan(130);
});

it('reads a point that must stay only once', async () => {
  const { kept, reads } = await hourlyRuns(500, (hour) => ({ logs: [log(`log-${hour}`, 0, 1)] }));

  expect(kept).toHaveLength(500);
  expect(reads).toBeLessThan(3 * 500);
});
