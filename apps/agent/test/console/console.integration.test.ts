import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { ApiError, groupsV1, partitionOf } from '@commitlog/api';
import { brokerWith, caller } from '@commitlog/broker/test/test-broker.js';
import type { CatalogEntry } from '@commitlog/catalog';
import type { LogAnswer, LogsAnswer, NodesAnswer, RecordsAnswer } from '@commitlog/console';
import { nodeFiles } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, onTestFinished, vi } from 'vitest';
import { groupOf } from '../../src/console/groups.js';
import { logOf, logsOf } from '../../src/console/logs.js';
import type { ConsoleRequest } from '../../src/console/request.js';
import { type ConsoleComponents, consoleRoutes } from '../../src/console/routes.js';
import { createAgent } from '../../src/index.js';
import { Endpoints, type EndpointsComponents } from '../../src/observability/endpoints.js';

const entry: CatalogEntry = {
  log: { id: 'a', name: 'chat', group: 'a', state: 'active', createdMs: 0, settings: { replicas: 3, retention: {} } },
  replicas: ['n1', 'n2'].map((node) => ({ log: 'a', id: node, node, state: 'wanted' })),
};

/** Calls the handler of a route, with components that have only what it needs. */
async function ask(components: object, url: string, query: object): Promise<unknown> {
  type Handler = (request: object, reply: object) => Promise<unknown>;
  const handlers = new Map<string, Handler>();
  const route = ({ url: at, handler }: { readonly url: string; readonly handler: Handler }) =>
    handlers.set(at, handler);
  consoleRoutes(components as ConsoleComponents)({ get: () => {}, route } as never);
  return await handlers.get(url)!({ headers: {}, ip: '', query }, { header: () => {}, raw: { once: () => {} } });
}

/** Knows these logs, and `orders` with two partitions. */
function brokerOf(...entries: CatalogEntry[]) {
  const catalog = {
    partitioned: { find: async (name: string) => (name === 'orders' ? { name, count: 2 } : undefined) },
    find: async (name: string) => entries.find(({ log }) => log.name === name),
    findDeadLetters: async (id: string) => entries.flatMap(({ log }) => (log.deadLettersOf === id ? log : [])),
  };
  return brokerWith({ logs: { catalog } });
}

function sessionWith(logs: object, entries = [entry], mayUse = caller.mayUse) {
  const { names, permissions } = brokerOf(...entries).session({ ...caller, mayUse });
  return { names, permissions, logs, close() {} };
}

async function startAgent() {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-console-'));
  const settings = {
    ...{ 'node-id': 'n1', 'data-dir': dir, bootstrap: true, insecure: true, 'target-voters': 1 },
    ...{ listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'http.addr': '127.0.0.1:0', 'gossip.profile': 'local' },
  } as const;
  const logger = { debug() {}, info() {}, warn() {}, error: console.error };
  const agent = createAgent(settings, { logger });
  onTestFinished(async () => {
    await agent.stop();
    await rm(dir, { recursive: true });
  });
  await agent.start();
  const send = async (path: string, init: RequestInit = {}): Promise<unknown> => {
    const response = await fetch(`${agent.httpUrl}/console/${path}`, init);
    return response.ok ? await response.json() : `${response.status} ${await response.text()}`;
  };
  return {
    agent,
    get: send,
    act: (action: string, init: RequestInit = {}) => send(action, { method: 'POST', ...init }),
  };
}

