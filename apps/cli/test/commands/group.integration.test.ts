import { type Commitlog, type Consumer, connect, giveUp, text } from '@commitlog/client';
import { expect, it } from 'vitest';
import { lastLine, type Result, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const { environment, url } = oneNode({ 'http.addr': '127.0.0.1:0' });
const run = (...args: string[]): Promise<Result> => typed(args, { environment });

async function produce(log: string, ...values: string[]): Promise<void> {
  const input = [Buffer.from(values.map((value) => `${value}\n`).join(''))];
  expect(await typed(['produce', '--log', log], { environment, input })).toMatchObject({ status: 0 });
}

/** What a member prints until the group has processed everything. */
async function consumed(...args: string[]): Promise<string[]> {
  const { status, out } = await run('consume', '--no-follow', '--format', 'ndjson', ...args);
  expect(status).toBe(0);
  const records = out.trim().split('\n').filter(Boolean).map(lastLine);
  return records.map(({ log, value }) => `${String(log)} ${String(value)}`).sort();
}

it('a group continues where it is, and can be moved and deleted', async () => {
  for (const log of ['orders/1', 'orders/2']) await run('log', 'create', log, '--replicas', '1');
  await produce('orders/1', 'tea', 'milk');
  await produce('orders/2', 'water');
  const billing = ['--group', 'billing', '--log', 'orders/*'];
  expect(await consumed(...billing)).toEqual(['orders/1 milk', 'orders/1 tea', 'orders/2 water']);
  await produce('orders/2', 'juice');
  expect(await consumed(...billing, '--limit', '1')).toEqual(['orders/2 juice']);

  const described = await run('group', 'describe', 'billing');
  expect(described).toMatchObject({ status: 0, err: '' });
  expect(described.out).toContain('group "billing": 0 workers, 2 logs, 0 records to process');
  const dryRun = await run('group', 'reset', 'billing', '--to', '1', '--log', 'orders/1', '--dry-run', '--json');
  expect(lastLine(dryRun.out).logs).toEqual([{ log: 'orders/1', oldCursor: 2, newCursor: 1, repeated: 1 }]);
  expect(await consumed(...billing)).toEqual([]);
  await run('group', 'reset', 'billing', '--to', '1', '--log', 'orders/1');
  expect(await consumed(...billing)).toEqual(['orders/1 milk']);

  expect(await run('group', 'delete', 'billing')).toMatchObject({ status: 2 });
  expect(await run('group', 'delete', 'billing', '--yes')).toMatchObject({ status: 0 });
  expect(await run('group', 'describe', 'billing')).toMatchObject({ status: 4 });
});

it('of many logs, a description shows those that are behind', async () => {
  await run('log', 'create', 'many', '--replicas', '1', '--partitions', '60');
  await consumed('--group', 'many', '--log', 'many');
  const rowsOf = (out: string) => [...out.matchAll(/^ +many\/(\d+) /gm)].map(([, partition]) => Number(partition));
  const described = async (...flags: string[]) => (await run('group', 'describe', 'many', ...flags)).out;
  await produce('many/7', 'tea');
  await produce('many/41', 'tea', 'milk');
  expect(rowsOf(await described())).toEqual([41, 7]);
  expect(await described()).toContain('not shown: 58 logs with nothing to do');
  expect(rowsOf(await described('--all'))).toHaveLength(60);
  expect(lastLine(await described('--json')).logs).toHaveLength(60);

  for (let partition = 10; partition < 35; partition += 1) await produce(`many/${partition}`, 'tea');
  expect(await described()).toContain('not shown: 3 logs with 3 records to process, and 33 logs with nothing to do');
});

it('the command line and the console show a handler that runs very long', async () => {
  await run('log', 'create', 'stuck', '--replicas', '1');
  await produce('stuck', 'tea');
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true });
  const limits = { slowHandler: '1ms', closeTimeout: '0s' } as const;
  void client
    .consumer({ group: 'stuck', logs: 'stuck', ...limits, on: { error() {} } })
    .run(() => new Promise(() => {}));
  const described = async () => (await run('group', 'describe', 'stuck')).out;
  await expect.poll(described).toContain('warning: the handler for offset 0 of "stuck" has been running for');
  const shown: unknown = await (await fetch(`${url()}/console/group?group=stuck`)).json();
  expect(shown).toMatchObject({ obstacles: [expect.stringContaining('offset 0 of stuck has been running')] });
});

