import { beforeEach, expect, test } from 'vitest';
import { batchOf, Logs } from '../logs.js';

/* FAULTS 7: a full disk costs a group neither its leader nor its reads, and loses nothing. */

let logs: Logs;
/** How many records were acknowledged. */
let acknowledged: number;
let valueBytes: number;

async function append(count: number): Promise<void> {
  for (let done = 0; done < count; done += 1) {
    const { baseOffset: offset } = await logs.settled((await logs.leading()).append(record(acknowledged)));
    expect(offset).toBe(acknowledged);
    acknowledged += 1;
  }
}

function record(offset: number): Buffer {
  return batchOf([`${offset}`.padEnd(valueBytes, '.')]);
}

/** Not a byte is left on these disks. */
function fill(...members: readonly number[]): void {
  for (const at of members) logs.disks[at]!.capacityBytes = logs.disks[at]!.usedBytes;
}

function free(...members: readonly number[]): void {
  for (const at of members) logs.disks[at]!.capacityBytes = Number.POSITIVE_INFINITY;
}

/**
 * Appends, as a client does that retries what another leader has not taken, and returns the first
 * other answer.
 */
async function answer(): Promise<string> {
  for (let tries = 0; tries < 100; tries += 1) {
    const log = await logs.leading();
    const code = await logs.settled(log.append(record(acknowledged))).then(
      () => 'appended',
      (error: { readonly code: string }) => error.code,
    );
    if (code === 'appended') acknowledged += 1;
    if (!['not-leader', 'not-applied'].includes(code)) return code;
    await logs.pass(50);
  }
  return 'no answer';
}

async function isBack(): Promise<void> {
  await logs.until('room is noticed', () => logs.logs.some((log) => log!.member.status.isStorageRefusing === false));
  for (let tries = 0; tries < 100 && (await answer()) !== 'appended'; tries += 1) await logs.pass(100);
  await append(5);
}

/** Every acknowledged record is served by every member, once. */
async function expectAll(): Promise<void> {
  await logs.settle();
  for (const log of logs.logs) {
    const found: number[] = [];
    const reading = (async () => {
      for await (const { value } of log!.records({ from: 'start' })) found.push(Number.parseInt(value.toString(), 10));
    })();
    await logs.settled(reading);
    expect(found).toEqual(Array.from({ length: acknowledged - log!.firstOffset }, (_, at) => log!.firstOffset + at));
  }
  expect(logs.failures).toEqual([]);
  await logs.stop();
}

beforeEach(async () => {
  acknowledged = 0;
  valueBytes = 2000;
  logs = await new Logs('full disks', { segmentBytes: 16_384 }).startAll();
  await append(40);
});

test('refuses records, serves reads, and goes on after a trim when all disks are full', async () => {
  fill(0, 1, 2);
  expect(await answer()).toBe('no-space');
  const leader = await logs.leading();
  await logs.settled(leader.confirm());
  expect(await answer()).toBe('no-space');
  await logs.settled((await logs.leading()).trim(30));
  await isBack();
  await expectAll();
});

test('goes on after a trim when records that found no room are in the log of the leader only', async () => {
  const leader = await logs.leader();
  fill(...[0, 1, 2].filter((at) => at !== leader));
  expect(await answer()).toBe('no-space');
  await logs.settled((await logs.leading()).trim(30));
  await isBack();
  await expectAll();
});

test('refuses records at once while earlier ones wait for a full disk, because another node is down', async () => {
  const leader = await logs.leader();
  const [full, gone] = [0, 1, 2].filter((at) => at !== leader);
  const log = logs.logs[leader]!;
  logs.cutOff(gone!);
  fill(full!);
  const stuck: Promise<unknown>[] = [];
  for (let at = 0; at < 6; at += 1) {
    stuck.push(log.append(record(acknowledged + at)));
    await logs.pass(10);
  }
  const outcomes = Promise.allSettled(stuck);
  await logs.until('records are refused', () => log.member.status.isRefusingData);
  await expect(logs.settled(log.append(record(0)))).rejects.toMatchObject({ code: 'no-space' });
  free(full!);
  logs.heal();
  acknowledged += (await logs.settled(outcomes)).filter(({ status }) => status === 'fulfilled').length;
  await expectAll();
});

test('continues with any leader when other files are removed from two disks', async () => {
  fill(0, 1, 2);
  expect(await answer()).toBe('no-space');
  const leader = await logs.leader();
  free(...[0, 1, 2].filter((at) => at !== leader));
  await isBack();
  free(leader);
  await expectAll();
});

test('elects a leader and accepts a trim when all members start on full disks', async () => {
  fill(0, 1, 2);
  for (const at of [0, 1, 2]) await logs.cutPower(at);
  fill(0, 1, 2);
  await logs.startAll();
  expect(await answer()).toBe('no-space');
  await logs.settled((await logs.leading()).trim(30));
  await isBack();
  await expectAll();
});

test('notices a full disk before anything is written, and keeps its appends on the others', async () => {
  const leader = await logs.leader();
  fill(leader);
  await logs.until('another leads', () => logs.logs.some((log, at) => at !== leader && log!.member.isLeader));
  await append(5);
  expect(logs.logs[leader]!.member.status.isStorageRefusing).toBe(true);
  free(leader);
  await expectAll();
});

test('frees space when everything is trimmed, though all of it is in one segment', async () => {
  await logs.stop();
  acknowledged = 0;
  valueBytes = 100_000;
  logs = await new Logs('one segment', { segmentBytes: 1 << 22 }).startAll();
  await append(20);
  fill(0, 1, 2);
  expect(await answer()).toBe('no-space');
  const leader = await logs.leading();
  await logs.settled(leader.trim(leader.endOffset));
  await isBack();
  await expectAll();
});

test('accepts records again after retention has removed old ones', async () => {
  await logs.stop();
  acknowledged = 0;
  const retention = { ageMsMax: 5000, checkMs: 500 };
  logs = await new Logs('retention', { segmentBytes: 16_384, retention }).startAll();
  await append(40);
  fill(0, 1, 2);
  expect(await answer()).toBe('no-space');
  await logs.pass(6000);
  await isBack();
  expect((await logs.leading()).firstOffset).toBeGreaterThan(0);
  await expectAll();
});
