import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestCluster } from '@commitlog/agent';
import { type Commitlog, connect, text } from '@commitlog/client';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import {
  type BackupPlace,
  backUp,
  DirectoryPlace,
  eraseLogs,
  listPoints,
  type RestoreOptions,
  restoreCluster,
  restoreLog,
  verifyBackup,
} from '../src/index.js';
import { killableBackup } from './killable-backup.js';
import { scratch } from './scratch.js';

const patiently = { timeout: 60_000, interval: 20 };
const components = { files: nodeFiles, clock: nodeClock, random: nodeRandom };
const later = { after: '1h' } as const;

afterEach(() => void vi.restoreAllMocks());

const newPlace = async () => new DirectoryPlace((await scratch()).dir, components);
const namesIn = async (place: BackupPlace) => (await place.contents())!.logs.map(({ name }) => name).sort();

async function started(dir?: string) {
  const dataDir = dir ?? (await scratch()).dir;
  const cluster = await createTestCluster({ nodes: 1, settings: { 'data-dir': dataDir } });
  const raw = await connect({ servers: cluster.addresses, insecure: true, deadline: '1min' });
  onTestFinished(() => raw.close().then(() => cluster.stop()));
  const client = raw.withCodec(text());
  const pending = (log: string) => Array.fromAsync(client.log(log).schedules(), ({ id }) => id);
  const schedule = (log: string, id: string, when: { after: string } | { at: Date } = later) =>
    client.log(log).schedule(id, { id, ...(when as typeof later) });
  return {
    ...{ cluster, dataDir, raw, client, pending, schedule },
    /** Creates a log with one pending entry. */
    async create(log: string, partitions?: number): Promise<void> {
      await client.logs.create(log, partitions === undefined ? {} : { partitions });
      await schedule(log, 'later');
    },
    /** The records of a log, once only the entry `later` is pending. */
    async delivered(log: string): Promise<string[]> {
      await expect.poll(() => pending(log), patiently).toEqual(['later']);
      return (
        await Array.fromAsync(client.log(log).read({ consistency: 'linearizable' }), ({ value }) => value)
      ).sort();
    },
  };
}

async function restored(source: BackupPlace, options: Partial<RestoreOptions> = {}) {
  const { dir } = await scratch();
  const result = await restoreCluster({ sources: [source], dir, nodeId: 'n1', ...options }, components);
  return { ...(await started(dir)), result };
}

/** Calls `step` after each cut, before the run copies anything. */
function afterCuts(client: Commitlog, step: (cuts: number, id: string) => Promise<unknown>) {
  const prototype = Object.getPrototypeOf(client.logs) as Commitlog['logs'];
  const takeCut = Reflect.get(prototype, 'takeCut');
  const spy = vi.spyOn(prototype, 'takeCut');
  return spy.mockImplementation(async function (this: Commitlog['logs'], options) {
    const cut = await takeCut.call(this, options);
    await step(spy.mock.calls.length, cut!.id);
    return cut;
  });
}

type Node = Awaited<ReturnType<typeof started>>;

/** Stops the rounds that deliver into these logs, before or after their batch is stored. */
function stopRounds({ cluster }: Node, stops: Record<string, 'before' | 'after'>) {
  const caller = { principal: { kind: 'client', subject: 'ann' }, signal: new AbortController().signal };
  const session = cluster.agents.get('n1')!.node.broker.session(caller as never);
  const prototype = Object.getPrototypeOf(session) as typeof session;
  const append = Reflect.get(prototype, 'append');
  const stopped = new Set<string>();
  const spy = vi.spyOn(prototype, 'append').mockImplementation(async function (this: typeof session, call, ...rest) {
    if (stops[call.log] === undefined) return await append.call(this, call, ...rest);
    if (stops[call.log] === 'after') await append.call(this, call, ...rest);
    stopped.add(call.log);
    return await new Promise<never>(() => {});
  });
  return vi.waitUntil(() => stopped.size === Object.keys(stops).length, patiently).then(() => spy.mockRestore());
}

it('delivers each entry once after a restore from the middle of a round', async () => {
  const node = await started();
  const { raw, client } = node;
  await Promise.all([node.create('plain'), node.create('parted', 2), node.schedule('default', 'later')]);
  const logs = ['plain', 'parted', 'default'];
  const ids = ['a', 'b', 'c', 'd', 'e', 'f'];
  const stopping = stopRounds(node, { plain: 'before', 'parted/0': 'before', 'parted/1': 'after', default: 'after' });
  const records = ids.map((id) => ({ value: id, schedule: { id, at: new Date() } }));
  await client.transaction(logs.map((log) => ({ log, records })));
  await stopping;
  const backup = (await killableBackup('bucket')).open().place;
  expect(await backUp(backup, raw)).toMatchObject({ isCut: true });
  const stored = Object.fromEntries((await backup.contents())!.logs.map((log) => [log.name, log.nextOffset]));
  expect(stored).toMatchObject({ plain: 0, 'parted/0': 0, default: ids.length });
  expect(stored['parted/1']).toBeGreaterThan(0);

  for (const name of logs) {
    await restoreLog(backup, raw, { name, as: `${name}-copy`, schedule: true });
    expect(await node.delivered(`${name}-copy`)).toEqual(ids);
  }
  await node.cluster.stop();
  for (const source of [backup, new DirectoryPlace(node.dataDir, components)]) {
    const next = await restored(source);
    for (const log of logs) expect(await next.delivered(log)).toEqual(ids);
  }
});

