import { createTestCluster } from '@commitlog/agent';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect, text } from '../../src/index.js';

test('entries that are due while the disk is full wait, and are then delivered once and in order', async () => {
  let isFull = false;
  let refusedWrites = 0;
  const open = nodeFiles.open.bind(nodeFiles);
  const noSpace = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  vi.spyOn(nodeFiles, 'freeBytes').mockImplementation(async () => (isFull ? 0 : 2 ** 32));
  vi.spyOn(nodeFiles, 'open').mockImplementation(async (...opening) => {
    const file = await open(...opening);
    const write = file.write.bind(file);
    file.write = (...writing) => {
      if (!isFull) return write(...writing);
      refusedWrites += 1;
      throw noSpace;
    };
    return file;
  });
  onTestFinished(() => void vi.restoreAllMocks());
  await using cluster = await createTestCluster({ nodes: 1 });
  await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text() });
  await client.logs.create('reminders');
  const log = client.log('reminders');
  await log.schedule('first', { after: '0s' });
  await Array.fromAsync(log.read({ follow: true, limit: 1 }));

  const ids = Array.from({ length: 200 }, (_, at) => `id-${at}`);
  const startMs = Date.now();
  await Promise.all(ids.map((id, at) => log.schedule(id, { id, at: new Date(startMs + 10 * at) })));
  // Its ticks make the node write, even if a slow machine has delivered all entries by now.
  await client.logs.create('ticks');
  await client.log('ticks').schedule('tick', { id: 'tick', cron: '* * * * * *' });
  isFull = true;
  await expect.poll(() => Date.now()).toBeGreaterThan(startMs + 10 * ids.length);
  await expect.poll(() => refusedWrites).toBeGreaterThan(0);
  isFull = false;

  await expect.poll(() => Array.fromAsync(log.schedules())).toEqual([]);
  expect((await Array.fromAsync(log.read())).map(({ value }) => value)).toEqual(['first', ...ids]);
});
