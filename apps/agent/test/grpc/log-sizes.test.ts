import { ApiError } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/broker';
import { expect, it } from 'vitest';
import { LogSizes, type LogSizesComponents } from '../../src/grpc/log-sizes.js';

/** The sizes of a node's replicas by log id, or how the node fails. */
type Node = Readonly<Record<string, number>> | 'silent' | 'UNAVAILABLE' | 'UNIMPLEMENTED';

function sizesOn(
  own: Readonly<Record<string, number>>,
  peers: Readonly<Record<string, Node>> = {},
  asked: string[] = [],
): LogSizes {
  const answer = async (node: string, logIds: string[]): Promise<object> => {
    asked.push(`${node}: ${logIds.join()}`);
    const peer = peers[node]!;
    if (peer === 'silent') return await new Promise(() => {});
    if (typeof peer === 'string') throw new ApiError(peer, 'no answer');
    return { sizes: sizesOn(peer).own(logIds) };
  };
  const openReplicaOf = ({ id }: { id: string }): object | undefined =>
    id in own ? { member: { appliedIndex: own[id] }, describe: () => ({ bytes: own[id] }) } : undefined;
  const open = (node: string): object => ({
    channel: { client: () => ({ getLogSizes: ({ logIds }: { logIds: string[] }) => answer(node, logIds) }) },
    release() {},
  });
  const components = { replicas: { openReplicaOf }, peers: () => Object.keys(peers), forwarding: { open } };
  return new LogSizes(components as unknown as LogSizesComponents);
}

async function found(sizes: LogSizes, ...ids: string[]): Promise<Record<string, number>> {
  const logs = ids.map((id) => ({ id, state: id === 'new' ? 'created' : 'active' }) as CatalogLog);
  return Object.fromEntries(await sizes.of(logs));
}

it('asks no other node about its own logs, or about those without an append', async () => {
  const asked: string[] = [];
  expect(await found(sizesOn({ a: 5 }, { n2: {} }, asked), 'a', 'new')).toEqual({ a: 5, new: 0 });
  expect(asked).toEqual([]);
});

it('asks each node once for the others, and does not wait for one that it does not need', async () => {
  const asked: string[] = [];
  // The replica of `c` has applied nothing since its start.
  const sizes = sizesOn({ a: 5, c: 0 }, { n2: 'silent', n3: { b: 6 }, n4: { c: 7 } }, asked);
  expect(await found(sizes, 'a', 'b', 'c')).toEqual({ a: 5, b: 6, c: 7 });
  expect(asked).toEqual(['n2: b,c', 'n3: b,c', 'n4: b,c']);
});

it('leaves out logs whose nodes are down', async () => {
  const sizes = sizesOn({}, { n2: 'UNAVAILABLE', n3: 'UNAVAILABLE', n4: { b: 6 } });
  expect(await found(sizes, 'a', 'b')).toEqual({ b: 6 });
});
