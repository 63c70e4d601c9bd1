import { once } from 'node:events';
import { setImmediate as settle } from 'node:timers/promises';
import { nodeClock as clock } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import type { Caller, Follow, Page, StreamStore } from '../src/index.js';
import { Tails } from '../src/tails.js';

it('a reader waits before a tail that has no page yet, and not before one that has', async () => {
  const signals: AbortSignal[] = [];
  async function* follow(_: string, { from }: Follow, { signal }: Caller): AsyncGenerator<Page> {
    signals.push(signal);
    if (from === 1) yield { id: 'a', values: [Buffer.from('x')], next: 2 } as unknown as Page;
    await once(signal, 'abort');
  }
  const tails = new Tails(100, { store: { follow } as unknown as StreamStore, clock, cursor: () => 0 });
  const join = (from: number) =>
    tails.join({ name: 'chat', id: 'a', from, caller: {} as Caller }, { onPage() {}, onEnd() {} }) !== undefined;
  expect([join(5), join(1)]).toEqual([true, true]);
  await settle();
  expect([join(1), join(2)]).toEqual([false, true]);
  tails.stop();
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
});
