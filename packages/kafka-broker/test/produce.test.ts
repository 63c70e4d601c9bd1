import { setImmediate as settle } from 'node:timers/promises';
import { ApiError } from '@commitlog/api';
import { errorCodes, KafkaError, type RequestContext, type RequestOf, toKafkaBatches } from '@commitlog/kafka';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import type { KafkaClient } from '../src/client.js';
import { type ProduceComponents, produceHandlers } from '../src/produce.js';

function kafkaBatch() {
  const batch = encodeBatch([{ value: Buffer.from('tea') }]);
  stampBatch(batch, { index: 1, term: 1, baseOffset: 0, appendTime: 1 });
  return toKafkaBatches(batch).records[0];
}

/** A connection whose appends the test answers. */
function connection() {
  const clock = new SimulatedClock();
  const waiting: (() => void)[] = [];
  const client = {
    caller: { signal: new AbortController().signal },
    topics: { findEach: async () => new Map([['orders', { name: 'orders', logs: ['orders'], settings: {} }]]) },
    session: {
      require() {},
      giveUpAppends() {},
      append: () => new Promise((resolve) => waiting.push(() => resolve({ baseOffset: 0 }))),
    },
  };
  const components = { clock, node: {}, batchBytesMax: () => 1000, observeAppend: () => () => {} };
  const { Produce } = produceHandlers(client as unknown as KafkaClient, components as unknown as ProduceComponents);
  const outcomes: (number | 'stored')[] = [];
  const send = async (timeoutMs: number): Promise<void> => {
    const partitionData = [{ index: 0, records: kafkaBatch() }];
    const request = { timeoutMs, topicData: [{ name: 'orders', partitionData }] } as unknown as RequestOf<'Produce'>;
    void Promise.resolve(Produce!(request, { quota: { isUsedUp: false } } as RequestContext)).then(({ responses }) =>
      outcomes.push(responses![0]!.partitionResponses![0]!.errorCode ?? 'stored'),
    );
    await settle();
  };
  const store = async (): Promise<void> => {
    waiting.shift()!();
    await settle();
  };
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms);
    await settle();
  };
  return { clock, outcomes, send, store, pass };
}

it('times out each request on time, from when the one before it was answered', async () => {
  const { outcomes, send, store, pass } = connection();
  for (const timeoutMs of [30_000, 1500, 2500]) await send(timeoutMs);
  await pass(1300);
  await store();
  for (const timeoutMs of [1500, 2500]) {
    const before = outcomes.length;
    await pass(timeoutMs - 1);
    expect(outcomes).toHaveLength(before);
    await pass(1);
    expect(outcomes).toHaveLength(before + 1);
  }
  expect(outcomes).toEqual(['stored', errorCodes.REQUEST_TIMED_OUT, errorCodes.REQUEST_TIMED_OUT]);
});

it('has one timer for many requests, and none once it is idle', async () => {
  const { clock, outcomes, send, store, pass } = connection();
  const after = vi.spyOn(clock, 'after');
  for (let count = 0; count < 20; count += 1) {
    await send(30_000);
    await store();
  }
  expect(outcomes).toEqual(Array(20).fill('stored'));
  expect(after).toHaveBeenCalledTimes(1);
  await pass(1000);
  expect(clock.nextTimerMs()).toBeUndefined();
});

/** Sends a batch to each partition. `full` has no space, and the lookup of `unsure` fails. */
async function codesOf(partitions: readonly string[], softwareName?: string) {
  const topicOf = (name: string) =>
    name === 'unsure' ? new KafkaError('NOT_LEADER_OR_FOLLOWER', 'no catalog') : { name, logs: [name], settings: {} };
  const client = {
    caller: { signal: new AbortController().signal },
    topics: { findEach: async (names: string[]) => new Map(names.map((name) => [name, topicOf(name)])) },
    session: {
      require() {},
      append: async ({ log }: { log: string }) =>
        log === 'full' ? Promise.reject(new ApiError('NO_SPACE', 'the disk is full')) : { baseOffset: 0 },
    },
  };
  const components = { clock: new SimulatedClock(), batchBytesMax: () => 1000, observeAppend: () => () => {} };
  const { Produce } = produceHandlers(client as unknown as KafkaClient, components);
  const topicData = partitions.map((partition) => {
    const [name, index = 0] = partition.split('/');
    return { name, partitionData: [{ index: Number(index), records: kafkaBatch() }] };
  });
  const request = { acks: -1, timeoutMs: 30_000, topicData } as unknown as RequestOf<'Produce'>;
  const { responses } = await Produce!(request, { quota: { isUsedUp: false }, softwareName } as RequestContext);
  return responses!.map(({ partitionResponses }) => partitionResponses![0]!.errorCode ?? 'stored');
}

it('lets a client retry after a full disk, unless that would store another batch again', async () => {
  const { KAFKA_STORAGE_ERROR, POLICY_VIOLATION } = errorCodes;
  expect(await codesOf(['full', 'orders'])).toEqual([POLICY_VIOLATION, 'stored']);
  expect(await codesOf(['full'])).toEqual([KAFKA_STORAGE_ERROR]);
  expect(await codesOf(['full', 'orders'], 'librdkafka')).toEqual([KAFKA_STORAGE_ERROR, 'stored']);
});

it.each([
  ['unsure', errorCodes.NOT_LEADER_OR_FOLLOWER],
  ['payments/1', errorCodes.UNKNOWN_TOPIC_OR_PARTITION],
])('stores no batch without a sequence if the partition %s is not found', async (missing, code) => {
  expect(await codesOf(['orders', missing])).toEqual([errorCodes.NOT_LEADER_OR_FOLLOWER, code]);
});
