import { expect, test } from 'vitest';
import { LogStorage, type ReplicatedLog, type RetentionSettings } from '../../src/index.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

/** About eight batches fill a segment. */
async function withBatches(seed: string, retention: RetentionSettings, count = 60): Promise<Logs> {
  const logs = await new Logs(seed, { retention }).startAll();
  await append(logs, 0, count);
  return logs;
}

async function append(logs: Logs, from: number, to: number): Promise<void> {
  for (let at = from; at < to; at += 1) {
    await logs.settled((await logs.leading()).append(batchOf([`${at}`.padEnd(1000, '.')])));
  }
}

function starts(logs: Logs): number[] {
  return logs.logs.map((log) => log!.firstOffset);
}

/** Returns the size of the segments on each disk. */
function sizes(logs: Logs): number[] {
  return logs.disks.slice(0, 3).map((disk) => {
    const paths = disk.paths().filter((path) => path.endsWith('.log'));
    return paths.reduce((bytes, path) => bytes + disk.bytesOf(path).length, 0);
  });
}

async function firstOf(logs: Logs, log: ReplicatedLog): Promise<string> {
  const { value } = await logs.settled(log.records({ from: 'start' }).next());
  return `${value!.offset} ${value!.value.toString().replace(/\.*$/, '')}`;
}

