import { text } from '@commitlog/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { nodeWith } from './team-node.js';

it('a deletion warns if its key may stay in a partition that it may not consume', async () => {
  const { root, team, runAsTeam } = await nodeWith(
    'keys/0, produce',
    'keys/1, produce',
    'keys/1, consume',
    'keys/2, produce',
  );
  await root.partitioned('keys', 3, { compact: true });
  await root.log('keys/1').append('old', { key: 'a' });
  expect(await (await team.partitioned('keys')).delete('a')).toMatchObject({ partition: 0 });
  expect((await root.log('keys/1').get(1)).isTombstone).toBe(true);
  const command = ['produce', '--log', 'keys', '--key', 'a', '--tombstone'];
  expect(await runAsTeam(...command)).toMatchObject({ status: 0, err: '' });
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warnings.mockRestore());
  await root.log('keys/2').append('old', { key: 'a' });
  expect(await (await team.partitioned('keys')).delete('a')).toMatchObject({ partition: 0 });
  expect(warnings).toHaveBeenCalledWith(expect.stringContaining('consume for all partitions'), expect.anything());
  const { status, out, err } = await runAsTeam(...command, '--json');
  expect([status, JSON.parse(out).keysMayStay]).toEqual([0, true]);
  expect(err).toMatch(/warning: .*may stay.*consume for all partitions/);
});

it('client.log needs the permissions of the partitions, and names a missing rule', async () => {
  const { root, team } = await nodeWith('in/*, consume', 'out/*, produce', 'named, produce');
  for (const name of ['in', 'out', 'named']) await root.logs.create(name, { partitions: 1 });
  const firstOf = (name: string) => team.log(name).read()[Symbol.asyncIterator]().next();
  expect(await team.log('out').append('tea')).toMatchObject({ partition: 0 });
  expect(await firstOf('in')).toMatchObject({ done: true });
  await expect(firstOf('out')).rejects.toThrow('a rule must name "out/*"');
  for (const name of ['in', 'named']) {
    await expect(team.log(name).append('tea')).rejects.toThrow(`a rule must name "${name}/*"`);
  }
});

it('log info and log trim need admin only for their log', async () => {
  const { root, create, runAsTeam } = await nodeWith('orders, admin', 'default, admin');
  await create('orders', 'secret');
  await root.log('default').append('tea');
  for (const log of ['orders', 'default']) {
    expect(await runAsTeam('log', 'info', log)).toMatchObject({ status: 0, err: '' });
    expect(await runAsTeam('log', 'trim', log, '--before', '1')).toMatchObject({
      status: 0,
      out: 'deleted 1 record: the log now starts at offset 1\n',
    });
  }
  const refused = { status: 4, err: 'commitlog: "team" may not admin on log "secret"\n' };
  expect(await runAsTeam('log', 'info', 'secret')).toMatchObject(refused);
  expect(await runAsTeam('log', 'trim', 'secret', '--before', '1')).toMatchObject(refused);
});

it('describe shows the logs and groups that its rules name, in the SDK and in commands', async () => {
  const { root, team, create, runAsTeam } = await nodeWith(
    'orders, describe',
    'keys/*, describe',
    'group:billing, describe',
  );
  await create('orders', 'secret');
  await root.partitioned('keys', 2, { compact: true });
  for (const group of ['billing', 'secret']) await root.groups.reset(group, { to: 'start', logs: ['orders'] });
  expect((await team.groups.describe('billing')).logs).toMatchObject([{ log: 'orders', end: 1, lag: 1 }]);
  const ofLogs = ['orders', 'keys'].flatMap((log) => [`log describe ${log}`, `log info ${log}`]);
  for (const command of [...ofLogs, 'log list', 'group list', 'group describe billing']) {
    const { status, out, err } = await runAsTeam(...command.split(' '));
    expect({ command, status, err }).toEqual({ command, status: 0, err: '' });
    expect(out).toMatch(/orders|keys|billing/);
    expect(out).not.toContain('secret');
  }
  for (const command of [
    'log info secret',
    'group describe secret',
    'consume --log orders',
    'log trim orders --before 1',
  ]) {
    expect(await runAsTeam(...command.split(' '))).toMatchObject({ status: 4 });
  }
});

it('log recover and cluster verify need admin for all logs', async () => {
  const { create, runAsTeam } = await nodeWith('orders, admin');
  await create('orders');
  const refused = { status: 4, err: expect.stringContaining('"team" may not admin on this cluster') };
  expect(await runAsTeam('log', 'recover', 'orders', '--yes')).toMatchObject(refused);
  expect(await runAsTeam('cluster', 'verify', '--log', 'orders')).toMatchObject(refused);
});

