import { ApiError, type CallContext, type CallSettings, ChannelCredentials } from '@commitlog/api';
import { memberAsker, probeSender, sealSender } from '@commitlog/catalog';
import { remoteInspector } from '@commitlog/catalog/test/internals.js';
import { Forwarding, ofThisNode } from '@commitlog/cluster';
import { claimSender } from '@commitlog/cluster/test/internals.js';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { groupsService } from '../../src/grpc/groups-service.js';
import { LogSizes } from '../../src/grpc/log-sizes.js';
import { quotaHandlers } from '../../src/grpc/quota-handlers.js';

const clock = new SimulatedClock();
const { signal } = new AbortController();
const alice: CallContext = {
  ...ofThisNode,
  principal: { kind: 'client', subject: 'alice' },
  deadlineMs: clock.wallMs() + 700,
  signal,
};

interface Sent {
  readonly method: string;
  /** The value of the header that names a client. */
  readonly client: string | undefined;
  readonly timeoutMs: number | undefined;
  readonly endsWithCaller: boolean;
}

type Ask = (forwarding: Forwarding) => unknown;

/** Runs `ask` against a node that refuses all calls, and returns those that it has sent. */
async function sentBy(ask: Ask): Promise<readonly Sent[]> {
  const sent: Sent[] = [];
  const refuse = (method: string) => (_request: unknown, settings: CallSettings) => {
    const [client] = Object.values(settings.metadata ?? {});
    sent.push({ method, client, timeoutMs: settings.timeoutMs, endsWithCaller: settings.signal === signal });
    return Promise.reject(new ApiError('UNAVAILABLE', 'refused'));
  };
  let address = 'before';
  let isClosed = false;
  const client = () => new Proxy({}, { get: (_, method: string) => refuse(method) });
  const forwarding = new Forwarding({
    addressOf: () => address,
    newChannel: () => ({ client, close: () => (isClosed = true) }) as never,
    credentials: ChannelCredentials.createInsecure(),
    clock,
  });
  await Promise.allSettled([ask(forwarding)]);
  // The connection to a former address closes only if all its calls were released.
  address = 'after';
  forwarding.open('n2', ofThisNode).release();
  expect(isClosed).toBe(true);
  return sent;
}

const claim: Ask = (forwarding) => claimSender('n1', { forwarding, liveness: { mayAnswer: () => true } })('n2', 1, '');

const sizes: Ask = (forwarding) =>
  new LogSizes({ replicas: { openReplicaOf: () => undefined }, peers: () => ['n2'], forwarding }).of([
    { id: 'a', state: 'active' } as never,
  ]);

const quotas: Ask = (forwarding) => {
  const logs = { quotas: { list: async () => [{ kind: 'produce', name: 'alice', limit: 1 }] } };
  const components = { self: 'n1', logs, rates: { throttled: () => [] }, peers: () => ['n2'], forwarding };
  return quotaHandlers(components as never).listQuotas({}, alice);
};

const inspector = (forwarding: Forwarding) => remoteInspector('n2', signal, forwarding);
const request = {} as never;

test.for<[string, number, boolean, Ask]>([
  ['getLogSizes', 1000, false, sizes],
  ['listThrottled', 1000, false, quotas],
  ['checkBucket', 12_000, false, (forwarding) => probeSender(forwarding)('n2', 'probe')],
  ['claimSpace', 2000, false, claim],
  ['getMember', 15_000, true, (forwarding) => memberAsker(forwarding)('n2', 'a', signal)],
  ['getMember', 4000, true, (forwarding) => inspector(forwarding).getMember(request)],
  ['getChecksums', 4000, true, (forwarding) => inspector(forwarding).getChecksums(request)],
  ['checkArchive', 600_000, true, (forwarding) => inspector(forwarding).checkArchive(request, { signal })],
])('%s names no client, and may take %i ms', async ([method, timeoutMs, endsWithCaller, ask]) => {
  expect(await sentBy(ask)).toEqual([{ method, client: undefined, timeoutMs, endsWithCaller }]);
});

test('seal counts as passed on, although it has no client', async () => {
  const sent = await sentBy((forwarding) => sealSender(forwarding)('n2', request));
  expect(sent).toEqual([{ method: 'seal', client: '1 ', timeoutMs: 2000, endsWithCaller: false }]);
});

test.for([
  'sync',
  'appendDeadLetters',
  'findDeadLetters',
  'readDeadLetters',
  'replayDeadLetters',
  'listGroups',
  'describeGroup',
  'resetGroup',
  'pauseGroup',
  'resumeGroup',
  'restoreCursors',
  'deleteGroup',
  'listJobs',
  'retryJob',
  'skipJob',
  'listTransactions',
  'abortTransaction',
] as const)("%s reaches the coordinator with the client's name and deadline", async (method) => {
  const follower = { self: 'n1', system: () => ({ member: { leader: 'n2@disk' } }) };
  const sent = await sentBy((forwarding) =>
    groupsService({ ...follower, forwarding } as never)[method](request, alice),
  );
  expect(sent).toEqual([{ method, client: '1 alice', timeoutMs: 700, endsWithCaller: true }]);
});