it('the console shows and changes the logs of a running server', async () => {
  // The disk of this machine may be full enough for a warning.
  const space = vi.spyOn(nodeFiles, 'space').mockResolvedValue({ usedBytes: 1e9, freeBytes: 99e9 });
  onTestFinished(() => space.mockRestore());
  const { agent, get, act } = await startAgent();
  const headers = { 'content-type': 'application/json' };
  const stream = `${agent.httpUrl}/streams/chat/42`;
  expect((await fetch(stream, { method: 'PUT', headers })).status).toBe(201);
  expect((await fetch(stream, { method: 'POST', headers, body: '[{"n":1},{"n":2}]' })).ok).toBe(true);

  expect(await get('logs')).toMatchObject({ logs: [{ name: 'chat/42', start: 0, end: 2 }, { name: 'default' }] });
  const recently = expect.closeTo(Date.now(), -5);
  const second = { offset: 1, timeMs: recently, value: { text: '{"n":2}', bytes: 7, isCut: false }, headers: [] };
  for (const from of ['offset=1', 'last=1']) {
    expect(await get(`records?log=chat/42&${from}`)).toMatchObject({ records: [second], next: 2, end: 2 });
  }
  // At first, the node has to catch up.
  await expect
    .poll(() => get('nodes'), { timeout: 120_000 })
    .toEqual({
      sentence: 'The only voter is up: appends stop if it fails.',
      isWell: true,
      needsRenewal: false,
      needsSpace: false,
      atRisk: { logs: [], count: 0 },
      nodes: [expect.objectContaining({ id: 'n1', role: 'voter', health: 'alive', isLeader: true, isDiskFull: false })],
      timeline: `http://${agent.adminAddress}/timeline`,
    });
  expect((await fetch(`http://${agent.adminAddress}/console`)).url).toBe(`${agent.httpUrl}/console`);
  expect((await fetch(`${agent.httpUrl}/console/`)).url).toBe(`${agent.httpUrl}/console`);
  const usedBytes = async () => ((await get('nodes')) as NodesAnswer).nodes[0]!.disk?.usedBytes;
  await expect.poll(usedBytes, { timeout: 60_000 }).toBeGreaterThan(0);
  expect(await get('groups')).toEqual({ groups: [], next: '' });
  expect((await fetch(`${agent.httpUrl}/console/records?log=chat/42&offset=x`)).status).toBe(400);

  expect(await act('create-log?log=orders&replicas=1&retention=30d&max-bytes=1GiB')).toEqual({});
  expect(await act('change-log?log=orders&max-bytes=unlimited')).toEqual({});
  const shown = {
    logId: expect.any(String),
    isFixed: false,
    replicas: 1,
    nodes: [],
    retention: '30d',
    contentType: 'application/octet-stream',
  };
  expect(await get('log?log=orders')).toEqual({
    name: 'orders',
    start: 0,
    end: 0,
    bytes: 0,
    groups: [],
    ...{ logId: expect.any(String), canSchedule: true, mayAppend: true, mayRead: true },
    settings: shown,
  });
  // Neither of two concurrent changes brings back the other limit.
  await act('change-log?log=orders&max-bytes=1GiB');
  await Promise.all(['retention=60d', 'max-bytes=2GiB'].map((limit) => act(`change-log?log=orders&${limit}`)));
  expect(await get('log?log=orders')).toMatchObject({ settings: { retention: '60d', maxBytes: '2GiB' } });
  expect(await act('change-log?log=orders&retention=soon')).toMatch('400 retention: expected 30d or 12h');
  for (const unclear of ['retention=7', 'retention=6m', 'max-bytes=10', 'archive-after=6m'])
    expect(await act(`change-log?log=orders&${unclear}`)).toMatch(/^400 .*expected (a unit|min for minutes)/);
  expect(await act('change-log?log=orders&compact=true')).toMatch(/^400 .*would also remove the current value/);
  expect(await act('change-log?log=orders&archive-after=90d')).toMatch(/^400 .*before they are archived/);
  expect(await act('create-log?log=brief&retention=1d&archive-after=2d')).toMatch(/^400 .*before they are archived/);
  expect(await act('create-log?log=brief&ttl=6m')).toMatch('400 ttl: expected min for minutes');
  expect(await act('reset-group?group=mailer&log=chat/42&to=1')).toEqual({
    logs: [{ log: 'chat/42', to: 1, skipped: 1 }],
  });
  expect(await get('groups')).toEqual({
    groups: [{ name: 'mailer', members: 0, logs: 1, lag: 1, unfinished: 1 }],
    next: '',
  });
  expect(await get('group?group=mailer')).toMatchObject({ logs: [{ log: 'chat/42', cursor: 1, lag: 1 }] });
  expect(await get('logs?contains=42')).toMatchObject({ logs: [{ name: 'chat/42', lag: 1 }], mayCreate: true });
  expect(await act('trim-log?log=chat/42&before=2')).toEqual({ start: 2 });
  const foreign = { headers: { origin: 'https://evil.example.com' } };
  expect(await act('delete-log?log=orders', foreign)).toMatch('401 pages of this origin need a token');
  expect(await act('delete-log?log=orders')).toEqual({});
  expect(await get('logs?contains=orders')).toEqual({ logs: [], next: '', mayCreate: true });

  // A page that follows a log does not continue in another one with the same name.
  const { logId } = (await get('records?log=chat/42&offset=start')) as RecordsAnswer;
  const following = `${agent.httpUrl}/console/records?log=chat/42&offset=2&log-id=${logId}`;
  expect((await fetch(following)).status).toBe(200);
  expect(await act('delete-log?log=chat/42')).toEqual({});
  expect((await fetch(stream, { method: 'PUT' })).status).toBe(201);
  for (const body of ['a\tb\r\n', '\u001b[1mé', '\0\0\0\u0007'])
    await fetch(stream, { method: 'POST', body: new Blob([body], { type: 'application/octet-stream' }) });
  expect((await fetch(following)).status).toBe(400);
  for (const action of ['trim-log?before=1&', 'change-log?retention=1s&', 'delete-log?']) {
    expect(await act(`${action}log=chat/42&log-id=${logId}`)).toMatch('it was created again');
  }
  const { settings: ofDefault } = (await get('log?log=default')) as LogAnswer;
  expect(await act(`trim-log?log=default&before=0&log-id=${ofDefault!.logId}`)).toEqual({ start: 0 });
  // A small integer is valid UTF-8, but would be invisible.
  expect(await get('records?log=chat/42&offset=start')).toMatchObject({
    records: [{ value: { text: 'a\tb\r\n' } }, { value: { text: '\u001b[1mé' } }, { value: { hex: '00000007' } }],
  });

  const page = await fetch(`${agent.httpUrl}/`);
  expect([page.url, page.headers.get('content-type')]).toEqual([
    `${agent.httpUrl}/console`,
    'text/html; charset=utf-8',
  ]);
});

