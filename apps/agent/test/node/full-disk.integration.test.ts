import { ApiChannel, ChannelCredentials, logV1 } from '@commitlog/api';
import { isDiskFull } from '@commitlog/cluster/test/internals.js';
import { nodeFiles } from '@commitlog/runtime/node';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/node/test-cluster.js';

const patience = { timeout: 30_000, interval: 50 };
const withSpace = ['n1', 'n3', 'n4'];
let cluster: TestCluster;
let channel: ApiChannel;
let isFull = false;

const n1 = () => cluster.agents.get('n1')!;

async function setFull(value: boolean): Promise<void> {
  isFull = value;
  await vi.waitUntil(() => isDiskFull(n1().node.gossip.member('n2')) === value, patience);
}

async function create(name: string, replicas: 1 | 3): Promise<void> {
  const { catalog } = n1().node.logs;
  await catalog.activate((await catalog.create(name, { replicas })).id, 'n1');
}

async function append(log: string, bytes = 1): Promise<void> {
  const record = { value: Buffer.alloc(bytes), offset: 0n, term: 0n, type: 0 };
  await channel.client(logV1.LogDefinition).produce({ log, record });
}

async function votersOf(name: string): Promise<readonly string[]> {
  const { replicas } = (await n1().node.logs.catalog.find(name, { isCurrent: true }))!;
  return replicas.flatMap(({ node, state, isJoining }) => (state === 'wanted' && !isJoining ? [node] : [])).sort();
}

beforeAll(async () => {
  const open = nodeFiles.open.bind(nodeFiles);
  const hasSpace = (path: string): boolean => !(isFull && path.includes('/n2/'));
  const noSpace = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  vi.spyOn(nodeFiles, 'freeBytes').mockImplementation(async (path) => (hasSpace(path) ? 2 ** 32 : 0));
  vi.spyOn(nodeFiles, 'open').mockImplementation(async (path, ...rest) => {
    const file = await open(path, ...rest);
    const write = file.write.bind(file);
    file.write = (...args) => {
      if (!hasSpace(path)) throw noSpace;
      write(...args);
    };
    return file;
  });
  cluster = await createTestCluster({ nodes: 4, settings: { 'small-log.max-bytes': '4 KiB' } });
  const credentials = ChannelCredentials.createInsecure();
  channel = new ApiChannel({ target: n1().address, deadlineMs: patience.timeout }, { credentials });
  await create('growing', 3);
  await append('growing');
  await setFull(true);
});

afterAll(async () => {
  isFull = false;
  channel.close();
  await cluster.stop();
  vi.restoreAllMocks();
});

it('accepts appends to new logs with one replica while one disk is full', async () => {
  for (let at = 0; at < 12; at += 1) {
    await create(`single-${at}`, 1);
    await append(`single-${at}`);
  }
});

it('puts a new small log into a shared group whose nodes have space', async () => {
  await create('small', 3);
  expect(await votersOf('small')).toEqual(withSpace);
});

it('serves new records to HTTP clients of the node with the full disk', async () => {
  const { streams } = cluster.agents.get('n2')!.node;
  const visitor = { subject: 'ann', may: () => true, mayUse: () => true, done() {} };
  const caller = { subject: 'ann', signal: new AbortController().signal, visitor };
  const live = streams.follow('growing', { from: 1, bytesMax: 100 }, caller)[Symbol.asyncIterator]();
  const next = live.next();
  await append('growing');
  expect((await next).value).toMatchObject({ next: 2 });
  await live.return?.();
  expect(await streams.read('growing', { from: 0, bytesMax: 100 }, caller)).toMatchObject({ next: 2, isAtEnd: true });
});

it('gives three copies to a log that leaves a shared group with a full disk', async () => {
  expect(await votersOf('growing')).toContain('n2');
  await append('growing', 5000);
  await expect.poll(() => votersOf('growing'), patience).toEqual(withSpace);
});

it('uses a node again when it has space', async () => {
  await setFull(false);
  await create('later', 3);
  expect(await votersOf('later')).toContain('n2');
});
