import { setMaxListeners } from 'node:events';
import { setImmediate as settle } from 'node:timers/promises';
import { ApiError, offsetOutOfRange } from '@commitlog/api';
import type { Broker, Caller, ReadOptions, Slice } from '@commitlog/broker';
import { caller as anyCaller, brokerWith } from '@commitlog/broker/test/test-broker.js';
import { errorCodes, type RequestContext, type RequestOf } from '@commitlog/kafka';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { KafkaClient } from '../src/client.js';
import { EndWatches } from '../src/end-watches.js';
import { fetchHandlers } from '../src/fetch.js';
import { ReadMemory } from '../src/read-memory.js';
import { ZoneReaders } from '../src/zone-readers.js';

const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

/** A log in memory. Each batch has one record. */
class Log {
  readonly batches: Buffer[] = [];
  failure: ApiError | undefined;
  deadLetterSource: string | undefined;
  openReads = 0;
  start = 0;
  /** The first offset of an open transaction. */
  openAt: number | undefined;
  /** Whether a read finds its offset only after it has asked the leader. */
  isBehind = false;
  /** Number of reads that have begun. */
  reads = 0;
  /** Whether only other nodes store it. */
  isRemote = false;
  /** Whether reads never answer. */
  hangs = false;
  /** Whether the next slice takes another turn of the event loop. */
  isSlow = (): boolean => false;
  readonly #waiting: (() => void)[] = [];

  append(count: number, valueBytes: number): void {
    for (const _ of range(count)) {
      const batch = encodeBatch([{ value: Buffer.alloc(valueBytes) }]);
      const baseOffset = this.batches.length;
      stampBatch(batch, { index: baseOffset + 1, term: 1, baseOffset, appendTime: 1 });
      this.batches.push(batch);
    }
    this.wake();
  }

  wake(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }

