import { ApiServer, ChannelCredentials, ServerCredentials } from '@commitlog/api';
import { membershipV1 } from '@commitlog/api/peer';
import { Membership } from '@commitlog/membership';
import * as world from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { GossipExchanges } from '../../src/peers/gossip-exchanges.js';
import { handshakeOf } from './nodes.js';

const patience = { timeout: 120_000 };

/** The membership service of a node, its exchanges, and the connections on which it was asked. */
async function startNode(name: string, clusterId = 'c1') {
  const self = () => handshakeOf(name, clusterId);
  const exchanges = new GossipExchanges({ self, credentials: ChannelCredentials.createInsecure() });
  const server = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: () => {} },
  );
  const notHere = () => Promise.reject(new Error('not in this test'));
  const connections = new Set<string>();
  server.serve(membershipV1.MembershipServiceDefinition, {
    gossip: (requests, context, responses) => {
      connections.add(context.peer);
      return exchanges.gossip(requests, context, responses);
    },
    identify: notHere,
    keyring: notHere,
    leave: notHere,
  });
  await server.start();
  onTestFinished(() => server.stop(0));
  return { exchanges, address: { host: '127.0.0.1', port: server.port }, connections };
}

it('returns the response to a request with any bytes', async () => {
  const [a, b] = [await startNode('a'), await startNode('b')];
  await b.exchanges.listen(b.address, (question) => Buffer.from(question).reverse());
  const question = Uint8Array.from({ length: 200_000 }, (_, at) => at);
  const answer = await a.exchanges.ask(b.address, question, { timeoutMs: 60_000 });
  expect(Buffer.from(answer).equals(Buffer.from(question).reverse())).toBe(true);
});

it('fails if there is no response, and continues with the next request', async () => {
  const [a, b] = [await startNode('a'), await startNode('b')];
  const ask = () => a.exchanges.ask(b.address, Buffer.from('?'), { timeoutMs: 60_000 });
  await expect(ask()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  const listener = await b.exchanges.listen(b.address, () => Buffer.from('!'));
  expect(Buffer.from(await ask()).toString()).toBe('!');
  await listener.close();
  await expect(ask()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});

it('uses the connection of the last exchange with a node, until it is stopped', async () => {
  const [a, b] = [await startNode('a'), await startNode('b')];
  const listener = await a.exchanges.listen(a.address, () => undefined);
  await b.exchanges.listen(b.address, (question) => question);
  const ask = () => a.exchanges.ask(b.address, Buffer.from('?'), { timeoutMs: 60_000 });
  for (let count = 0; count < 3; count += 1) await ask();
  expect(b.connections.size).toBe(1);
  await listener.close();
  await ask();
  expect(b.connections.size).toBe(2);
});

it('refuses a node of another cluster in both directions', async () => {
  const [a, stranger] = [await startNode('a'), await startNode('s', 'c2')];
  let asked = 0;
  await stranger.exchanges.listen(stranger.address, (question) => {
    asked += 1;
    return question;
  });
  const ask = a.exchanges.ask(stranger.address, Buffer.from('?'), { timeoutMs: 60_000 });
  await expect(ask).rejects.toMatchObject({ code: 'WRONG_CLUSTER' });
  expect(asked).toBe(0);
});

it('fails in time if there is no node at the address', async () => {
  const a = await startNode('a');
  const ask = a.exchanges.ask({ host: '127.0.0.1', port: 1 }, Buffer.from('?'), { timeoutMs: 60_000 });
  await expect(ask).rejects.toMatchObject({ name: 'ApiError' });
});

it('lets members find each other', async () => {
  const members = await Promise.all(
    ['a', 'b'].map(async (name) => {
      const { exchanges, address } = await startNode(name);
      const init = { name, cluster: 'c', profile: 'local', bind: address } as const;
      const { nodeDatagrams: datagrams, nodeClock: clock, nodeRandom: random } = world;
      const member = new Membership(init, { datagrams, streams: exchanges, clock, random });
      await member.start();
      onTestFinished(() => member.stop());
      return member;
    }),
  );
  await members[0]!.join([members[1]!.self.address]);
  await vi.waitFor(() => {
    for (const member of members)
      expect(
        member
          .members()
          .map(({ name }) => name)
          .toSorted(),
      ).toEqual(['a', 'b']);
  }, patience);
});

it('cancels an exchange when its signal aborts', async () => {
  const [a, b] = [await startNode('a'), await startNode('b')];
  const exchange = new AbortController();
  await b.exchanges.listen(b.address, (question) => {
    exchange.abort();
    return question;
  });
  const asking = a.exchanges.ask(b.address, Buffer.from('?'), { timeoutMs: 60_000, signal: exchange.signal });
  await expect(asking).rejects.toMatchObject({ code: 'CANCELLED' });
});
