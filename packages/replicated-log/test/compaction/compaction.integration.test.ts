import { randomBytes } from 'node:crypto';
import { compressBatch, encodeBatch, mayHaveMissedDeletion, sourceHeaderOf } from '@commitlog/record';
import { afterEach, expect, test } from 'vitest';
import type { DataSlice, ReplicatedLogSettings } from '../../src/index.js';
import { Logs } from '../logs.js';
import { KeyedLogs, keyed, textOf } from './keyed-logs.js';

let logs: KeyedLogs;
afterEach(() => logs.finish());

async function start(settings: Partial<ReplicatedLogSettings> = {}): Promise<void> {
  logs = await new KeyedLogs('compaction', settings).startAll();
}

/** One batch for each of the keys `k0`, `k1` … */
const round = (value: string, keys = 20): string[] => Array.from({ length: keys }, (_, at) => `k${at}=${value}`);
const numbered = (first: number, texts: readonly string[]): string =>
  texts.map((text, at) => `${first + at}:${text}`).join(' ');

async function everyMemberServes(expected: string): Promise<void> {
  await logs.settle();
  for (const log of logs.logs) expect(await logs.settled(textOf(log!))).toBe(expected);
}

/** The files of a member that contain a text. */
function filesWith(text: string, at = 0): string[] {
  const disk = logs.disks[at]!;
  return disk.paths().filter((path) => Buffer.from(disk.bytesOf(path)).includes(text));
}

test('keeps the last record of each key at its offset, on all members and after power cuts', async () => {
  await start();
  await logs.write('a=1 b=1 c=1 d=1', 'b=2', 'e=1 e=2 a');
  const { last } = await logs.compact();
  const expected = '2:c=1 3:d=1 4:b=2 6:e=2 7:a';
  expect(last).toMatchObject({ recordsBefore: 8, recordsAfter: 5, heldBack: 0, tombstones: 1 });
  await everyMemberServes(expected);
  await logs.write('c=2');
  for (const at of [0, 1, 2]) await logs.cutPower(at);
  await logs.startAll();
  await everyMemberServes(`${expected} 8:c=2`);
  await logs.compact();
  await everyMemberServes('3:d=1 4:b=2 6:e=2 7:a 8:c=2');
  expect(logs.logs.map((log) => [log!.firstOffset, log!.compactionStatus?.last?.recordsAfter])).toEqual(
    Array(3).fill([0, 5]),
  );
  expect(logs.runs).toEqual(['done', 'done']);
});

test('gives the same result in several passes, and for compressed batches', async () => {
  await start({ compaction: { keyBytesMax: 100 } });
  const long = 'x'.repeat(100);
  const leader = await logs.leading();
  for (const keys of [30, 10]) {
    await logs.settled(leader.append(compressBatch(encodeBatch(keyed(round(long, keys).join(' '))))));
  }
  expect((await logs.compact()).last).toMatchObject({ recordsBefore: 40, recordsAfter: 30 });
  expect(await logs.served()).toBe(numbered(10, [...round(long, 30).slice(10), ...round(long, 10)]));
});

test('copies the largest batch that it accepts', async () => {
  await start({ batchBytesMax: 2000, compaction: { entryBytes: 5000 } });
  const leader = await logs.leading();
  const batchOf = (key: string, bytes: number) => encodeBatch([{ key: Buffer.from(key), value: randomBytes(bytes) }]);
  const refusal = await logs.settled(leader.append(batchOf('a', 1900))).catch((error) => error);
  expect(refusal).toMatchObject({ code: 'too-large' });
  for (const key of ['a', 'b'])
    await logs.settled(leader.append(batchOf(key, 1900 - refusal.actual + refusal.expected)));
  expect(await logs.compact()).toMatchObject({ isDone: true, last: { recordsAfter: 2 } });
});

test('removes replaced values from all disks at once', async () => {
  await start({ segmentBytes: 1024 * 1024 });
  await logs.write('a=secret', 'a=public');
  expect(filesWith('secret')).toHaveLength(1);
  await logs.compact();
  await logs.pass(200);
  for (const at of [0, 1, 2]) expect(filesWith('secret', at)).toEqual([]);
});

