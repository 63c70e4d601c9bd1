import { describe, expect, test } from 'vitest';
import { CommitlogError, type Consumer, type HandlerContext, text } from '../../src/index.js';
import { leaseMs, ModelWorld } from './model.js';

type Handler = (value: string, context: HandlerContext) => Promise<undefined>;

const starts: Readonly<Record<string, (consumer: Consumer<string>, handler: Handler) => Promise<void>>> = {
  run: (consumer, handler) => consumer.run(({ value }, context) => handler(value, context)),
  runBatches: (consumer, handler) => consumer.runBatches(({ records }, context) => handler(records[0]!.value, context)),
  transform: (consumer, handler) =>
    consumer.transform({ to: 'invoices', codec: text() }, ({ value }, context) => handler(value, context)),
};

async function lapseAndRenew(world: ModelWorld): Promise<void> {
  world.trouble = new CommitlogError('UNAVAILABLE', 'no server', { retryable: true });
  await world.pass(leaseMs + 1);
  world.trouble = undefined;
  await world.pass(2000);
}

describe.each(Object.entries(starts))('%s, while the lease ends and is renewed', (_name, start) => {
  test.each(['returns', 'throws'])('repeats a handler that %s because of its signal', async (how) => {
    const world = new ModelWorld();
    world.assign('orders');
    world.put('orders', 'a:0');
    const processed: string[] = [];
    let resume = (): void => {};
    const errors: CommitlogError[] = [];
    const consumer = world.consumer({ logs: 'orders', maxAttempts: 1, on: { error: (error) => errors.push(error) } });
    world.owner = consumer.memberId;
    void start(consumer, async (value, { signal, attempt }) => {
      await new Promise<void>((resolve) => (resume = resolve));
      if (how === 'throws') signal.throwIfAborted();
      if (!signal.aborted) processed.push(`${value} in attempt ${attempt}`);
    });
    await world.pass(0);
    for (let lapses = 0; lapses < 2; lapses += 1) {
      await lapseAndRenew(world);
      resume();
      await world.pass(2000);
      expect(world.cursors.get('orders') ?? 0).toBe(0);
    }
    resume();
    await world.pass(2000);
    expect(errors.filter(({ message }) => message.includes('repeated offset 0 of orders'))).toHaveLength(1);
    expect(processed).toEqual(['a:0 in attempt 1']);
    expect(world.cursors.get('orders')).toBe(1);
  });
});

test('does not repeat a handler that ignores its signal', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  const ends: (() => void)[] = [];
  void world.consumer().run(() => new Promise<void>((resolve) => ends.push(resolve)));
  await world.pass(0);
  await lapseAndRenew(world);
  ends[0]!();
  await world.pass(2000);
  expect([ends.length, world.cursors.get('orders')]).toEqual([1, 1]);
});

test.each([
  ['reports a log that it has lost while a handler blocked the process', leaseMs, 1],
  ['reports no error for a log that moves within the lease', 0, 0],
])('%s', async (_name, blockedMs, reports) => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'a:0');
  const errors: CommitlogError[] = [];
  void world.consumer({ on: { error: (error) => errors.push(error) } }).run(() => {
    world.owner = 'another member';
    world.clock.advanceTo(world.clock.monotonicMs() + blockedMs);
    // The handler still runs during the next calls to the cluster.
    return new Promise(() => {});
  });
  await world.pass(3 * leaseMs);
  const report = { code: 'UNAVAILABLE', retryable: true, message: expect.stringContaining('lost the log "orders"') };
  expect(errors).toMatchObject(Array.from({ length: reports }, () => report));
});