it('the name of a partitioned log works in each query and action', async () => {
  const { get, act } = await startAgent();
  const json = (body: unknown) => ({ headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
  const create = 'create-log?log=orders&partitions=60&hash=murmur2&content-type=application/json';
  await expect.poll(() => act(create), { timeout: 60_000 }).toEqual({});
  expect(await act('create-log?log=other&partitions=2&ttl=1h')).toMatch('400 ttl:');
  const partition = partitionOf('ada', { count: 60, hash: 'murmur2' });
  const record = { key: 'ada', value: '"Tea"' };
  expect(await act('append-log?log=orders', json(record))).toEqual({ log: `orders/${partition}`, offset: 0 });
  await act('create-log?log=jobs&partitions=1');
  expect(await act('append-log?log=jobs', json({ value: '1' }))).toEqual({ log: 'jobs/0', offset: 0 });
  await act('delete-log?log=jobs');
  expect(await act('append-log?log=orders', json({ ...record, value: 'tea' }))).toMatch(/^400 .*takes only JSON/);
  expect(await act('append-log?log=orders', json({ value: 1 }))).toMatch('400 body: expected');
  expect(await act('append-log?log=orders&log-id=old', json(record))).toMatch('it was created again');
  for (const query of ['records?last=5', 'records?timeMs=1', 'search?text=tea']) {
    expect(await get(`${query}&log=orders`)).toMatchObject({ records: [{ partition, key: { text: 'ada' } }] });
  }
  expect(await get('download?log=orders&offset=start')).toMatchObject({ records: [{ partition, ...record }] });
  expect(await get('records?log=orders&offset=0')).toMatch('an offset for each of the 60 partitions');

  await act('reset-group?group=billing&log=orders&to=start');
  const row = { name: 'orders', end: 1, lag: 1, partitions: Array(60).fill({ start: 0 }) };
  expect(await get('logs')).toMatchObject({ logs: [{ name: 'default' }, row], next: '' });
  expect(await get('logs?after=orders/0')).toMatchObject({ logs: [] });
  expect(await get('logs?contains=orders/59')).toMatchObject({ logs: [{ name: 'orders/59' }] });
  expect(await get('group?group=billing')).toMatchObject({ logs: Array(60).fill({ partitionOf: 'orders' }), next: '' });
  expect(await act('pause-group?group=billing&log=orders')).toEqual({ paused: ['orders'], isRunning: false });
  expect(await get('groups')).toMatchObject({ groups: [{ paused: ['orders'] }] });
  expect(await act('resume-group?group=billing')).toEqual({ paused: [] });
  expect(await act('delete-group?group=billing')).toEqual({});
  expect(await get('groups')).toMatchObject({ groups: [] });

  expect(await act('change-log?log=orders&retention=7d')).toEqual({});
  expect(await get('log?log=orders')).toMatchObject({ settings: { retention: '7d', hash: 'murmur2' } });
  expect(await get('log?log=orders/59')).toMatchObject({ partitionOf: 'orders', settings: { retention: '7d' } });
  await act('delete-log?log=orders/0');
  const { logs } = (await get('logs?contains=orders')) as LogsAnswer;
  expect(logs[0]!.partitions![0]).toEqual({ name: 'orders/0', isMissing: true });
  expect(await get('search?log=orders&text=tea')).toMatch('the partition "orders/0" is missing');
  await act('delete-log?log=orders');
  expect(await get('logs')).toMatchObject({ logs: [{ name: 'default' }] });
});

it('lists dead letters with their source, as far as the visitor may use both', async () => {
  const dead = { ...entry, log: { ...entry.log, id: 'b', name: 'chat.dead', deadLettersOf: 'a' } };
  const info = async () => ({ startOffset: 1, endOffset: 3 });
  const listFor = async (...usable: string[]) => {
    const request = {
      ...{ parameters: {}, context: {} },
      ...{ searchNames: async () => usable, cursorsIn: async () => [], riskOf: () => undefined },
      session: sessionWith({ info }, [entry, dead], (name) => usable.includes(name)),
    };
    return (await logsOf(request as unknown as ConsoleRequest)).logs.map(({ name, deadLetters }) => [
      name,
      deadLetters,
    ]);
  };
  expect(await listFor('chat', 'chat.dead')).toEqual([['chat', [{ log: 'chat.dead', count: 2 }]]]);
  expect(await listFor('chat')).toEqual([['chat', undefined]]);
  expect(await listFor('chat.dead')).toEqual([['chat.dead', undefined]]);
});

it('a token for one log shows and changes nothing else, although its creator may', async () => {
  const answerTo = async (url: string, query: object, mayUse: (name: string) => boolean): Promise<unknown> => {
    const visitor = { subject: 'root', mayUse, done: () => {} };
    const groupsService = {
      listGroups: async ({ after }: { after: string }) =>
        after === '' ? { groups: [{ group: 'billing' }], next: 'billing' } : { groups: [{ group: 'chat' }], next: '' },
      describeGroup: async () => ({ logs: [], members: [], next: '' }),
      listTransactions: async ({ after }: { after: string }) => ({
        transactions: [{ id: after === '' ? 'billing' : 'chat', logs: ['chat', 'orders'] }],
        next: after === '' ? 'billing' : '',
      }),
    };
    const components = {
      access: { authorize: () => visitor },
      services: { groupsService },
      // A denial must not tell that the log is partitioned.
      broker: brokerOf(),
      hasLeader: () => true,
      clock: { after: () => ({ cancel: () => {} }), wallMs: () => 0 },
    };
    return await ask(components, url, query);
  };
  const isChat = (name: string): boolean => name === 'chat';
  expect(await answerTo('/console/groups', {}, isChat)).toEqual({ groups: [{ name: 'chat' }], next: '' });
  expect(await answerTo('/console/groups', {}, () => false)).toEqual({ groups: [], next: '' });
  const transactions = [{ id: 'chat', logs: ['chat'], logCount: 1 }];
  expect(await answerTo('/console/transactions', {}, isChat)).toMatchObject({ transactions, next: '' });
  const refused = { statusCode: 401, message: '"root" may not admin on log "orders"' };
  for (const action of ['create-log', 'change-log', 'compact-log', 'trim-log', 'delete-log']) {
    await expect(answerTo(`/console/${action}`, { log: 'orders', before: 1 }, isChat)).rejects.toMatchObject(refused);
  }
  for (const [what, action] of Object.entries({ search: 'consume', download: 'consume', 'append-log': 'produce' })) {
    const message = `"root" may not ${action} on log "orders"`;
    await expect(answerTo(`/console/${what}`, { log: 'orders' }, isChat)).rejects.toMatchObject({ message });
  }
  await expect(answerTo('/console/create-log', { log: 'chat', partitions: 2 }, isChat)).rejects.toThrow('"chat/*"');
  for (const action of [
    'delete-group',
    'reset-group',
    'pause-group',
    'resume-group',
    'replay-group',
    'retry-job',
    'skip-job',
    'abort-transaction',
  ]) {
    const request = answerTo(`/console/${action}`, { group: 'orders', transaction: 'orders' }, isChat);
    const message = expect.stringMatching(/^"root" may not admin the consumer group "orders": .*"group:orders"/);
    await expect(request).rejects.toMatchObject({ ...refused, message });
  }
});

it('lets the broker check all partitions of a log, and audits its denial', async () => {
  const audited: string[] = [];
  const mayUse = (name: string, actions?: string[], isRequired = false): boolean => {
    if (name !== 'orders/0' && isRequired) audited.push(`${actions} ${name}`);
    return name === 'orders/0';
  };
  const components = {
    access: { authorize: () => ({ subject: 'shop', mayUse, done: () => {} }) },
    broker: brokerOf(),
    ...{ hasLeader: () => true, clock: new SimulatedClock() },
  };
  const needed = {
    records: 'consume',
    search: 'consume',
    values: 'consume',
    download: 'consume',
    'append-log': 'produce',
    'change-log': 'admin',
    'delete-log': 'admin',
  };
  for (const [what, action] of Object.entries(needed)) {
    await expect(ask(components, `/console/${what}`, { log: 'orders' })).rejects.toThrow('"orders/*"');
    expect(audited.splice(0)).toEqual([`${action} orders/1`]);
  }
});

it('shows a log without a quorum, as the node knows it', async () => {
  const logs = {
    forksOf: async () => undefined,
    describe: () => Promise.reject(new ApiError('NO_LEADER', 'the catalog has no leader')),
    info: async () => ({ startOffset: 0, endOffset: 2, bytes: 10 }),
  };
  const request = {
    parameters: { log: 'chat' },
    context: {},
    riskOf: () => 'stopped',
    cursorsIn: async () => [],
    session: sessionWith(logs),
  };
  expect(await logOf(request as unknown as ConsoleRequest)).toMatchObject({
    ...{ name: 'chat', start: 0, end: 2, risk: 'stopped' },
    settings: { replicas: 3, nodes: ['n1', 'n2'] },
  });
});

it('answers after 2 s without a leader, with what the node knows', async () => {
  const clock = new SimulatedClock();
  const never = () => new Promise<never>(() => {});
  const components = {
    access: { authorize: () => ({ subject: 'root', mayUse: () => true, done: () => {} }) },
    broker: { session: () => sessionWith({ describe: never, info: never, forksOf: async () => undefined }) },
    ...{ searchNames: async () => ['chat'], cursorsIn: async () => [] },
    ...{ riskOf: () => 'stopped', hasLeader: () => false, clock },
  };
  const answers = Promise.all(['logs', 'log'].map((what) => ask(components, `/console/${what}`, { log: 'chat' })));
  await setImmediate();
  clock.advanceTo(clock.monotonicMs() + 2000);
  const log = { name: 'chat', risk: 'stopped' };
  expect(await answers).toMatchObject([{ logs: [log] }, { ...log, settings: { replicas: 3 } }]);
});

it('the admin address links to the console, under the name that the browser has used', async () => {
  const ask = (path: string, gatewayUrl: string | undefined, host = 'node1.example:7655') => {
    const components = { gatewayUrl: () => gatewayUrl } as EndpointsComponents;
    return new Endpoints(components).answer({ method: 'GET', path, headers: { host }, remoteAddress: '10.0.0.9' });
  };
  const locationOf = async (gatewayUrl: string, host?: string) =>
    (await ask('/console', gatewayUrl, host)).headers?.location;
  expect((await ask('/', undefined)).body).toContain('<a href="/console">');
  expect(await locationOf('https://10.0.0.1:7656')).toBe('https://10.0.0.1:7656/console');
  expect(await locationOf('https://0.0.0.0:7656')).toBe('https://node1.example:7656/console');
  expect(await locationOf('http://[::]:7656', '[::1]:7655')).toBe('http://[::1]:7656/console');
  expect(await locationOf('http://0.0.0.0:7656', '<b> x')).toBe('http://0.0.0.0:7656/console');
  expect(await ask('/console', undefined)).toMatchObject({ status: 404, body: expect.stringContaining('--http-addr') });
});

it('the console compacts and grows logs, and shows current values', async () => {
  const { get, act } = await startAgent();
  await act('create-log?log=shop/-a&partitions=2');
  for (const record of ['key=a&value=1', 'key=d&value=2', 'key=a&value=3'])
    await act(`append-log?log=shop/-a&${record}`);
  await expect.poll(() => get('nodes')).toMatchObject({ nodes: [{ replicas: 2, leaders: 2 }] });
  expect(await get('values?log=shop/-a&limit=9')).toMatch(/^400 .*expected a compacted log/);
  expect(await act('change-log?log=shop/-a&compact=yes')).toMatch(/^400 .*expected true or false/);
  expect(await act('change-log?log=shop/-a&compact=true')).toEqual({});
  expect(await get('values?log=shop/-a&limit=9&key=A')).toMatchObject({ records: [{ value: { text: '3' } }] });
  expect(await act('compact-log?log=shop/-a')).toEqual({});
  await expect
    .poll(() => get('log?log=shop/-a'), { timeout: 60_000 })
    .toMatchObject({ compaction: { last: { recordsBefore: 3, recordsAfter: 2 } } });

  await act('create-log?log=orders&partitions=2');
  expect(await act('grow-log?log=orders&partitions=3')).toMatch(/^400 .*expected a multiple of 2/);
  expect(await act('grow-log?log=orders&partitions=8&dry-run=true')).toEqual({});
  expect(await act('grow-log?log=orders&partitions=3&unordered=true')).toEqual({});
  // A page that follows the log continues with the new partition.
  expect(await get('records?log=orders&offset=0,0')).toMatchObject({ offsets: [0, 0, 0] });
});

it.each([true, false])("shows a group's errors and keys only if the token may consume: %s", async (mayConsume) => {
  const log = { log: 'chat', lastFailure: { error: 'secret' }, wait: { reason: 'dead-letter', error: 'secret' } };
  const job = { log: 'chat', key: Buffer.from('secret'), error: 'secret' };
  const groupsService = {
    describeGroup: async () => groupsV1.DescribeGroupResponse.fromPartial({ logs: [{ ...log, waitingLanes: 1 }] }),
    listJobs: async () => groupsV1.ListJobsResponse.fromPartial({ jobs: [job] }),
  };
  const session = sessionWith({}, [entry], (_log, actions) => mayConsume || actions?.join() !== 'consume');
  const request = { parameters: { group: 'billing' }, session, services: { groupsService } };
  const answer = await groupOf(request as unknown as ConsoleRequest);
  expect(JSON.stringify(answer).match(/secret/g) ?? []).toHaveLength(mayConsume ? 4 : 0);
});
