import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { CallStarts } from '../../src/call-starts.js';
import { restoreCalls } from '../../src/logs/restore-calls.js';

it('gives a call more time for each partition', async () => {
  const clock = new SimulatedClock();
  const { finish } = restoreCalls({
    init: { deadlineMs: 9000 },
    components: { clock },
    connections: { requestStarts: new CallStarts(clock) },
    logs: { finishRestore: async (_: unknown, { timeoutMs }: { timeoutMs: number }) => timeoutMs },
  } as never);
  const request = { name: 'orders', id: 'id' };
  expect([await finish(request), await finish(request, undefined, 1000)]).toEqual([3000, 103_000]);
});