/** Makes the scheduler write a snapshot, which it then trims to. */
async function churn({ client }: Node, log: string): Promise<void> {
  for (const _ of [1, 2]) await client.log(log).schedule('.'.repeat(600_000), { id: 'large', ...later });
  await client.log(log).cancel('large');
}

async function startOf({ raw }: Node, log: string): Promise<number> {
  const reading = raw.log(`${log}..schedule`).read({ from: 'end' });
  await Array.fromAsync(reading);
  return reading.trimmedOffset ?? 0;
}

it('takes the trims of a schedule for no gap, and keeps what each point needs', async () => {
  const [node, place] = [await started(), await newPlace()];
  const onWarning = vi.fn<(message: string) => void>();
  await node.create('jobs');
  const first = await backUp(place, node.raw);
  await node.schedule('jobs', 'second');
  await churn(node, 'jobs');
  await expect.poll(() => startOf(node, 'jobs'), patiently).toBeGreaterThan(2);
  const keepCut = vi.spyOn(Object.getPrototypeOf(node.raw.logs) as Commitlog['logs'], 'keepCut');
  // The run renews its lease before it has copied anything.
  const { id } = (await place.contents())!.logs.find(({ name }) => name === 'jobs..schedule')!;
  const open = Reflect.get(DirectoryPlace.prototype, 'change');
  vi.spyOn(place, 'change').mockImplementationOnce((work, options) =>
    open.call(
      place,
      (change) => {
        const openCopy = change.open.bind(change);
        change.open = (copy) => vi.waitUntil(() => keepCut.mock.calls.length, patiently).then(() => openCopy(copy));
        return work(change);
      },
      options,
    ),
  );
  expect(await backUp(place, node.raw, { onWarning })).toMatchObject({ isCut: true, gaps: [], earlierCopies: [] });
  expect(keepCut.mock.calls[0]![1]).toEqual([id]);
  expect(onWarning).not.toHaveBeenCalled();
  expect(await verifyBackup(place)).toMatchObject({ isSound: true });
  expect(await listPoints(place)).toMatchObject([{ logs: 2 }, { logs: 2 }]);

  await restoreLog(place, node.raw, { name: 'jobs', as: 'old', schedule: true, atMs: first.timeMs });
  expect(await node.pending('old')).toEqual(['later']);
  const next = await restored(place, { logs: ['jobs'] });
  expect(await next.pending('jobs')).toEqual(['later', 'second']);

  // As if it was thinned out.
  await rm(join(place.name, `BACKUP-${first.timeMs}.json`));
  await backUp(place, node.raw);
  expect((await place.copies()).filter((copy) => copy.includes(id))).toEqual([`logs/${id}.2`]);
});

it('keeps the earlier state of a schedule that is trimmed after each cut', async () => {
  const [node, place] = [await started(), await newPlace()];
  await node.create('jobs');
  await backUp(place, node.raw);
  await node.schedule('jobs', 'second');
  afterCuts(node.raw, async (_, id) => {
    await node.raw.logs.keepCut(id, []);
    const before = await startOf(node, 'jobs');
    await churn(node, 'jobs');
    await expect.poll(() => startOf(node, 'jobs'), patiently).toBeGreaterThan(before);
  });
  expect(await backUp(place, node.raw)).toMatchObject({ isCut: false, failures: [{ name: 'jobs..schedule' }] });
  const onWarning = vi.fn<(message: string) => void>();
  await restoreLog(place, node.raw, { name: 'jobs', as: 'copy', schedule: true, onWarning });
  expect(onWarning).toHaveBeenCalledWith(expect.stringContaining('may be delivered again'));
  expect(await node.pending('copy')).toEqual(['later']);
});

