import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { KvError } from '../src/errors.js';
import { LeaseKeeper } from '../src/lease-keeper.js';
import { KvState } from '../src/state/kv-state.js';

test('ends many leases that expire together a part at a time', async () => {
  const clock = new SimulatedClock();
  const state = new KvState({ historyMs: 1000, historyBytesMax: 1000 });
  const apply = (id: number, command: Parameters<KvState['apply']>[0]): unknown =>
    state.apply(command, { id, timeMs: 0, stateBytesMax: 2 ** 28 });
  for (let id = 1; id <= 12_000; id += 1) apply(id, { kind: 'grant-lease', ttlMs: 1000 });
  let ended = 0;
  const end = async (lease: number): Promise<void> => {
    ended += 1;
    apply(20_000, { kind: 'end-lease', lease });
  };
  const keeper = new LeaseKeeper({ clock, state: () => state, end });
  keeper.tick(0);
  keeper.tick(999);
  expect(ended).toBe(0);
  const counts: number[] = [];
  for (const nowMs of [1000, 1100, 1200, 1300]) {
    keeper.tick(nowMs);
    counts.push(ended);
    await Promise.resolve();
  }
  expect(counts).toEqual([5000, 10_000, 12_000, 12_000]);
});

test('refuses renewals after an unknown end, also if its retry is refused', async () => {
  const state = new KvState({ historyMs: 1000, historyBytesMax: 1000 });
  state.apply({ kind: 'grant-lease', ttlMs: 1000 }, { id: 1, timeMs: 0, stateBytesMax: 2 ** 28 });
  const codes = ['unknown', 'unavailable', 'unavailable'] as const;
  let attempts = 0;
  const end = (): Promise<void> => Promise.reject(new KvError(codes[attempts++]!, 'not confirmed'));
  const keeper = new LeaseKeeper({ clock: new SimulatedClock(), state: () => state, end });
  keeper.tick(0);
  for (const nowMs of [1000, 1100, 1200]) {
    keeper.tick(nowMs);
    await Promise.resolve();
    expect(() => keeper.renew(1)).toThrow('is just ending');
  }
  expect(attempts).toBe(3);
});
