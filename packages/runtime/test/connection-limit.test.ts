import { EventEmitter } from 'node:events';
import { expect, it, vi } from 'vitest';
import { ConnectionLimit, type ConnectionLimitSettings } from '../src/index.js';

function limited(settings: ConnectionLimitSettings) {
  const limit = new ConnectionLimit(settings);
  const onLimit = vi.fn<() => void>();
  let port = 0;
  /** @returns the socket, if it is admitted */
  const open = (remoteAddress: string | undefined, remotePort = ++port) => {
    const socket = Object.assign(new EventEmitter(), { remoteAddress, remotePort, destroy: vi.fn<() => void>() });
    return limit.admit(socket, onLimit) ? socket : undefined;
  };
  return { limit, onLimit, open };
}

it('lets one address use all connections, and gives its newest to another address', () => {
  const { limit, onLimit, open } = limited({ connectionsMax: 3 });
  const held = [open('a')!, open('a')!, open('a')!];
  expect(open('a')).toBeUndefined();
  expect(open('b')).toBeDefined();
  expect(held.map(({ destroy }) => destroy.mock.calls.length)).toEqual([0, 0, 1]);
  expect(onLimit.mock.calls).toEqual([
    [3, limit],
    [3, limit],
  ]);
  held[2]!.emit('close');
  expect(limit.size).toBe(3);
});

it('closes no connection of an address that has its fair share', () => {
  const { open } = limited({ connectionsMax: 3 });
  for (const address of ['b', 'a', 'a']) open(address);
  expect(open('b')).toBeUndefined();
  expect(open('c')).toBeDefined();
  expect(open('d')).toBeUndefined();
});

it('closes the oldest connection for any new one, if old ones are stale', () => {
  const { open } = limited({ connectionsMax: 3, isOldestStale: true });
  const held = [open('b')!, open('a')!, open('a')!];
  expect(open('a')).toBeDefined();
  expect(held.map(({ destroy }) => destroy.mock.calls.length)).toEqual([0, 1, 0]);
});

it('refuses an address at its own limit, until one of its connections closes', () => {
  const { limit, onLimit, open } = limited({ connectionsMax: 10, perAddressMax: 1 });
  const first = open('a')!;
  expect(open('a')).toBeUndefined();
  expect(onLimit.mock.calls).toEqual([[1, limit]]);
  expect(open('b')).toBeDefined();
  first.emit('close');
  expect(open('a')).toBeDefined();
});

it('counts a reused port once, and no connection that is already reset', () => {
  const { limit, open } = limited({ connectionsMax: 10 });
  const former = open('a', 7)!;
  open('a', 7);
  former.emit('close');
  expect([open(undefined), limit.size]).toEqual([undefined, 1]);
});

it('names the largest holders', () => {
  const { limit, open } = limited({ connectionsMax: 10 });
  for (const address of 'abbccc') open(address);
  expect(limit.largestHolders(2)).toEqual([
    { address: 'c', connections: 3 },
    { address: 'b', connections: 2 },
  ]);
});

it('names an IPv4 client of a dual-stack listener by its IPv4 address', () => {
  const { limit, open } = limited({ connectionsMax: 10 });
  for (const address of ['::ffff:10.0.0.5', '::ffff:10.0.0.5', 'fd00::ffff:5']) open(address);
  expect(limit.largestHolders(2).map(({ address }) => address)).toEqual(['10.0.0.5', 'fd00::ffff:5']);
});