test('starts at the same record on all members and frees disk space with bytesMax', async () => {
  const logs = await withBatches('bytes', { bytesMax: 30_000, checkMs: 1000 });
  expect(Math.min(...sizes(logs))).toBeGreaterThan(60_000);
  await logs.pass(3000);
  const [first] = starts(logs);
  expect(first).toBeGreaterThan(20);
  expect(first).toBeLessThan(40);
  expect(starts(logs)).toEqual([first, first, first]);
  expect(Math.max(...sizes(logs))).toBeLessThan(35_000);
  for (const log of logs.logs) {
    expect(await firstOf(logs, log!)).toBe(`${first} ${first}`);
    const before = log!.records({ from: { offset: first! - 1 } }).next();
    await expect(logs.settled(before)).rejects.toMatchObject({ code: 'out-of-range', first, end: 60 });
  }
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

// A producer's clock is in 2090.
test("uses the leader's append time for the maximum age", async () => {
  const logs = await withBatches('age', { ageMsMax: 60_000, checkMs: 1000 }, 30);
  await logs.pass(3000);
  expect(starts(logs)).toEqual([0, 0, 0]);
  await logs.pass(60_000);
  await append(logs, 30, 31);
  const [first] = starts(logs);
  expect(first).toBeGreaterThan(15);
  expect(starts(logs)).toEqual([first, first, first]);
  expect((await valuesIn(await logs.leading())).length).toBe(31 - first!);
  await logs.stop();
});

test('reports to a slow reader that its next records were removed', async () => {
  const logs = await withBatches('overtaken', { bytesMax: 30_000, checkMs: 60_000 });
  const reader = (await logs.leading()).records({ from: 'start', maxBytes: 1000 });
  const seen: number[] = [];
  for (let at = 0; at < 3; at += 1) seen.push((await logs.settled(reader.next())).value!.offset);
  await logs.pass(61_000);
  const rest = async (): Promise<void> => {
    for await (const { offset } of reader) seen.push(offset);
  };
  await expect(logs.settled(rest())).rejects.toMatchObject({ code: 'out-of-range', requested: seen.at(-1)! + 1 });
  expect(seen).toEqual(seen.map((_, at) => at));
  await logs.stop();
});

// etcd 17780: positions went back after a crash during compaction.
test('never moves the start back after repeated power cuts during trims', async () => {
  const logs = await withBatches('crashes', { bytesMax: 30_000, checkMs: 200 }, 20);
  let before = [0, 0, 0];
  for (let cycle = 0; cycle < 12; cycle += 1) {
    await append(logs, 20 + 8 * cycle, 28 + 8 * cycle);
    const now = starts(logs);
    expect(now.map((start, at) => start >= before[at]!)).toEqual([true, true, true]);
    before = now;
    await logs.cutPower(cycle % 3, cycle % 2 === 0 ? 'lost' : 'pages');
    await logs.pass(150);
    await logs.startAll();
    await logs.settle();
    expect(logs.logs[cycle % 3]!.firstOffset).toBeGreaterThanOrEqual(before[cycle % 3]!);
  }
  await logs.pass(1000);
  const [first] = starts(logs);
  expect(first).toBeGreaterThan(80);
  expect(starts(logs)).toEqual([first, first, first]);
  for (const log of logs.logs) expect(await firstOf(logs, log!)).toBe(`${first} ${first}`);
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('keeps its start when it restarts alone with an older saved state', async () => {
  const logs = await withBatches('alone', { bytesMax: 20_000, checkMs: 60_000 }, 62);
  await logs.pass(61_000);
  await logs.settle();
  const at = ((await logs.leader()) + 1) % 3;
  const first = logs.logs[at]!.firstOffset;
  expect(first).toBeGreaterThan(40);
  await logs.cutPower(at, 'kept');
  logs.cutOff(at);
  const alone = await logs.start(at);
  expect(alone.firstOffset).toBe(first);
  expect(await firstOf(logs, alone)).toBe(`${first} ${first}`);
  logs.heal();
  await logs.stop();
});

test('has the same start and producers after missing trimmed batches', async () => {
  const logs = await new Logs('away', { retention: { bytesMax: 30_000, checkMs: 500 } }).startAll();
  const leader = await logs.leader();
  const producer = await logs.settled(logs.logs[leader]!.openProducer({ name: 'till 4' }));
  await logs.settled(logs.logs[leader]!.append(batchOf(['tea'], producer)));
  await logs.settle();
  const away = (leader + 1) % 3;
  await logs.cutPower(away);
  await append(logs, 1, 60);
  await logs.pass(2000);
  expect(logs.logs[leader]!.firstOffset).toBeGreaterThan(20);
  await logs.startAll();
  await logs.settle();
  const log = logs.logs[away]!;
  expect(log.firstOffset).toBe(logs.logs[leader]!.firstOffset);
  expect(await firstOf(logs, log)).toBe(await firstOf(logs, logs.logs[leader]!));
  const old = await logs.leading();
  void old.member.transfer(log.member.self);
  await logs.until('it leads', () => log.member.isLeader);
  expect((await logs.settled(log.append(batchOf(['tea'], producer)))).baseOffset).toBe(0);
  expect((await logs.settled(log.append(batchOf(['milk'], producer, 1)))).baseOffset).toBe(60);
  // Repeat it with the state that its own disk has kept.
  await logs.cutPower(away);
  await logs.startAll();
  await logs.settle();
  void (await logs.leading()).member.transfer(logs.logs[away]!.member.self);
  await logs.until('it leads again', () => logs.logs[away]!.member.isLeader);
  expect((await logs.settled(logs.logs[away]!.append(batchOf(['milk'], producer, 1)))).baseOffset).toBe(60);
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('refuses an invalid retention setting when the log is opened', async () => {
  const logs = new Logs('nonsense', { retention: { bytesMax: -1 } });
  await expect(logs.start(0)).rejects.toThrow(/bytesMax/);
});

test('follows changed retention settings without a restart', async () => {
  const logs = await withBatches('changed', { checkMs: 1000 });
  await logs.pass(3000);
  expect(starts(logs)).toEqual([0, 0, 0]);
  for (const log of logs.logs) log!.changeRetention({ bytesMax: 30_000 });
  await logs.pass(3000);
  expect(Math.min(...starts(logs))).toBeGreaterThan(20);
  expect(() => logs.logs[0]!.changeRetention({ bytesMax: -1 })).toThrow(/bytesMax/);
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('frees space within seconds when the size limit is lowered', async () => {
  const logs = await withBatches('lowered', {});
  // A node repeats the call whenever the log changes in the catalog.
  for (let call = 0; call < 6; call += 1) {
    for (const log of logs.logs) log!.changeRetention({ bytesMax: 30_000 });
    await logs.pass(300);
  }
  expect(Math.max(...sizes(logs))).toBeLessThan(35_000);
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('keeps its records when a limit is replaced at once by a higher one', async () => {
  const logs = await withBatches('replayed', {}, 20);
  for (const policy of [{ bytesMax: 1 }, { bytesMax: 1_000_000 }]) {
    for (const log of logs.logs) log!.changeRetention(policy);
    await logs.pass(700);
  }
  await logs.pass(1000);
  expect(starts(logs)).toEqual([0, 0, 0]);
  await logs.stop();
});

test.each([
  { limit: { bytesMax: 3500 }, first: 17 },
  { limit: { bytesMax: 1 }, first: 19 },
  { limit: { ageMsMax: 2000 }, first: 20 },
])('applies $limit to the only segment of a quiet log, and frees the space', async ({ limit, first }) => {
  const logs = await new Logs('one segment', { segmentBytes: 1 << 20, retention: { checkMs: 500 } }).startAll();
  await append(logs, 0, 20);
  for (const log of logs.logs) log!.changeRetention(limit);
  await logs.until('free space', () => Math.max(...sizes(logs)) < (20 - first) * 1100 + 1000);
  // The entries of trims must not displace records.
  await logs.pass(10_000);
  const { lastIndex } = (await logs.leading()).member.status;
  await logs.pass(5000);
  expect((await logs.leading()).member.status.lastIndex).toBe(lastIndex);
  await logs.cutPower(0);
  await logs.startAll();
  await logs.settle();
  expect(starts(logs)).toEqual([first, first, first]);
  expect(await valuesIn(logs.logs[0]!)).toHaveLength(20 - first);
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('frees its only segment by a trim of all records', async () => {
  const logs = await new Logs('all records', { segmentBytes: 1 << 20 }).startAll();
  await append(logs, 0, 20);
  await logs.settled((await logs.leading()).trim(20));
  await logs.until('free space', () => Math.max(...sizes(logs)) < 1000);
  await logs.stop();
});

test('applies a size limit to the only part of a carried log', async () => {
  const settings = { carriesLogs: true, retention: { checkMs: 5000 }, carriedRetention: () => ({ bytesMax: 3500 }) };
  const logs = await new Logs('one part', settings).startAll();
  const log = (await logs.leading()).carried('small');
  await logs.settled(Promise.all(Array.from({ length: 20 }, () => log.append(batchOf(['.'.repeat(1000)])))));
  await logs.pass(30_000);
  expect(logs.logs.map((each) => each!.carried('small').firstOffset)).toEqual([17, 17, 17]);
  await logs.stop();
});

test('does not begin a segment with each trim of a busy log', async () => {
  const logs = await new Logs('busy', {
    segmentBytes: 1 << 20,
    retention: { ageMsMax: 10_000, checkMs: 500 },
  }).startAll();
  for (let at = 0; at < 60; at += 1) {
    await append(logs, at, at + 1);
    await logs.pass(500);
    for (const log of logs.logs) expect(log!.describe().segments).toBeLessThan(4);
  }
  expect(Math.min(...starts(logs))).toBeGreaterThan(38);
  await logs.stop();
});

test('does not apply the whole log at a start if each segment was sealed by a trim', async () => {
  const settings = { retention: { ageMsMax: 10_000, checkMs: 1000 }, segmentBytes: 2 ** 30 };
  const logs = await new Logs('steady', settings).startAll();
  for (let second = 0; second < 60; second += 1) {
    await append(logs, 4 * second, 4 * second + 4);
    await logs.pass(1000);
  }
  const { files } = logs.disks[0]!.clone();
  await using storage = await LogStorage.open({ dir: '/member' }, { files, clock: logs.clock });
  const { start, durable, checkpoints } = storage.log;
  expect(checkpoints).toEqual([]);
  expect(durable.index - start.index).toBeGreaterThan(30);
  expect(durable.index - storage.state.applied.index).toBeLessThan(15);
  await logs.stop();
});
