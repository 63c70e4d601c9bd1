import { encodeBatch } from '@commitlog/record';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTestCluster } from '../../src/index.js';

const patience = { timeout: 120_000, interval: 50 };

it('ends a read that its client repeats when another node gets the first record', async () => {
  await using cluster = await createTestCluster({ nodes: 3 });
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  const nodes = Array.from(cluster.agents.values(), ({ node }) => node);
  const sessions = nodes.map(({ broker }) =>
    broker.session({
      principal: { kind: 'client', subject: 'test' },
      mayUse: () => true,
      timesForwarded: 0,
      deadlineMs: Date.now() + patience.timeout,
      signal: ended.signal,
    }),
  );
  await nodes[0]!.logs.catalog.create('single', { replicas: 1 });
  const waiting = new Set<object>();
  const outcomes = Promise.allSettled(
    sessions.map(async (session) => {
      for await (const { bytes } of session.read(
        { log: 'single' },
        { from: 'start', follow: true, failover: 'client' },
      )) {
        waiting.add(session);
        if (bytes.length > 0) return;
      }
      expect.unreachable();
    }),
  );
  await vi.waitFor(() => expect(waiting.size).toBe(3), patience);
  await sessions[0]!.append({ log: 'single' }, encodeBatch([{ value: Buffer.from('tea') }]));
  const results: string[] = (await outcomes).map((each) =>
    each.status === 'fulfilled' ? 'a record' : each.reason.code,
  );
  expect(results.sort()).toEqual(['UNAVAILABLE', 'UNAVAILABLE', 'a record']);
});
