import { crc32 } from 'node:zlib';
import { batchBytesMaxDefault, compressBatch, headerBytes } from '@commitlog/record';
import { expect, test } from 'vitest';
import { type CarriedLog, encodeRequest } from '../../src/index.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

const ids = Array.from({ length: 20 }, (_, at) => `log ${at}`);

/** A valid compressed batch that is longer than the plain one: its LZ4 block has only literals. */
function expanded(plain: Buffer): Buffer {
  const recordsAt = headerBytes + 8;
  const rest = plain.length - recordsAt - 15;
  const token = Buffer.from([0xf0, ...Buffer.alloc(Math.floor(rest / 255), 255), rest % 255]);
  const batch = Buffer.concat([compressBatch(plain).subarray(0, recordsAt + 4), token, plain.subarray(recordsAt)]);
  batch.writeUInt32LE(batch.length, 4);
  batch.writeUInt32LE(crc32(batch.subarray(headerBytes)), 52);
  batch.writeUInt32LE(crc32(batch.subarray(4, headerBytes)), 0);
  return batch;
}

test('refuses a compressed batch that fits only without compression', async () => {
  const logs = await new Logs('expanded').startAll();
  const group = await logs.leading();
  const batch = expanded(batchOf(['x'.repeat(batchBytesMaxDefault - 4400)]));
  const appended = group.carried('t'.repeat(255)).append(batch);
  await expect(logs.settled(appended)).rejects.toMatchObject({ code: 'too-large' });
  expect(await logs.settled(group.carried('milk').append(batchOf(['a'])))).toMatchObject({ baseOffset: 0 });
  await logs.stop();
});

test('refuses metadata that does not fit into an entry, and continues with other appends', async () => {
  const logs = await new Logs('long metadata', { batchBytesMax: 4096 }).startAll();
  const group = await logs.leading();
  const [tea, milk] = [group.carried('tea'), group.carried('milk')];
  const sent = [milk.append(batchOf(['a'])), tea.changeMetadata(() => 'x'.repeat(5000))];
  expect(await logs.settled(Promise.allSettled(sent))).toMatchObject([
    { value: { baseOffset: 0 } },
    { reason: { code: 'too-large' } },
  ]);
  expect(await logs.settled(tea.append(batchOf(['b'])))).toMatchObject({ baseOffset: 0 });
  expect([tea.metadata, await valuesIn(tea)]).toEqual(['', ['0 b']]);
  await logs.stop();
});

