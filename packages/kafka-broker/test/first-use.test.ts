import { ApiError } from '@commitlog/api';
import { KafkaError } from '@commitlog/kafka';
import { sleep } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { FirstUse } from '../src/first-use.js';

it('does not hold up a connection for names whose deletion is pending', async () => {
  const clock = new SimulatedClock();
  const logger = { debug() {}, info() {}, warn: vi.fn<(fields: object, text: string) => void>(), error() {} };
  const firstUse = new FirstUse({ atFirstUse: 'partitioned', partitions: 1, retention: {} }, { clock, logger });
  const createForAppend = vi.fn<() => Promise<never>>(async () => {
    await sleep(5000, clock);
    throw new ApiError('DELETION_PENDING', 'use --force');
  });
  const client = {
    topics: { find: () => Promise.reject(new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', 'no topic')) },
    session: { permissions: { may: () => true }, logs: { partitioned: { createForAppend, find: async () => {} } } },
  };
  const pass = async (ms: number): Promise<void> => {
    await new Promise(setImmediate);
    clock.advance(ms);
    await new Promise(setImmediate);
  };
  const use = (name: string, requestedMs = clock.monotonicMs()) =>
    firstUse.findOrCreate(name, client as never, requestedMs).catch(({ code }: KafkaError) => code);

  const requestedMs = clock.monotonicMs();
  const first = use('gone');
  await pass(4000);
  expect([await first, await use('next', requestedMs)]).toEqual(['LEADER_NOT_AVAILABLE', 'LEADER_NOT_AVAILABLE']);
  await pass(1000);
  expect(await use('gone')).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(logger.warn.mock.calls).toEqual([[{ topic: 'gone' }, expect.stringContaining('use --force')]]);
  expect(createForAppend).toHaveBeenCalledTimes(1);

  await pass(30_000);
  void use('gone');
  await pass(0);
  expect(createForAppend).toHaveBeenCalledTimes(2);
});
