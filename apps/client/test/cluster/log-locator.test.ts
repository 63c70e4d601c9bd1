import { ApiError, type logV1, type manyLogsV1, toStatus } from '@commitlog/api/client';
import { expect, test } from 'vitest';
import { LogLocator, type LogLocatorComponents, type Wanted } from '../../src/cluster/log-locator.js';
import { VirtualClock } from '../append/network.js';

type Request = manyLogsV1.LocateLogsRequest;
type Settings = { readonly metadata?: Readonly<Record<string, string>> };
type Location = manyLogsV1.LogLocation;

const servers = ['n1', 'n2', 'n3'].map((id) => ({ id, rpcAddr: `${id}:1`, isLeader: id === 'n1' }));
const serverIds = ['n1', 'n2', 'n3'];
const ledBy = (leaderId: string, term = 1n): Location => ({ serverIds, leaderId, term, error: undefined });

/** A locator whose questions are answered by the test, and what it has asked. */
function given(answer: (log: string, server: string | undefined) => Location | Promise<never>) {
  const clock = new VirtualClock();
  const asked: { readonly logs: readonly string[]; readonly server: string | undefined }[] = [];
  const reported = new Set<string>();
  const waiting: { readonly server: string | undefined; readonly elect: (term: bigint) => void }[] = [];
  const locator = new LogLocator({
    clock,
    defer: (work: () => void) => void clock.after(0, work),
    cluster: {
      connected: new Set(['n1:1', 'n2:1']),
      setClusterServers: (addresses: readonly string[]) => {
        for (const address of addresses) reported.add(address);
      },
    },
    manyLogs: {
      locateLogs: async ({ logs }: Request, { metadata }: Settings) => {
        const server = metadata?.['commitlog-server'];
        asked.push({ logs, server });
        const locations = await Promise.all(logs.map(async (log) => await answer(log, server)));
        return { servers, batchBytesMax: 1000, logs: locations };
      },
    },
    log: {
      getServers: async (_: logV1.GetServersRequest, { metadata }: Settings) => {
        const term = await new Promise((elect) => waiting.push({ server: metadata?.['commitlog-server'], elect }));
        return { servers, term };
      },
    },
  } as unknown as LogLocatorComponents);
  return { clock, asked, waiting, reported, locator };
}

const wanted = (log: string, others: Partial<Wanted> = {}) => {
  return (): Wanted => ({ log, servers: [], leader: undefined, isForAppend: false, ...others });
};
const leaderOf = ({ servers }: { readonly servers: readonly { id: string; isLeader: boolean }[] }) =>
  servers.find(({ isLeader }) => isLeader)?.id;

test('asks at once if no lookup is unanswered, and otherwise gathers logs', async () => {
  const { clock, asked, locator } = given((log) => (log === 'slow' ? new Promise<never>(() => {}) : ledBy('n1')));
  for (const log of ['first', 'slow', 'second', 'third']) {
    void locator.locate(wanted(log));
    await clock.pass(1);
  }
  expect(asked.map(({ logs }) => logs)).toEqual([['first'], ['slow']]);
  await clock.pass(5);
  expect(asked.at(-1)!.logs).toEqual(['second', 'third']);
});

test('asks one question about all logs that are looked for at the same time', async () => {
  const { clock, asked, reported, locator } = given((log) => ledBy(log === 'log 1' ? 'n2' : 'n3'));
  const names = Array.from({ length: 150 }, (_, at) => `log ${at}`);
  const answers = Promise.all(names.map((name) => locator.locate(wanted(name))));
  await clock.pass(100);
  expect((await answers).map(leaderOf)).toEqual(names.map((name) => (name === 'log 1' ? 'n2' : 'n3')));
  expect(asked.map(({ logs }) => logs.length)).toEqual([150]);
  expect([...reported]).toEqual(['n1:1', 'n2:1', 'n3:1']);
});

test('an error of one log does not concern the others', async () => {
  const error = toStatus(new ApiError('LOG_NOT_FOUND', 'there is no such log'));
  const missing = { serverIds: [], leaderId: '', term: 0n, error };
  const { clock, locator } = given((log) => (log === 'missing' ? missing : ledBy('n1')));
  const answers = Promise.allSettled(['missing', 'found'].map((name) => locator.locate(wanted(name))));
  await clock.pass(100);
  const [refused, found] = await answers;
  expect(refused).toMatchObject({ reason: { code: 'LOG_NOT_FOUND' } });
  expect(found).toMatchObject({ value: { term: 1, batchBytesMax: 1000 } });
});

