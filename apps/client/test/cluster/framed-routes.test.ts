import { expect, it } from 'vitest';
import { roleKey, serverKey } from '../../src/cluster/balancer.js';
import { FramedRoutes } from '../../src/cluster/framed-routes.js';

function setUp() {
  const state = { nowMs: 0, cluster: { connected: new Set(['a', 'b']), coordinator: 'b' } };
  const connects = new Set<string>();
  const routes = new FramedRoutes({
    cluster: state.cluster,
    clock: { monotonicMs: () => state.nowMs },
    connectFrames: async (server) => connects.add(server).has(server),
  });
  const call = (metadata?: Record<string, string>, method = '/log.v1.Logs/FindKey') =>
    routes.routeOf(method, metadata)?.framedTo;
  const calls = (length: number) => Array.from({ length }, () => call());
  return { state, connects, call, calls };
}

it('opens no further connection for a client that makes few calls', () => {
  const { state, connects, calls } = setUp();
  for (; state.nowMs < 60_000; state.nowMs += 2000) calls(10);
  expect(connects).toEqual(new Set());
});

it('sends the calls of a busy client to all connected servers in turn, also after a pause', () => {
  const { state, connects, calls } = setUp();
  calls(16);
  state.nowMs += 60_000;
  expect(calls(3)).toEqual(['a', 'b', 'a']);
  expect(connects).toEqual(new Set(['a', 'b']));
});

it('follows the server or the role that a call names', () => {
  const { call, calls } = setUp();
  calls(16);
  const toCoordinator = { [roleKey]: 'coordinator' };
  expect([call(toCoordinator), call(toCoordinator), call({}, '/log.v1.Groups/Sync')]).toEqual(['b', 'b', 'b']);
  expect([call({ [serverKey]: 'a' }), call({ [serverKey]: 'a' })]).toEqual(['a', 'a']);
});

it('leaves a call to the balancer if its server has no connection', () => {
  const { state, call, calls } = setUp();
  calls(16);
  state.cluster.connected.delete('b');
  expect([call({ [serverKey]: 'b' }), call({ [roleKey]: 'coordinator' })]).toEqual([undefined, undefined]);
  state.cluster.connected.clear();
  expect(call()).toBeUndefined();
});
