import { expect, test } from 'vitest';
import { KeyRouters } from '../../src/append/key-routers.js';
import type { Sender } from '../../src/append/sender.js';

function given(count: number) {
  const located: string[] = [];
  const routers = new KeyRouters(new Map(), {
    senderOf: () => ({}) as Sender,
    locate: (log) => located.push(log),
    doubtProducers() {},
  });
  const router = routers.sharedBy('orders', undefined, { count, hash: 'crc32' });
  /** Uses a partition, whose sender then goes to sleep. */
  const use = (partition: number): void => router.forget(router.senderOf(partition));
  return { located, use };
}

test('a writer of one partition locates no other, also after a pause', () => {
  const { located, use } = given(12);
  use(3);
  use(3);
  expect(located).toEqual([]);
});

test('locates at most 64 partitions ahead, and each only once', () => {
  const { located, use } = given(100);
  for (const partition of [0, 90, 91, 90]) use(partition);
  expect(located).toHaveLength(63);
  use(60);
  expect(new Set(located).size).toBe(63 + 29);
  expect(located).toHaveLength(63 + 29);
});