test('holds young records back, and counts the time of a tombstone from their removal', async () => {
  await start();
  logs.policy = { minAgeMs: 2000, tombstoneMs: 1000 };
  await logs.write('a=1', 'a', 'b=1');
  expect((await logs.compact()).last).toMatchObject({ heldBack: 1, recordsAfter: 3 });
  await logs.pass(2500);
  await logs.compact();
  await logs.compact();
  expect(await logs.served()).toBe('1:a 2:b=1');
  await logs.pass(1000);
  await logs.compact();
  expect(await logs.served()).toBe('2:b=1');
});

test('keeps an expired tombstone while it is the last record, and tells readers of its removal', async () => {
  await start();
  logs.policy = { minAgeMs: 0, tombstoneMs: 0 };
  const view = async () =>
    (await logs.settled((await logs.leading()).read({ from: 'start' }).next())).value!.compaction!;
  await logs.write('a=1', 'a');
  const before = await view();
  expect(before).toEqual({ generation: 0, firstOffset: 0, historyEnd: 0, purgedOffset: 0 });
  for (const _ of [1, 2, 3]) await logs.compact();
  expect(await logs.served()).toBe('1:a');
  await logs.write('b=1');
  await logs.compact();
  expect(await logs.served()).toBe('2:b=1');
  expect(await view()).toMatchObject({ historyEnd: 3, purgedOffset: 2 });
  expect(mayHaveMissedDeletion(before, await view(), 1)).toBe(true);
});

test("keeps the source header of a producer's last record, until it appends again", async () => {
  await start();
  const leader = await logs.leading();
  const producer = await logs.settled(leader.openProducer({ name: 'group', groupEpoch: 1 }));
  const result = (text: string, baseSequence: number) => {
    const record = { ...keyed(text)[0]!, headers: [sourceHeaderOf('input', 5, 1)] };
    return logs.settled(leader.append(encodeBatch([record], { ...producer, baseSequence })));
  };
  await result('a=1', 0);
  await logs.write('a=2');
  for (const _ of [1, 2]) await logs.compact();
  expect(await logs.served()).toBe('1:a=2');
  expect(await logs.served({ withStubs: true })).toBe('0:stub= 1:a=2');
  expect(await result('a=1', 0)).toMatchObject({ isDuplicate: true, baseOffset: 0 });
  await result('b=1', 1);
  await logs.compact();
  expect(await logs.served({ withStubs: true })).toBe('1:a=2 2:b=1');
});

test('reads from a removed offset, a time and a number of records', async () => {
  await start();
  await logs.write(...round('1'));
  await logs.pass(100);
  const time = logs.clock.wallMs();
  await logs.write(...round('2', 15), 'k3=3');
  await logs.compact();
  await logs.write('k0=4');
  const all = (await logs.served()).split(' ');
  expect(all).toHaveLength(21);
  for (const last of [0, 1, 2, 7, 15, 21, 99]) {
    expect(await logs.served({ from: { last } })).toBe(all.slice(Math.max(0, 21 - last)).join(' '));
  }
  expect(await logs.served({ from: { offset: 3 } })).toBe(all.join(' '));
  expect(await logs.served({ from: { offset: 23 }, maxBytes: 1 })).toBe(all.slice(8).join(' '));
  expect(await logs.served({ from: { time } })).toBe(all.slice(5).join(' '));
  expect(await logs.served({ from: { time: time + 60_000 } })).toBe('');
});

test.each([
  ['the new records', false],
  ['the history', true],
])('a reader of %s continues after a compaction has overtaken it', async (_, isInHistory) => {
  await start();
  await logs.write(...round('1'));
  if (isInHistory) await logs.compact();
  const reading = (await logs.leading()).read({ from: 'start', maxBytes: 1 });
  expect((await logs.settled(reading.next())).value).toMatchObject({ nextOffset: 1 });
  await logs.write(...round('2', 10));
  await logs.compact();
  await logs.pass(200);
  const offsets: number[] = [];
  for (let next = await logs.settled(reading.next()); !next.done; next = await logs.settled(reading.next())) {
    offsets.push(next.value.firstOffset);
  }
  expect(offsets).toEqual(Array.from({ length: 20 }, (_, at) => 10 + at));
});