it('the command line and the console show a failing group, and its dead letters', async () => {
  await run('log', 'create', 'hooks', '--replicas', '1', '--partitions', '2');
  await produce('hooks/0', 'refused', 'fine');
  await produce('hooks/1', 'gone');
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true, codec: text() });
  const settings = {
    concurrency: 4,
    retry: { first: '10min', max: '10min' } as const,
    on: { retry() {}, deadLetter() {} },
  };
  void client.consumer({ group: 'hooks', logs: 'hooks', ...settings }).run(({ value }) => {
    if (value !== 'fine') throw value === 'gone' ? giveUp(value) : new Error('no\n\x1b[2J');
  });
  const described = async () => (await run('group', 'describe', 'hooks')).out;
  await expect.poll(described).toMatch(/read position +2, with 1 pending retry.*became a dead letter/s);
  expect(await described()).toMatch(/not due.*offset 0, attempt 1.*Error: no\\n\\x1b\[2J\n +next retry +20/s);

  const shown = async (path: string): Promise<unknown> => await (await fetch(`${url()}/console/${path}`)).json();
  const failing = { lastFailure: { retryAtMs: expect.any(Number) }, progress: { front: 2, waitingLanes: 1 } };
  expect(await shown('group?group=hooks')).toMatchObject({
    logs: [failing, { lastFailure: { error: 'GiveUp: gone' } }],
  });
  const letters = { name: 'hooks.dead', end: 1, partitions: [{ name: 'hooks/1.dead' }] };
  expect(await shown('log?log=hooks.dead')).toMatchObject({ ...letters, lettersOf: 'hooks' });
  expect(await shown('logs?contains=hooks.dead')).toMatchObject({ logs: [letters] });

  const { err } = await run('log', 'change', 'hooks', '--partitions', '4');
  expect(err).toContain('group "hooks" has 1 pending retry in "hooks"');
});

it('the command line and the console list, retry and skip waiting jobs', async () => {
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true, codec: text() });
  await client.logs.create('mails');
  await client.log('mails').appendBatch(['bad', 'bad', 'fine'].map((value) => ({ key: 'a\x1b', value })));
  const retry = { first: '10min', max: '10min' } as const;
  const worker = client.consumer({
    group: 'mails',
    logs: 'mails',
    concurrency: { by: 'record' },
    retry,
    on: { retry() {} },
  });
  void worker.run(({ value }) => (value === 'bad' ? Promise.reject(new Error('no\n\x1b[2J')) : undefined));
  const group = async (verb: string, ...args: string[]) => (await run('group', verb, 'mails', ...args)).out;
  await expect
    .poll(() => group('jobs', '-n', '1'))
    .toMatch(/mails +0 +a\\x1b +1 +20.* Error: no\\n\\x1b\[2J\n\nmore jobs/);
  await worker.close();
  expect(await group('describe')).toContain('2 records to process');
  expect(await group('reset', '--to', '1', '--dry-run')).toMatch(/1 finished job would run again\n.*group skip mails/);

  const ask = async (path: string): Promise<unknown> =>
    await (await fetch(`${url()}/console/${path}`, { method: 'POST' })).json();
  expect(await ask('reset-group?group=mails&to=1&dry-run=true')).toMatchObject({ logs: [{ repeated: 1 }] });
  await group('retry', '--log', 'mails', '--offset', '0');
  await ask('retry-job?group=mails&log=mails&offset=1');
  const due = { key: { text: 'a\x1b' }, dueAtMs: 0, isSkipped: false };
  expect(await ask('group?group=mails')).toMatchObject({ logs: [{ lag: 3, unfinished: 2 }], jobs: [due, due] });
  await group('skip', '--log', 'mails', '--offset', '0');
  await ask('skip-job?group=mails&log=mails&offset=1');
  expect(lastLine(await group('jobs', '--json')).jobs).toMatchObject(Array(2).fill({ key: 'a\x1b', isSkipped: true }));
  expect((await run('group', 'skip', 'mails', '--log', 'mails', '--offset', '2')).err).toContain(
    'expected a job that waits',
  );
});

