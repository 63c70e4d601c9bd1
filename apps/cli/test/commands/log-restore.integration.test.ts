import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestCluster } from '@commitlog/agent';
import { logsV1, type RestoreCalls } from '@commitlog/api';
import { DirectoryPlace, restoreLog } from '@commitlog/backup';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { type Commitlog, connect, type LogDescription, retryLater, text } from '@commitlog/client';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { withoutCuts } from '../cuts.js';
import { startedAt } from '../restored-node.js';
import { nodeWith } from '../team-node.js';

const patiently = { timeout: 60_000 };
const world = { files: nodeFiles, clock: nodeClock, random: nodeRandom };

async function started(settings: Record<string, string> = {}, bucket?: SimulatedBucket) {
  const { dir } = await scratch();
  const all = { bootstrap: true, 'target-voters': '1', 'http.addr': '127.0.0.1:0', ...settings };
  const node = await startedAt(join(dir, 'n1'), all, bucket);
  const run = (line: string) => typed(line.split(' '), { cwd: dir, environment: node.environment });
  return { ...node, dir, run };
}

async function recordsOf(client: Commitlog<string>, name: string) {
  const found = [];
  for await (const { offset, key, value, headers, timeMs, producerTimeMs } of client
    .log(name)
    .read({ from: 'start' })) {
    found.push({
      offset,
      key: key && Buffer.from(key).toString(),
      value,
      headers: JSON.stringify(headers),
      timeMs,
      producerTimeMs,
    });
  }
  return found;
}

function settingsOf({
  replicas,
  retention,
  compaction,
  archive,
  kafka,
  contentType,
  ttlMs,
  partitions,
  hash,
  earlierPartitions,
  partition,
}: LogDescription) {
  const ends = partition?.generationEnds;
  return {
    replicas,
    retention,
    compaction,
    archive,
    kafka,
    contentType,
    ttlMs,
    partitions,
    hash,
    earlierPartitions,
    ends,
  };
}

async function erase({ logs }: Commitlog<string>, name: string): Promise<void> {
  await logs.delete(name);
  await logs.purge(name);
}

/** Batches that need several requests. */
async function fillLarge(client: Commitlog<string>, name: string): Promise<void> {
  for (const key of 'abcdef') await client.log(name).append(key.repeat(600_000), { key });
}

/** Restores the first records of a log, and is interrupted. */
async function restorePart(client: Commitlog<string>, name: string, backup: string, as = name): Promise<void> {
  const stop = new AbortController();
  const onProgress = ({ doneOffsets }: { doneOffsets: number }): void => {
    if (doneOffsets > 0) stop.abort(new Error('interrupted'));
  };
  const restoring = restoreLog(new DirectoryPlace(backup, world), client, {
    name,
    as,
    signal: stop.signal,
    onProgress,
  });
  await expect(restoring).rejects.toThrow('interrupted');
}