test('a reader at the end gets each later record once, also if it pauses during a compaction', async () => {
  await start();
  const reading = (await logs.leading()).read({ from: 'start', follow: true });
  const next = async () => (await logs.settled(reading.next())).value as DataSlice;
  const first = next();
  await logs.write('a=1');
  expect(await first).toMatchObject({ firstOffset: 0, nextOffset: 1 });
  await logs.write('b=1', 'b=2');
  await logs.compact();
  await logs.write('c=1');
  expect(await next()).toMatchObject({ firstOffset: 2, nextOffset: 3 });
  expect(await next()).toMatchObject({ firstOffset: 3, nextOffset: 4 });
  await reading.return();
});

test('a member that was away never serves a part of the history', async () => {
  await start();
  const away = ((await logs.leader()) + 1) % 3;
  await logs.write(...round('1'));
  await logs.settle();
  logs.cutOff(away);
  await logs.write(...round('2'));
  await logs.compact();
  await logs.pass(200);
  logs.heal();
  const member = logs.logs[away]!;
  logs.network.onPacket = (packet) => {
    const isSending = packet.some(({ message }) => message.kind === 'append');
    if (isSending && member.endOffset === 40) logs.cutOff(away);
  };
  await logs.until('the snapshot is installed', () => member.endOffset === 40);
  await expect(logs.settled(textOf(member))).rejects.toMatchObject({ code: 'unconfirmed' });
  await logs.cutPower(away);
  await expect(logs.settled(textOf(await logs.start(away)))).rejects.toMatchObject({ code: 'unconfirmed' });
  logs.heal();
  await everyMemberServes(numbered(20, round('2')));
});

test('the next leader completes a request, and ignores the copies of the first one', async () => {
  await start({ compaction: { bytesPerSecond: 2000 } });
  await logs.write(...round('1'), ...round('2'));
  const first = await logs.leader();
  const { since } = await logs.settled(logs.logs[first]!.compact());
  await logs.until('the copy begins', () => logs.logs[first]!.compactionStatus?.running?.phase === 'copying');
  await logs.pass(50);
  await logs.cutPower(first);
  const next = await logs.leading();
  expect(await logs.settled(next.compact(since))).toMatchObject({ since, isDone: false });
  await logs.until('the run ends', () => next.compactionStatus?.last !== undefined);
  expect(await logs.settled(next.compact(since))).toMatchObject({ isDone: true });
  await logs.start(first);
  await everyMemberServes(numbered(20, round('2')));
});

test('trims within the history, at its end, and after it', async () => {
  await start();
  await logs.write('a=1', 'b=1', 'c=1 d=1', 'b=2');
  await logs.compact();
  await logs.write('e=1', 'f=1');
  const leader = await logs.leading();
  expect(await logs.settled(leader.trim(1))).toBe(1);
  expect(await logs.settled(leader.trim(3))).toBe(2);
  await everyMemberServes('2:c=1 3:d=1 4:b=2 5:e=1 6:f=1');
  await expect(logs.served({ from: { offset: 1 } })).rejects.toMatchObject({ code: 'out-of-range', first: 2 });
  expect(await logs.settled(leader.trim(5))).toBe(5);
  expect(await logs.settled(leader.trim(6))).toBe(6);
  await logs.compact();
  await everyMemberServes('6:f=1');
  expect(await logs.settled(leader.trim(7))).toBe(7);
  expect(await logs.compact()).toMatchObject({ isDone: true });
});

test('retention by age removes old records of the history, and finally its copies', async () => {
  await start({ retention: { ageMsMax: 3000, checkMs: 100 } });
  await logs.write('a=secret', 'b=secret');
  await logs.pass(1500);
  await logs.write('c=secret');
  await logs.compact();
  await logs.pass(500);
  expect(await logs.served()).toBe('0:a=secret 1:b=secret 2:c=secret');
  await logs.until('the old records go', () => logs.logs[0]!.firstOffset > 0);
  expect(await logs.served()).toBe('2:c=secret');
  await logs.until('all records go', () => logs.logs[0]!.firstOffset === 3);
  await logs.pass(500);
  expect(filesWith('secret')).toEqual([]);
});

test('retention by size counts the history once, and keeps the newest record', async () => {
  await start({ retention: { checkMs: 100 } });
  const texts = Array.from({ length: 20 }, (_, at) => `k${at}=${randomBytes(50).toString('hex')}`);
  await logs.write(...texts.slice(0, 19));
  const { last } = await logs.compact();
  await logs.write(texts[19]!);
  const leader = await logs.leading();
  leader.changeRetention({ bytesMax: last!.bytesAfter + 300 });
  await logs.pass(500);
  expect(leader.firstOffset).toBe(0);
  await logs.compact();
  leader.changeRetention({ bytesMax: 1 });
  await logs.pass(500);
  expect(await logs.served()).toBe(numbered(18, texts.slice(18)));
});