it('group replay names the dead-letter logs that the client may not read', async () => {
  const grants = ['billing, join', 'billing.replay, join', 'eu, produce', 'eu.dead, consume', 'us, produce'];
  const { root, create, runAsTeam } = await nodeWith(...grants, 'quiet.dead, consume');
  await create('eu', 'us', 'quiet');
  const failing = root.consumer({ group: 'billing', logs: ['eu', 'us', 'quiet'], maxAttempts: 1 });
  void failing.run((_, { log }) => (log === 'quiet' ? undefined : Promise.reject(new Error('no money'))));
  await expect.poll(() => failing.logs.map(({ cursor }) => cursor), { timeout: 60_000 }).toEqual([1, 1, 1]);
  await failing.close();

  expect(await runAsTeam('group', 'replay', 'billing')).toMatchObject({
    status: 0,
    out: expect.stringContaining('replayed 1 dead letter'),
    err: 'commitlog: warning: cannot look for dead letters in "us.dead": that needs the permission consume\n',
  });
});

it('group replay succeeds without a grant for a dead-letter log that does not exist', async () => {
  const { root, create, runAsTeam } = await nodeWith('billing, admin');
  await create('orders');
  await root.groups.reset('billing', { to: 'end', logs: ['orders'] });
  expect(await runAsTeam('group', 'replay', 'billing')).toMatchObject({
    status: 0,
    out: 'no dead letters to replay\n',
    err: '',
  });
});

it('the denial of a log holds for its dead letters, and a replay needs no further grant', async () => {
  const grants = ['a/*, consume', 'a/secret, consume, deny', 'own, consume', 'billing, join', 'audit, join'];
  const { root, team, create, fork, get } = await nodeWith(...grants);
  await create('a/open', 'a/secret', 'own');
  const failing = root.consumer({ group: 'billing', logs: ['a/*', 'own'], maxAttempts: 1 });
  void failing.run(() => Promise.reject(new Error('no money')));
  await expect.poll(() => failing.logs.map(({ cursor }) => cursor), { timeout: 60_000 }).toEqual([1, 1, 1]);
  await failing.close();
  await fork('a/fork', 'a/secret.dead');

  for (const log of ['a/secret.dead', 'a/fork']) {
    await expect(team.log(log).get(0)).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
    expect(await get(`/streams/${log}`)).toMatch(/^403/);
    for (const query of ['records', 'search', 'download']) {
      expect(await get(`/console/${query}?log=${log}&offset=0`)).toMatch(/^40[13]/);
    }
    expect((await root.log(log).get(0)).value).toBe('tea');
  }
  expect(await get('/streams/a/open')).toMatch(/^200 public/);
  expect(await get('/streams/a/open.dead')).toMatch(/^200 private/);

  for await (const _ of root.groups.replay('billing'));
  const seen: string[] = [];
  await using member = team.consumer({ group: 'billing', logs: ['a/open', 'own'] });
  await using audit = team.consumer({ group: 'audit', logs: 'a/*', readsDeadLetters: true });
  for (const consumer of [member, audit]) void consumer.run((_, { log }) => seen.push(log));
  await expect.poll(() => seen.toSorted(), { timeout: 60_000 }).toEqual(['a/open', 'a/open.dead', 'own']);
  expect(audit.logs.map(({ log }) => log)).toEqual(['a/open.dead']);
});

it('transform explains why it must read its output log', async () => {
  const { root, team, create } = await nodeWith('billing, join', 'orders, consume', 'invoices, produce');
  await create('orders', 'invoices');
  const [settings, target] = [
    { group: 'billing', logs: 'orders' },
    { to: 'invoices', codec: text() },
  ];
  const first = team.consumer(settings);
  void first.transform(target, ({ value }) => ({ value }));
  await expect.poll(() => first.logs[0]?.cursor, { timeout: 60_000 }).toBe(1);
  await first.close();

  await root.log('orders').append('milk');
  await expect(team.consumer(settings).transform(target, ({ value }) => ({ value }))).rejects.toMatchObject({
    code: 'PERMISSION_DENIED',
    message: expect.stringContaining('transform also needs the permission consume'),
  });
});

