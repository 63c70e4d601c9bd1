import { afterEach, describe, expect, it } from 'vitest';
import { Stores } from './stores.js';

let stores: Stores;
afterEach(() => stores.stop());

describe('KvStore on full disks', () => {
  it('frees them with a snapshot', async () => {
    const settings = { segmentBytes: 64 * 1024, snapshotEveryBytes: 4_000_000, raft: { electionTimeoutMs: 300 } };
    stores = await new Stores('full disks', settings).startAll();
    for (const disk of stores.disks) disk.capacityBytes = disk.usedBytes + 1_500_000;
    const put = async (key: string): Promise<boolean> => {
      const leader = await stores.leader();
      return await stores.result(
        leader.put(key, Buffer.alloc(15_000)).then(
          () => true,
          () => false,
        ),
      );
    };
    let written = 0;
    let refused = 0;
    // All entries together need four times the space, and the state a tenth of it.
    while (written < 400 && refused < 60) {
      if (await put(`k${written % 10}`)) {
        written += 1;
        continue;
      }
      refused += 1;
      await stores.pass(1000);
    }
    expect(written).toBe(400);
    expect(refused).toBeGreaterThan(0);
    expect(stores.failures).toEqual([]);
  });

  it('keeps space for the snapshot of keys that are not ASCII', async () => {
    stores = await new Stores('wide keys', { segmentBytes: 64 * 1024, snapshotEveryBytes: 4_000_000 }).startAll();
    for (const disk of stores.disks) disk.capacityBytes = disk.usedBytes + 2_000_000;
    let written = 0;
    // The state has 300 KB, and all entries together have 3 MB.
    for (let attempt = 0; attempt < 260 && written < 200; attempt += 1) {
      const keys = [0, 1, 2, 3, 4].map((at) => `${'茶'.repeat(1000)}${(5 * written + at) % 100}`);
      const puts = keys.map((key) => ({ kind: 'put', key, value: Buffer.alloc(0) }) as const);
      try {
        await stores.result((await stores.leader()).transact({ do: puts }));
        written += 1;
      } catch {
        await stores.pass(1000);
      }
    }
    expect(written).toBe(200);
    expect(stores.failures).toEqual([]);
  });

  it('takes a limited amount of essential writes, also across restarts, and no others', async () => {
    stores = await new Stores('essential', { segmentBytes: 64 * 1024, essentialPrefixes: ['free/'] }).startAll();
    const put = async (key: string): Promise<boolean> => {
      const leader = await stores.leader();
      return await stores.result(leader.put(key, Buffer.alloc(10_000)).then(Boolean, () => false));
    };
    const fillDisks = async (): Promise<void> => {
      for (const disk of stores.disks) disk.capacityBytes = disk.usedBytes;
      await stores.pass(5000);
    };
    // No snapshot fits into the space that the reserve releases.
    for (let at = 0; at < 10; at += 1) await put(`k${at}`);
    await fillDisks();
    await stores.result((await stores.leader()).openSession());
    expect(await Promise.all([put('other'), put('free/0')])).toEqual([false, true]);
    let written = 1;
    while (written < 30 && (await put(`free/${written}`))) written += 1;
    expect(written).toBe(6);

    await stores.stop();
    stores.running.fill(null);
    await stores.startAll();
    await stores.pass(5000);
    expect(await stores.result((await stores.leader()).get('free/5'))).toBeDefined();
    expect(await put('free/6')).toBe(false);

    for (const disk of stores.disks) disk.capacityBytes = Number.POSITIVE_INFINITY;
    await stores.pass(5000);
    expect(await put('other')).toBe(true);
    await fillDisks();
    expect(await put('free/6')).toBe(true);
    expect(stores.failures).toEqual([]);
  });

  it('frees them after a restart', async () => {
    stores = await new Stores('restart', { segmentBytes: 64 * 1024, snapshotEveryBytes: 4_000_000 }).startAll();
    const leader = await stores.leader();
    for (let at = 0; at < 30; at += 1) await stores.result(leader.put('k', Buffer.alloc(15_000)));
    await stores.stop();
    stores.running.fill(null);
    for (const disk of stores.disks) disk.capacityBytes = disk.usedBytes + 110_000;
    await stores.startAll();
    await stores.until('space', () => stores.disks.every((disk) => disk.capacityBytes - disk.usedBytes > 400_000));
    await stores.pass(2000);
    expect(await stores.result((await stores.leader()).put('k', Buffer.alloc(15_000)))).toBe(31);
  });
});