it('restores plain, compacted and grown logs exactly, and the next backup takes them', async () => {
  const { client, agent, run } = await started({ 'new-log-retention.max-age': '7d' });
  const { logs } = client;
  await logs.create('plain', { retention: { maxAge: '30d' }, contentType: 'text/plain', ttl: '9d', replicas: 1 });
  await logs.create('table', { compact: { tombstoneAge: '2d' }, retention: {} });
  await logs.create('grown', { partitions: 2, hash: 'murmur2' });
  for (const name of ['unused', 'emptied', 'closed']) await logs.create(name);
  await agent.node.logs.catalog.change('plain', { kafka: { 'max.message.bytes': '1000' } });
  const append = async (name: string, keys: string): Promise<void> => {
    for (const key of keys) await client.log(name).append(`value ${key}`, { key, headers: { from: key } });
  };
  for (const name of ['plain', 'table', 'grown', 'emptied', 'closed']) await append(name, 'abacdabe');
  await logs.trim('plain', { before: 3 });
  await logs.trim('emptied', { before: 8 });
  await logs.compact('table');
  await append('table', 'cf');
  await logs.change('grown', { partitions: 4 });
  await expect
    .poll(
      async () => (await logs.describe('grown')).logs!.every((log) => log.partition!.generationEnds!.length === 1),
      patiently,
    )
    .toBe(true);
  await append('grown', 'abcdefgh');
  await fetch(`${agent.httpUrl}/streams/closed`, { method: 'POST', headers: { 'stream-closed': 'true' } });
  const names = ['plain', 'table', 'grown', 'unused', 'emptied', 'closed'];
  const parts = [...names.filter((name) => name !== 'grown'), 'grown/0', 'grown/1', 'grown/2', 'grown/3'];
  const state = async () => ({
    records: await Promise.all(parts.map((name) => recordsOf(client, name))),
    settings: await Promise.all(['grown', ...parts].map(async (name) => settingsOf(await logs.describe(name)))),
  });
  const before = await state();
  const { id } = await logs.describe('plain');
  expect(before.records[1]!.map(({ offset }) => offset)).toEqual([3, 4, 5, 6, 7, 8, 9]);
  expect(await run('backup backup')).toMatchObject({ status: 0 });
  for (const name of names) await erase(client, name);

  expect(await run('log restore plain --from backup')).toEqual({
    status: 0,
    err: '',
    out: expect.stringContaining('restored the log "plain" with the offsets 3 to 7\n'),
  });
  for (const name of names.slice(1))
    expect(await run(`log restore ${name} --from backup`)).toMatchObject({ status: 0, err: '' });
  expect(await state()).toEqual(before);
  await expect(client.log('plain').get(5, { logId: id })).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  await expect(client.log('closed').append('more')).rejects.toMatchObject({ code: 'LOG_CLOSED' });
  const sinceMs = Date.now();
  for (const name of ['plain', 'table', 'unused', 'emptied']) await append(name, 'a');
  const lasts = await Promise.all(
    ['plain', 'table', 'unused', 'emptied'].map(async (name) => (await recordsOf(client, name)).at(-1)!),
  );
  expect(lasts.map(({ offset, timeMs }) => [offset, timeMs >= sinceMs])).toEqual(
    [8, 10, 0, 8].map((offset) => [offset, true]),
  );
  await logs.compact('table');
  const compacted = await recordsOf(client, 'table');
  expect(compacted.map(({ key }) => key).join('')).toBe('dbecfa');

  expect(await run('backup backup')).toMatchObject({ status: 0 });
  expect(await run('cluster verify')).toMatchObject({ status: 0 });
  for (const name of ['table', 'plain']) {
    expect(await run(`log restore ${name} --from backup --as copy-${name}`)).toMatchObject({ status: 0 });
    expect(await recordsOf(client, `copy-${name}`)).toEqual(await recordsOf(client, name));
  }
});

