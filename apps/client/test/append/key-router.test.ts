import { ApiError, hasMoved, keyMoved, partitioningOf } from '@commitlog/api';
import { baseSequenceOf, producerEpochOf, records } from '@commitlog/record';
import { expect, test } from 'vitest';
import { KeyRouter } from '../../src/append/key-router.js';
import { LogRouter } from '../../src/append/log-router.js';
import type { SenderSettings } from '../../src/append/pending-appends.js';
import type { BatchPosition } from '../../src/append/pending-batch.js';
import { Sender } from '../../src/append/sender.js';
import { SeededRandom, VirtualClock } from './network.js';
import { newClient, openSender, outcomeOf } from './scripted-transport.js';

/** Partitions behind connections that break. The batches of a broken one still arrive, late. */
class GrowingLog {
  readonly clock = new VirtualClock();
  readonly counts = [2];
  /** The records of all partitions, in the order in which they were accepted. */
  readonly stored: { key: string; number: number; partition: number; offset: number }[] = [];
  refusals = 0;

  constructor(readonly random: SeededRandom) {}

  senderOf(partition: number, mode: SenderSettings['mode']): Sender {
    const { clock, random } = this;
    const producer = { epoch: -1, nextSequence: 0, known: new Map<number, BatchPosition>() };
    let stream: Buffer[] = [];
    let offset = 0;
    const judge = (batch: Buffer): BatchPosition | ApiError => {
      const [sequence, views] = [baseSequenceOf(batch), [...records(batch)]];
      const partitioning = partitioningOf(this.counts, 'crc32');
      if (producerEpochOf(batch) !== producer.epoch) return new ApiError('PRODUCER_FENCED', '');
      if (sequence !== producer.nextSequence) return producer.known.get(sequence) ?? new ApiError('SEQUENCE_GAP', '');
      if (views.some(({ key }) => hasMoved(key!, partition, partitioning))) {
        this.refusals += 1;
        return keyMoved('orders', partition, partitioning);
      }
      producer.known.set(sequence, { baseOffset: offset, term: 1, timeMs: 0 });
      producer.nextSequence += views.length;
      for (const { key, value } of views) {
        this.stored.push({ key: `${key}`, number: value.readUInt16BE(), partition, offset: offset++ });
      }
      return producer.known.get(sequence)!;
    };
    const reset = () => {
      for (const batch of stream) clock.after(random.below(100), () => void judge(batch));
      stream = [];
    };
    const send = (batch: Buffer) => {
      const own = stream;
      own.push(Buffer.from(batch));
      clock.after(1 + random.below(20), () => {
        if (own !== stream) return;
        if (random.below(5) > 0) return sender.answered(judge(own.shift()!));
        reset();
        sender.broke(new ApiError('UNAVAILABLE', 'the connection broke'));
      });
    };
    const open = () =>
      clock.after(1, () => {
        Object.assign(producer, { epoch: producer.epoch + 1, nextSequence: 0, known: new Map() });
        sender.opened({ producerId: 7, producerEpoch: producer.epoch, inFlightMax: 64 });
      });
    const sender: Sender = new Sender(
      { deadlineMs: 60_000, pendingBytesMax: 300_000, mode, isNamed: mode === 'stream', settleMs: 0 },
      {
        transport: { batchBytesMax: 2 ** 20, open, send, reset },
        clock,
        random,
        defer: (work) => clock.after(0, work),
      },
    );
    return sender;
  }
}

test.each([
  { mode: 'independent', later: [4, 16] },
  { mode: 'stream', later: [4, 16] },
  { mode: 'independent', later: [4, 6] },
] as const)('appends each record once and in order: $mode, $later partitions', async ({ mode, later }) => {
  for (let seed = 0; seed < 15; seed += 1) {
    const log = new GrowingLog(new SeededRandom(seed));
    const { random, clock } = log;
    const router = new KeyRouter({ count: 2, hash: 'crc32' }, (partition) => log.senderOf(partition, mode));
    let count = 0;
    const next = () => {
      // A large batch does not wait for the one in flight.
      const value = Buffer.alloc(random.below(2) === 0 ? 2 : 66_000);
      value.writeUInt16BE(count++);
      return { key: Buffer.from('abcdef'[random.below(6)]!), value, time: 0 };
    };
    const writes = [];
    for (let turn = 0; turn < 30; turn += 1) {
      if (turn === 8 || turn === 16) log.counts.push(later[turn / 8 - 1]!);
      const record = next();
      writes.push(
        random.below(3) > 0 ? router.append(record.key, record) : router.appendBatch([record, next(), next()]),
      );
      await clock.pass(random.below(6));
    }
    await clock.pass(60_000);

    const places = (await Promise.all(writes)).flat().map(({ partition, offset }) => ({ partition, offset }));
    const inCallOrder = log.stored.toSorted((one, other) => one.number - other.number);
    expect(inCallOrder, `seed ${seed}`).toMatchObject(places);
    const byKey = (all: typeof log.stored) => all.toSorted((one, other) => one.key.localeCompare(other.key));
    expect(byKey(log.stored), `seed ${seed}`).toEqual(byKey(inCallOrder));
    expect(log.refusals).toBeGreaterThan(0);
  }
});