it('backup warns of a fork whose source the client may not read', async () => {
  const { create, fork, runAsTeam } = await nodeWith('team/*, consume');
  await create('team/orders', 'secret');
  await fork('team/whole', 'team/orders');
  await fork('team/part', 'secret');
  expect(await runAsTeam('backup', 'backup', '--partial')).toMatchObject({
    status: 0,
    err: expect.stringMatching(/^commitlog: warning: the backup has only the own records of the fork "team\/part": /),
  });
});

it('backup fails if the client may not read the deleted source of a fork', async () => {
  const { root, create, fork, runAsTeam } = await nodeWith('default, consume', 'team/*, consume');
  await create('secret');
  await fork('team/part', 'secret');
  await root.logs.delete('secret');
  expect(await runAsTeam('backup', 'backup')).toMatchObject({ status: 1, err: expect.stringContaining('--partial') });
  await root.logs.purge('secret');
  expect(await runAsTeam('backup', 'backup')).toMatchObject({ status: 0 });
});

it('backup does not warn of a trimmed fork, or of one that it cannot read', async () => {
  const { root, create, fork, runAsTeam } = await nodeWith('trimmed, consume', 'unread, produce');
  await create('secret');
  for (const log of ['trimmed', 'unread']) await fork(log, 'secret');
  for (const value of ['milk', 'sugar']) await root.log('trimmed').append(value);
  await root.log('unread').append('milk');
  await root.logs.trim('trimmed', { before: 2 });
  const { err } = await runAsTeam('backup', 'backup');
  expect(err).toContain('the log "unread" was not backed up');
  expect(err).not.toContain('fork');
});

it.each([
  [['default, consume', 'orders*, consume', 'group:*, join'], 'has logs that'],
  [['*, consume'], 'has consumer groups that'],
])('backup fails with %j unless a part is meant, and names nothing hidden', async (grants, hidden) => {
  const { root, create, runAsTeam } = await nodeWith(...grants);
  await create('orders');
  expect(await runAsTeam('backup', 'backup', '--require-complete')).toMatchObject({ status: 0, err: '' });
  await create('payments');
  for await (const _ of root.log('orders').read({ cursor: 'billing' }));

  const { status, err } = await runAsTeam('backup', 'backup');

  expect({ status, err }).toEqual({ status: 1, err: expect.stringMatching(`${hidden}.*--partial`) });
  expect(err).not.toMatch(/payments|billing/);
  expect(await runAsTeam('backup', 'backup', '--require-complete')).toMatchObject({ status: 1 });
  expect(await runAsTeam('backup', 'backup', '--partial')).toMatchObject({ status: 0, err: '' });
  expect(await runAsTeam('backup', 'backup', '--partial', '--require-complete')).toMatchObject({ status: 2 });
});

it('names similar logs to a client that may only administer them', async () => {
  const { root, create, runAsTeam } = await nodeWith('orders*, admin');
  await create('orders-eu', 'order-ue');
  await root.partitioned('orders', 2);
  expect((await runAsTeam('log', 'describe', 'orders-ue')).err).toContain(
    'did you mean "orders-eu" or "orders/0" or "orders/1"?',
  );
  expect((await runAsTeam('log', 'describe', 'orders')).out).toContain('orders/0 to orders/1');
});

it('a partitioned log needs only the permissions of its partitions', async () => {
  const grants = ['orders/*, consume', 'billing, admin', 'visits, consume'];
  const { root, audited, runAsTeam } = await nodeWith(...grants);
  await root.partitioned('visits', 2);
  await root.partitioned('secret', 2);
  for (const partition of (await root.partitioned('orders', 2)).partitions) await partition.append('tea');
  audited.length = 0;
  expect(await runAsTeam('consume', '--log', 'orders')).toMatchObject({ status: 0, out: 'tea\ntea\n' });
  expect(audited).toEqual([]);
  expect((await runAsTeam('consume', '--log', 'visits')).err).toContain('a rule must name "visits/*"');
  expect((await runAsTeam('consume', '--log', 'secret')).err).not.toContain('partition');
  expect(audited).not.toEqual([]);

  const failing = root.consumer({ group: 'billing', logs: ['orders'], maxAttempts: 1 });
  void failing.run(() => Promise.reject(new Error('no money')));
  await expect.poll(() => failing.logs.map(({ cursor }) => cursor), { timeout: 60_000 }).toEqual([1, 1]);
  await failing.close();
  expect((await runAsTeam('group', 'replay', 'billing', '--log', 'orders')).out).toContain('replayed 2 dead letters');
  expect((await runAsTeam('group', 'reset', 'billing', '--log', 'orders', '--to', 'start')).out).toContain('in 2 logs');
});

