import { createTestCluster } from '@commitlog/agent';
import { expect, test, vi } from 'vitest';
import { connect } from '../../src/index.js';

test('does not let grpc-js disconnect after 30 minutes with calls only on frames', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  try {
    using timers = vi.spyOn(globalThis, 'setTimeout');
    await using _client = await connect({ servers: cluster.addresses, insecure: true });
    // The idle timer of the client's channel.
    await expect.poll(() => timers.mock.calls.map(([, delayMs]) => delayMs)).toContain(2 ** 31 - 1);
  } finally {
    await cluster.stop();
  }
});
