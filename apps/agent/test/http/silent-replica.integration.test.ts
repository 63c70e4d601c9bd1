import { getEventListeners } from 'node:events';
import {
  ApiError,
  ApiServer,
  type CallContext,
  ChannelCredentials,
  logV1,
  type Outgoing,
  ServerCredentials,
} from '@commitlog/api';
import { brokerWith, caller, livenessWith } from '@commitlog/broker/test/test-broker.js';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { Forwarding } from '@commitlog/cluster';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, onTestFinished, vi } from 'vitest';
import { followPages, readPage, type Values } from '../../src/http/stream-pages.js';

const nodes = ['n2', 'n3', 'n4'];
const request = { from: 5, bytesMax: 1000 };

/** A read that another node has got. */
interface Received {
  readonly node: string;
  readonly from: logV1.ReadRequest['from'];
  readonly signal: AbortSignal;
  /** Sends one batch, which ends the log. Without values, the response only confirms the end. */
  readonly send: (offset: number, ...values: string[]) => Promise<void>;
  readonly fail: (error: ApiError) => void;
}

function responseOf(offset: number, values: readonly string[]): logV1.ReadResponse {
  const end = BigInt(offset + values.length);
  const response = logV1.ReadResponse.fromPartial({ nextOffset: end, endOffset: end });
  if (values.length === 0) return response;
  const batches = encodeBatch(values.map((value) => ({ value: Buffer.from(value) })));
  stampBatch(batches, { index: offset, term: 1, baseOffset: offset, appendTime: 0 });
  return { ...response, batches };
}

/** Starts a server on which the test answers the reads. Returns its address. */
async function startReplica(node: string, received: Received[]): Promise<string> {
  const server = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: console.error },
  );
  const read = ({ from }: logV1.ReadRequest, { signal }: CallContext, responses: Outgoing<logV1.ReadResponse>) =>
    new Promise<void>((_, fail) => {
      const send = (offset: number, ...values: string[]) => responses.write(responseOf(offset, values));
      received.push({ node, from, signal, send, fail });
    });
  const unused = Object.keys(logV1.LogDefinition.methods).map((name) => [name, () => expect.unreachable()]);
  server.serve(logV1.LogDefinition, { ...Object.fromEntries(unused), read });
  await server.start();
  onTestFinished(() => server.stop(0));
  return `127.0.0.1:${server.port}`;
}

/** Starts a read on n1, which has no replica by default. */
async function startRead(kind: 'read' | 'follow', replicaOf?: (clock: SimulatedClock) => object) {
  const catalog = new MemoryCatalog(nodes);
  const entry = await catalog.activate((await catalog.create('orders', {})).id);
  const received: Received[] = [];
  const addresses = new Map<string, string>();
  for (const node of nodes) addresses.set(node, await startReplica(node, received));
  const addressOf = (node: string) => addresses.get(node);
  const forwarding = new Forwarding({ addressOf, credentials: ChannelCredentials.createInsecure(), clock: nodeClock });
  onTestFinished(() => forwarding.close());
  const clock = new SimulatedClock();
  const silent = new Set<string>();
  const isSilent = vi.fn<(node: string) => boolean>((node) => silent.has(node));
  const logs = { catalog, replicas: { replicaOf: async () => replicaOf?.(clock) } };
  const client = new AbortController();
  const liveness = livenessWith(isSilent);
  const session = brokerWith({ forwarding, clock, logs, liveness }).session({ ...caller, signal: client.signal });
  /** The values and next offset of each slice, and then how the read has ended. */
  const seen: string[] = [];
  const add = ({ values, next }: Values) => seen.push(`${values.join('')} ${next}`);
  const run = async (): Promise<void> => {
    if (kind === 'read') add(await readPage(session, entry, request, { linearizable: true }));
    else for await (const slice of followPages(session, entry, request)) add(slice);
  };
  void run().then(
    () => seen.push('ok'),
    ({ code }) => seen.push(code),
  );
  /** Waits for the read with this position among all that the replicas have got. */
  const nth = async (at: number): Promise<Received> => {
    await expect.poll(() => received).toHaveLength(at + 1);
    return received[at]!;
  };
  /** Makes only these nodes silent, and lets n1 check its pending answers. */
  const silence = (...names: string[]): void => {
    silent.clear();
    for (const name of names) silent.add(name);
    clock.advance(1000);
  };
  return { first: await nth(0), nth, received, silence, isSilent, seen, client };
}

