// oxlint-disable typescript/no-deprecated -- these tests keep the deprecated members working
import type { CallContext, logV1 } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/index.js';

const patience = { timeout: 120_000, interval: 50 };

/** For a call inside the process, until the end of the test. */
function newContext(): CallContext {
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  return {
    ...{ method: '', peer: '', principal: { kind: 'client', subject: 'test' }, mayUse: () => true },
    ...{ timesForwarded: 0, deadlineMs: Date.now() + patience.timeout, signal: ended.signal },
  };
}

describe('a program for the release 2df7f95f', () => {
  let cluster: TestCluster;
  const nodes = () => Array.from(cluster.agents.values(), ({ node }) => node);
  const append = (log: string) =>
    nodes()[0]!.logService.appendBatch({ log, batch: encodeBatch([{ value: Buffer.from('tea') }]) }, newContext());

  beforeAll(async () => {
    cluster = await createTestCluster({ nodes: 3 });
  });
  afterAll(() => cluster.stop());

  it('creates, finds and shows a log through `logs.streams`', async () => {
    const { streams } = nodes()[0]!.logs;
    const stream = { contentType: 'text/plain', hasContent: true } as const;
    const { entry, isNew } = await streams.create('notes', stream);
    const { id } = entry.log;
    expect([isNew, (await streams.create('notes', stream)).isNew]).toEqual([true, false]);
    expect((await streams.find('notes', { isCurrent: true }))?.log).toMatchObject({ id, stream });
    expect(streams.recent('notes')?.id).toBe(id);
    expect(await streams.isNamed(entry.log)).toBe(true);
    await streams.show(id);
    expect(await streams.find('missing', { isCurrent: true })).toBeUndefined();
    expect((await streams.read(id))?.log.stream).toEqual({ contentType: 'text/plain' });
  });

  it('opens partitions through `logs.catalog.openPartitions`', async () => {
    const { catalog } = nodes()[0]!.logs;
    const onCreate = vi.fn<() => void>();
    const open = (count: number) => catalog.openPartitions('orders', { count, settings: { replicas: 1 }, onCreate });
    const logs = await open(2);
    expect(logs.map(({ name, settings }) => `${name} ${settings.replicas}`)).toEqual(['orders/0 1', 'orders/1 1']);
    expect(onCreate).toHaveBeenCalled();
    onCreate.mockClear();
    expect(await open(2)).toEqual(logs);
    expect(onCreate).not.toHaveBeenCalled();
    await expect(open(3)).rejects.toMatchObject({ code: 'exists' });
  });

  it('waits for the committed records with `logs.replicas.confirm`', async () => {
    // With three replicas, the log would share a Raft group.
    const { id } = await nodes()[0]!.logs.catalog.create('payments', { replicas: 5 });
    await append('payments');
    const confirmed = nodes().map(async ({ logs: { replicas } }) => {
      await replicas.confirm(newContext().signal);
      return replicas.groupOf(id)?.endOffset;
    });
    expect(await Promise.all(confirmed)).toEqual([1, 1, 1]);
    await expect(nodes()[0]!.logs.replicas.confirm(AbortSignal.abort(new Error('late')))).rejects.toThrow('late');
  });

  it('ends a read with `isRepeated` when another node gets the first record', async () => {
    await nodes()[0]!.logs.catalog.create('single', { replicas: 1 });
    const request = { log: 'single', from: undefined, follow: true, consistency: 0, responseBytesMax: 0 };
    const waiting = new Set<object>();
    const outcomes = nodes().map(
      (node) =>
        new Promise<string>((resolve) => {
          const write = async ({ batches }: logV1.ReadResponse): Promise<void> => {
            waiting.add(node);
            if (batches.length > 0) resolve('a record');
          };
          node.logService
            .read(request, newContext(), { write }, { isRepeated: true })
            .catch(({ code }) => resolve(code));
        }),
    );
    await vi.waitFor(() => expect(waiting.size).toBe(3), patience);
    await append('single');
    expect((await Promise.all(outcomes)).sort()).toEqual(['UNAVAILABLE', 'UNAVAILABLE', 'a record']);
  });
});