test('asks a server that stores the log, and another one if it is silent', async () => {
  const { clock, asked, locator } = given((_log, server) =>
    server === 'n2:1' ? new Promise<never>(() => {}) : ledBy('n3'),
  );
  const answer = locator.locate(wanted('orders', { servers: ['n2:1', 'n3:1'] }));
  await clock.pass(1000);
  expect(leaderOf(await answer)).toBe('n3');
  expect(asked.map(({ server }) => server)).toEqual(['n2:1', 'n1:1']);
});

test('asks another server at once if the first one is stopping', async () => {
  const { clock, asked, locator } = given((_log, server) =>
    server === 'n2:1' ? Promise.reject(new ApiError('UNAVAILABLE', 'the server stops')) : ledBy('n3'),
  );
  const answer = locator.locate(wanted('orders', { servers: ['n2:1', 'n3:1'] }));
  await clock.pass(5);
  expect(asked.map(({ server }) => server)).toEqual(['n2:1', 'n1:1']);
  expect(leaderOf(await answer)).toBe('n3');
});

test('asks again until there is a leader of a later term', async () => {
  let term = 4n;
  const { clock, asked, locator } = given(() => ledBy('n1', term));
  const answer = locator.locate(wanted('orders'), 5);
  await clock.pass(150);
  expect(asked.length).toBe(2);
  term = 5n;
  await clock.pass(1000);
  expect([(await answer).term, asked.length]).toEqual([5, 3]);
});

test('learns of the next leader from a follower, without waiting for the next lookup', async () => {
  const { clock, asked, waiting, locator } = given(() => ledBy('n1', 4n));
  const answer = locator.locate(wanted('orders', { servers: ['n1:1', 'n2:1'], leader: 'n1:1' }), 5);
  await clock.pass(20);
  expect(waiting.map(({ server }) => server)).toEqual(['n2:1']);
  waiting[0]!.elect(5n);
  expect((await answer).term).toBe(5);
  await clock.pass(1000);
  expect(asked.length).toBe(1);
});

test('goes on with lookups if the follower answers without a new leader', async () => {
  let term = 4n;
  const { clock, waiting, locator } = given(() => ledBy('n1', term));
  const answer = locator.locate(wanted('orders', { servers: ['n2:1'] }), 5);
  waiting[0]!.elect(4n);
  await clock.pass(20);
  term = 5n;
  await clock.pass(200);
  expect((await answer).term).toBe(5);
});

test('many logs without a leader do not use up the calls of a connection', async () => {
  const { clock, waiting, locator } = given(() => ledBy('n1', 5n));
  const locate = (at: number) => locator.locate(wanted(`log ${at}`, { servers: ['n2:1'] }), 5);
  const answers = Promise.all(Array.from({ length: 500 }, (_, at) => locate(at)));
  await clock.pass(20);
  expect([(await answers).length, waiting.length]).toEqual([500, 16]);
});

test('finds a log that has moved away from all servers that were known to store it', async () => {
  const moved = { serverIds: ['n2', 'n3'], leaderId: 'n2', term: 0n, error: undefined };
  const { clock, locator } = given((_log, server) => (server === 'n1:1' ? moved : ledBy('n3', 9n)));
  const answer = locator.locate(wanted('orders', { servers: ['n1:1'] }));
  await clock.pass(100);
  expect([leaderOf(await answer), (await answer).term]).toEqual(['n3', 9]);
});

test('gives a server time to place many new logs, before it asks another one', async () => {
  const { clock, asked, locator } = given((log, server) =>
    server === 'n2:1' && log !== 'old' ? new Promise<never>(() => {}) : ledBy('n3'),
  );
  const isForAppend = true;
  const placed = Promise.all(Array.from({ length: 100 }, (_, at) => locator.locate(wanted(`${at}`, { isForAppend }))));
  const old = locator.locate(wanted('old', { servers: ['n1:1', 'n2:1'], isForAppend }));
  await clock.pass(2000);
  expect(leaderOf(await old)).toBe('n3');
  expect(asked.map(({ logs, server }) => `${logs.length} ${server}`)).toEqual(['100 n2:1', '1 n2:1']);
  await clock.pass(500);
  expect(asked.at(-1)!.server).toBe('n1:1');
  expect(await placed).toHaveLength(100);
});
