import { setImmediate as settle } from 'node:timers/promises';
import { errorCodes, type RequestContext, type RequestOf, toKafkaBatches } from '@commitlog/kafka';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import type { KafkaClient } from '../src/client.js';
import { type ProduceComponents, produceHandlers } from '../src/produce.js';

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
    const batch = encodeBatch([{ value: Buffer.from('tea') }]);
    stampBatch(batch, { index: 1, term: 1, baseOffset: 0, appendTime: 1 });
    const partitionData = [{ index: 0, records: toKafkaBatches(batch).records[0] }];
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