test.each([false, true])('opens a new epoch only if a refused batch has a late copy: %s', async (hasCopy) => {
  const { sender, transport, clock, opened } = openSender();
  const router = new KeyRouter({ count: 1, hash: 'crc32' }, (at) => (at === 0 ? sender : openSender().sender));
  void router.append('a', { key: Buffer.from('a'), value: Buffer.from('tea'), time: 0 });
  await clock.pass(0);
  opened();
  if (hasCopy) sender.broke(new ApiError('UNAVAILABLE', 'the connection broke'));
  await clock.pass(200);
  sender.answered(keyMoved('orders', 0, partitioningOf([1, 2], 'crc32')));
  await clock.pass(200);
  expect([transport.opens, sender.pending, router.senderOf(1).pending]).toEqual([hasCopy ? 2 : 1, 0, 1]);
});

test.each([
  { key: 'a', sent: [], outcome: { code: 'LOG_NOT_FOUND', outcome: 'not-applied' } },
  { key: 'd', sent: ['d', 'd', 'e'], outcome: {} },
])('a waiting atomic batch does not overtake its key after a growth: $key', async ({ key, sent, outcome }) => {
  const { sender, transport, clock, opened } = openSender();
  const router = new KeyRouter({ count: 1, hash: 'crc32' }, (at) => (at === 0 ? sender : openSender().sender));
  const recordOf = (text: string) => ({ key: Buffer.from(text), value: Buffer.from(text), time: 0 });
  void router.append(key, recordOf(key));
  const batch = outcomeOf(router.appendAtomically([recordOf(key), recordOf('e')]));
  // Only the key `a` moves. Partition 0 has no fence yet, so it would accept that key.
  router.grown(partitioningOf([1, 2], 'crc32'));
  await clock.pass(0);
  opened();
  expect([transport.sent.flatMap(({ values }) => values), batch]).toEqual([sent, outcome]);
});

test.each([
  { isOpen: false, outcome: 'not-applied' },
  { isOpen: true, outcome: 'unknown' },
])('an append keeps its deadline in a growth, also behind newer ones: $outcome', async ({ isOpen, outcome }) => {
  const client = newClient({ isPatient: false });
  const partitions = [openSender({}, client), openSender({}, client)] as const;
  const router = new KeyRouter({ count: 1, hash: 'crc32' }, (at) => partitions[at]!.sender);
  const record = { key: Buffer.from('a'), value: Buffer.from('tea'), time: 0 };
  const older = [outcomeOf(router.append('a', record)), outcomeOf(router.appendAtomically([record, record]))];
  await client.clock.pass(600);
  const newer = outcomeOf(partitions[1].sender.append(record));
  router.grown(partitioningOf([1, 2], 'crc32'));
  await client.clock.pass(0);
  if (isOpen) partitions[1].opened();
  await client.clock.pass(390);
  expect([partitions[1].sender.pending, older]).toEqual([3, [{}, {}]]);
  await client.clock.pass(20);
  const late = { code: 'DEADLINE_EXCEEDED', outcome };
  expect([older, newer]).toEqual([[late, late], {}]);
});

test('the time to find the partitions of a log counts towards the first append', async () => {
  const client = newClient({ isPatient: false });
  const [plain, partition] = [openSender({}, client), openSender({}, client)];
  const keys = new KeyRouter({ count: 1, hash: 'crc32' }, () => partition.sender);
  const router = new LogRouter({ appends: plain.sender }, async () => ({
    append: (record, ...rest) => keys.append(undefined, record, ...rest),
    appendAtomically: (...all) => keys.appendAtomically(...all),
    requireOneOrder() {},
  }));
  const first = outcomeOf(router.append({ value: Buffer.from('tea'), time: 0 }));
  await client.clock.pass(600);
  plain.sender.openFailed(new ApiError('LOG_NOT_FOUND', 'it has partitions', { metadata: { partitions: 1 } }));
  await client.clock.pass(390);
  expect([partition.sender.pending, first]).toEqual([1, {}]);
  await client.clock.pass(20);
  expect(first).toEqual({ code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' });
});