test('appends to many logs at the same time share messages, and each log has its own offsets', async () => {
  const logs = await new Logs('many').startAll();
  const group = await logs.leading();
  await logs.settled(group.carried('log 0').append(batchOf(['first'])));
  let messages = 0;
  logs.network.onPacket = (packet) => {
    messages += packet.filter(({ message }) => message.kind === 'append' && message.entries.length > 0).length;
  };
  const appended = ids.map((id) => group.carried(id).append(batchOf([id, 'again'])));
  const offsets = (await logs.settled(Promise.all(appended))).map(({ baseOffset }) => baseOffset);
  expect(offsets).toEqual(ids.map((_, at) => (at === 0 ? 1 : 0)));
  expect(messages).toBeLessThan(ids.length);
  await logs.settle();
  for (const log of logs.logs) {
    expect(await valuesIn(log!.carried('log 0'))).toEqual(['0 first', '1 log 0', '2 again']);
    expect(await valuesIn(log!.carried('log 7'))).toEqual(['0 log 7', '1 again']);
    expect([log!.endOffset, log!.carried('another').endOffset]).toEqual([0, 0]);
  }
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('stores a repeated batch once, also on a new leader', async () => {
  const logs = await new Logs('again').startAll();
  const leader = await logs.leader();
  const [tea, milk] = [logs.logs[leader]!.carried('tea'), logs.logs[leader]!.carried('milk')];
  await logs.settled(milk.append(batchOf(['other'])));
  const producer = await logs.settled(tea.openProducer());
  const atOnce = [0, 1].map(() => tea.append(batchOf(['a', 'b'], producer)));
  expect(await logs.settled(Promise.all(atOnce))).toMatchObject([
    { baseOffset: 0, isDuplicate: false },
    { baseOffset: 0, isDuplicate: true },
  ]);
  // Another log does not know the producer.
  await expect(logs.settled(milk.append(batchOf(['a'], producer)))).rejects.toMatchObject({ code: 'unknown-producer' });
  logs.cutOffBeforeItHears(leader);
  const never = tea.append(batchOf(['c'], producer, 2));
  never.catch(() => {});
  await logs.pass(10);
  await logs.cutPower(leader);
  await expect(never).rejects.toMatchObject({ code: 'unknown' });
  logs.heal();
  const next = (await logs.leading()).carried('tea');
  const again = await logs.settled(next.append(batchOf(['c'], producer, 2)));
  expect(again).toMatchObject({ baseOffset: 2, isDuplicate: true });
  await logs.startAll();
  await logs.settle();
  for (const log of logs.logs) expect(await valuesIn(log!.carried('tea'))).toEqual(['0 a', '1 b', '2 c']);
  await logs.stop();
});

test('reads, follows and trims one log of the group', async () => {
  const logs = await new Logs('read').startAll();
  const group = await logs.leading();
  const [tea, milk] = [group.carried('tea'), group.carried('milk')];
  const times: number[] = [];
  for (const value of ['a', 'b', 'c', 'd']) {
    const both = [tea.append(batchOf([value])), milk.append(batchOf(['-']))] as const;
    const [{ appendTime }] = await logs.settled(Promise.all(both));
    times.push(appendTime);
    await logs.pass(100);
  }
  await logs.settle();
  const follower = logs.logs.find((log) => !log!.member.isLeader)!.carried('tea');
  expect(await valuesIn(follower, { offset: 2 })).toEqual(['2 c', '3 d']);
  expect(await valuesIn(follower, { last: 1 })).toEqual(['3 d']);
  expect(await valuesIn(follower, { time: times[1]! })).toEqual(['1 b', '2 c', '3 d']);
  const told: string[] = [];
  const follow = async (): Promise<void> => {
    const records = follower.records({ from: 'end', follow: true });
    for await (const { offset, value } of records) told.push(`${offset} ${value}`);
  };
  follow().catch(() => {});
  await logs.settled(tea.append(batchOf(['e'])));
  await logs.until('the reader is told', () => told.length === 1);
  expect(told).toEqual(['4 e']);
  expect(await logs.settled(tea.trim(3))).toBe(3);
  await logs.settle();
  for (const log of logs.logs) {
    expect(await valuesIn(log!.carried('tea'))).toEqual(['3 d', '4 e']);
    const before = log!.carried('tea').records({ from: { offset: 2 } });
    await expect(logs.settled(before.next())).rejects.toMatchObject({ code: 'out-of-range', first: 3, end: 5 });
    expect(log!.carried('milk').firstOffset).toBe(0);
  }
  await logs.stop();
});

test('keeps every log when all members lose their power', async () => {
  const logs = await new Logs('restart').startAll();
  let group = await logs.leading();
  for (let round = 0; round < 30; round += 1) {
    const batches = ['tea', 'milk'].map((id) => group.carried(id).append(batchOf([`${round}`.padEnd(200, '.')])));
    await logs.settled(Promise.all(batches));
  }
  await logs.settled(group.carried('milk').appendRequest(encodeRequest({ close: true })));
  // The logs fill several segments, so a member starts from a saved state.
  expect(group.describe().segments).toBeGreaterThan(2);
  const values = await valuesIn(group.carried('tea'));
  expect(values.length).toBe(30);
  for (const at of logs.logs.keys()) await logs.cutPower(at);
  await logs.startAll();
  group = await logs.leading();
  await logs.settled(group.carried('tea').append(batchOf(['last']), { expectedOffset: 30 }));
  const late = group.carried('milk').append(batchOf(['late']));
  await expect(logs.settled(late)).rejects.toMatchObject({ code: 'log-closed', end: 30 });
  await logs.settle();
  for (const log of logs.logs) {
    expect(await valuesIn(log!.carried('tea'))).toEqual([...values, '30 last']);
    expect([log!.carried('milk').isClosed, log!.carried('milk').endOffset]).toEqual([true, 30]);
  }
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('leaves no gap in any log when Raft refuses some appends of a turn', async () => {
  const logs = await new Logs('refused', { raft: { uncommittedBytesMax: 5000 } }).startAll();
  const group = await logs.leading();
  await logs.settled(group.carried('tea').append(batchOf(['first'])));
  const order = ['tea', 'milk', 'tea', 'milk', 'tea', 'milk', 'tea', 'milk'];
  const sent = order.map((id) => group.carried(id).append(batchOf(['x'.repeat(900)])));
  const outcomes = await logs.settled(Promise.allSettled(sent));
  const isAppended = outcomes.map(({ status }) => status === 'fulfilled');
  const count = isAppended.lastIndexOf(true) + 1;
  expect([count > 0, count < order.length]).toEqual([true, true]);
  expect(isAppended).toEqual(order.map((_, at) => at < count));
  for (const [id, before] of [['tea', 1] as const, ['milk', 0] as const]) {
    const expected = before + order.slice(0, count).filter((each) => each === id).length;
    const appended = await logs.settled(group.carried(id).append(batchOf(['next'])));
    expect(appended.baseOffset).toBe(expected);
    await logs.settle();
    for (const log of logs.logs) expect((await valuesIn(log!.carried(id))).at(-1)).toBe(`${expected} next`);
  }
  await logs.stop();
});

test('a reader that follows a log gets small batches from memory, and skips no large one', async () => {
  const logs = await new Logs('newest', { segmentBytes: 1 << 20 }).startAll();
  const at = await logs.leader();
  const tea = logs.logs[at]!.carried('tea');
  const records = tea.records({ from: 'start', follow: true, maxBytes: 1 });
  const next = async (): Promise<string> => {
    const { offset, value } = (await logs.settled(records.next())).value!;
    return `${offset} ${value}`;
  };
  const first = next();
  await logs.settled(tea.append(batchOf(['a'])));
  expect(await first).toBe('0 a');
  // The second batch is too large to be kept in memory.
  const values = ['b', 'c'.repeat(40_000), 'd', 'e'];
  for (const value of values) await logs.settled(tea.append(batchOf([value])));
  expect([await next(), await next()]).toEqual(['1 b', `2 ${values[1]}`]);
  const reads: string[] = [];
  logs.disks[at]!.onOperation = ({ method }) => {
    if (method.startsWith('read')) reads.push(method);
  };
  expect([await next(), await next()]).toEqual(['3 d', '4 e']);
  expect(reads).toEqual([]);
  await logs.stop();
});

test('stores the appends that wait when a log is frozen, and refuses later ones', async () => {
  const logs = await new Logs('freeze').startAll();
  const leader = await logs.leader();
  const tea = logs.logs[leader]!.carried('tea');
  const waiting = tea.append(batchOf(['a']));
  const frozen = Promise.all([tea.freeze(), tea.freeze()]);
  expect([tea.isMoving, tea.isFrozen]).toEqual([true, false]);
  await logs.settled(Promise.all([waiting, frozen]));
  await expect(logs.settled(tea.append(batchOf(['b'])))).rejects.toMatchObject({ code: 'not-leader' });
  await logs.cutPower(leader);
  const next = (await logs.leading()).carried('tea');
  await expect(logs.settled(next.append(batchOf(['b'])))).rejects.toMatchObject({ code: 'not-leader' });
  expect([next.isFrozen, await valuesIn(next)]).toEqual([true, ['0 a']]);
  await logs.stop();
});

test('a closed log stays closed when it is released, also after a restart', async () => {
  const logs = await new Logs('released').startAll();
  const tea = (await logs.leading()).carried('tea');
  await logs.settled(tea.appendRequest(encodeRequest({ records: [{ value: Buffer.from('a') }], close: true })));
  await logs.settled(tea.freeze());
  await logs.settle();
  await logs.settled(tea.release());
  await logs.settle();
  await logs.cutPower(0);
  await logs.startAll();
  await logs.settle();
  for (const log of logs.logs) {
    const { isReleased, isClosed, endOffset } = log!.carried('tea');
    expect({ isReleased, isClosed, endOffset }).toEqual({ isReleased: true, isClosed: true, endOffset: 1 });
  }
  await logs.stop();
});

test('a released log has the metadata and the member of its new group', async () => {
  const logs = new Logs('moved metadata');
  // The group's own log stands in for the new group.
  logs.moves = { hasMoved: async () => true, successorOf: () => logs.leading() };
  const group = await (await logs.startAll()).leading();
  const tea = group.carried('tea');
  for (const log of [tea, group]) await logs.settled(log.changeMetadata(() => 'green'));
  await logs.settled(tea.freeze());
  await logs.settled(tea.release());
  await logs.settled(tea.confirm());
  const onFollower = logs.logs.find((log) => log !== group)!.carried('tea');
  await logs.settled(onFollower.confirm());
  expect(onFollower.readMember.self).toBe(group.member.self);
  expect(tea.metadata).toBe('green');
  await logs.stop();
});

test('accepts appends again if the freezing is lost with the leadership', async () => {
  const logs = await new Logs('not frozen').startAll();
  const leader = await logs.leader();
  const group = logs.logs[leader]!;
  const tea = group.carried('tea');
  await logs.settled(tea.append(batchOf(['a'])));
  // The first entry only waits for earlier appends. The second one freezes the log.
  const freezing = group.member.status.lastIndex + 2;
  logs.network.onPacket = () => {
    if (group.member.status.lastIndex === freezing) logs.cutOff(leader);
  };
  const frozen = tea.freeze().catch((error: unknown) => error);
  const next = await logs.leading(leader);
  expect(tea.isMoving).toBe(true);
  logs.heal();
  expect(await logs.settled(frozen)).toMatchObject({ code: 'not-applied' });
  await logs.settle();
  await logs.settled(next.member.transfer(group.member.self));
  await logs.until('the first leader leads again', () => group.member.isLeader);
  expect(tea.isMoving).toBe(false);
  expect(await logs.settled(tea.append(batchOf(['b'])))).toMatchObject({ baseOffset: 1 });
  await logs.stop();
});

test('keeps a change of the metadata that is in flight when the log is frozen', async () => {
  const logs = await new Logs('metadata').startAll();
  const tea = (await logs.leading()).carried('tea');
  await logs.settled(tea.append(batchOf(['a'])));
  const changed = tea.changeMetadata(() => 'green');
  // The change reaches the leader's queue first.
  await Promise.resolve();
  await logs.settled(Promise.all([changed, tea.freeze()]));
  expect([tea.isFrozen, tea.metadata]).toEqual([true, 'green']);
  await logs.stop();
});

test.each([
  { call: 'openProducer', of: (log: CarriedLog) => log.openProducer() },
  { call: 'changeMetadata', of: (log: CarriedLog) => log.changeMetadata(() => 'green') },
])('$call does not create a removed log again', async ({ of }) => {
  const logs = await new Logs('removed').startAll();
  const group = await logs.leading();
  const tea = group.carried('tea');
  await logs.settled(tea.append(batchOf(['a'])));
  // The first entry closes the log. The second one removes it.
  const removal = group.member.status.lastIndex + 2;
  let during: Promise<unknown> | undefined;
  logs.network.onPacket = () => {
    if (group.member.status.lastIndex === removal) during ??= of(tea).catch((error: unknown) => error);
  };
  await logs.settled(tea.remove());
  const after = of(tea).catch((error: unknown) => error);
  const refusals = await logs.settled(Promise.all([during, after]));
  await logs.settle();
  for (const log of logs.logs) expect(log!.carriedSize('tea')).toBeUndefined();
  expect(refusals).toMatchObject([{ code: 'log-closed' }, { code: 'log-closed' }]);
  await expect(logs.settled(tea.remove())).resolves.toBeUndefined();
  await logs.stop();
});

test('a freeze does not create a removed log again', async () => {
  const logs = await new Logs('removed').startAll();
  const group = await logs.leading();
  const tea = group.carried('tea');
  await logs.settled(tea.append(batchOf(['a'])));
  const closing = group.member.status.lastIndex + 1;
  let frozen: Promise<unknown> | undefined;
  logs.network.onPacket = () => {
    if (group.member.status.lastIndex === closing) frozen ??= tea.freeze().catch((error: unknown) => error);
  };
  await logs.settled(tea.remove());
  const refusal = await logs.settled(frozen!);
  await logs.settle();
  for (const log of logs.logs) expect(log!.frozenLogs()).toEqual([]);
  expect(refusal).toMatchObject({ code: 'log-closed' });
  await logs.stop();
});

test('a release does not create a removed log again', async () => {
  const logs = await new Logs('removed').startAll();
  const group = await logs.leading();
  const tea = group.carried('tea');
  await logs.settled(tea.freeze());
  const removal = group.member.status.lastIndex + 1;
  let during: Promise<unknown> | undefined;
  logs.network.onPacket = () => {
    if (group.member.status.lastIndex === removal) during ??= tea.release().catch((error: unknown) => error);
  };
  await logs.settled(tea.remove());
  const after = tea.release().catch((error: unknown) => error);
  const refusals = await logs.settled(Promise.all([during, after]));
  await logs.settle();
  for (const log of logs.logs) expect(log!.frozenLogs()).toEqual([]);
  expect(refusals).toMatchObject([{ code: 'log-closed' }, { code: 'log-closed' }]);
  await logs.stop();
});

test('ends the reads of a removed log that the next entries create again', async () => {
  const logs = await new Logs('created again').startAll();
  const leader = await logs.leader();
  const group = logs.logs[leader]!;
  await logs.settled(group.carried('tea').append(batchOf(['a'])));
  await logs.settle();
  const away = (leader + 1) % 3;
  const late = logs.logs[away]!;
  const waiting = late.carried('tea').records({ from: 'end', follow: true }).next();
  const ended = waiting.catch((error: unknown) => error);
  // This member applies the following entries in one call.
  logs.pause(away);
  await logs.settled(group.carried('tea').remove());
  await logs.settled(group.carried('tea').append(batchOf(['b'])));
  logs.goOn(away);
  await logs.settle();
  expect(await logs.settled(ended)).toMatchObject({ code: 'closed' });
  expect(await valuesIn(late.carried('tea'))).toEqual(['0 b']);
  await logs.stop();
});

test('a trim does not create a removed log again', async () => {
  const logs = await new Logs('removed').startAll();
  const group = await logs.leading();
  const tea = group.carried('tea');
  await logs.settled(tea.append(batchOf(['a'])));
  await logs.settled(tea.remove());
  await expect(logs.settled(tea.trim(1))).rejects.toMatchObject({ code: 'log-closed' });
  expect(group.carriedSize('tea')).toBeUndefined();
  await logs.stop();
});

test('rejects waiting reads and later calls when the group is closed', async () => {
  const logs = await new Logs('close').startAll();
  const group = await logs.leading();
  const tea = group.carried('tea');
  await logs.settled(tea.append(batchOf(['a'])));
  const waiting = tea.records({ from: 'end', follow: true }).next();
  const ended = waiting.catch((error: unknown) => error);
  await logs.pass(10);
  await logs.stop();
  expect(await ended).toMatchObject({ code: 'closed' });
  await expect(tea.append(batchOf(['b']))).rejects.toMatchObject({ code: 'closed' });
  await expect(group.carried('milk').records({ from: 'start' }).next()).rejects.toMatchObject({ code: 'closed' });
});

test('refuses an invalid id before anything is appended', async () => {
  const logs = await new Logs('invalid id').startAll();
  const group = await logs.leading();
  for (const id of ['', 'x'.repeat(256), 'ä']) expect(() => group.carried(id)).toThrow(TypeError);
  await logs.stop();
});
