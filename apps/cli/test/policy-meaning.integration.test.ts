import { expect, it } from 'vitest';
import { nodeWith } from './team-node.js';

const denied = { code: 'PERMISSION_DENIED' };

type Root = Awaited<ReturnType<typeof nodeWith>>['root'];

/** Lets the group `billing` write a dead letter for the one record in each log. */
async function failAll(root: Root, logs: string[]): Promise<void> {
  const failing = root.consumer({ group: 'billing', logs, maxAttempts: 1 });
  void failing.run(() => Promise.reject(new Error('no money')));
  await expect.poll(() => failing.logs.map(({ cursor }) => cursor), { timeout: 60_000 }).toEqual(logs.map(() => 1));
  await failing.close();
}

async function cursorsOf(root: Root): Promise<Record<string, number>> {
  const { logs } = await root.groups.describe('billing', { lag: false });
  return Object.fromEntries(logs.map(({ log, cursor }) => [log, cursor]));
}

it('a denial of a partitioned log covers its partitions and dead letters', async () => {
  const grants = ['orders-*, consume', 'orders-secret, consume, deny', 'group:*, join'];
  const { root, team, send, run, runAsTeam } = await nodeWith(...grants);
  for (const log of ['orders-eu', 'orders-secret']) {
    await root.logs.create(log, { partitions: 1 });
    await root.log(`${log}/0`).append('tea');
  }
  await failAll(root, ['orders-eu/0', 'orders-secret/0']);
  const { token } = await team.logs.createToken({ logs: 'orders-*', allow: 'consume' });

  for (const [name, isAllowed] of [
    ['orders-eu', true],
    ['orders-secret', false],
  ] as const) {
    for (const log of [name, `${name}/0`, `${name}/0.dead`]) {
      const results = {
        command: (await runAsTeam('consume', '--log', log)).status,
        console: await send('GET', `/console/records?log=${log}&offset=0`, token),
        http: await send('GET', `/streams/${log === name ? `${log}/0` : log}`, token),
        check: (await run('acl', 'check', 'team', 'consume', log, '--acl-policy', 'policy.csv')).status,
      };
      const expected = isAllowed
        ? { command: 0, console: 200, http: 200, check: 0 }
        : { command: 4, console: 401, http: 401, check: 1 };
      expect({ log, ...results }).toEqual({ log, ...expected });
    }
  }
  // The error does not tell that the log exists.
  await expect(team.logs.createToken({ logs: 'orders-secret', allow: 'consume' })).rejects.toThrow(
    'on log "orders-secret",',
  );
  expect((await runAsTeam('consume', '--log', 'orders-secret', '--group', 'mine')).status).toBe(4);
  const backup = await runAsTeam('backup', 'copy', '--partial', '--json');
  expect(backup).toMatchObject({ status: 0, out: expect.stringContaining('orders-eu/0') });
  expect(backup.out).not.toContain('orders-secret');
});

it('admin for a group changes no log, and only cursors in readable logs', async () => {
  const { root, team, create, audited } = await nodeWith('group:billing, admin', 'orders, consume');
  await create('billing', 'orders', 'secret');
  await root.groups.reset('billing', { to: 'start', logs: ['orders', 'secret'] });

  await expect(team.logs.delete('billing')).rejects.toMatchObject(denied);
  audited.length = 0;
  for (const logs of [[], ['*'], ['secret'], ['orders', 'secret'], ['missing']]) {
    await expect(team.groups.reset('billing', { to: 'end', ...(logs.length > 0 && { logs }) })).rejects.toMatchObject(
      denied,
    );
  }
  await expect(team.groups.delete('billing')).rejects.toThrow('may not consume on log "secret"');
  expect(audited.filter((message) => message === 'audit: access-denied')).toHaveLength(6);
  await expect(team.groups.reset('other', { to: 'end' })).rejects.toThrow('"group:other"');
  expect(await cursorsOf(root)).toEqual({ orders: 0, secret: 0 });

  await team.groups.reset('billing', { to: 'end', logs: ['orders'] });
  expect(await cursorsOf(team)).toEqual({ orders: 1, secret: 0 });
  await root.logs.delete('secret');
  await expect.poll(() => cursorsOf(root)).toEqual({ orders: 1 });
  await team.groups.delete('billing');
});

it("admin for a log with a group's name moves no cursors in the logs of others", async () => {
  const { root, team, create, send, runAsTeam } = await nodeWith('billing, admin', 'own, admin');
  await create('own', 'secret');
  await failAll(root, ['secret']);
  await root.groups.reset('billing', { to: 'start', logs: ['own', 'secret'] });

  await expect(team.groups.reset('billing', { to: 'end' })).rejects.toMatchObject(denied);
  await expect(team.groups.reset('billing', { to: 'end', logs: ['secret'] })).rejects.toMatchObject(denied);
  await expect(team.groups.delete('billing')).rejects.toMatchObject(denied);
  expect((await runAsTeam('group', 'replay', 'billing')).err).toContain('needs the permission consume');
  const { token } = await root.logs.createToken({ logs: ['billing', 'own'], allow: 'admin' });
  expect(await send('POST', '/console/reset-group?group=billing&to=end', token)).toBe(401);
  expect(await cursorsOf(root)).toEqual({ own: 0, secret: 0 });

  await team.groups.reset('billing', { to: 'end', logs: ['own'] });
  expect(await cursorsOf(root)).toEqual({ own: 1, secret: 0 });
  expect(await send('POST', '/console/reset-group?group=billing&to=start&log=own', token)).toBe(200);
});

it('admin for a group replays only the dead letters of readable logs', async () => {
  const { root, create, runAsTeam } = await nodeWith('group:billing, admin', 'orders, consume');
  await create('orders', 'secret');
  await failAll(root, ['orders', 'secret']);
  expect(await runAsTeam('group', 'replay', 'billing')).toMatchObject({
    status: 0,
    out: expect.stringContaining('1 dead letter'),
    err: expect.stringContaining('"secret.dead": that needs the permission consume'),
  });
});

it('a token administers a group without the log of that name', async () => {
  const { root, team, create, send, runAsTeam } = await nodeWith('group:billing, admin', 'orders, consume');
  await create('billing', 'orders');
  await root.groups.reset('billing', { to: 'start', logs: ['orders'] });
  const settings = { logs: 'orders', allow: 'consume' } as const;
  await expect(team.logs.createToken({ ...settings, adminGroups: 'other' })).rejects.toThrow('"group:other"');
  await expect(team.logs.createToken({ logs: 'billing', allow: 'admin' })).rejects.toMatchObject(denied);
  const reset = '/console/reset-group?group=billing&to=end';
  expect(await send('POST', reset, (await team.logs.createToken(settings)).token)).toBe(401);

  const created = await runAsTeam(
    'token',
    'create',
    '--log',
    'orders',
    '--allow',
    'consume',
    '--admin-group',
    'billing',
  );
  const ofRoot = await root.logs.createToken({ ...settings, adminGroups: 'billing' });
  for (const token of [created.out.trim(), ofRoot.token]) {
    expect(await send('DELETE', '/streams/billing', token)).toBe(401);
    expect(await send('POST', '/console/delete-log?log=billing', token)).toBe(401);
    expect(await send('GET', '/console/group?group=billing', token)).toBe(200);
    expect(await send('POST', reset, token)).toBe(200);
  }
  expect(await cursorsOf(root)).toEqual({ orders: 1 });
  expect(await send('POST', '/console/delete-group?group=billing', created.out.trim())).toBe(200);
});