it('undelete --as needs consume for each log that gets a new name', async () => {
  const denied = ['a', 'b.dead', 'c/1', 'd/0.dead'];
  const denials = denied.map((log) => `${log}, consume, deny`);
  const { root, create, audited, runAsTeam } = await nodeWith('*, admin', '*, consume', ...denials);
  await create('a', 'b', 'open');
  await root.partitioned('c', 2);
  await (await root.partitioned('d', 1)).partitions[0]!.append('tea');
  const failing = root.consumer({ group: 'billing', logs: ['a', 'b', 'd'], maxAttempts: 1 });
  void failing.run(() => Promise.reject(new Error('no money')));
  await expect.poll(() => failing.logs.map(({ cursor }) => cursor), { timeout: 60_000 }).toEqual([1, 1, 1]);
  await failing.close();

  for (const [at, log] of ['a', 'b', 'c', 'd', 'a.dead'].entries()) {
    await root.logs.delete(log);
    audited.length = 0;
    expect(await runAsTeam('log', 'undelete', log, '--as', 'mine')).toMatchObject({
      status: 4,
      err: expect.stringContaining(`may not consume on log "${denied[at] ?? log}"`),
    });
    expect(audited).not.toEqual([]);
    expect(await runAsTeam('log', 'undelete', log, '--as', log)).toMatchObject({ status: 0 });
  }
  await root.logs.delete('open');
  expect(await runAsTeam('log', 'undelete', 'open', '--as', 'mine')).toMatchObject({ status: 0 });
});

it('a token changes the cursors of a group only in the logs that it covers', async () => {
  const { root, create, act, audited } = await nodeWith();
  await create('billing', 'orders');
  await root.partitioned('visits', 2);
  await root.groups.reset('billing', { to: 'start', logs: ['billing', 'orders'] });
  const cursors = async () => (await root.groups.describe('billing')).logs.map(({ cursor }) => cursor);
  const [reset, remove] = ['reset-group?group=billing&to=end', 'delete-group?group=billing'];
  audited.length = 0;
  for (const rest of ['', '&dry-run=true', '&log=orders', '&log=o*', '&log=visits', '&log=missing']) {
    expect(await act(`${reset}${rest}`, 'billing', 'visits/0')).toBe(401);
  }
  expect(await act(remove, 'billing')).toBe(401);
  for (const verb of ['retry', 'skip'])
    expect(await act(`${verb}-job?group=billing&log=orders&offset=0`, 'billing')).toBe(401);
  expect(audited).not.toEqual([]);
  expect(await cursors()).toEqual([0, 0]);

  expect(await act(`${reset}&log=billing`, 'billing')).toBe(200);
  expect(await act(`${reset}&log=visits`, 'billing', 'visits/*')).toBe(200);
  expect(await cursors()).toEqual([1, 0, 0, 0]);
  expect(await act(remove, 'billing', 'orders', 'visits/*')).toBe(200);
});

it('the administrator of a log sees the forks of others, and can erase the log', async () => {
  const { root, team, create, fork, get, runAsTeam } = await nodeWith('orders, admin');
  const valuesOf = async (log: string): Promise<string[]> => {
    const values: string[] = [];
    for await (const { value } of root.log(log).read({ from: 'start' })) values.push(value);
    return values;
  };
  await create('orders');
  await fork('copy', 'orders');
  await root.log('copy').append('own');
  await fork('empty', 'copy');
  expect((await runAsTeam('log', 'describe', 'orders')).out).toMatch(/forks +copy, empty\n/);
  expect((await runAsTeam('log', 'delete', 'orders', '--yes')).out).toContain('Its forks (copy, empty)');
  await team.logs.undelete('orders');
  await root.log('orders').append('milk');
  await team.logs.delete('orders');
  expect((await runAsTeam('log', 'list', '--deleted')).out).toContain('"orders" is kept for its forks: copy, empty');
  expect(await valuesOf('copy')).toEqual(['tea', 'own']);

  expect(await runAsTeam('log', 'purge', 'orders', '--yes')).toMatchObject({
    status: 0,
    err: 'These forks lose the records of "orders", and keep their own: copy, empty\n',
  });
  await create('orders');
  for (const log of ['copy', 'empty']) {
    expect(await valuesOf(log)).toEqual(['own']);
    expect(await get(`/streams/${log}`)).toMatch(/^200/);
  }
  const { id } = await root.logs.delete('copy');
  expect(await root.logs.purge('copy')).toEqual([id]);
  expect(await valuesOf('empty')).toEqual([]);
  expect(await team.logs.purge('orders')).toEqual([]);
});
