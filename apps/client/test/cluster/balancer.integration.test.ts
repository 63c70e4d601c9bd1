import { ChannelCredentials, connectivityState, experimental, Metadata } from '@commitlog/api';
import { freePorts, nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type CallRole, ClusterPicker, roleKey, serverKey } from '../../src/cluster/balancer.js';
import { ClientScope } from '../../src/connection/scopes.js';
import { FakeServer } from '../fake-server.js';

const { READY, CONNECTING, TRANSIENT_FAILURE } = connectivityState;
const { COMPLETE, QUEUE, TRANSIENT_FAILURE: FAILED } = experimental.PickResultType;
const complete = {
  pickResultType: COMPLETE,
  subchannel: null,
  status: null,
  onCallStarted: null,
  onCallEnded: null,
} as const;

/** Picks several times, and returns the selected servers or the errors. */
function picked(
  states: Record<string, connectivityState>,
  role: CallRole,
  times = 1,
  leader = 'a',
  coordinator?: string,
) {
  const found: (string | experimental.PickResultType)[] = [];
  let last = '';
  const children = Object.entries(states).map(([address, state]) => {
    const pick = () => {
      last = address;
      return complete;
    };
    return [address, { getConnectivityState: () => state, getPicker: () => ({ pick }) }] as const;
  });
  const balancing = { coordinator: () => coordinator };
  const picker = new ClusterPicker(new Map(children), balancing, new Map(), 'refused');
  for (let at = 0; at < times; at += 1) {
    const extraPickInfo = { [roleKey]: role, ...(role === 'leader' && { [serverKey]: leader }) };
    const { pickResultType } = picker.pick({ metadata: new Metadata(), extraPickInfo });
    found.push(pickResultType === COMPLETE ? last : pickResultType);
  }
  return found;
}

const all = { a: READY, b: READY, c: READY };

test('sends appends to the leader that they name, and other calls to all', () => {
  expect(picked(all, 'leader', 2)).toEqual(['a', 'a']);
  expect(picked(all, 'any', 4)).toEqual(['a', 'b', 'c', 'a']);
});

test('sends calls of members to the coordinator, and to all servers if it cannot be reached', () => {
  expect(picked(all, 'coordinator', 3, 'a', 'b')).toEqual(['b', 'b', 'b']);
  expect(picked({ ...all, b: CONNECTING }, 'coordinator', 2, 'a', 'b')).toEqual(['a', 'c']);
  expect(picked(all, 'coordinator', 3)).toEqual(['a', 'b', 'c']);
});

test('waits for a connection that is being made, and fails if none is possible', () => {
  expect(picked({ a: CONNECTING, b: READY }, 'leader')).toEqual([QUEUE]);
  expect(picked({ a: TRANSIENT_FAILURE, b: READY }, 'leader')).toEqual([FAILED]);
  expect(picked(all, 'leader', 1, 'gone')).toEqual([FAILED]);
  expect(picked({ a: CONNECTING, b: TRANSIENT_FAILURE }, 'any')).toEqual([QUEUE]);
  expect(picked({ a: TRANSIENT_FAILURE, b: TRANSIENT_FAILURE }, 'any')).toEqual([FAILED]);
});

/** A client whose attempt to connect to its only server has failed. */
async function inBackoff() {
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  // The backoff never ends, because its timer does not run.
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const scope = new ClientScope(
    { servers: [address], deadlineMs: 10_000, pendingBytesMax: 1 << 21 },
    {
      ...{ credentials: ChannelCredentials.createInsecure(), clock: nodeClock, backgroundClock: nodeClock },
      ...{ random: nodeRandom, host: 'test', defer: queueMicrotask },
    },
  );
  await expect(scope.logs.describeLog({ log: 'first' })).rejects.toThrow('cannot reach any server');
  return { scope, port, address };
}

test.each(['other', 'default'])('connects to a new leader of the %s log without a backoff', async (log) => {
  const { scope, port, address } = await inBackoff();
  const server = await FakeServer.start(async () => {}, port);
  onTestFinished(async () => {
    vi.useRealTimers();
    await scope.close();
    await server.stop();
  });
  const connected = new Promise((resolve) => scope.connections.cluster.onConnected(resolve));
  scope.of(log).directory.hinted({ id: 'n1', address });
  expect(await connected).toEqual(new Set([address]));
});

test.each(['one tick', 'many ticks'])('new leaders of many logs in %s do not lengthen the backoff', async (when) => {
  const { scope, address } = await inBackoff();
  onTestFinished(async () => {
    vi.useRealTimers();
    await scope.close();
  });
  const directories = Array.from({ length: 40 }, (_, at) => scope.of(`log-${at}`).directory);
  const tick = () => new Promise((resolve) => process.nextTick(resolve));
  // With a spy, `restoreAllMocks` in a later file would bring the fake timers back.
  const fake = setTimeout;
  const timers = vi.fn<(work: () => void, delayMs?: number) => unknown>(fake);
  Object.assign(globalThis, { setTimeout: timers });
  for (const directory of directories) {
    directory.hinted({ id: 'n1', address });
    if (when === 'many ticks') await tick();
  }
  await tick();
  Object.assign(globalThis, { setTimeout: fake });
  expect(timers).toHaveBeenCalled();
  expect(Math.max(...timers.mock.calls.map(([, delayMs = 0]) => delayMs))).toBeLessThan(60_000);
});
