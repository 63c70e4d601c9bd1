import type { ServedLog } from '@commitlog/replicated-log';
import { untilAborted } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { groupLags } from '../../src/administration/group-lag.js';
import { TestGroups } from '../groups.js';

it('waits a second in all for the delayed logs that do not answer', async () => {
  const names = Array.from({ length: 100 }, (_, at) => `orders/${at}`);
  const groups = await TestGroups.open(names);
  const { system } = groups;
  const { store, clock } = system;
  const member = groups.member({ delayMs: 60_000n });
  await member.sync();
  const read = ({ signal }: { signal: AbortSignal }) => ({
    [Symbol.asyncIterator]: () => ({ next: () => untilAborted(new Promise(() => {}), signal) }),
  });
  const ledLog = (name: string) => ({ name, log: { firstOffset: 0, endOffset: 9, read } as unknown as ServedLog });
  const { access } = groups.coordinator.parts;
  const beganMs = clock.monotonicMs();
  const lags = await system.result(groupLags({ store, clock, access, logs: [], ledLog }));
  expect(lags.map(({ unfinished }) => unfinished)).toEqual(names.map(() => 9));
  expect(Math.round((clock.monotonicMs() - beganMs) / 1000)).toBe(1);
});