test('runs when the new bytes reach those of the history, and after a time', async () => {
  await start({ retention: { checkMs: 50 }, compaction: { newBytesMin: 1000, everyMs: 3000 } });
  await logs.write('a=1', 'a=2');
  await logs.pass(500);
  expect(logs.runs).toEqual([]);
  await logs.write(...round('1'));
  await logs.pass(500);
  expect(logs.runs).toEqual(['done']);
  await logs.write('a');
  await logs.pass(2000);
  expect(logs.runs).toEqual(['done']);
  await logs.pass(1000);
  expect(logs.runs).toEqual(['done', 'done']);
  // The tombstone has not expired, so a further run would change nothing.
  await logs.pass(4000);
  expect(logs.runs).toEqual(['done', 'done']);
});

test('reports missing space, changes nothing, and waits before it tries again', async () => {
  await start({ retention: { checkMs: 100 }, compaction: { spareBytes: 2 ** 40 } });
  for (const disk of logs.disks) Object.assign(disk.files, { freeBytes: async () => 2 ** 30 });
  await logs.write('a=1', 'a=2');
  expect(await logs.compact()).toMatchObject({ isDone: false, problem: expect.stringContaining('free some space') });
  await logs.pass(1000);
  expect(logs.runs.length).toBeLessThan(5);
  expect(await logs.served()).toBe('0:a=1 1:a=2');
});

test('a run ends at damage, and the next leader keeps the record', async () => {
  await start();
  await logs.write('a=precious', ...round('1'), ...round('2'));
  await logs.settle();
  const disk = logs.disks[await logs.leader()]!;
  const [segment] = filesWith('precious', await logs.leader());
  disk.flipBit(segment!, 8 * Buffer.from(disk.bytesOf(segment!)).indexOf('precious'));
  // A member with known damage does not lead.
  expect(await logs.compact()).toMatchObject({ isDone: true });
  expect(logs.runs).toEqual(['failed', 'done']);
  await everyMemberServes(`0:a=precious ${numbered(21, round('2'))}`);
});

test('a run gives up on an entry that is not committed, and the next one waits for it', async () => {
  await start();
  await logs.write('a=1', 'a=2');
  const leader = await logs.leading();
  logs.network.onPacket = (packet) => {
    const others = packet.filter(({ message }) => message.kind !== 'append-accepted');
    (packet as unknown[]).splice(0, packet.length, ...others);
  };
  await logs.settled(leader.compact());
  await logs.pass(31_000);
  expect(leader.compactionStatus).toEqual({ problem: expect.stringContaining('not committed within') });
  expect(await logs.compact()).toMatchObject({ problem: expect.stringContaining('previous compaction') });
  logs.heal();
  await logs.settle();
  await logs.compact();
  await everyMemberServes('1:a=2');
});

test('a member that has lost its snapshot does not start', async () => {
  await start();
  await logs.write('a=1', 'a=2');
  await logs.compact();
  await logs.pass(200);
  await logs.logs[0]!.close();
  await logs.disks[0]!.files.remove('/member/SNAPSHOT');
  await expect(logs.settled(logs.start(0))).rejects.toThrow(/locates the compacted records/);
});

test('refuses requests that it cannot fulfil', async () => {
  await start();
  await logs.write('a=1');
  const at = await logs.leader();
  await expect(logs.logs[(at + 1) % 3]!.compact()).rejects.toMatchObject({ code: 'not-leader' });
  await expect(logs.settled(logs.logs[at]!.compact(1e9))).rejects.toMatchObject({ code: 'invalid' });
  expect(() => logs.logs[at]!.carried('other')).toThrow(TypeError);
  logs.policy = undefined;
  expect(await logs.compact()).toMatchObject({ problem: expect.stringContaining('cannot be compacted at present') });
  const plain = await new Logs('plain').start(0);
  await expect(plain.compact()).rejects.toMatchObject({ code: 'invalid' });
  expect(plain.compactionStatus).toBeUndefined();
  await plain.close();
  await expect(new KeyedLogs('bad', { compaction: { everyMs: -1 } }).start(0)).rejects.toThrow(/compaction.everyMs/);
});
