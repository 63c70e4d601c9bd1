import { type ApiServer, ChannelCredentials, logV1, manyLogsV1, notLeader, toStatus } from '@commitlog/api';
import type { Clock } from '@commitlog/runtime';
import { nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { until } from '@commitlog/simulation/test/until.js';
import { expect, onTestFinished, test } from 'vitest';
import { ClientScope } from '../../src/connection/scopes.js';
import { newServer, serveOnly } from '../fake-server.js';

/** Two servers, one of which leads all logs. The other one names it when it refuses an append. */
async function startServers() {
  const state = { leader: 'n1', term: 1n };
  const nodes = new Map<string, ApiServer>();
  const addressOf = (id: string): string => `127.0.0.1:${nodes.get(id)!.port}`;
  const addresses: string[] = [];
  const servers = () =>
    [...nodes.keys()].map((id, at) => ({ id, rpcAddr: addresses[at]!, isLeader: id === state.leader }));
  const producer = logV1.OpenProducerResponse.fromPartial({ producerId: 1n, epoch: 1, inFlightMax: 5 });
  for (const id of ['n1', 'n2']) {
    const server = newServer();
    const append = (): logV1.AppendResponse['result'] =>
      id === state.leader
        ? { $case: 'appended', value: logV1.Appended.fromPartial({ term: state.term }) }
        : { $case: 'error', value: toStatus(notLeader({ id: state.leader, address: addressOf(state.leader) })) };
    serveOnly(server, logV1.LogDefinition, {
      getServers: () => ({ term: state.term, servers: servers() }),
    });
    serveOnly(server, manyLogsV1.ManyLogsDefinition, {
      locateLogs: ({ logs }) => ({
        ...{ servers: servers(), batchBytesMax: 1 << 20 },
        logs: logs.map(() => ({ serverIds: ['n1', 'n2'], leaderId: state.leader, term: state.term, error: undefined })),
      }),
      appendMany: async (requests, _context, responses) => {
        for await (const { number, action } of requests) {
          const result = action?.$case === 'append' ? append() : ({ $case: 'opened', value: producer } as const);
          await responses.write({ number, result });
        }
      },
    });
    await server.start();
    onTestFinished(() => server.stop(0));
    nodes.set(id, server);
    addresses.push(addressOf(id));
  }
  return { addresses, former: nodes.get('n1')!, handOver: () => Object.assign(state, { leader: 'n2', term: 2n }) };
}

async function given(logs: readonly string[]) {
  const servers = await startServers();
  const timers = { areStopped: false };
  const clock: Clock = {
    monotonicMs: () => nodeClock.monotonicMs(),
    wallMs: () => nodeClock.wallMs(),
    after: (ms, callback) =>
      nodeClock.after(ms, () => {
        if (!timers.areStopped) callback();
      }),
  };
  const client = new ClientScope(
    { servers: servers.addresses, deadlineMs: 120_000, pendingBytesMax: 1 << 21 },
    {
      ...{ credentials: ChannelCredentials.createInsecure(), clock, backgroundClock: clock },
      ...{ random: nodeRandom, host: 'test', defer: queueMicrotask },
    },
  );
  onTestFinished(() => client.close());
  const scopes = logs.map((log) => client.of(log));
  for (const scope of scopes) await scope.connect();
  await until('both servers are connected', () => client.connections.cluster.connected.size === 2);
  return { ...servers, scopes, timers };
}

test('the appends of every log reach the successor of their leader without any timer', async () => {
  const logs = ['first', 'default', ...Array.from({ length: 18 }, (_, at) => `orders/${at}`)];
  const { scopes, timers, handOver } = await given(logs);
  const terms = () =>
    Promise.all(scopes.map(async ({ appends }) => (await appends.append({ value: Buffer.from('tea') })).term));
  expect(await terms()).toEqual(logs.map(() => 1));
  timers.areStopped = true;

  handOver();

  expect(await terms()).toEqual(logs.map(() => 2));
});

test('idle logs learn of the successor when their leader closes its connection', async () => {
  const { scopes, addresses, former, timers, handOver } = await given(['first', 'default', 'other']);
  timers.areStopped = true;

  handOver();
  await former.stop(0);

  await expect.poll(() => scopes.map(({ directory }) => directory.leader)).toEqual(scopes.map(() => addresses[1]));
});