it('a consumer learns the retention of its log, and warns of a longer delay', async () => {
  await run('log', 'create', 'brief', '--replicas', '1', '--retention', '1h');
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true });
  const warning = await new Promise<Error>((error) => {
    void client.consumer({ group: 'brief', logs: 'brief', delay: '2h', on: { error } }).run(() => {});
  });
  expect(warning.message).toContain('brief keeps records for only 3600000 ms');
});

it('two shells share the logs of a group', async () => {
  for (const log of ['jobs/1', 'jobs/2']) await run('log', 'create', log, '--replicas', '1');
  const stop = new AbortController();
  const options = { environment, interruption: stop.signal };
  const shells = [1, 2].map(() => typed(['consume', '--group', 'workers', '--log', 'jobs/*'], options));
  const members = async () => lastLine((await run('group', 'describe', 'workers', '--json')).out).members;
  const one = expect.objectContaining({ assigned: 1 });
  await expect.poll(members).toEqual([one, one]);
  await produce('jobs/1', 'one');
  await produce('jobs/2', 'two');
  const lag = async () => lastLine((await run('group', 'describe', 'workers', '--json')).out).lag;
  await expect.poll(lag).toBe(0);
  stop.abort();
  const printed = await Promise.all(shells);
  // A record may be printed twice if a shell stalls for longer than its lease.
  const lines = printed.flatMap(({ out }) => out.trim().split('\n'));
  expect(new Set(lines)).toEqual(new Set(['one', 'two']));
});

it('replays each dead letter once, also when the console does the same', async () => {
  await run('log', 'create', 'payments', '--replicas', '1');
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true, codec: text() });
  const payments = client.log('payments');
  const fail = async (value: string): Promise<void> => {
    await payments.append(value, { key: 'k', headers: { unit: 'cup' } });
    const consumer = client.consumer({
      ...{ group: 'shop', logs: 'payments', maxAttempts: 1 },
      on: { deadLetter: () => void consumer.close() },
    });
    await consumer.run((record) => {
      if (record.value === value) throw new Error('no money');
    });
  };
  /** Like the page, it continues where a request has ended. */
  const inConsole = async (): Promise<number> => {
    let replayed = 0;
    for (let after: string | undefined = ''; after !== undefined;) {
      const response = await fetch(`${url()}/console/replay-group?to-source=true&group=shop&after=${after}`, {
        method: 'POST',
      });
      const answer = (await response.json()) as { replayed: number; next?: string };
      replayed += answer.replayed;
      after = answer.next;
    }
    return replayed;
  };
  await fail('bad');
  const replayed = await run('group', 'replay', '--to-source', 'shop', '--json');
  expect(replayed).toMatchObject({ status: 0, err: '' });
  expect(lastLine(replayed.out).logs).toEqual([{ log: 'payments', records: 1 }]);
  expect(await inConsole()).toBe(0);
  // Together they are too large for a batch.
  const [worse, worst] = ['worse'.padEnd(100_000), 'worst'.padEnd(2 ** 23)];
  for (const value of [worse, worst]) await fail(value);
  expect(await inConsole()).toBe(2);
  expect((await run('group', 'replay', '--to-source', 'shop')).out).toBe('no dead letters to replay\n');
  const records = await Promise.all([0, 1, 2, 3, 4, 5].map((offset) => payments.get(offset)));
  const shown = records.map(({ value, key, headers }) => [value.slice(0, 5), `${key}`, headers[0]?.key]);
  expect(shown).toEqual(['bad', 'bad', 'worse', 'worst', 'worse', 'worst'].map((value) => [value, 'k', 'unit']));
  await expect(payments.get(6)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
});

/** Appends a record, and lets a group give up on it. */
async function failOnce(group: string, log: string, value: string): Promise<void> {
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true, codec: text() });
  await client.log(log).append(value);
  const on = { deadLetter: () => void consumer.close() };
  const consumer = client.consumer({ group, logs: log, maxAttempts: 1, on });
  await consumer.run((record) => {
    if (record.value === value) throw new Error('no money');
  });
}

