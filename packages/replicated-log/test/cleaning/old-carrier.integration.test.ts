import assert from 'node:assert/strict';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LogStorage, type ReplicatedLogError, type ReplicatedLogSettings } from '../../src/index.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

const segmentBytes = 32_768;
const names = (prefix: string, count: number) => Array.from({ length: count }, (_, at) => `${prefix}-${at}`);

/** Three members of a carrier, and the records that each log must have. */
class Carriers extends Logs {
  readonly expected = new Map<string, string[]>();
  /** Number of appends that had to wait. */
  held = 0;

  constructor(seed: string, settings: Partial<ReplicatedLogSettings> = {}) {
    const retention = { bytesMax: 0, checkMs: 1000 };
    super(seed, { carriesLogs: true, segmentBytes, carriedRangeBytes: 8192, retention, ...settings });
  }

  /** Appends a record to each log in each turn. As the broker does, it retries after overload. */
  async write(ids: readonly string[], turns: number, bytes = 0) {
    for (let turn = 0; turn < turns; turn += 1) {
      const group = await this.leading();
      const append = async (id: string): Promise<void> => {
        const value = `<${id}>`.padEnd(bytes, '.');
        try {
          const { baseOffset } = await group.carried(id).append(batchOf([value]));
          this.expected.set(id, [...(this.expected.get(id) ?? []), `${baseOffset} ${value}`]);
        } catch (error) {
          if ((error as ReplicatedLogError).code !== 'overloaded') throw error;
          this.held += 1;
          await new Promise<void>((resolve) => this.clock.after(50, resolve));
          await append(id);
        }
      };
      await this.settled(Promise.all(ids.map(append)));
    }
  }

  async empty(ids: readonly string[]) {
    const group = await this.leading();
    await this.settled(Promise.all(ids.map((id) => group.carried(id).trim(group.carried(id).endOffset))));
    for (const id of ids) this.expected.set(id, []);
  }

  async restart() {
    for (const at of this.logs.keys()) await this.cutPower(at, 'kept');
    await this.startAll();
    await this.settle();
  }

  /** The work ends, and each member has exactly the expected records. */
  async finish() {
    await this.pass(8000);
    const { member } = await this.leading();
    const { lastIndex } = member.status;
    await this.pass(3000);
    assert.equal(member.status.lastIndex, lastIndex);
    await this.restart();
    for (const log of this.logs) {
      for (const [id, values] of this.expected) assert.deepEqual(await valuesIn(log!.carried(id)), values);
    }
    await this.stop();
  }

  isOnDisk(text: string) {
    return this.disks.some((disk) => disk.paths().some((path) => Buffer.from(disk.bytesOf(path)).includes(text)));
  }

  get areFull() {
    return this.logs.map((log) => log!.member.status.isStorageRefusing);
  }
}

test('bounds the parts of logs that are written in turn, and their checkpoints', async () => {
  const logs = await new Carriers('parts', { cleaning: { surplusParts: 20 }, retention: {} }).startAll();
  const ids = names('tenant', 10);
  for (let turn = 0; turn < 120; turn += 1) {
    await logs.write(ids, 1);
    await logs.write(['large'], 1, 8192);
    const group = await logs.leading();
    // Without gathering, each turn adds ten.
    expect(group.carrierUsage.parts - group.carriedSize('large')!.parts).toBeLessThan(350);
  }
  expect(logs.disks[0]!.paths().filter((path) => path.includes('CHECKPOINT')).length).toBeLessThanOrEqual(3);
  await logs.finish();
});

test('gathers tiny records for their readers, unless they expire soon', async () => {
  const carriedRetention = (id: string) => (id === 'brief' ? { ageMsMax: 3_600_000 } : {});
  const logs = await new Carriers('reads', { carriedRetention }).startAll();
  for (let turn = 0; turn < 40; turn += 1) {
    await logs.write(['lasting', 'brief'], 1);
    await logs.write(['large'], 1, 8192);
  }
  for (let turn = 0; turn < 5; turn += 1) {
    await logs.pass(1500);
    await logs.write(['large'], 1, 8192);
  }
  const group = await logs.leading();
  expect(group.carriedSize('brief')!.parts).toBe(40);
  expect(group.carriedSize('lasting')!.parts).toBeLessThan(20);
  await logs.finish();
});

