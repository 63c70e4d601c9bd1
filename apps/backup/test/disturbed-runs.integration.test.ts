import { createTestCluster } from '@commitlog/agent';
import { CommitlogError, connect } from '@commitlog/client';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { expect, it, type MockInstance, onTestFinished, vi } from 'vitest';
import { DirectoryChange } from '../src/directory/directory-change.js';
import { backUp, DirectoryPlace, restoreLog } from '../src/index.js';
import { clusterInBackup } from '../src/restore/backup-source.js';
import { scratch } from './scratch.js';

async function started() {
  const { dir } = await scratch();
  const cluster = await createTestCluster({ nodes: 1 });
  const client = await connect({ servers: cluster.addresses, insecure: true, deadline: '1min' });
  onTestFinished(async () => {
    vi.restoreAllMocks();
    await client.close();
    await cluster.stop();
  });
  /** Creates a log with one record, which the group has processed. */
  const processed = async (name: string): Promise<string> => {
    const { id } = await client.logs.create(name);
    await client.log(name).append(Buffer.from('job'));
    await client.groups.reset('workers', { logs: [name], to: { offset: 1 } });
    return id;
  };
  const erase = async (name: string): Promise<void> => {
    await client.logs.delete(name);
    await client.logs.purge(name);
  };
  const cursorIn = async (name: string) =>
    (await client.groups.describe('workers'))!.logs.find(({ log }) => log === name)?.cursor;
  const place = new DirectoryPlace(dir, { files: nodeFiles, clock: nodeClock });
  return { place, client, processed, erase, cursorIn };
}

it.each(['old', 'restored'])('restores all partitions of a log (%s) that was deleted during a run', async (kind) => {
  const { place, client, erase } = await started();
  await client.logs.create('orders', { partitions: 20 });
  await Promise.all(Array.from({ length: 20 }, (_, at) => client.log(`orders/${at}`).append(Buffer.from('tea'))));
  const warn = vi.spyOn(process, 'emitWarning');
  await backUp(place, client);
  expect(warn).not.toHaveBeenCalled();
  if (kind === 'restored') {
    await erase('orders');
    await restoreLog(place, client, { name: 'orders' });
  }

  const open = Reflect.get(DirectoryChange.prototype, 'open');
  const opened = new Set<string>();
  let erasing: Promise<void> | undefined;
  vi.spyOn(DirectoryChange.prototype, 'open').mockImplementation(async function (this: DirectoryChange, ...args) {
    if (opened.add(args[0]).size > 18) erasing ??= erase('orders');
    await erasing;
    return await open.apply(this, args);
  });
  expect(await backUp(place, client)).toMatchObject({ vanished: ['orders'] });
  expect((await restoreLog(place, client, { name: 'orders' })).logs).toHaveLength(20);
});

it('restores the dead letters of a log that was deleted after a run had copied it', async () => {
  const { place, client, erase } = await started();
  await client.logs.create('orders');
  await client.log('orders').append(Buffer.from('tea'));
  const deadLetter = vi.fn<() => void>();
  const worker = client.consumer({ group: 'work', logs: 'orders', maxAttempts: 1, on: { error() {}, deadLetter } });
  void worker.run(() => Promise.reject(new Error('out of stock')));
  await vi.waitFor(() => expect(deadLetter).toHaveBeenCalled(), { timeout: 30_000 });
  await worker.close();
  await backUp(place, client);

  const [log, letters] = await Promise.all(['orders', 'orders.dead'].map((name) => client.logs.describe(name)));
  const open = Reflect.get(DirectoryChange.prototype, 'open');
  let closed: MockInstance | undefined;
  vi.spyOn(DirectoryChange.prototype, 'open').mockImplementation(async function (this: DirectoryChange, copy) {
    if (copy.includes(letters!.id)) {
      await vi.waitUntil(() => closed?.mock.calls.length, { timeout: 30_000 });
      await erase('orders');
    }
    const writer = await open.call(this, copy);
    if (copy.includes(log!.id)) closed = vi.spyOn(writer, 'close');
    return writer;
  });
  await backUp(place, client);
  await restoreLog(place, client, { name: 'orders' });
  expect(await client.log('orders.dead').get(0)).toMatchObject({ offset: 0 });
});

