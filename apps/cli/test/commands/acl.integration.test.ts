import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';

async function policy() {
  const { dir } = await scratch();
  const run = (...args: string[]) => typed(args, { cwd: dir, environment: { COMMITLOG_ACL_POLICY: 'policy.csv' } });
  await writeFile(
    join(dir, 'policy.csv'),
    'p, role:till, orders-*, produce, allow\np, intern, orders-secret, *, deny\ng, till-3, role:till\ng, intern, role:till\n# end\n',
  );
  return { dir, run };
}

it('check prints the answer and sets the exit status', async () => {
  const { run } = await policy();
  expect(await run('acl', 'check', 'till-3', 'produce', 'orders-eu')).toEqual({ status: 0, out: 'allowed\n', err: '' });
  expect(await run('acl', 'check', 'till-3', 'consume', 'orders-eu')).toEqual({ status: 1, out: 'denied\n', err: '' });
  expect(await run('acl', 'check', 'intern', 'produce', 'orders-secret')).toMatchObject({ status: 1 });
  expect(lastLine((await run('acl', 'check', 'nobody', 'admin', '--json')).out)).toMatchObject({
    subject: 'nobody',
    action: 'admin',
    log: '*',
    isAllowed: false,
  });
});

it('explain names the line that decides', async () => {
  const { run } = await policy();
  expect((await run('acl', 'explain', 'till-3', 'produce', 'orders-eu')).out).toMatch(
    /^till-3 may produce orders-eu: line 1 of .*policy\.csv allows it: p, role:till, orders-\*, produce, allow\n$/,
  );
  const denied = await run('acl', 'explain', 'intern', 'produce', 'orders-secret', '--json');
  expect(denied.status).toBe(1);
  expect(lastLine(denied.out)).toMatchObject({ isAllowed: false, line: { number: 2 } });
  expect((await run('acl', 'explain', 'bob', 'admin')).out).toBe(
    'bob may not admin the whole cluster: no line allows it\n',
  );
});

it('init writes a policy that allows root everything, and replaces no file', async () => {
  const { run } = await policy();
  expect((await run('acl', 'init', 'new.csv')).status).toBe(0);
  for (const action of ['produce', 'consume', 'join', 'admin']) {
    expect((await run('acl', 'check', 'root', action, '--acl-policy', 'new.csv')).status).toBe(0);
    expect((await run('acl', 'check', 'bob', action, '--acl-policy', 'new.csv')).status).toBe(1);
  }
  expect(await run('acl', 'init', 'new.csv')).toMatchObject({
    status: 2,
    err: expect.stringContaining('already exists'),
  });
});

it('refuses an unknown action, a missing policy and an invalid policy', async () => {
  const { dir, run } = await policy();
  expect(await run('acl', 'check', 'a', 'write')).toMatchObject({
    status: 2,
    err: 'commitlog: unknown action "write": expected one of produce, consume, join, admin, describe\n',
  });
  expect(await typed(['acl', 'check', 'a', 'produce'])).toMatchObject({
    status: 2,
    err: expect.stringContaining('--acl-policy is missing'),
  });
  await appendFile(join(dir, 'policy.csv'), 'p, a, b, c\n');
  expect(await run('acl', 'check', 'a', 'produce')).toMatchObject({
    status: 2,
    err: expect.stringContaining('line 6'),
  });
});

it('says where to move a rule that was appended to the example policy', async () => {
  const { dir } = await scratch();
  await typed(['acl', 'init', 'policy.csv'], { cwd: dir });
  await appendFile(join(dir, 'policy.csv'), 'p, shop, orders, consume, allow\n');
  const { status, err } = await typed(['acl', 'check', 'shop', 'consume', '--acl-policy', 'policy.csv'], { cwd: dir });
  expect(status).toBe(2);
  expect(err).toMatch(/continues after "# end" in line \d+: move that line to the end of the file/);
});

it('checks all partitions of a partitioned log', async () => {
  const { dir, run } = await policy();
  await writeFile(join(dir, 'policy.csv'), 'p, shop, orders/*, produce, allow\np, shop, orders/2, *, deny\n# end\n');
  const explain = (...flags: string[]) => run('acl', 'explain', 'shop', 'produce', 'orders', ...flags);
  expect(await explain()).toMatchObject({ status: 1, err: expect.stringContaining('add --partitions') });
  expect(await explain('--partitions', '2')).toMatchObject({ status: 0 });
  expect(await explain('--partitions', '3')).toMatchObject({ status: 1, out: expect.stringContaining('orders/2:') });
});

it('denies the partitions and dead letters of a denied log', async () => {
  const { dir, run } = await policy();
  await writeFile(
    join(dir, 'policy.csv'),
    'p, a, o*, consume, allow\np, a, os, *, deny\np, a, plain, consume, allow\n',
  );
  for (const asked of [['os', '--partitions', '2'], ['os/1'], ['os/1.dead'], ['os.dead']]) {
    expect(await run('acl', 'explain', 'a', 'consume', ...asked)).toMatchObject({
      status: 1,
      out: expect.stringContaining('line 2'),
    });
  }
  expect(await run('acl', 'check', 'a', 'consume', 'other.dead')).toEqual({ status: 0, out: 'allowed\n', err: '' });
  expect(await run('acl', 'check', 'a', 'consume', 'plain')).toMatchObject({
    status: 0,
    err: expect.stringContaining('"plain/0" is denied'),
  });
});

it('says when a line covers both a log and a group', async () => {
  const { dir, run } = await policy();
  const rules = ['new, group:billing, admin', 'old, group:billing, admin', 'old, bill*, admin', 'any, bill*, *'];
  await writeFile(join(dir, 'policy.csv'), rules.map((rule) => `p, ${rule}, allow\n`).join(''));
  expect(await run('acl', 'check', 'new', 'admin', 'group:billing')).toEqual({ status: 0, out: 'allowed\n', err: '' });
  expect(await run('acl', 'check', 'new', 'admin', 'billing')).toEqual({ status: 1, out: 'denied\n', err: '' });
  const err =
    'commitlog: line 3 covers both the log and the consumer group "billing". A rule for the group alone names "group:billing"\n';
  for (const name of ['billing', 'group:billing']) {
    expect(await run('acl', 'check', 'old', 'admin', name)).toEqual({ status: 0, out: 'allowed\n', err });
  }
  expect(lastLine((await run('acl', 'check', 'any', 'join', 'billing', '--json')).out)).toMatchObject({
    isAllowed: true,
    coversLogAndGroup: true,
  });
  expect(await run('acl', 'check', 'new', 'consume', 'group:billing')).toMatchObject({
    status: 2,
    err: expect.stringContaining('expected one of join, admin'),
  });
});