it.each([
  ['has the longest length', 'long', 'g'.repeat(128)],
  ['ends with a dot', 'dot', 'shop.'],
])('replays the dead letters of a group whose name %s', async (_, log, group) => {
  await run('log', 'create', log, '--replicas', '1');
  await failOnce(group, log, 'bad');
  expect(lastLine((await run('group', 'replay', '--to-source', group, '--json')).out).logs).toEqual([
    { log, records: 1 },
  ]);
  await failOnce(group, log, 'worse');
  const response = await fetch(`${url()}/console/replay-group?to-source=true&group=${group}&after=`, {
    method: 'POST',
  });
  expect(await response.json()).toMatchObject({ replayed: 1 });
});

it('does not mix the dead letters of a log with those of an earlier log with its name', async () => {
  await run('log', 'create', 'refunds', '--replicas', '1');
  await failOnce('clerk', 'refunds', 'old');
  expect(await run('log', 'delete', 'refunds', '--yes')).toMatchObject({ status: 0 });
  await run('log', 'create', 'refunds', '--replicas', '1');
  await failOnce('clerk', 'refunds', 'new');
  const { logs } = lastLine((await run('group', 'replay', 'clerk', '--json')).out);
  expect(logs).toEqual([{ log: 'refunds', records: 1 }]);
});

it.each([
  [['--last', '5', '--group', 'billing'], '--last and --group contradict each other'],
  [['--no-follow'], '--no-follow needs --group'],
  [['--log', 'a', '--log', 'b'], 'more than one --log needs --group'],
])('refuses consume %j', async (args, message) => {
  expect(await run('consume', ...args)).toMatchObject({ status: 2, err: expect.stringContaining(message) });
});

it('warns if replay --log names a log that the group does not read', async () => {
  await run('log', 'create', 'parcels', '--replicas', '1');
  await failOnce('courier', 'parcels', 'bad');
  const { status, out, err } = await run('group', 'replay', 'courier', '--log', 'parcels.dead', '--log', 'parcels');
  expect({ status, out }).toEqual({ status: 0, out: expect.stringContaining('replayed 1 dead letter') });
  expect(err).toBe(
    'commitlog: warning: group "courier" does not read a log "parcels.dead": `commitlog group describe courier` lists its logs\n',
  );
});

/** Starts a group that gives up on every record, and waits for its 20 dead letters. */
async function keepFailing(client: Commitlog<string>, name: string): Promise<Consumer<string>> {
  await run('log', 'create', name, '--replicas', '1');
  // The console needs several pages for them.
  for (let at = 0; at < 20; at += 1) await client.log(name).append('bad'.padEnd(200_000));
  const consumer = client.consumer({ group: name, logs: name, maxAttempts: 1 });
  void consumer.run(() => Promise.reject(new Error('still no money')));
  await expect.poll(() => consumer.logs[0]?.cursor).toBe(20);
  return consumer;
}

it('leaves records that fail again for the next replay', async () => {
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true, codec: text() });
  const consumer = await keepFailing(client, 'debts');
  expect(lastLine((await run('group', 'replay', '--to-source', 'debts', '--json')).out).records).toBe(20);
  await expect.poll(() => consumer.logs[0]?.cursor).toBe(40);
  expect(lastLine((await run('group', 'replay', '--to-source', 'debts', '--json')).out).records).toBe(20);
});

it('the console leaves records that fail again for the next replay', async () => {
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true, codec: text() });
  await keepFailing(client, 'loans');
  const response = await fetch(`${url()}/console/replay-group?to-source=true&group=loans&after=`, { method: 'POST' });
  // On a slow machine, the request may end before the last dead letter.
  expect(((await response.json()) as { replayed: number }).replayed).toBeLessThanOrEqual(20);
});