it('completes a run during which a log grows and is then deleted', async () => {
  const { place, client, erase } = await started();
  await client.logs.create('orders', { partitions: 1 });
  await client.log('orders').append(Buffer.from('tea'));
  await backUp(place, client);

  const open = Reflect.get(DirectoryChange.prototype, 'open');
  vi.spyOn(DirectoryChange.prototype, 'open').mockImplementationOnce(async function (this: DirectoryChange, ...args) {
    await client.logs.change('orders', { partitions: 2 });
    await erase('orders');
    return await open.apply(this, args);
  });
  expect(await backUp(place, client)).toMatchObject({ vanished: ['orders'], failures: [], isIncomplete: false });
  expect((await restoreLog(place, client, { name: 'orders' })).logs).toHaveLength(1);
});

it('warns of a gap if a log is trimmed just before a run reads its new records', async () => {
  const { place, client, erase } = await started();
  const { id } = await client.logs.create('orders');
  const append = (value: string) => client.log('orders').append(Buffer.from(value));
  await append('copied');
  await backUp(place, client);
  for (const value of ['trimmed', 'kept']) await append(value);

  const open = Reflect.get(DirectoryChange.prototype, 'open');
  const spy = vi.spyOn(DirectoryChange.prototype, 'open');
  spy.mockImplementation(async function (this: DirectoryChange, copy) {
    const writer = await open.call(this, copy);
    const hasBlanksFrom = writer.hasBlanksFrom.bind(writer);
    // The run asks this after it has checked that the log continues the copy.
    writer.hasBlanksFrom = async (offset) => {
      if (copy.includes(id)) await client.logs.trim('orders', { before: 2 });
      return await hasBlanksFrom(offset);
    };
    return writer;
  });
  const onWarning = vi.fn<(message: string) => void>();
  expect(await backUp(place, client, { onWarning })).toMatchObject({ failures: [], isIncomplete: false });
  expect(onWarning.mock.calls[0]?.[0]).toMatch(/has a gap.*"orders", offsets 1\b/s);
  spy.mockRestore();

  await erase('orders');
  await restoreLog(place, client, { name: 'orders' });
  expect(`${Buffer.from((await client.log('orders').get(2)).value)}`).toBe('kept');
});

const denial = new CommitlogError('PERMISSION_DENIED', 'no rule');
const denied = {
  get: () => Promise.reject(denial),
  read() {
    throw denial;
  },
  close() {},
};

it('keeps the cursors in a log that the client may no longer read', async () => {
  const { place, client, processed, erase, cursorIn } = await started();
  await processed('orders');
  await backUp(place, client);
  await erase('orders');

  const log = client.log.bind(client);
  const spy = vi.spyOn(client, 'log').mockImplementation((name) => (name === 'orders' ? denied : log(name)) as never);
  for (const _ of [1, 2]) expect(await backUp(place, client)).toMatchObject({ failures: [{ name: 'orders' }] });
  spy.mockRestore();

  await restoreLog(place, client, { name: 'orders' });
  expect(await cursorIn('orders')).toBe(1);
});

it('holds a cursor back only in a restore that includes the log that failed', async () => {
  const { place, client, processed, erase, cursorIn } = await started();
  await processed('results');
  await backUp(place, client);
  const id = await processed('orders');
  const log = client.log.bind(client);
  const spy = vi.spyOn(client, 'log').mockImplementation((name) => (name === 'results' ? denied : log(name)) as never);
  expect(await backUp(place, client)).toMatchObject({ failures: [{ name: 'results' }] });
  spy.mockRestore();

  for (const logs of [undefined, ['orders', 'results']]) {
    expect((await clusterInBackup(place, { logs })).groups[0]!.cursors.get(id)).toBe(0);
  }
  await erase('orders');
  await restoreLog(place, client, { name: 'orders' });
  expect(await cursorIn('orders')).toBe(1);
});