  async *read(
    { from, maxBytes = 0, uncommitted, linearizable }: ReadOptions,
    signal: AbortSignal,
  ): AsyncGenerator<Slice> {
    let offset = from === 'end' ? this.batches.length : (from as { offset: number }).offset;
    if (offset < this.start || (this.isBehind && !linearizable)) {
      throw offsetOutOfRange(offset, { start: this.start, end: this.batches.length });
    }
    const endOf = (): number => (uncommitted ? undefined : this.openAt) ?? this.batches.length;
    let toldEnd = endOf();
    const sliceOf = (parts: Buffer[]): Slice => {
      offset += parts.length;
      toldEnd = endOf();
      return {
        bytes: Buffer.concat(parts),
        nextOffset: offset,
        endOffset: linearizable ? this.batches.length : toldEnd,
        blockedBy: toldEnd < this.batches.length ? { id: 'open', firstOffset: toldEnd, deadlineMs: 0 } : undefined,
        ...(this.openAt !== undefined && { logEndOffset: this.batches.length }),
        trimmedOffset: this.start,
        deadLetterSource: this.deadLetterSource,
      };
    };
    this.reads += 1;
    this.openReads += 1;
    try {
      if (this.hangs) await untilAborted(new Promise<void>(() => {}), signal);
      yield sliceOf([]);
      if (from === 'end') return;
      for (;;) {
        while (this.isSlow()) await settle();
        if (this.failure !== undefined) throw this.failure;
        const count = Math.max(Math.floor(maxBytes / (this.batches[offset]?.length ?? 1)), 1);
        const parts = this.batches.slice(offset, Math.min(offset + count, endOf()));
        if (parts.length > 0 || endOf() > toldEnd) yield sliceOf(parts);
        else await untilAborted(new Promise<void>((resolve) => this.#waiting.push(resolve)), signal);
      }
    } finally {
      this.openReads -= 1;
    }
  }
}

/** A node with one topic. After the test, its consumers must leave no read and no memory behind. */
function nodeWith(partitions: number, memoryBytes = 2 ** 27) {
  const logs = range(partitions).map(() => new Log());
  const clock = new SimulatedClock();
  const memory = new ReadMemory(memoryBytes);
  const session = ({ signal }: Caller) => ({
    read: ({ log }: { log: string }, options: ReadOptions) => logs[Number(log)]!.read(options, signal),
    localStartOf: ({ log }: { log: string }) => (logs[Number(log)]!.isRemote ? undefined : logs[Number(log)]!.start),
  });
  const broker = { session } as unknown as Broker;
  const watches = new EndWatches({ broker, memory });
  const topic = { name: 't', id: 'id', logs: range(partitions).map(String), settings: {} };
  logs[0]!.deadLetterSource = 'source';
  const denied = new Set<string>();
  const security = { authorizer: { isDenied: (_who: unknown, _action: string, log: string) => denied.has(log) } };
  const connections: AbortController[] = [];
  const defects: unknown[] = [];
  const openReads = (): number => logs.reduce((sum, log) => sum + log.openReads, 0);
  onTestFinished(async () => {
    for (const connection of connections) connection.abort();
    for (const log of logs) log.isSlow = () => false;
    await settle();
    expect([defects, openReads(), memory.usedBytes]).toEqual([[], 0, 0]);
  });

  function consumer() {
    const connection = new AbortController();
    const { signal } = connection;
    connections.push(connection);
    setMaxListeners(0, signal);
    const topics = { findEach: async () => new Map([['t', topic]]) };
    const caller = { ...anyCaller, signal };
    const client = { caller, session: brokerWith({ security }).session(caller), topics };
    const zones = { replicas: { isZone: () => false } as never, zoneReaders: new ZoneReaders({ clock }) };
    const components = { broker, clock, memory, watches, ...zones, onDefect: (error: unknown) => defects.push(error) };
    const { Fetch } = fetchHandlers(client as unknown as KafkaClient, components);
    const offsets = logs.map(() => 0);
    const ends = logs.map(() => ({}));
    /** Checks that no record is skipped or repeated. @returns the error code of each partition */
    async function fetch({
      order = range(partitions),
      maxBytes = 2 ** 26,
      partitionMaxBytes = 2 ** 20,
      minBytes = 1,
      isolationLevel = 1,
    } = {}) {
      const asked = order.map((partition) => ({ partition, fetchOffset: offsets[partition], partitionMaxBytes }));
      const limits = { minBytes, maxWaitMs: 500, maxBytes };
      const request = { sessionId: 0, isolationLevel, ...limits, topics: [{ topic: 't', partitions: asked }] };
      const context = { version: 12, signal, answerBytesMax: () => 2 ** 24 };
      const { responses } = await Fetch!(request as unknown as RequestOf<'Fetch'>, context as RequestContext);
      const answers = responses![0]!.partitions!;
      for (const { partitionIndex: at, records, lastStableOffset, highWatermark } of answers) {
        ends[at!] = { lastStableOffset, highWatermark };
        for (const batch of records as Buffer[]) {
          expect(Number(batch.readBigInt64BE(0))).toBe(offsets[at!]);
          // Small batches are joined. This is the number of records.
          offsets[at!]! += batch.readInt32BE(57);
        }
      }
      await settle();
      return answers.map(({ errorCode = 0 }) => errorCode);
    }
    return { offsets, ends, fetch, close: () => connection.abort() };
  }
  return { logs, clock, memory, denied, openReads, consumer };
}

describe('a backlog', () => {
  it.each([
    { name: 'slices grow in the conversion', partitions: 2, limits: { partitionMaxBytes: 3200 } },
    { name: 'a batch exceeds the limit of a partition', partitions: 2, limits: { partitionMaxBytes: 10 } },
    { name: 'an answer has room for few partitions', partitions: 4, limits: { maxBytes: 5000 } },
    { name: 'the memory has room for few partitions', partitions: 24, memoryBytes: 2 ** 17 },
  ])('advances in all partitions together when $name', async ({ partitions, limits, memoryBytes }) => {
    for (const step of [0, 1, partitions - 1]) {
      const { logs, consumer } = nodeWith(partitions, memoryBytes);
      for (const log of logs) log.append(60, 1000);
      const { offsets, fetch } = consumer();
      // librdkafka rotates the partitions of its requests.
      for (let turn = 0; !offsets.includes(60); turn += step)
        await fetch({ ...limits, order: range(partitions).map((at) => (at + turn) % partitions) });
      expect(Math.min(...offsets)).toBeGreaterThanOrEqual(30);
    }
  });

  it.each([
    { askedMiB: 1, memoryMiB: 128, answerMiB: 1 },
    { askedMiB: 16, memoryMiB: 128, answerMiB: 16 },
    { askedMiB: 2000, memoryMiB: 128, answerMiB: 16 },
    { askedMiB: 16, memoryMiB: 23, answerMiB: 6 },
  ])(
    'gives $answerMiB MiB for $askedMiB, with $memoryMiB MiB of memory',
    async ({ askedMiB, memoryMiB, answerMiB }) => {
      const { logs, memory, consumer } = nodeWith(1, memoryMiB * 2 ** 20);
      logs[0]!.append(160, 2 ** 17 - 200);
      const { offsets, fetch } = consumer();
      const limits = { partitionMaxBytes: askedMiB * 2 ** 20 };
      await fetch(limits);
      const before = offsets[0]!;
      expect(memory.usedBytes).toBeLessThan((answerMiB + 4) * 2 ** 20);
      await fetch(limits);
      expect((offsets[0]! - before) / 8).toBe(answerMiB);
    },
  );

  it('advances while the client has paused the partitions that were read ahead', async () => {
    const { logs, consumer } = nodeWith(4, 2 ** 18);
    for (const log of logs) log.append(10, 30_000);
    const { offsets, fetch } = consumer();
    await fetch({ maxBytes: 1 });
    for (const _ of range(10)) if (offsets[3]! < 10) await fetch({ order: [3] });
    expect(offsets[3]).toBe(10);
  });

  it('is answered before it has the minimum size if the memory is full', async () => {
    const { logs, consumer } = nodeWith(2, 2 ** 18);
    for (const log of logs) log.append(10, 30_000);
    const { offsets, fetch } = consumer();
    await fetch({ minBytes: 2 ** 20 });
    expect(Math.min(...offsets)).toBeGreaterThan(0);
  });

  it('loses its read-ahead to other consumers, and is read again without a gap', async () => {
    const memoryBytes = 2 ** 21;
    const { logs, memory, consumer } = nodeWith(2, memoryBytes);
    for (const log of logs) log.append(40, 5000);
    const consumers = range(24).map(consumer);
    for (const { fetch } of consumers) {
      await fetch({ maxBytes: 1 });
      expect(memory.usedBytes).toBeLessThanOrEqual(memoryBytes * 1.02);
    }
    for (const { offsets, fetch } of [consumers[0]!, consumers[23]!, consumer()]) {
      for (const _ of range(20)) if (offsets.some((offset) => offset < 40)) await fetch();
      expect(offsets).toEqual([40, 40]);
    }
  });
});

it.each(range(5))('gives each consumer every record of growing logs, with seed %i', async (seed) => {
  const random = new SeededRandom(seed);
  const { logs, consumer } = nodeWith(1 + random.below(6), 2 ** (16 + random.below(6)));
  const consumers = range(3).map(consumer);
  for (const log of logs) log.isSlow = () => random.chance(0.5);
  for (const _ of range(3)) {
    for (const log of logs) log.append(random.below(6), random.pick([10, 5000, 60_000]));
    // The clock stands still, so a Fetch that overlooks a record never ends.
    const drained = consumers.map(async ({ offsets, fetch }) => {
      const isBehind = (at: number): boolean => offsets[at]! < logs[at]!.batches.length;
      while (logs.some((_log, at) => isBehind(at))) {
        const order = range(logs.length).filter(() => random.chance(0.8));
        if (order.some(isBehind)) await fetch({ order, maxBytes: random.pick([1, 20_000, 2 ** 26]) });
      }
    });
    await Promise.all(drained);
  }
  expect(consumers.map(({ offsets }) => offsets)).toEqual(consumers.map(() => logs.map((log) => log.batches.length)));
});

describe('reads that hang', () => {
  /** Only the last partition answers. It has one record. */
  function nodeWithHung(count: number) {
    const node = nodeWith(count + 1);
    for (const log of node.logs.slice(0, count)) log.hangs = true;
    node.logs[count]!.append(1, 10);
    const { offsets, fetch } = node.consumer();
    const fetchFor = async (ms: number, order: number[]): Promise<void> => {
      const answered = fetch({ order });
      await settle();
      node.clock.advance(ms);
      await answered;
    };
    return { offsets, fetchFor };
  }

  it.each([4, 32])('give way at once if the client has paused their %i partitions', async (count) => {
    const { offsets, fetchFor } = nodeWithHung(count);
    await fetchFor(1000, range(count));
    await fetchFor(1000, [count]);
    expect(offsets[count]).toBe(1);
  });

  it.each([4, 32])('give way after a second if the client still wants their %i partitions', async (count) => {
    const { offsets, fetchFor } = nodeWithHung(count);
    await fetchFor(1000, range(count));
    for (const _ of range(2)) if (offsets[count] === 0) await fetchFor(1000, range(count + 1));
    expect(offsets[count]).toBe(1);
  });
});

it('keeps back dead letters that were read ahead before their source was denied', async () => {
  const { logs, denied, consumer } = nodeWith(2);
  for (const log of logs) log.append(5, 10);
  const { offsets, fetch } = consumer();
  await fetch({ order: [0], maxBytes: 1 });
  denied.add('source');
  expect(await fetch()).toEqual([errorCodes.TOPIC_AUTHORIZATION_FAILED, 0]);
  expect(offsets[0]).toBe(1);
});

describe('idle consumers', () => {
  it('share one read for each log, even after the first has left', async () => {
    const { logs, memory, openReads, consumer } = nodeWith(10);
    const consumers = range(20).map(consumer);
    const answered = Promise.all(consumers.map(({ fetch }) => fetch()));
    await settle();
    expect([openReads(), memory.usedBytes]).toEqual([10, (10 * 16 + 200) * 1024]);
    consumers.shift()!.close();
    logs[7]!.append(1, 10);
    await answered;
    expect(consumers.map(({ offsets }) => offsets[7])).toEqual(consumers.map(() => 1));
  });

  it('share a read again when the log has become quiet', async () => {
    const { logs, clock, openReads, consumer } = nodeWith(1);
    const consumers = range(3).map(consumer);
    const fetchAll = (minBytes: number) => Promise.all(consumers.map(({ fetch }) => fetch({ minBytes })));
    logs[0]!.append(1, 10);
    await fetchAll(1);
    expect(openReads()).toBe(3);
    for (const _ of range(3)) {
      clock.advance(20_000);
      await fetchAll(0);
    }
    expect(openReads()).toBe(1);
    logs[0]!.append(1, 10);
    await fetchAll(1);
    expect(consumers.map(({ offsets }) => offsets)).toEqual([[2], [2], [2]]);
  });

  it('get all new records when the memory is too small for their reads', async () => {
    const { logs, consumer } = nodeWith(30, 2 ** 17);
    const { offsets, fetch } = consumer();
    for (const count of [1, 2, 3]) {
      for (const log of logs) log.append(1, 100);
      while (offsets.some((offset) => offset < count)) await fetch();
    }
    expect(offsets).toEqual(logs.map(() => 3));
  });

  it.each([
    ['UNAVAILABLE', errorCodes.NOT_LEADER_OR_FOLLOWER],
    ['LOG_NOT_FOUND', errorCodes.UNKNOWN_TOPIC_OR_PARTITION],
  ] as const)('learn of the error %s', async (code, errorCode) => {
    const { logs, consumer } = nodeWith(2);
    const answered = Promise.all(range(2).map(() => consumer().fetch()));
    await settle();
    logs[1]!.failure = new ApiError(code, 'planted');
    logs[1]!.wake();
    expect(await answered).toEqual(range(2).map(() => [0, errorCode]));
  });
});

describe('an open transaction', () => {
  /** Offsets 0 and 1 are stable, and a transaction is open from 2 to 5. */
  function nodeWithOpen() {
    const node = nodeWith(1);
    const log = node.logs[0]!;
    log.append(6, 10);
    const moveTo = async (openAt: number | undefined): Promise<void> => {
      log.openAt = openAt;
      log.wake();
      await settle();
    };
    log.openAt = 2;
    return { ...node, log, moveTo };
  }

  it.each([false, true])('stops read_committed until it has ended (on a late follower: %s)', async (isBehind) => {
    const { log, consumer, moveTo } = nodeWithOpen();
    log.isBehind = isBehind;
    const { offsets, ends, fetch } = consumer();
    await fetch();
    expect([offsets, ends]).toEqual([[2], [{ lastStableOffset: 2, highWatermark: 6 }]]);
    await Promise.all([fetch(), moveTo(undefined)]);
    expect([offsets, ends]).toEqual([[6], [{ lastStableOffset: 6, highWatermark: 6 }]]);
  });

  it('is hidden from a connection that has read ahead with read_uncommitted', async () => {
    const { consumer } = nodeWithOpen();
    const { offsets, ends, fetch } = consumer();
    await fetch({ isolationLevel: 0, maxBytes: 1 });
    expect([offsets, ends]).toEqual([[1], [{ lastStableOffset: undefined, highWatermark: 6 }]]);
    await fetch();
    expect(offsets).toEqual([2]);
  });

  it('lets a Fetch between both ends wait, without more reads', async () => {
    const { log, clock, consumer, moveTo } = nodeWithOpen();
    const { offsets, ends, fetch } = consumer();
    offsets[0] = 4;
    for (const _ of range(3)) {
      const answered = fetch();
      await settle();
      clock.advance(500);
      expect(await answered).toEqual([0]);
    }
    expect([log.reads, ends]).toEqual([2, [{ lastStableOffset: 2, highWatermark: 6 }]]);
    const answered = fetch();
    await moveTo(3);
    expect([log.reads, offsets]).toEqual([3, [4]]);
    await Promise.all([answered, moveTo(5)]);
    expect(offsets).toEqual([5]);
  });

  it('wakes only the idle consumers with read_uncommitted', async () => {
    const { logs, consumer } = nodeWith(1);
    const [committed, uncommitted] = [consumer(), consumer()];
    const answers = [committed.fetch(), uncommitted.fetch({ isolationLevel: 0 })];
    await settle();
    logs[0]!.openAt = 0;
    logs[0]!.append(1, 10);
    await answers[1];
    expect([committed.offsets, uncommitted.offsets]).toEqual([[0], [1]]);
    logs[0]!.openAt = undefined;
    logs[0]!.wake();
    await answers[0];
    expect(committed.offsets).toEqual([1]);
  });
});

describe('records that were read ahead', () => {
  it.each([false, true])('are not sent after a trim (on another node: %s)', async (isRemote) => {
    const { logs, consumer } = nodeWith(1);
    const log = Object.assign(logs[0]!, { isRemote });
    log.append(5, 10);
    const { offsets, fetch } = consumer();
    await fetch({ maxBytes: 1 });
    log.start = 1;
    expect([await fetch({ maxBytes: 1 }), offsets]).toEqual([[0], [2]]);
    log.start = 3;
    expect([await fetch(), offsets]).toEqual([[errorCodes.OFFSET_OUT_OF_RANGE], [2]]);
  });

  it('are not sent after a trim during the wait of a Fetch', async () => {
    const { logs, clock, consumer } = nodeWith(1);
    logs[0]!.append(5, 10);
    const { offsets, fetch } = consumer();
    const answer = fetch({ minBytes: 2 ** 20 });
    await settle();
    logs[0]!.start = 3;
    clock.advance(1000);
    await answer;
    expect(offsets).toEqual([0]);
  });

  it('are dropped if their node hangs, and the other partitions continue', async () => {
    const { logs, clock, consumer } = nodeWith(2);
    for (const log of logs) log.append(5, 10);
    const { offsets, fetch } = consumer();
    await fetch({ maxBytes: 1 });
    Object.assign(logs[0]!, { isRemote: true, hangs: true });
    const answer = fetch();
    await settle();
    clock.advance(3000);
    await answer;
    expect(offsets).toEqual([1, 5]);
  });
});
