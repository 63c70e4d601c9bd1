import { ApiError } from '@commitlog/api/client';
import { sleep } from '@commitlog/runtime';
import { nodeRandom as random } from '@commitlog/runtime/node';
import { expect, test } from 'vitest';
import type { CallTimeout } from '../../src/connection/any-server.js';
import { LogsClient } from '../../src/logs/logs-client.js';
import { VirtualClock } from '../append/network.js';

test('lists logs within the deadline although the first server never answers', async () => {
  const clock = new VirtualClock();
  let calls = 0;
  const listLogs = async (_request: unknown, { timeoutMs }: CallTimeout) => {
    calls += 1;
    if (calls > 1) return { logs: [], next: '' };
    await sleep(timeoutMs, clock);
    throw new ApiError('DEADLINE_EXCEEDED', 'no response');
  };
  const scope = {
    init: { deadlineMs: 9000 },
    components: { clock, random },
    logs: { listLogs },
    connections: { requireFittingTls() {} },
  };
  const logs = new LogsClient(scope as never).list()[Symbol.asyncIterator]();
  const [first] = await Promise.all([logs.next(), clock.pass(9000)]);
  expect(first.done).toBe(true);
});
