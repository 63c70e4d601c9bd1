import { expect, test } from 'vitest';
import type { GroupWorld } from '../../src/group/world.js';
import { type EncodedPart, encodedParts } from '../../src/transaction/routed-parts.js';
import { ModelWorld } from './model.js';

/** A world whose transactions take this time, and then succeed. */
function worldWith(commitMs: number) {
  const committed: (readonly EncodedPart[])[] = [];
  const world = new ModelWorld();
  const transactor: GroupWorld['transactor'] = {
    encode: (parts, codec) => encodedParts(parts, codec, { nowMs: 0, random: world.random }),
    async run(parts) {
      await new Promise<void>((resolve) => world.clock.after(commitMs, resolve));
      committed.push(parts);
      return [];
    },
  };
  world.assign('orders');
  return { world: Object.assign(world, { transactor }), committed };
}

test('keeps the names of the logs in a step within the size of a transaction', async () => {
  const { world, committed } = worldWith(100);
  const prefix = `${'x'.repeat(100)}/`.repeat(5);
  world.put('orders', ...Array.from({ length: 1000 }, (_, at) => `${at}`));
  void world.consumer().transact(({ value }) => [{ log: `${prefix}${value}`, records: [{ value }] }]);
  await world.pass(1000);
  expect(committed.flat()).toHaveLength(1000);
  // The coordinator stores them like this.
  const lists = committed.map((parts) => JSON.stringify(parts.map(({ log }) => ({ name: log, id: 'f'.repeat(32) }))));
  expect(Math.max(...lists.map(({ length }) => length))).toBeLessThan(250 * 1024);
});

test('does not repeat a running step if its input log returns under another name', async () => {
  const { world, committed } = worldWith(1500);
  for (const log of ['orders', 'old-orders']) world.put(log, 'tea');
  const sync = world.sync.bind(world);
  world.sync = (request) => {
    // After a release, the coordinator assigns the log again, with the cursor of the last commit.
    if (request.members[0]!.held[0]?.isReleased) {
      world.assigned = [{ ...world.assigned[0]!, epoch: 2, cursor: BigInt(committed.length) }];
    }
    return sync(request);
  };
  const consumer = world.consumer();
  void consumer.transact(({ value }) => [{ log: 'bills', records: [{ value }] }]);
  await world.pass(0);
  world.assigned = [{ ...world.assigned[0]!, log: 'old-orders' }];
  await world.pass(5000);
  expect(committed).toHaveLength(1);
  expect(consumer.logs).toMatchObject([{ log: 'old-orders', cursor: 1 }]);
});
