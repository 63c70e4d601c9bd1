import { ApiError } from '@commitlog/api/client';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { expect, test, vi } from 'vitest';
import { CallStarts } from '../../src/call-starts.js';
import { StrayDeletions } from '../../src/logs/stray-deletions.js';

test('deletions warn if the catalog does not answer, and do not each wait for it', async () => {
  const listLogs = vi.fn<() => Promise<never>>(() => Promise.reject(new ApiError('UNAVAILABLE', 'no leader')));
  const components = { clock: new SimulatedClock(), random: new SeededRandom('1') };
  const connections = { requestStarts: new CallStarts(components.clock) };
  const client = { logs: { listLogs }, init: { deadlineMs: 0 }, components, connections };
  const opened = { logs: [], partitioning: { count: 2, hash: 'crc32' }, generationEnds: [] } as const;
  const strays = new StrayDeletions('orders', opened, client as never);
  for (const key of ['a', 'b']) expect((await strays.delete({ key }, 0)).warning?.message).toContain('may stay');
  expect(listLogs).toHaveBeenCalledOnce();
});