it('a catch-up read goes to another replica when its node is silent', async () => {
  const { first, nth, silence, seen } = await startRead('read');
  await first.send(5);
  silence(first.node);
  const second = await nth(1);
  expect(second.node).not.toBe(first.node);
  expect(second.from).toEqual({ $case: 'offset', value: 5n });
  await second.send(5, 'a', 'b');
  await expect.poll(() => [seen, first.signal.aborted]).toEqual([['ab 7', 'ok'], true]);
});

it('a live read continues on another replica after its last record, each time', async () => {
  const { first, nth, silence, seen } = await startRead('follow');
  const expected: string[] = [];
  let current = first;
  // More changes than there are replicas: a node that has recovered is used again.
  for (const [at, value] of ['a', 'b', 'c', 'd'].entries()) {
    await current.send(5 + at, value);
    expected.push(`${value} ${6 + at}`);
    await expect.poll(() => seen).toEqual(expected);
    silence(current.node);
    const next = await nth(at + 1);
    expect(next.node).not.toBe(current.node);
    expect(next.from).toEqual({ $case: 'offset', value: BigInt(6 + at) });
    await expect.poll(() => current.signal.aborted).toBe(true);
    current = next;
  }
  expect(seen).toEqual(expected);
});

it('a read waits for a silent node as long as no other replica responds', async () => {
  const { first, received, silence, seen } = await startRead('read');
  silence(...nodes);
  await first.send(5, 'a');
  await expect.poll(() => seen).toEqual(['a 6', 'ok']);
  expect(received).toHaveLength(1);
});

it.each(['STOPPING', 'UNAVAILABLE'] as const)('a read goes to another replica after %s', async (code) => {
  const { first, nth, seen } = await startRead('read');
  first.fail(new ApiError(code, 'the node restarts'));
  await (await nth(1)).send(5, 'a');
  await expect.poll(() => seen).toEqual(['a 6', 'ok']);
});

it('a read asks each replica once, and then fails', async () => {
  const { nth, received, seen } = await startRead('read');
  for (const at of nodes.keys()) (await nth(at)).fail(new ApiError('STOPPING', 'the node restarts'));
  await expect.poll(() => seen).toEqual(['STOPPING']);
  expect(received.map(({ node }) => node).sort()).toEqual(nodes);
});

it('a read fails with the error of a replica that answers', async () => {
  const { first, seen } = await startRead('follow');
  first.fail(new ApiError('LOG_NOT_FOUND', 'the log was deleted'));
  await expect.poll(() => seen).toEqual(['LOG_NOT_FOUND']);
});

it('a live read ends when its client cancels it', async () => {
  const { first, received, seen, client } = await startRead('follow');
  client.abort();
  await expect.poll(() => [seen, first.signal.aborted]).toEqual([['CANCELLED'], true]);
  expect(received).toHaveLength(1);
});

it('a read that has ended leaves no listener and no periodic check', async () => {
  const { first, nth, silence, isSilent, seen, client } = await startRead('read');
  silence(first.node);
  await (await nth(1)).send(5, 'a');
  await expect.poll(() => seen).toEqual(['a 6', 'ok']);
  isSilent.mockClear();
  silence();
  expect(isSilent).not.toHaveBeenCalled();
  expect(getEventListeners(client.signal, 'abort')).toEqual([]);
});

it('a live read continues on another node when the replica on this one stalls', async () => {
  const member = { leader: null, appliedIndex: 1, status: { leader: null } };
  const { first, seen } = await startRead('follow', (clock) => ({
    ...{ member, readMember: member, endOffset: 6, blockerOf: () => undefined },
    async *read({ signal }: { readonly signal: AbortSignal }) {
      yield { bytes: responseOf(5, ['a']).batches, nextOffset: 6 };
      clock.advance(3000);
      await untilAborted(new Promise(() => {}), signal);
    },
  }));
  expect(first.from).toEqual({ $case: 'offset', value: 6n });
  await first.send(6, 'b');
  await expect.poll(() => seen).toEqual(['a 6', 'b 7']);
});
