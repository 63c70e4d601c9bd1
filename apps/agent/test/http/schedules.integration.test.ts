import { ApiError } from '@commitlog/api';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { type Agent, createTestCluster, type TestCluster } from '../../src/index.js';

const later = 'at=2090-01-31T09:00Z';
const asJson = { 'content-type': 'application/json' };
let cluster: TestCluster;
let agent: Agent;

const send = (method: string, path: string, body?: string, headers: Record<string, string> = asJson) =>
  fetch(`${agent.httpUrl}/${path}`, { method, headers, body: body ?? null });
const jsonOf = async (path: string) => (await (await send('GET', path)).json()) as Record<string, unknown>;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1, settings: { 'http.addr': '127.0.0.1:0' } });
  agent = cluster.agents.get('n1')!;
  for (const log of ['shop/jobs', 'plans', 'once', 'refusing']) await send('PUT', `streams/${log}`);
});
afterAll(() => cluster.stop());

it('delivers the body as one record with its key, and no header of the request', async () => {
  const response = await send('POST', 'schedules/shop/jobs?after=0s&key=a%2Bb', '[1,2]');
  expect(await response.json()).toEqual({ id: expect.stringMatching(/^[\da-f]{32}$/), due: expect.any(String) });
  await expect.poll(() => jsonOf('values/shop/jobs?key=a%2Bb').catch(() => {})).toEqual([1, 2]);
  const { records } = await jsonOf('console/records?log=shop/jobs&offset=start');
  const names = ['id', 'due', 'round'].map((name) => ({ name: `commitlog-schedule-${name}` }));
  expect(records).toMatchObject([{ headers: names }]);
});

it('replaces, finds, lists and cancels entries', async () => {
  await send('PUT', 'schedules/plans?id=late&after=1h', '1');
  const late = { id: 'late', due: '2090-01-31T09:00:00.000Z' };
  const replaced = await send('PUT', 'schedules/plans?id=late&at=2090-01-31T10:00%2B01:00&key=%ff', '2');
  expect(await replaced.json()).toEqual(late);
  expect(await jsonOf('schedules/plans?id=late')).toEqual({ ...late, keyBase64: '/w==', value: '2' });
  const tick = await (await send('PUT', 'schedules/plans?id=year&cron=0+9+1+1+*&timeZone=Asia/Tokyo', '3')).json();
  expect(tick).toEqual({ id: 'year', due: expect.stringMatching(/-01-01T00:00:00.000Z$/) });

  const { next, ...page } = await jsonOf('schedules/plans?limit=1');
  expect(page).toMatchObject({ pending: 2, entries: [{ ...tick!, cron: '0 9 1 1 *', timeZone: 'Asia/Tokyo' }] });
  expect(await jsonOf(`schedules/plans?page=${next as string}`)).toEqual({
    pending: 2,
    entries: [expect.objectContaining(late)],
  });

  for (const _ of ['pending', 'cancelled']) expect((await send('DELETE', 'schedules/plans?id=late')).status).toBe(204);
  const missing = await send('GET', 'schedules/plans?id=late', undefined, { origin: 'http://localhost:3000' });
  expect(missing.status).toBe(404);
  expect(Object.fromEntries(missing.headers)).toMatchObject({
    'record-missing': 'true',
    'access-control-allow-origin': 'http://localhost:3000',
  });
});

it('does not create a delivered entry again when it repeats a request whose answer was lost', async () => {
  await send('DELETE', 'schedules/once?id=unknown');
  const { catalog, replicas } = agent.node.logs;
  const replica = replicas.openReplicaOf((await catalog.find('once..schedule'))!.log)!;
  const appendRequest = replica.appendRequest.bind(replica);
  const spy = vi.spyOn(replica, 'appendRequest').mockImplementationOnce(async (...request) => {
    await appendRequest(...request);
    await expect.poll(() => jsonOf('schedules/once')).toMatchObject({ pending: 0 });
    throw new ApiError('OUTCOME_UNKNOWN', 'the answer was lost');
  });
  onTestFinished(() => spy.mockRestore());
  expect((await send('PUT', 'schedules/once?id=a&after=0s', '1')).status).toBe(200);
  expect(spy).toHaveBeenCalledTimes(2);
  await expect.poll(() => jsonOf('schedules/once')).toMatchObject({ pending: 0 });
  expect(await jsonOf('streams/once')).toEqual([1]);
});

it.each([
  ['PUT refusing?after=1h', 400, 'the id of the entry is missing'],
  ['DELETE refusing', 400, 'the id of the entry is missing'],
  ['POST refusing?id=&after=1h', 400, 'not empty'],
  ['POST refusing?id=%ff&after=1h', 400, 'UTF-8'],
  ['POST refusing', 400, 'got none'],
  [`POST refusing?after=1h&${later}`, 400, 'got after and at'],
  ['POST refusing?delay=1h', 400, 'unknown or repeated'],
  ['POST refusing?after=30', 400, 'expected a duration'],
  ['POST refusing?at=2090', 400, 'expected a time'],
  ['POST refusing?at=2090-01-31T09:00', 400, 'has no time zone'],
  ['POST refusing?at=2090-01-31T09:00+01:00', 400, '%2B'],
  [`POST refusing?${later}&timeZone=UTC`, 400, 'only together with a cron'],
  ['POST refusing?cron=@daily', 400, 'a cron needs one'],
  ['PUT refusing?id=a&cron=61+*+*+*+*', 400, 'minute: 61'],
  ['GET refusing?limit=0', 400, 'from 1 to 4000'],
  ['GET refusing?page=x', 400, 'that of the previous response'],
  ['GET refusing..schedule', 400, 'write "refusing"'],
  ['POST absent?after=1h', 404, 'there is no log "absent"'],
  ['GET absent', 404, 'there is no log "absent"'],
])('answers %s with %i', async (request, status, message) => {
  const [method, path] = request.split(' ') as [string, string];
  const response = await send(method, `schedules/${path}`, method.startsWith('P') ? '1' : undefined);
  expect([response.status, await response.text()]).toEqual([status, expect.stringContaining(message)]);
});

it('refuses a body that the log would not take', async () => {
  const statusOf = async (body: string, headers?: Record<string, string>) =>
    (await send('POST', `schedules/refusing?${later}`, body, headers)).status;
  expect(await statusOf('{')).toBe(400);
  expect(await statusOf('1', { 'content-type': 'text/plain' })).toBe(409);
  expect(await statusOf(`"${'x'.repeat(2 ** 20)}"`)).toBe(413);
  expect(await statusOf('1', { ...asJson, 'content-encoding': 'gzip' })).toBe(415);
  expect(await jsonOf('schedules/refusing')).toEqual({ pending: 0, entries: [] });
});
