import { setImmediate } from 'node:timers/promises';
import { ChannelCredentials } from '@commitlog/api';
import { nodeRandom } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, onTestFinished, test, vi } from 'vitest';
import { LogLocator } from '../../src/cluster/log-locator.js';
import { ClientScope } from '../../src/connection/scopes.js';
import { FakeServer } from '../fake-server.js';

test('stops searching for the leader of a closed log while the client stays open', async () => {
  const server = await FakeServer.start(async () => {});
  const { address } = server;
  const leaderless = { term: 2, servers: [{ id: 'n1', address, isLeader: false }] };
  const locate = vi.spyOn(LogLocator.prototype, 'locate').mockResolvedValue(leaderless);
  const clock = new SimulatedClock();
  const scope = new ClientScope(
    { servers: [address], deadlineMs: 10_000, pendingBytesMax: 1 << 21 },
    {
      ...{ credentials: ChannelCredentials.createInsecure(), clock, backgroundClock: clock },
      ...{ random: nodeRandom, host: 'test', defer: queueMicrotask },
    },
  );
  onTestFinished(async () => {
    locate.mockRestore();
    await scope.close();
    await server.stop();
  });
  const passSecond = async (): Promise<void> => {
    await setImmediate();
    clock.advance(1000);
    await setImmediate();
  };
  // Clients of other test files share this process, and the class.
  const searches = () => locate.mock.calls.filter(([wanted]) => wanted().log === 'other');
  const other = scope.of('other');
  void other.directory.seekLeader();
  await passSecond();
  expect(searches()).toHaveLength(2);
  await other.close();
  await passSecond();
  expect(searches()).toHaveLength(2);
});

test('forgets the senders of a closed handle of `default`, whose directory stays', async () => {
  const server = await FakeServer.start(async () => {});
  const clock = new SimulatedClock();
  const scope = new ClientScope(
    { servers: [server.address], deadlineMs: 10_000, pendingBytesMax: 1 << 21 },
    {
      ...{ credentials: ChannelCredentials.createInsecure(), clock, backgroundClock: clock },
      ...{ random: nodeRandom, host: 'test', defer: queueMicrotask },
    },
  );
  onTestFinished(() => scope.close().then(() => server.stop()));
  const other = scope.of('default');
  const leaderReady = vi.spyOn(other.appends, 'leaderReady');
  await other.close();
  scope.connections.cluster.leaderConnected();
  expect(leaderReady).not.toHaveBeenCalled();
});
