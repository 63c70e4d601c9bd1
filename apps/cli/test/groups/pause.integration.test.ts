import { join } from 'node:path';
import { retryLater } from '@commitlog/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { scratch, typed } from '../command-line.js';
import { startedAt } from '../restored-node.js';

async function started(...logs: readonly string[]) {
  const { dir } = await scratch();
  const node = await startedAt(join(dir, 'first'), { bootstrap: true });
  const { client } = node;
  for (const log of logs) await client.logs.create(log).then(() => client.log(log).append(`${log} 0`, { key: 'a' }));
  const work = (settings: object, handler: Parameters<ReturnType<typeof client.consumer>['run']>[0]) => {
    const consumer = client.consumer({ group: 'g', logs, on: { retry() {}, deadLetter() {} }, ...settings });
    onTestFinished(() => consumer.close());
    void consumer.run(handler);
    return consumer;
  };
  return {
    dir,
    node,
    client,
    work,
    run: (line: string) => typed(line.split(' '), { cwd: dir, environment: node.environment }),
    logsOfGroup: async () => (await client.groups.describe('g')).logs,
  };
}

it.each([1, 'key'])('a pause waits for a handler with concurrency %s, and allows a rebuild', async (concurrency) => {
  const { client, work, run, logsOfGroup } = await started('a/1', 'b');
  const [seen, slow] = [[] as string[], Promise.withResolvers<void>()];
  work({ concurrency }, async ({ value }, { log }) => {
    seen.push(`${value}`);
    if (log === 'a/1') await slow.promise;
  });
  await expect.poll(() => seen).toHaveLength(2);
  const onPaused = vi.fn<(result: unknown) => void>();
  void run('group pause g --log a/*').then(onPaused);
  await expect.poll(logsOfGroup).toMatchObject([{ wait: { reason: 'group-paused' } }, { cursor: 1 }]);
  // Two further syncs of the worker.
  for (const cursor of [2, 3]) {
    await client.log('b').append('b');
    await expect.poll(logsOfGroup).toMatchObject([{}, { cursor }]);
  }
  expect(onPaused).not.toHaveBeenCalled();
  slow.resolve();
  await expect.poll(() => onPaused.mock.lastCall).toMatchObject([{ status: 0, out: 'group "g" is paused in a/*\n' }]);

  seen.length = 0;
  await client.log('a/1').append('a/1 1', { key: 'a' });
  await run('group reset g --log a/* --to start');
  await client.log('b').append('b');
  await expect.poll(logsOfGroup).toMatchObject([{ cursor: 0 }, { cursor: 4 }]);
  expect(await run('group resume g --log a/1')).toMatchObject({ out: 'group "g" is still paused in a/*\n' });
  expect(await run('group resume g')).toMatchObject({ status: 0, out: 'group "g" is not paused\n' });
  await expect.poll(() => seen).toEqual(['b', 'a/1 0', 'a/1 1']);
});

it('a pause returns although the owner has not heard of a reset before it', async () => {
  const { client, work, logsOfGroup } = await started('orders');
  work({}, () => {});
  await expect.poll(logsOfGroup).toMatchObject([{ cursor: 1 }]);
  await client.groups.reset('g', { to: 'start' });
  await client.groups.pause('g');
  expect((await logsOfGroup())[0]).not.toHaveProperty('memberId');
});

it('a backup keeps a pause, and a misspelled log is refused', async () => {
  const { dir, node, client, run } = await started('orders');
  await client.groups.reset('g', { logs: ['orders'], to: 'start' });
  expect(await run('group pause g --log order')).toMatchObject({ status: 2, err: expect.stringContaining('"order"') });
  expect(await client.groups.pause('g')).toEqual(['*']);
  expect(await run('backup backup')).toMatchObject({ status: 0 });
  expect(await run('restore backup second --node-id n1')).toMatchObject({ status: 0 });
  await node.stop();
  const restored = await startedAt(join(dir, 'second'));
  expect(await Array.fromAsync(restored.client.groups.list())).toMatchObject([{ name: 'g', paused: ['*'] }]);
});

it('the list and the description of a group show a job that keeps failing', async () => {
  const { client, work, run } = await started('orders');
  work({ retry: [...Array(9).fill('1ms'), '1h'] }, () => Promise.reject(new Error('down')));
  await expect.poll(() => Array.fromAsync(client.groups.list())).toMatchObject([{ failing: 1 }]);
  expect((await run('group describe g')).out).toMatch(/"orders" is held back by 1 job.*group skip.*giveUp/);
  await client.groups.pause('g');
  const { out } = await run('group list');
  expect(out).toMatch(/failing +paused +created\n +g +1 +1 +1 +\* /);
  expect(out).toMatch(/group jobs.*group skip.*giveUp.*maxAttempts/);
  expect(JSON.parse((await run('group list --json')).out)).toMatchObject({ groups: [{ failing: 1, paused: ['*'] }] });
});

it.each([
  ['delayed', { delay: '1d' }],
  ['postponed', { concurrency: 'key' }],
])('a job that is %s is not unfinished', async (_, settings) => {
  const { node, work, logsOfGroup } = await started('orders');
  work(settings, () => Promise.reject(retryLater({ after: '1d' })));
  await expect.poll(logsOfGroup).toMatchObject([{ lag: 1, unfinished: 0 }]);
  expect(await node.agent.node.groupLags()).toMatchObject([{ lag: 1, unfinished: 0 }]);
});

it('a replay takes a pattern', async () => {
  const { client, work, logsOfGroup } = await started('a/1', 'b');
  const worker = work({ maxAttempts: 1 }, () => Promise.reject(new Error('down')));
  await expect.poll(logsOfGroup).toMatchObject([{ deadLetters: 1 }, { deadLetters: 1 }]);
  await worker.close();
  const steps = await Array.fromAsync(client.groups.replay('g', { logs: ['a/*'] }));
  expect(steps).toMatchObject([{ log: 'a/1', replayed: 1, warnings: [] }]);
});
