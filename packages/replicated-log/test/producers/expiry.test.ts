import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { encodeRequest, type OpenedProducer, type ReplicatedLog, type ServedLog } from '../../src/index.js';
import { kindOf } from '../../src/producers/expiry.js';
import { decodeProducers, encodeProducers } from '../../src/producers/producer-codec.js';
import { ProducerTable } from '../../src/producers/producer-table.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

const hourMs = 3_600_000;
const graceMs = 100;
const kafka = { producerId: 2 ** 51 + 7, producerEpoch: 0 };
const asKafka = { registersProducer: true, beginsAnywhere: true };

async function started(carriedMax = 1000, checkMs = 50) {
  const settings = { carriesLogs: true, retention: { checkMs }, producerExpiry: { graceMs, carriedMax } };
  const logs = await new Logs('expiry', settings).startAll();
  onTestFinished(() => logs.stop());
  const group = await logs.leading();
  const wallMs = logs.clock.wallMs.bind(logs.clock);
  let aheadMs = 0;
  vi.spyOn(logs.clock, 'wallMs').mockImplementation(() => wallMs() + aheadMs);
  /** Moves the calendar, and by default waits until the leader has acted on it. */
  const jump = (hours: number, waitMs = 4 * graceMs): Promise<void> => {
    aheadMs += hours * hourMs;
    return logs.pass(waitMs);
  };
  const counts = (): number[] => logs.logs.map((log) => log!.producerCount);
  return { logs, group, jump, counts };
}

function request(log: ServedLog, id: string) {
  const producer = { id, epoch: 0, sequence: 0 };
  return log.appendRequest(encodeRequest({ producer, records: [{ value: Buffer.from(id) }] }));
}

describe.each([
  ['a log with its own group', (group: ReplicatedLog): ServedLog => group],
  ['a carried log', (group: ReplicatedLog): ServedLog => group.carried('tea')],
])('%s', (_what, servedBy) => {
  test('recognises a retry for an hour after the last batch, and then refuses it', async () => {
    const { logs, group, jump, counts } = await started();
    const log = servedBy(group);
    const producer = await logs.settled(log.openProducer({ isTemporary: true }));
    const send = () => logs.settled(log.append(batchOf(['a'], producer)));
    await jump(0.9);
    await send();
    await jump(0.9);
    expect(await send()).toMatchObject({ isDuplicate: true });
    await jump(0.4);
    expect(counts()).toEqual([0, 0, 0]);
    await expect(send()).rejects.toMatchObject({ code: 'unknown-producer' });
  });

  test('keeps all other producers, and writes nothing for them', async () => {
    const { logs, group, jump, counts } = await started();
    const log = servedBy(group);
    const kinds = [{}, { name: 'till' }, { name: 'a'.repeat(32) }, { name: 'out', groupEpoch: 1, isTemporary: true }];
    for (const options of kinds) await logs.settled(log.openProducer(options));
    await logs.settled(request(log, 'web'));
    const { lastIndex } = group.member.status;
    await jump(1000);
    expect([counts(), group.member.status.lastIndex]).toEqual([[5, 5, 5], lastIndex]);
  });

  test('refuses the retry of an expired Kafka producer, and accepts its next batch', async () => {
    const { logs, group, jump, counts } = await started();
    const send = (sequence: number) =>
      logs.settled(servedBy(group).append(batchOf([`k${sequence}`], kafka, sequence), asKafka));
    await send(0);
    await send(1);
    await jump(23);
    expect(await send(1)).toMatchObject({ isDuplicate: true });
    await jump(2);
    expect(counts()).toEqual([0, 0, 0]);
    for (const sequence of [0, 1]) await expect(send(sequence)).rejects.toMatchObject({ code: 'sequence-stale' });
    await expect(send(3)).rejects.toMatchObject({ code: 'sequence-gap' });
    await send(2);
    expect(await send(2)).toMatchObject({ isDuplicate: true });
    expect(await logs.settled(valuesIn(servedBy(group)))).toEqual(['0 k0', '1 k1', '2 k2']);
  });

  test('keeps the last sequence of a Kafka producer for a week', async () => {
    const { logs, group, jump } = await started();
    const send = () => logs.settled(servedBy(group).append(batchOf(['a'], kafka), asKafka));
    await send();
    await jump(25);
    await jump(6 * 24 - 2);
    await expect(send()).rejects.toMatchObject({ code: 'sequence-stale' });
    await jump(3);
    expect(await send()).toMatchObject({ baseOffset: 1 });
  });

  test('stores no batch behind the entry that forgets its producer', async () => {
    const { logs, group, jump } = await started();
    const log = servedBy(group);
    const producer = await logs.settled(log.openProducer({ isTemporary: true }));
    const { lastIndex } = group.member.status;
    let late: Promise<unknown> | undefined;
    logs.network.onPacket = () => {
      if (group.member.status.lastIndex === lastIndex) return;
      late ??= log.append(batchOf(['a'], producer)).catch((error: unknown) => error);
    };
    await jump(2);
    expect([await late, log.endOffset]).toMatchObject([{ code: 'overloaded' }, 0]);
  });
});

test('leaves time for a retry after the clock has jumped', async () => {
  const { logs, group, jump, counts } = await started();
  await logs.settled(group.openProducer({ isTemporary: true }));
  await jump(0);
  await jump(1000, graceMs);
  expect(counts()).toEqual([1, 1, 1]);
  await jump(0);
  expect(counts()).toEqual([0, 0, 0]);
});