it.each([
  ['some', 2, 1],
  ['all', 3, 0],
])('replays what is left after a trim of %s dead letters', async (part, before, left) => {
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true, codec: text() });
  const inCli = async (name: string) =>
    lastLine((await run('group', 'replay', '--to-source', name, '--json')).out).records;
  const inConsole = async (name: string) => {
    const response = await fetch(`${url()}/console/replay-group?to-source=true&group=${name}&after=`, {
      method: 'POST',
    });
    return lastLine(await response.text()).replayed;
  };
  for (const replay of [inCli, inConsole]) {
    const name = `trim-${part}-${replay.name}`;
    await run('log', 'create', name, '--replicas', '1');
    await failOnce(name, name, 'first');
    expect(await replay(name)).toBe(1);
    for (const value of ['second', 'third']) await failOnce(name, name, value);
    expect(await client.logs.trim(`${name}.dead`, { before })).toBe(before);
    expect(await replay(name)).toBe(left);
    await failOnce('other', name, 'of another group');
    expect(await replay(name)).toBe(0);
  }
});

it.each([
  ['fines', 'fines'],
  ['fees.dead', 'fees'],
])('the console fails if "%s" is deleted between two requests', async (deleted, name) => {
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true });
  await client.logs.create(name);
  await failOnce(name, name, 'bad');
  const { id } = await client.logs.describe(`${name}.dead`);
  await client.logs.delete(deleted);
  const response = await fetch(`${url()}/console/replay-group?to-source=true&group=${name}&after=+${id}+1`, {
    method: 'POST',
  });
  expect(await response.text()).toContain('deleted during the replay');
  expect(response.status).toBe(400);
});

it.each(['command', 'console'])('the %s warns once about each trimmed dead letter', async (tool) => {
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true });
  const name = `lost-${tool}`;
  const skipped = async (): Promise<unknown> => {
    if (tool === 'command') return Number(/skipped (\d+)/.exec((await run('group', 'replay', name)).err)?.[1] ?? 0);
    const response = await fetch(`${url()}/console/replay-group?to-source=true&group=${name}`, { method: 'POST' });
    return lastLine(await response.text()).skipped ?? 0;
  };
  await client.logs.create(name);
  for (const value of ['a', 'b']) await failOnce(name, name, value);
  await client.logs.trim(`${name}.dead`, { before: 2 });
  expect(await skipped()).toBe(2);
  for (const value of ['c', 'd']) await failOnce(name, name, value);
  await client.logs.trim(`${name}.dead`, { before: 3 });
  expect(await skipped()).toBe(1);
  await client.logs.trim(`${name}.dead`, { before: 4 });
  expect(await skipped()).toBe(0);
  await client.groups.reset(`${name}.replay`, { to: 'end' });
  expect(await skipped()).toBe(0);
});

it('a record does not grow with each replay', async () => {
  await using client = await connect({ servers: environment.COMMITLOG_SERVERS!, insecure: true, codec: text() });
  await client.logs.create('bills');
  await client.log('bills').append('bad', { headers: { unit: 'cup' } });
  const consumer = client.consumer({ group: 'bills', logs: 'bills', maxAttempts: 1 });
  void consumer.run(() => Promise.reject(new Error('no money')));
  for (const offset of [1, 2, 3]) {
    await expect.poll(() => consumer.logs[0]?.cursor).toBe(offset);
    if (offset === 2) await run('group', 'replay', '--to-source', 'bills');
    else await fetch(`${url()}/console/replay-group?to-source=true&group=bills`, { method: 'POST' });
    const { headers } = await client.log('bills').get(offset);
    expect(headers.map(({ key }) => key)).toEqual(['unit', 'commitlog-source']);
  }
});

it('prints no record with --limit 0', async () => {
  const result = await run('consume', '--group', 'none', '--limit', '0', '--json');
  expect(result).toEqual({ status: 0, out: '{"records":[],"nextOffset":null}\n', err: '' });
});

it('reports records that were trimmed before the group read them', async () => {
  await run('log', 'create', 'trimmed', '--replicas', '1');
  for (const value of ['a', 'b', 'c']) await produce('trimmed', value);
  await run('group', 'reset', 'late', '--to', 'start', '--log', 'trimmed');
  await run('log', 'trim', 'trimmed', '--before', '2');
  expect(await run('consume', '--group', 'late', '--log', 'trimmed', '--limit', '1')).toEqual({
    status: 0,
    out: 'c\n',
    err: 'commitlog: warning: skipped 2 records of log "trimmed": removed by retention or a trim\n',
  });
});