test('appends go on while lasting records take most of the disks, and others are removed', async () => {
  const logs = await new Carriers('mostly lasting').startAll();
  await logs.write(names('account', 4), 60, 4000);
  await logs.pass(2000);
  for (const disk of logs.disks) disk.capacityBytes = disk.usedBytes + 350_000;
  for (let round = 0; round < 8; round += 1) {
    await logs.write(names('visit', 4), 8, 4000);
    await logs.empty(names('visit', 4));
  }
  expect(logs.held).toBeGreaterThan(0);
  await logs.finish();
});

async function fullCarriers(seed: string) {
  const logs = await new Carriers(seed).startAll();
  await logs.write(names('account', 4), 30, 4000);
  await logs.write(['visits'], 40, 4000);
  await logs.pass(2000);
  return logs;
}

test('a trim frees full disks, although lasting records come before the removed ones', async () => {
  const logs = await fullCarriers('full');
  for (const disk of logs.disks) disk.capacityBytes = disk.usedBytes;
  await logs.pass(4000);
  expect(logs.areFull).toEqual([true, true, true]);
  await logs.empty(['visits']);
  await logs.until('all disks have space', () => !logs.areFull.includes(true));
  await logs.write(['visits'], 10, 4000);
  await logs.finish();
});

test('says how much space to add to full disks without a reserve for copies, and then frees them', async () => {
  const logs = await fullCarriers('upgraded');
  await logs.write(['visits'], 40, 4000);
  await logs.empty(['visits']);
  await logs.settle();
  for (const at of logs.logs.keys()) {
    await logs.cutPower(at, 'kept');
    logs.disks[at]!.place('/member/RESERVE', Buffer.alloc(262_144));
    logs.disks[at]!.capacityBytes = logs.disks[at]!.usedBytes;
  }
  await logs.startAll();
  await logs.until('all ask for space', () => logs.logs.every((log) => log!.carrierUsage.missingBytes > 0));
  for (const [at, log] of logs.logs.entries()) logs.disks[at]!.capacityBytes += log!.carrierUsage.missingBytes;
  await logs.until('all disks have space', () => !logs.areFull.includes(true));
  await logs.write(['visits'], 10, 4000);
  await logs.finish();
});

test('erases a removed record when its segment is old, although others are removed all the time', async () => {
  const logs = await new Carriers('daily', { cleaning: { eraseAfterMs: 6000 } }).startAll();
  await logs.write(['lasting', 'secret'], 1);
  await logs.write(['lasting'], 30, 4000);
  await logs.empty(['secret']);
  const churn = async (ms: number) => {
    for (let waitedMs = 0; waitedMs < ms; waitedMs += 200) {
      await logs.write(['brief'], 1);
      await logs.empty(['brief']);
      await logs.pass(200);
    }
  };
  await churn(2000);
  expect(logs.isOnDisk('<secret>')).toBe(true);
  await churn(5000);
  expect(logs.isOnDisk('<secret>')).toBe(false);
  await logs.finish();
});

test('erases in one step although a log was trimmed inside its newest copies', async () => {
  const logs = await new Carriers('trimmed copies', { carriedRangeBytes: 1 << 20, segmentBytes: 1 << 24 }).startAll();
  const group = await logs.leading();
  const purge = async (id: string) => {
    await logs.write([id], 1);
    await logs.empty([id]);
    await logs.until('the log is erased', () => group.eraseRemoved(group.lastRemoval) && !logs.isOnDisk(`<${id}>`));
  };
  await logs.write(['kept'], 3);
  await purge('first');
  await logs.settled(group.carried('kept').trim(1));
  logs.expected.get('kept')!.shift();
  await purge('second');
  expect(group.member.status.lastIndex).toBeLessThan(60);
  await logs.finish();
});

test('keeps appends waiting while the space for the next step is not free yet', async () => {
  const logs = await fullCarriers('between steps');
  const room = { freeBytes: 2 * segmentBytes, reserveBytes: 0 };
  const measure = vi.spyOn(LogStorage.prototype, 'measure').mockImplementation(async () => room);
  onTestFinished(() => measure.mockRestore());
  await logs.restart();
  const group = await logs.leading();
  const { firstIndex } = group.describe();
  await logs.empty(['visits']);
  await logs.until('the first step is done', () => group.describe().firstIndex > firstIndex);
  room.freeBytes = 1;
  await logs.pass(500);
  await expect(logs.settled(group.carried('visits').append(batchOf(['a'])))).rejects.toMatchObject({
    code: 'overloaded',
  });
  // If the space never comes, the disk decides again.
  await logs.pass(10_000);
  await logs.write(['visits'], 1);
  expect(logs.held).toBe(0);
  await logs.stop();
});
