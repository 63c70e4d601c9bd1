import { SimulatedDisk } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { Reserve } from '../../src/index.js';
import { StagedSnapshot } from '../../src/storage/staged-snapshot.js';
import { batchOf, Logs } from '../logs.js';

/** A follower with this free space has missed a trim, whose snapshot has about 1.1 MB. */
async function missTrim(freeBytes: number) {
  const raft = { electionTimeoutMs: 1000, heartbeatMs: 100 };
  const logs = await new Logs('behind', { segmentBytes: 2 ** 20, raft }).startAll();
  const at = ((await logs.leader()) + 1) % 3;
  const leader = await logs.leading();
  await logs.settle();
  logs.cutOff(at);
  const disk = logs.disks[at]!;
  disk.capacityBytes = disk.usedBytes + freeBytes;
  const names = Array.from({ length: 4000 }, (_, id) => `${id}`.padEnd(250, '.'));
  await logs.settled(Promise.all(names.map((name) => leader.openProducer({ name }))));
  for (let count = 0; count < 3; count += 1) await logs.settled(leader.append(batchOf(['tea'])));
  await logs.settled(leader.trim(3));
  await logs.pass(3000);
  logs.heal();
  return { logs, disk, follower: logs.logs[at]! };
}

test.each([0, 400_000])('a snapshot that does not fit in %i bytes is sent rarely, until it fits', async (freeBytes) => {
  const { logs, disk, follower } = await missTrim(freeBytes);
  await logs.pass(15_000);
  let sentBytes = 0;
  logs.network.onPacket = (packet) => {
    for (const { message } of packet) {
      if (message.kind === 'snapshot-chunk' || message.kind === 'fetched-snapshot') sentBytes += message.data.length;
    }
  };
  await logs.pass(30_000);
  expect(sentBytes).toBeLessThan(10e6);

  disk.capacityBytes = Number.POSITIVE_INFINITY;
  await logs.pass(15_000);
  expect(follower.firstOffset).toBe(3);
});

test('a follower counts as full during the pauses between its attempts', async () => {
  const { logs, follower } = await missTrim(0);
  await logs.pass(15_000);
  const { member: leader } = await logs.leading();
  for (let second = 0; second < 60; second += 1) {
    await logs.pass(1000);
    expect(leader.status.members).toContainEqual(
      expect.objectContaining({ member: follower.member.self, isFull: true }),
    );
  }
});

test('a snapshot that does not fit gives its space back to the reserve at once', async () => {
  const disk = new SimulatedDisk();
  const reserve = new Reserve('/', disk.files, { bytes: 2 ** 21 });
  await reserve.fill();
  disk.capacityBytes = disk.usedBytes;
  const staged = new StagedSnapshot('/', disk.files, reserve);

  await expect(staged.add({ id: 's' } as never, 0, Buffer.alloc(2 ** 21))).rejects.toMatchObject({ code: 'ENOSPC' });

  expect(disk.bytesOf('/RESERVE').length).toBe(2 ** 21);
});

test('a group sleeps although a follower has a part of a snapshot that it no longer needs', async () => {
  const logs = await new Logs('stale', { raft: { snapshotChunkBytes: 16 } }, { canSleep: true }).startAll();
  const at = ((await logs.leader()) + 1) % 3;
  const leader = await logs.leading();
  const disk = logs.disks[at]!;
  for (let count = 0; count < 3; count += 1) await logs.settled(leader.append(batchOf(['tea'])));
  await logs.settle();
  disk.capacityBytes = disk.usedBytes;
  await logs.until('the disk is full', () => logs.logs[at]!.member.status.isStorageRefusing);
  await logs.settled(leader.append(batchOf(['tea'])));
  let isCut = false;
  logs.network.onPacket = (packet) => {
    if (!packet.some(({ message }) => message.kind === 'fetched-snapshot' && message.offset > 0)) return;
    logs.cutOff(at);
    isCut = true;
  };
  await logs.settled(leader.trim(2));
  await logs.until('a part has arrived', () => isCut);
  disk.capacityBytes = Number.POSITIVE_INFINITY;
  await logs.pass(1500);
  logs.heal();
  await logs.settle();
  await logs.pass(30_000);

  let packets = 0;
  logs.network.onPacket = () => {
    packets += 1;
  };
  await logs.pass(5000);
  expect(packets).toBe(0);
});