it('hides an interrupted restore, and a running worker then continues at its cursor', async () => {
  const { client, agent, dir, run } = await started();
  await client.logs.create('jobs');
  await fillLarge(client, 'jobs');
  await client.groups.reset('work', { logs: ['jobs'], to: { offset: 4 } });
  const before = await recordsOf(client, 'jobs');
  await run('backup backup');
  await erase(client, 'jobs');
  const handled: number[] = [];
  const worker = client.consumer({ group: 'work', logs: 'jo*' });
  onTestFinished(() => worker.close());
  void worker.run(({ offset }) => void handled.push(offset));
  await restorePart(client, 'jobs', join(dir, 'backup'));

  await expect(client.logs.describe('jobs')).rejects.toThrow('its restore from a backup is not finished');
  await expect(client.log('jobs').append('early')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  expect((await fetch(`${agent.httpUrl}/streams/jobs`)).status).toBe(404);
  expect(await (await fetch(`${agent.httpUrl}/console/logs`)).text()).not.toContain('jobs');
  expect((await run('log list')).out).not.toContain('jobs');
  expect((await run('backup other --json')).out).not.toContain('jobs');
  expect((await run('log undelete jobs')).err).toContain('is not finished');
  expect((await run('log list --deleted')).out).toMatch(/jobs +restoring/);
  const [hidden] = lastLine((await run('log list --deleted --json')).out).logs as LogDescription[];
  expect(handled).toEqual([]);
  expect(await agent.node.system.store.get('epoch')).toBeUndefined();

  const restored = lastLine((await run('log restore jobs --from backup --json')).out);
  expect(restored).toMatchObject({ log: 'jobs', id: hidden!.id, groups: ['work'] });
  expect(await recordsOf(client, 'jobs')).toEqual(before);
  await expect.poll(() => handled, patiently).toEqual([4, 5]);
  // Kafka's consumers of the former log learn where this one ends.
  const { entries } = await agent.node.system.store.range({ prefix: `epoch-ends/${hidden!.id}/` });
  expect(entries.map(({ value }) => Buffer.from(value).toString())).toEqual(['6']);
  await run('log restore jobs --from backup --as jobs-2 --no-cursors');
  await expect.poll(() => handled.length, patiently).toBe(8);
});

it.each([
  ['a plain log', {}, 4],
  ['a partitioned log', { partitions: 2 }, 'key'],
] as const)('brings back the dead letters, the replays and the progress of %s', async (_, settings, concurrency) => {
  const { client, dir, run } = await started();
  await client.logs.create('jobs', settings);
  const append = async (...keys: string[]): Promise<void> => {
    for (const key of keys) await client.log('jobs').append(key, key === 'pending' ? {} : { key });
  };
  const failing = new Set(['replayed', 'pending']);
  const finished: string[] = [];
  const work = (on = client) => {
    const events = { error() {}, retry() {}, deadLetter() {} };
    const worker = on.consumer({ group: 'work', logs: 'jobs', concurrency, maxAttempts: 1, on: events });
    onTestFinished(() => worker.close());
    void worker.run(({ value }) => {
      if (value === 'waiting') throw retryLater({ after: '1h' });
      if (failing.has(value)) throw new Error('declined');
      finished.push(value);
    });
    return worker;
  };
  const letters = async () =>
    (await client.groups.describe('work')).logs.reduce((sum, log) => sum + (log.deadLetters ?? 0), 0);
  const first = work();
  await append('waiting', 'replayed');
  await expect.poll(letters, patiently).toBe(1);
  failing.delete('replayed');
  await run('group replay work');
  await expect.poll(letters, patiently).toBe(0);
  await append('pending', ...'abcdef'.split(''));
  await expect.poll(async () => [await letters(), finished.length], patiently).toEqual([1, 7]);
  await first.close();
  await run('backup backup');
  await erase(client, 'jobs');

  expect(await run('log restore jobs --from backup')).toMatchObject({ status: 0, err: '' });
  expect((await run('log list --deleted')).out).not.toContain('restoring');
  expect(await letters()).toBe(1);
  await run('restore backup new --node-id n1');
  const whole = await startedAt(join(dir, 'new'), {});
  failing.clear();
  for (const each of [client, whole.client]) {
    finished.length = 0;
    for await (const { toSource } of each.groups.replay('work')) expect(toSource).toBe(false);
    const worker = work(each);
    for (const key of 'abcdef') await each.log('jobs').append('new', { key });
    await expect.poll(() => finished.toSorted(), patiently).toEqual([...Array(6).fill('new'), 'pending']);
    await worker.close();
    const waiting = [];
    for await (const { key } of each.groups.jobs('work')) waiting.push(key && Buffer.from(key).toString());
    expect(waiting).toEqual(['waiting']);
  }
});

it('names an earlier log with the same name, and warns of transactions without a cut', async () => {
  const { client, run } = await started();
  withoutCuts(client);
  for (const name of ['orders', 'plain']) await client.logs.create(name);
  await client.logs.create('state', { compact: true });
  await client.log('plain').append('tea');
  const records = ['a', 'b', 'c'].map((key) => ({ key, value: key }));
  await client.transaction(['orders', 'state'].map((log) => ({ log, records })));
  expect(await run('backup backup')).toMatchObject({
    status: 0,
    err: expect.stringContaining('upgrade of the cluster'),
  });
  await erase(client, 'orders');
  await client.logs.create('orders');
  await run('backup backup');
  const { err } = await run('log restore orders --from backup --as newest');
  const advice = /earlier log "orders", with up to 3 records.*(--at \S+)/;
  expect([err, (await run('restore backup one --node-id n1 --log orders')).err]).toEqual(
    Array(2).fill(expect.stringMatching(advice)),
  );
  expect(await run(`log restore orders --from backup --as earlier ${advice.exec(err)![1]}`)).toMatchObject({
    out: expect.stringContaining('offsets 0 to 2'),
    err: expect.stringContaining('"orders" had transactions'),
  });
  expect((await run('restore backup all --node-id n1')).err).toContain('"state" had transactions');
  expect(await run('log restore plain --from backup --as copy')).toMatchObject({ status: 0, err: '' });
});

it('leaves a deleted log alone, refuses other records, and purges an abandoned restore', async () => {
  const { client, agent, dir, run } = await started();
  await client.logs.create('jobs', { compact: true });
  await fillLarge(client, 'jobs');
  await client.log('jobs').append('new', { key: 'c' });
  await run('backup first');
  await client.logs.compact('jobs');
  await run('backup second');
  const { id } = await client.logs.delete('jobs');
  await restorePart(client, 'jobs', join(dir, 'first'));
  const [, advice] = /other records.*`commitlog (.*)`/.exec((await run('log restore jobs --from second')).err)!;
  expect((await run('log list --deleted --json')).out).toContain(advice!.split(' ').at(-1));
  expect((await client.logs.undelete('jobs')).id).toBe(id);
  expect((await run('log restore jobs --from first')).err).toContain('never replaces');
  await client.logs.delete('jobs');
  expect((await run(`${advice} --yes`)).out).toContain('purged 1 deleted log');
  expect((await client.logs.undelete('jobs')).id).toBe(id);
  await client.logs.delete('jobs');
  const restores = agent.node.logs.catalog.restores;
  const [begin, finish] = [vi.spyOn(restores, 'begin'), vi.spyOn(restores, 'finish')];
  expect(await run('log restore jobs --from second --force')).toMatchObject({ status: 0 });
  expect([begin.mock.calls[0]![0].isForced, finish.mock.calls[0]![1].isForced]).toEqual([true, true]);
  expect((await recordsOf(client, 'jobs')).map(({ key }) => key).join('')).toBe('abdefc');
});

it('continues with another leader, while two commands run at once', async () => {
  const { dir } = await scratch();
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  const client = await connect({ servers: [...cluster.addresses], insecure: true, codec: text(), deadline: '1min' });
  onTestFinished(() => client.close());
  const run = (line: string, servers = cluster.addresses.join(',')) =>
    typed([...line.split(' '), '--insecure', '--servers', servers, '--deadline', '1min'], { cwd: dir });
  await client.logs.create('orders');
  await fillLarge(client, 'orders');
  const before = await recordsOf(client, 'orders');
  await run('backup backup');
  await erase(client, 'orders');
  await restorePart(client, 'orders', join(dir, 'backup'));
  const [hidden] = lastLine((await run('log list --deleted --json')).out).logs as LogDescription[];
  const [leader] = [...cluster.agents].find(([, { node }]) => node.logs.replicas.groupOf(hidden!.id)?.member.isLeader)!;
  await cluster.stopNode(leader);
  const results = await Promise.all(cluster.addresses.map((each) => run('log restore orders --from backup', each)));
  expect(results).toContainEqual(expect.objectContaining({ status: 0 }));
  for (const { err } of results) expect(err).toMatch(/^$|never replaces/);
  expect(await recordsOf(client, 'orders')).toEqual(before);
});

it('keeps the setting of the archive, and warns of records that retention will remove', async () => {
  const url = 's3://acme/archive';
  const { client, dir, run } = await started({ 'archive.url': url }, new SimulatedBucket({ url }, world));
  await client.logs.create('events', { archive: { after: '1s' }, retention: { maxAge: '1h' } });
  await client.log('events').append('tea');
  const before = await recordsOf(client, 'events');
  await run('backup backup');
  await erase(client, 'events');
  const warnings: string[] = [];
  const clock = Object.create(nodeClock, { wallMs: { value: () => Date.now() + 7_200_000 } });
  const place = new DirectoryPlace(join(dir, 'backup'), { ...world, clock });
  await restoreLog(place, client, { name: 'events', onWarning: (warning) => warnings.push(warning) });
  expect(warnings).toEqual([expect.stringContaining('retention will remove 1 record of "events"')]);
  expect(await recordsOf(client, 'events')).toEqual(before);
  expect((await client.logs.describe('events')).archive).toEqual({ afterMs: 1000 });
});

it('does not continue a restore that has begun with another retention', async () => {
  const { client, dir, run } = await started();
  await client.logs.create('orders', { retention: { maxAge: '1d' } });
  await fillLarge(client, 'orders');
  await run('backup backup');
  await erase(client, 'orders');
  await restorePart(client, 'orders', join(dir, 'backup'));
  expect((await run('log restore orders --from backup --retention 30d')).err).toContain('is not finished');
  expect(await run('log restore orders --from backup')).toMatchObject({ status: 0 });
});

it.each([{}, { partitions: 2 }])('gives groups no cursors in the copy of a log that exists (%j)', async (settings) => {
  const { client, run } = await started();
  await client.logs.create('orders', settings);
  await client.log('orders').append('tea', { key: 'ada' });
  await client.groups.reset('billing', { logs: ['orders'], to: 'start' });
  await run('backup backup');
  const logsOfGroup = async () =>
    new Set((await client.groups.describe('billing')).logs.map(({ log }) => log.split('/')[0]));

  expect(await run('log restore orders --from backup --as check')).toMatchObject({
    status: 0,
    err: expect.stringMatching(/"orders" still exists.*--cursors/),
  });
  expect(await logsOfGroup()).toEqual(new Set(['orders']));
  await erase(client, 'orders');
  expect(await run('log restore orders --from backup --as renamed')).toMatchObject({ status: 0, err: '' });
  expect(await logsOfGroup()).toEqual(new Set(['renamed']));
});

it('lets many groups share the rounds of a backup and a restore', async () => {
  const { client, agent, run } = await started();
  await client.logs.create('orders');
  await client.log('orders').append('tea');
  const names = Array.from({ length: 200 }, (_, at) => `reader-${at}`);
  await Promise.all(names.map((name) => client.groups.reset(name, { logs: ['orders'], to: 'end' })));
  using transactions = vi.spyOn(agent.node.system.store, 'transact');
  await run('backup backup');
  await erase(client, 'orders');
  expect(await run('log restore orders --from backup')).toMatchObject({ status: 0 });
  expect(transactions.mock.calls.length).toBeLessThan(names.length);
  expect((await client.groups.describe(names.at(-1)!)).logs).toMatchObject([{ log: 'orders', cursor: 1 }]);
});

it('checks all permissions before it writes', async () => {
  const grants = [
    '*, consume',
    'a*, admin',
    'b*, admin',
    'b*, produce',
    'c*, produce',
    'group:mine, admin',
    'group:theirs, describe',
  ];
  const { root, create, runAsTeam } = await nodeWith(...grants);
  await create('orders', 'shared');
  await root.groups.reset('mine', { logs: ['orders', 'shared'], to: 'end' });
  await root.groups.reset('theirs', { logs: ['shared'], to: 'end' });
  expect(await runAsTeam('backup', 'backup', '--partial')).toMatchObject({ status: 0 });
  const restore = (line: string) => runAsTeam('log', 'restore', '--from', 'backup', ...line.split(' '));
  expect((await restore('orders --as a1')).err).toContain('may not produce on log "a1"');
  expect((await restore('orders --as c1')).err).toContain('may not admin on log "c1"');
  expect((await restore('shared --as b1 --cursors')).err).toContain('may not admin on group "theirs"');
  for await (const log of root.logs.list({ deleted: true })) expect.unreachable(log.name);
  expect((await restore('orders --as b1 --cursors')).out).toContain('mine');
  expect(await restore('shared --as b2 --no-cursors')).toMatchObject({ status: 0 });
});

it('needs no permissions of their own for the dead letters of a log', async () => {
  const { root, create, runAsTeam } = await nodeWith('*, consume', 'copy, admin', 'copy, produce', 'group:mine, admin');
  await create('orders');
  const worker = root.consumer({ group: 'mine', logs: 'orders', maxAttempts: 1, on: { error() {}, deadLetter() {} } });
  onTestFinished(() => worker.close());
  void worker.run(() => Promise.reject(new Error('declined')));
  const letters = async () => (await root.groups.describe('mine')).logs.map(({ deadLetters }) => deadLetters);
  await expect.poll(letters, patiently).toEqual([1]);
  await worker.close();
  await runAsTeam('backup', 'backup');
  expect(await runAsTeam('log', 'restore', 'orders', '--from', 'backup', '--as', 'copy', '--cursors')).toMatchObject({
    status: 0,
    err: '',
  });
  expect(await letters()).toEqual([1, 1]);
});

it('adds records to hidden logs only with both permissions for their source', async () => {
  const grants = ['a, admin', 'b, produce', 'c.dead, admin', 'c.dead, produce'];
  const { root, team } = await nodeWith(...grants);
  const empty = logsV1.LogInBackup.fromPartial({ log: { replicas: 1 }, endOffset: 1n });
  for (const name of 'abc') {
    const request = { name, source: 'one', isDryRun: false, force: false, logs: [{ ...empty, deadLetters: [empty] }] };
    const { id, deadLetters } = await (root.logs.restoreCalls as RestoreCalls).begin(request);
    for (const hidden of [{ log: name, logId: id }, deadLetters![0]!]) {
      const records = { ...hidden, fromOffset: 0n, batches: Buffer.alloc(0) };
      await expect((team.logs.restoreCalls as RestoreCalls).addRecords(records)).rejects.toMatchObject({
        code: 'PERMISSION_DENIED',
      });
    }
  }
});

it('says what to do with default, forks, dead letters and wrong names', async () => {
  const { client, agent, run } = await started();
  await client.log('default').append('tea');
  await client.logs.create('orders');
  await client.log('orders').append('coffee');
  await fetch(`${agent.httpUrl}/streams/fork`, { method: 'PUT', headers: { 'stream-forked-from': '/streams/orders' } });
  await agent.node.logs.catalog.openDeadLetters((await client.logs.describe('orders')).id);
  await run('backup backup');
  await run('backup single --log orders');
  for (const [line, problem] of [
    ['default --from backup', 'choose another name with --as'],
    ['fork --from backup --as other', 'is a fork'],
    ['orders.dead --from backup', 'name that with --as'],
    ['nothing --from backup', 'has no log "nothing"'],
    ['orders --from backup --as a//b', 'a//b'],
    ['orders --from n1', 'the data directory of a node'],
    ['orders --from nowhere', 'nowhere'],
    ['orders --from backup', 'never replaces'],
  ] as const) {
    const { status, err } = await run(`log restore ${line}`);
    expect([status > 0, err]).toEqual([true, expect.stringContaining(problem)]);
  }
  const first = await run('log restore orders --from backup --as first --no-cursors');
  expect(first.err).toContain('dead letters are not restored without their cursors');
  for (const line of [
    'default --from backup --as second',
    'orders --from single --as third',
    'orders.dead --from backup --as fourth',
  ]) {
    expect(await run(`log restore ${line}`)).toMatchObject({ status: 0 });
  }
  const values = await Promise.all(['second', 'third'].map(async (name) => (await recordsOf(client, name))[0]!.value));
  expect(values).toEqual(['tea', 'coffee']);
});

it('leaves out what an interrupted backup has added, so that it continues after the next', async () => {
  const { client, dir, run } = await started();
  await client.logs.create('orders');
  await fillLarge(client, 'orders');
  await run('backup backup');
  await cp(join(dir, 'backup'), join(dir, 'interrupted'), { recursive: true });
  await client.log('orders').append('later');
  await run('backup backup');
  await cp(join(dir, 'backup/logs'), join(dir, 'interrupted/logs'), { recursive: true });
  await restorePart(client, 'orders', join(dir, 'interrupted'), 'begun');
  expect((await run('log restore orders --from backup --as begun')).out).toContain('offsets 0 to 5');
});

it('takes an earlier point, and continues with its point after a later backup', async () => {
  const { client, dir, run } = await started();
  await client.logs.create('orders');
  await fillLarge(client, 'orders');
  await client.logs.trim('orders', { before: 1 });
  await run('backup backup');
  const at = new Date().toISOString();
  await restorePart(client, 'orders', join(dir, 'backup'), 'begun');
  await client.log('orders').append('mistake');
  await client.logs.trim('orders', { before: 3 });
  await run('backup backup');
  const rangeOf = async (line: string) =>
    lastLine((await run(`log restore orders --from backup --json ${line}`)).out).logs;
  // An age leads to another point when the command is repeated later.
  const { err } = await run(`log restore orders --from backup --as begun --at ${new Date().toISOString()}`);
  const begunAt = /continue it with --at (\S+Z)/.exec(err)?.[1];
  expect(await rangeOf(`--as same --at ${begunAt}`)).toMatchObject([{ firstOffset: 1, endOffset: 6 }]);
  expect(await run('log restore orders --from backup --as begun')).toMatchObject({
    out: expect.stringContaining('offsets 1 to 5'),
    err: expect.stringContaining('continues with its restore point'),
  });
  expect(await rangeOf(`--as earlier --at ${at}`)).toMatchObject([{ firstOffset: 1, endOffset: 6 }]);
  expect(await rangeOf('--as newest')).toMatchObject([{ firstOffset: 3, endOffset: 7 }]);
  expect(await rangeOf('--as all --all-records')).toMatchObject([{ firstOffset: 1, endOffset: 7 }]);

  const files = await readdir(join(dir, 'backup/logs'), { recursive: true, withFileTypes: true });
  for (const file of files.filter((each) => each.isFile()).map((each) => join(each.parentPath, each.name))) {
    const bytes = await readFile(file);
    if (bytes.includes('eeeeeeee'))
      await writeFile(file, bytes.fill(0, bytes.indexOf('eeeeeeee'), bytes.indexOf('eeeeeeee') + 8));
  }
  expect((await run('log restore orders --from backup --as damaged')).err).toContain('the backup is damaged');
  await expect(client.logs.describe('damaged')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});
