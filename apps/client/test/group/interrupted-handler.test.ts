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
