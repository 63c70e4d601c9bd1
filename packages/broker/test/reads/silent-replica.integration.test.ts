import {
  ApiServer,
  type CallContext,
  ChannelCredentials,
  logV1,
  type Outgoing,
  ServerCredentials,
} from '@commitlog/api';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { Forwarding } from '@commitlog/cluster';
import { nodeClock as clock } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { brokerWith, caller, livenessWith, readAll } from '../test-broker.js';

const nodes = ['n2', 'n3', 'n4'];

/** A read that another node has got. */
interface Received {
  readonly node: string;
  readonly signal: AbortSignal;
  readonly send: (nextOffset: bigint) => Promise<void>;
  readonly end: () => void;
}

/** Starts a following read on n1, which has no replica. The test answers for the other nodes. */
async function startRead() {
  const catalog = new MemoryCatalog(nodes);
  await catalog.activate((await catalog.create('orders', {})).id);
  const received: Received[] = [];
  const addresses = new Map<string, string>();
  for (const node of nodes) {
    const server = new ApiServer(
      { address: '127.0.0.1:0' },
      { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: console.error },
    );
    const read = (_: unknown, { signal }: CallContext, responses: Outgoing<logV1.ReadResponse>) =>
      new Promise<void>((end) => {
        const send = (nextOffset: bigint) => responses.write(logV1.ReadResponse.fromPartial({ nextOffset }));
        received.push({ node, signal, send, end });
      });
    const unused = Object.keys(logV1.LogDefinition.methods).map((name) => [name, () => expect.unreachable()]);
    server.serve(logV1.LogDefinition, { ...Object.fromEntries(unused), read });
    await server.start();
    onTestFinished(() => server.stop(0));
    addresses.set(node, `127.0.0.1:${server.port}`);
  }
  const addressOf = (node: string) => addresses.get(node);
  const forwarding = new Forwarding({ addressOf, credentials: ChannelCredentials.createInsecure(), clock });
  onTestFinished(() => forwarding.close());
  const silent = new Set<string>();
  const broker = brokerWith({
    forwarding,
    clock,
    logs: { catalog, replicas: { replicaOf: async () => undefined } },
    liveness: livenessWith((node) => silent.has(node)),
  });
  const client = new AbortController();
  const session = broker.session({ ...caller, signal: client.signal });
  /** The offsets of the responses, and then how the read has ended. */
  const seen: (bigint | string)[] = [];
  const slices = session.read({ log: 'orders' }, { from: 'start', follow: true });
  void readAll(slices, ({ nextOffset }) => seen.push(BigInt(nextOffset))).then(
    () => seen.push('ok'),
    ({ code }) => seen.push(code),
  );
  await expect.poll(() => received).toHaveLength(1);
  return { received, first: received[0]!, silent, seen, client };
}

it('a read goes to another replica if a node is silent before its first response', async () => {
  const { received, first, silent, seen } = await startRead();
  silent.add(first.node);
  await expect.poll(() => [received.length, first.signal.aborted]).toEqual([2, true]);
  await received[1]!.send(1n);
  received[1]!.end();
  await expect.poll(() => seen).toEqual([1n, 'ok']);
});

it('a read that has begun fails when its node is silent, and is not repeated', async () => {
  const { received, first, silent, seen } = await startRead();
  await first.send(1n);
  await expect.poll(() => seen).toEqual([1n]);
  silent.add(first.node);
  await expect.poll(() => [seen, first.signal.aborted]).toEqual([[1n, 'UNAVAILABLE'], true]);
  expect(received).toHaveLength(1);
});

it('a read waits for a silent node as long as no other replica responds', async () => {
  const { first, silent, seen } = await startRead();
  for (const node of nodes) silent.add(node);
  const isSilent = vi.spyOn(silent, 'has');
  const checks = () => isSilent.mock.calls.filter(([node]) => node === first.node).length;
  await expect.poll(() => checks()).toBeGreaterThanOrEqual(3);
  await first.send(1n);
  first.end();
  await expect.poll(() => seen).toEqual([1n, 'ok']);
});

it('a read that was passed on ends when its client cancels it', async () => {
  const { received, first, seen, client } = await startRead();
  client.abort();
  await expect.poll(() => [seen, first.signal.aborted]).toEqual([['CANCELLED'], true]);
  expect(received).toHaveLength(1);
});