it.each([undefined, 2])(
  'gets a log back with its schedule from its own backup (partitions: %s)',
  async (partitions) => {
    const [node, place] = [await started(), await newPlace()];
    const { raw } = node;
    await Promise.all([node.create('jobs', partitions), node.create('jobs2')]);
    expect(await backUp(place, raw, { log: 'jobs' })).toMatchObject({ isCut: true });
    expect(await namesIn(place)).toEqual(
      partitions ? ['jobs..schedule', 'jobs/0', 'jobs/1'] : ['jobs', 'jobs..schedule'],
    );
    await raw.logs.delete('jobs');

    const onWarning = vi.fn<(message: string) => void>();
    expect(await restoreLog(place, raw, { name: 'jobs', as: 'copy', onWarning })).toMatchObject({ hasSchedule: false });
    expect(onWarning.mock.calls).toEqual([[expect.stringContaining('add --schedule')]]);
    expect(await node.pending('copy')).toEqual([]);

    // The cluster does not show the log while its schedule lacks records.
    const calls = raw.logs.restoreCalls as { addRecords: (request: { log: string }) => Promise<unknown> };
    const addRecords = (request: { log: string }) =>
      request.log === 'jobs..schedule' ? Promise.resolve({ isComplete: true }) : calls.addRecords(request);
    const logs = Object.create(raw.logs, { restoreCalls: { value: { ...calls, addRecords } } });
    logs.list = raw.logs.list.bind(raw.logs);
    await expect(restoreLog(place, { logs }, { name: 'jobs' })).rejects.toThrow('"jobs..schedule" lacks the offsets');
    expect(await restoreLog(place, raw, { name: 'jobs' })).toMatchObject({ hasSchedule: true });
    await node.schedule('jobs', 'now', { at: new Date() });
    expect(await node.delivered('jobs')).toEqual(['now']);
  },
);

it('says that the backup of a plain log lacks a schedule that is newer', async () => {
  const [node, place] = [await started(), await newPlace()];
  await node.raw.logs.create('jobs');
  expect(await backUp(place, node.raw, { log: 'jobs' })).toMatchObject({ lacksSchedule: false });
  await node.schedule('jobs', 'later');
  await node.client.log('jobs').append('record');
  expect(await backUp(place, node.raw)).toMatchObject({ lacksSchedule: true, added: 1 });
});

it('erases a schedule with its log, also under a later name', async () => {
  const [node, place] = [await started(), await newPlace()];
  const { raw } = node;
  await Promise.all([raw.logs.create('old', { partitions: 2 }), node.create('other')]);
  await backUp(place, raw);
  await raw.logs.delete('old');
  await raw.logs.undelete('old', { as: 'new' });
  await node.schedule('new', 'later');
  await backUp(place, raw);
  await expect(eraseLogs(place, { name: 'new..schedule' })).rejects.toThrow('name the log "new"');
  expect(await eraseLogs(place, { name: 'old' })).toMatchObject({ logs: [{ log: 'new' }, { log: 'old' }] });
  expect(await namesIn(place)).toEqual(['default', 'other', 'other..schedule']);

  await raw.logs.delete('other');
  expect(await backUp(place, raw)).toMatchObject({ vanished: ['other'], failures: [] });
});

it('leaves out a log that is deleted between its copy and that of its schedule', async () => {
  const [node, place] = [await started(), await newPlace()];
  await node.create('jobs-1');
  // An unused log needs no read, so the run has it before the deletion.
  afterCuts(node.raw, (count) => node.raw.logs.delete(`jobs-${count}`).then(() => node.create(`jobs-${count + 1}`)));
  const onWarning = vi.fn<(message: string) => void>();
  expect(await backUp(place, node.raw, { onWarning })).toMatchObject({ isIncomplete: true, failures: [] });
  expect(await namesIn(place)).toEqual(['default']);
  expect(onWarning).toHaveBeenCalledOnce();
  expect(onWarning.mock.calls[0]![0]).toContain('copy them:\n  jobs-4\nThe');
});

it('restores no part of a damaged schedule, and no schedule without its log', async () => {
  const [node, place] = [await started(), await newPlace()];
  await Promise.all([node.create('damaged'), node.create('lost')]);
  await node.client.log('lost').append('record');
  await node.client.log('damaged').schedule('fragile', { id: 'second', ...later });
  await node.schedule('damaged', 'third');
  await backUp(place, node.raw);
  const { logs } = (await place.contents())!;
  const dirOf = (log: string) => join(place.name, 'logs', logs.find(({ name }) => name === log)!.directory!);
  await rm(dirOf('lost'), { recursive: true });
  for (const file of await readdir(dirOf('damaged..schedule'), { recursive: true, withFileTypes: true })) {
    const path = join(file.parentPath, file.name);
    if (file.isFile()) await writeFile(path, (await readFile(path, 'latin1')).replace('fragile', 'FRAGILE'), 'latin1');
  }
  const next = await restored(place, { skipsDamaged: true, keep: 'newest' });
  expect(next.result.logs.map(({ log }) => log)).toEqual(['default', 'damaged']);
  expect(next.result.lost.map(({ log }) => log)).toEqual(['damaged..schedule', 'lost']);
  await next.schedule('damaged', 'later');
  expect(await next.pending('damaged')).toEqual(['later']);
});