test('continues from a saved state after a restart of all members', async () => {
  const { logs, group, jump, counts } = await started();
  await logs.settled(group.carried('tea').append(batchOf(['a'], kafka), asKafka));
  await jump(25);
  await logs.settled(group.carried('milk').openProducer({ isTemporary: true }));
  for (let at = 0; at < 8; at += 1) await logs.settled(group.carried('filler').append(batchOf(['.'.repeat(8000)])));
  for (const at of [0, 1, 2]) await logs.cutPower(at);
  await logs.startAll();
  await logs.settle();
  expect(counts()).toEqual([1, 1, 1]);
  await jump(2);
  expect(counts()).toEqual([0, 0, 0]);
  const retry = (await logs.leading()).carried('tea').append(batchOf(['a'], kafka), asKafka);
  await expect(logs.settled(retry)).rejects.toMatchObject({ code: 'sequence-stale' });
});

test.each([
  [true, 'temporary'],
  [false, 'named'],
  [undefined, 'unmarked'],
])('saves a producer with a hex name and isTemporary %s as %s', (isTemporary, kind) => {
  const table = new ProducerTable();
  table.opened(table.opening({ subject: '', name: 'a'.repeat(32), isTemporary }), 1);
  expect(Array.from(decodeProducers(encodeProducers(table)), kindOf)).toEqual([kind]);
});

describe('a group at its limit of producers', () => {
  test('refuses only new producers of crowded logs, until others have expired', async () => {
    const { logs, group, jump } = await started(20);
    const log = group.carried('tea');
    const open = (name: string): Promise<OpenedProducer> => logs.settled(log.openProducer({ name, isTemporary: true }));
    for (let at = 0; at < 20; at += 1) await open(`${at}`);
    await expect(open('new')).rejects.toThrow('too many producers');
    await expect(logs.settled(log.append(batchOf(['a'], kafka), asKafka))).rejects.toThrow('too many producers');
    await logs.settled(log.append(batchOf(['a'], await open('0'))));
    await logs.settled(group.carried('milk').openProducer());
    await jump(2);
    expect(await open('new')).toMatchObject({ producerEpoch: 0 });
    expect(group.hasShedProducers).toBe(false);
  });

  test('has a reserve for named producers, and lets Kafka producers expire early', async () => {
    const { logs, group, jump } = await started(20);
    const log = group.carried('tea');
    const send = (at: number) =>
      logs.settled(log.append(batchOf(['a'], { ...kafka, producerId: kafka.producerId + at }), asKafka));
    for (let at = 0; at < 20; at += 1) await send(at);
    await logs.settled(log.openProducer({ name: 'till' }));
    await logs.settled(log.openProducer({ name: 'out', groupEpoch: 1 }));
    await expect(logs.settled(log.openProducer({ name: 'third' }))).rejects.toThrow('too many producers');
    await jump(0.95);
    expect(await send(0)).toMatchObject({ isDuplicate: true });
    await jump(0.1);
    await logs.settled(log.openProducer({ isTemporary: true }));
    await expect(send(0)).rejects.toMatchObject({ code: 'sequence-stale' });
  });

  test('forgets the HTTP producers of an idle log before those of a busy one', async () => {
    const { logs, group, jump } = await started(56);
    for (let at = 0; at < 20; at += 1) await logs.settled(request(group.carried('idle'), `${at}`));
    await jump(2);
    for (let at = 0; at < 24; at += 1) await logs.settled(request(group.carried('busy'), `${at}`));
    await jump(0);
    expect(await logs.settled(request(group.carried('busy'), '0'))).toMatchObject({ outcome: 'duplicate' });
    expect(group.producerCount).toBe(15 + 24);
  });

  test.each([
    ['unmarked', (log: ServedLog) => log.openProducer(), 1],
    ['HTTP', request, 1],
    ['named', (log: ServedLog, name: string) => log.openProducer({ name }), 0],
  ])('makes room among %s producers, and forgets named ones last', async (_kind, add, producerEpoch) => {
    const { logs, group, jump, counts } = await started(20);
    const log = group.carried('tea');
    // The name looks like one that the SDK draws.
    const oldest = { name: 'a'.repeat(32), isTemporary: false };
    await logs.settled(log.openProducer(oldest));
    for (let at = 1; at < 20; at += 1) await logs.settled<unknown>(add(log, `${at}`));
    await jump(2);
    expect(new Set(counts()).size).toBe(1);
    expect(group.producerCount).toSatisfy((count: number) => count > 10 && count <= 15);
    expect(await logs.settled(log.openProducer(oldest))).toMatchObject({ producerEpoch });
    expect(group.hasShedProducers).toBe(true);
  });
});

test.each([
  [3, 'refused'],
  [6, 'stored'],
])('with the last sequences of %d logs and room for 4, a retry after two days is %s', async (count, expected) => {
  const { logs, group, jump } = await started(4);
  const send = (at: number) => logs.settled(group.carried(`log-${at}`).append(batchOf(['a'], kafka), asKafka));
  const retry = () =>
    send(0).then(
      ({ isDuplicate }) => (isDuplicate ? 'refused' : 'stored'),
      () => 'refused',
    );
  for (let at = 0; at < count; at += 1) await send(at);
  for (const hours of [2, 20]) await jump(hours);
  expect(await retry()).toBe('refused');
  for (const hours of [4, 22]) await jump(hours);
  expect(await retry()).toBe(expected);
});
