import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { ApiChannel, ChannelCredentials, logV1 } from '@commitlog/api/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Directory } from '../../src/cluster/directory.js';
import { serveDirectory } from '../../src/cluster/resolver.js';
import { FakeServer } from '../fake-server.js';

test('failed attempts to connect cause no calls while there is no connection', async () => {
  let attempts = 0;
  const server = createServer((socket) => {
    attempts += 1;
    socket.destroy();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const ask = vi.fn<() => Promise<never>>(() => Promise.reject(new Error('no connection')));
  const directory = new Directory([`127.0.0.1:${(server.address() as AddressInfo).port}`], {
    ask,
    pause: async () => {},
  });
  const { target, forget } = serveDirectory(directory);
  const channel = new ApiChannel({ target }, { credentials: ChannelCredentials.createInsecure() });
  onTestFinished(() => {
    channel.close();
    forget();
    server.close();
  });
  await expect(channel.client(logV1.LogDefinition).getServers({})).rejects.toThrow('cannot reach any server');
  await expect.poll(() => attempts).toBeGreaterThan(2);
  expect(ask).not.toHaveBeenCalled();
});

test.each([
  ['leader', [undefined, 2]],
  ['follower', [undefined]],
] as const)('expects an election only after losing the leader: the %s stops', async (lost, minLeaderTerms) => {
  const fakes = { leader: await FakeServer.start(async () => {}), follower: await FakeServer.start(async () => {}) };
  const servers = Object.entries(fakes).map(([id, { address }]) => ({ id, address, isLeader: id === 'leader' }));
  const asked = new Set<number | undefined>();
  const directory = new Directory([], {
    ask: async (minLeaderTerm) => {
      asked.add(minLeaderTerm);
      return { term: 1, servers };
    },
    pause: async () => {},
  });
  directory.update({ term: 1, servers });
  const { target, forget } = serveDirectory(directory);
  const channel = new ApiChannel({ target }, { credentials: ChannelCredentials.createInsecure() });
  onTestFinished(async () => {
    channel.close();
    forget();
    await Promise.all([fakes.leader.stop(), fakes.follower.stop()]);
  });
  await channel.client(logV1.LogDefinition).getServers({});
  await expect.poll(() => directory.connected.size).toBe(2);
  asked.clear();

  await fakes[lost].stop();

  await expect.poll(() => directory.connected.size === 1 && asked.has(undefined)).toBe(true);
  expect(asked).toEqual(new Set(minLeaderTerms));
});

test('connects at once to a leader that has restarted and was elected again', async () => {
  const gone = await FakeServer.start(async () => {});
  const { address, port } = gone;
  await gone.stop();
  const servers = [{ id: 'n1', address, isLeader: true }];
  const directory = new Directory([], { ask: async () => ({ term: 1, servers }), pause: async () => {} });
  const { target, followLeader, forget } = serveDirectory(directory);
  followLeader(directory);
  directory.update({ term: 1, servers });
  const options = { 'grpc.initial_reconnect_backoff_ms': 3_600_000, 'grpc.max_reconnect_backoff_ms': 3_600_000 };
  const channel = new ApiChannel({ target, options }, { credentials: ChannelCredentials.createInsecure() });
  onTestFinished(() => {
    channel.close();
    forget();
  });
  await expect(channel.client(logV1.LogDefinition).getServers({})).rejects.toThrow('cannot reach any server');
  const restarted = await FakeServer.start(async () => {}, port);
  onTestFinished(() => restarted.stop());

  directory.update({ term: 2, servers });

  await expect.poll(() => directory.connected.has(address)).toBe(true);
});
