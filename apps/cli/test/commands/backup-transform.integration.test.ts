import { join } from 'node:path';
import { BackupLog } from '@commitlog/backup/internal';
import { CommitlogError, text } from '@commitlog/client';
import { sourceHeaderOf } from '@commitlog/record';
import { expect, it, onTestFinished, vi } from 'vitest';
import { scratch, typed } from '../command-line.js';
import { type StartedNode, startedAt, valuesOf } from '../restored-node.js';

/** Appends to `a`, and waits until two groups have passed the value on to `b` and to `c`. */
async function pass(node: StartedNode, value: string): Promise<void> {
  await node.client.log('a').append(value);
  const consumers = ['a', 'b'].map((logs) => node.client.consumer({ group: `from-${logs}`, logs }));
  const running = ['b', 'c'].map((to, at) =>
    consumers[at]!.transform({ to, codec: text() }, (record) => ({ value: record.value })),
  );
  await expect.poll(() => valuesOf(node, 'c'), { timeout: 60_000 }).toContain(value);
  await Promise.all([...consumers.map((consumer) => consumer.close()), ...running]);
}

it('a chain of transforms that runs during a backup has one result for each record', async () => {
  const { dir } = await scratch();
  const old = await startedAt(join(dir, 'old'), { bootstrap: true });
  const [, , last] = await Promise.all(['a', 'b', 'c'].map((name) => old.client.logs.create(name)));
  await pass(old, 'before');
  let copied = 0;
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object below
  const { update } = BackupLog.prototype;
  const spy = vi.spyOn(BackupLog.prototype, 'update').mockImplementation(async function (
    this: BackupLog,
    log,
    options,
  ) {
    if (options.logId === last!.id) {
      await vi.waitUntil(() => copied === 3, { timeout: 60_000 });
      await pass(old, 'during');
    }
    const result = await update.call(this, log, options);
    copied += 1;
    return result;
  });
  onTestFinished(() => spy.mockRestore());
  for (const line of ['backup backup', 'restore backup new --node-id n1']) {
    expect(await typed(line.split(' '), { cwd: dir, environment: old.environment })).toMatchObject({
      status: 0,
      err: '',
    });
  }
  const restored = await startedAt(join(dir, 'new'));
  await pass(restored, 'after');
  for (const name of ['a', 'b', 'c']) expect(await valuesOf(restored, name)).toEqual(['before', 'after']);
});

it('keeps a cursor despite a false source header, a reset in place and a stopped log', async () => {
  const { dir } = await scratch();
  const old = await startedAt(join(dir, 'old'), { bootstrap: true });
  const [input, stopped] = await Promise.all(['a', 'stopped', 'b', 'c'].map((name) => old.client.logs.create(name)));
  const run = (line: string) => typed(line.split(' '), { cwd: dir, environment: old.environment });
  await pass(old, 'before');
  // As the recovery of a log does.
  await old.client.groups.reset('from-b', { to: 'end' });
  for (const name of ['a', 'stopped']) await old.client.log(name).append('waiting');
  const header = sourceHeaderOf(input!.id, 2, 2 ** 32 - 1, { group: 'from-a', log: 'default' });
  await old.client.log('default').append('no result', { headers: [header] });
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object below
  const { update } = BackupLog.prototype;
  const spy = vi.spyOn(BackupLog.prototype, 'update').mockImplementation(async function (
    this: BackupLog,
    log,
    options,
  ) {
    if (options.logId === stopped!.id) throw new CommitlogError('UNAVAILABLE', 'no leader');
    return await update.call(this, log, options);
  });
  onTestFinished(() => spy.mockRestore());
  expect(await run('backup backup')).toMatchObject({ status: 3 });
  const { err } = await run('restore backup new --node-id n1');
  expect(err.trimEnd().split('\n')).toEqual([expect.stringContaining('is incomplete')]);
  const restored = await startedAt(join(dir, 'new'));
  await pass(restored, 'after');
  expect(await valuesOf(restored, 'c')).toEqual(['before', 'waiting', 'after']);
});
