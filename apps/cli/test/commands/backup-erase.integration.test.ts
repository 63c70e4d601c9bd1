import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { newPlace } from '../backup-places.js';
import { oneNode } from '../one-node.js';
import { startedAt, valuesOf } from '../restored-node.js';

const shared = oneNode({ 'http.addr': '127.0.0.1:0' });
const withoutCluster = { environment: {} };
const typing = (line: string) => ({ isTerminal: true, input: [Buffer.from(`${line}\n`)] });
const namesIn = ({ logs }: Record<string, unknown>) => (logs as { log: string }[]).map(({ log }) => log);

async function withLogs(kind: string, words: Record<string, string>) {
  const place = await newPlace(kind, await shared.emptied());
  for (const [log, word] of Object.entries(words)) {
    await place.client.logs.create(log);
    await place.append(log, word);
  }
  return place;
}

describe.each(['directory', 'bucket'])('in a %s', (kind) => {
  it('erases a log with its partitions, dead letters and cursors from every point', async () => {
    const { client, append, run, json, has, dir } = await withLogs(kind, { 'jobs-other': 'public' });
    const { id } = await client.logs.create('jobs', { partitions: 2 });
    for (const partition of ['jobs/0', 'jobs/1']) await append(partition, 'secret');
    const consumer = client.consumer({ group: 'work', logs: 'jobs*', maxAttempts: 1, on: { error() {} } });
    const running = consumer.run(({ value }) => {
      if (value.startsWith('secret')) throw new Error('no');
    });
    const cursors = async () => (await client.groups.describe('work')).logs.map(({ cursor }) => cursor);
    await expect.poll(cursors).toEqual([1, 1, 1]);
    await Promise.all([consumer.close(), running]);
    const first = await json('backup PLACE');
    const parts = (await Array.fromAsync(client.logs.list())).filter(({ name }) => name.startsWith('jobs/'));
    expect(parts.filter(({ deadLettersOf }) => deadLettersOf)).toHaveLength(2);
    await json('backup PLACE');
    await client.logs.delete('jobs');
    await json('backup PLACE');
    expect((await run('backup PLACE --erase jobs/0 --yes')).err).toContain('is a partition: name the log "jobs"');

    const erased = await json('backup PLACE --erase jobs --yes', withoutCluster);

    expect(erased).toMatchObject({
      points: 2,
      inLastRun: [],
      logs: expect.arrayContaining([{ log: 'jobs', points: 2 }]),
    });
    const words = ['secret', id, ...parts.map((part) => part.id)];
    expect(await Promise.all(words.map(has))).toEqual(words.map(() => false));
    expect(await json('log verify PLACE')).toMatchObject({ unusedCopies: [] });
    expect(await run(`restore PLACE new --node-id n1 --at ${first.point}`)).toMatchObject({ status: 0, err: '' });
    const restored = await startedAt(join(dir, 'new'));
    expect((await restored.client.groups.describe('work')).logs).toMatchObject([{ log: 'jobs-other', cursor: 1 }]);
  });

  it('shows what will go, asks, and says that the next run copies a log again', async () => {
    const { run, json, has } = await withLogs(kind, { 'ada/chat': 'secret', 'ada/mail': 'secret', 'bob/chat': 'hi' });
    await json('backup PLACE');
    const line = 'backup PLACE --erase ada/ --prefix';

    expect(await run(line)).toMatchObject({ status: 2, err: expect.stringMatching(/ada\/chat.*ada\/mail.*--yes/s) });
    expect(await run(line, typing('ada'))).toMatchObject({ status: 2, err: expect.stringContaining('nothing was') });
    expect(await has('secret')).toBe(true);
    expect(await run(line, typing('ada/'))).toMatchObject({
      status: 0,
      out: expect.stringContaining('erased 2 logs'),
      err: expect.stringContaining('the next run copies them again'),
    });
    expect([await has('secret'), await has('ada/'), await has('hi ')]).toEqual([false, false, true]);
    expect(await run(`${line} --yes`)).toMatchObject({ status: 2, err: expect.stringContaining('has no log whose') });

    expect(await run('backup PLACE')).toMatchObject({ status: 0, err: '' });
    expect(await json('log verify PLACE')).toMatchObject({ records: 3 });
  });

  it('follows a log through a new name and a restore, and erases an earlier log with its name', async () => {
    const { client, append, run, json, has, restored } = await withLogs(kind, { ada: 'oldest', bob: 'public' });
    await json('backup PLACE');
    await client.logs.delete('ada');
    await client.logs.create('ada');
    await append('ada', 'secret');
    await json('backup PLACE');
    await client.logs.delete('ada');
    await client.logs.undelete('ada', { as: 'renamed' });
    await json('backup PLACE');
    const node = await restored();
    await node.client.log('renamed').append('later');
    await node.client.logs.trim('renamed', { before: 2 });
    expect(await run('backup PLACE', node)).toMatchObject({ status: 0 });

    expect(namesIn(await json('backup PLACE --erase ada --yes'))).toEqual(['ada', 'renamed']);
    expect([await has('oldest'), await has('secret'), await has('renamed')]).toEqual([false, false, false]);
    expect(await json('log verify PLACE')).toMatchObject({ records: 1, unusedCopies: [] });
  });

  it('names the forks of an erased log, which keep their own records', async () => {
    const { run, json, append, restored } = await withLogs(kind, { source: 'secret' });
    const headers = { 'stream-forked-from': '/streams/source' };
    expect((await fetch(`${shared.url()}/streams/fork`, { method: 'PUT', headers })).status).toBe(201);
    await append('fork', 'own');
    await json('backup PLACE');

    expect((await run('backup PLACE --erase source --yes')).err).toMatch(/forks lose .*\n {2}fork\n/);
    expect(await valuesOf(await restored(), 'fork')).toEqual([expect.stringMatching(/^own /)]);
  });

  it.each(['', '--log users'])('erases only the earlier copies of a compacted log: %s', async (flags) => {
    const { client, append, run, json, has, restored } = await withLogs(kind, {});
    await client.logs.create('users', { compact: true });
    for (const word of ['secret', 'private', 'public']) {
      await append('users', word, 'ada');
      await client.logs.compact('users');
      await json(`backup PLACE ${flags}`);
    }
    const line = 'backup PLACE --erase users --earlier-copies';
    expect(await run(line)).toMatchObject({ status: 2, err: expect.stringContaining('2 earlier copies') });

    expect(await json(`${line} --yes`, withoutCluster)).toMatchObject({ points: 2, copies: { length: 2 } });
    expect([await has('secret'), await has('private')]).toEqual([false, false]);
    expect((await json('backup PLACE --list --log users')).points).toHaveLength(1);
    expect(await json(line)).toMatchObject({ copies: [] });
    await json('log verify PLACE');
    expect(await valuesOf(await restored(), 'users')).toEqual([expect.stringMatching(/^public /)]);
  });

  it('refuses what it cannot erase, and changes nothing', async () => {
    const { run, json, has, damage, dir } = await withLogs(kind, { orders: 'secret' });
    const refusal = async (line: string): Promise<string> => {
      const { status, err } = await run(`backup ${line} --yes`);
      expect(status).toBe(2);
      return err;
    };
    expect(await refusal('PLACE --erase orders')).toContain('not the backup of a cluster');
    expect(await readdir(dir)).toEqual([]);
    await json('backup PLACE');
    await json('backup one --log orders');

    expect(await refusal('PLACE --erase order')).toContain('has no log "order"');
    expect(await refusal('PLACE --erase orders --earlier-copies')).toContain('is not compacted');
    expect(await refusal('one --erase orders')).toContain('delete the whole directory or prefix');
    expect(await refusal('PLACE --erase orders --repair')).toContain('cannot be used with');
    expect(await refusal('PLACE --erase orders --erase other')).toContain('--erase');
    expect(await refusal('PLACE')).toContain('--yes needs --erase');
    await damage('orders');
    expect(await refusal('PLACE --erase orders')).toContain('--repair');
    expect(await has('secret')).toBe(true);
  });
});

it('erases copies that a repair has set aside, and names what it cannot check', async () => {
  const { client, run, json, has, place } = await withLogs('directory', { ada: 'secret' });
  const { id } = await client.logs.describe('ada');
  await json('backup PLACE');
  await writeFile(join(place, 'logs', id, 'MANIFEST'), 'damaged');
  await json('backup PLACE --repair');
  await writeFile(join(place, 'BACKUP-1.json'), 'damaged');
  await mkdir(join(place, 'logs', 'f'.repeat(32)));

  const { status, err } = await run('backup PLACE --erase ada --yes');

  expect(status).toBe(0);
  expect(err).toContain(`logs/${'f'.repeat(32)}`);
  expect(err).toContain('BACKUP-1.json');
  expect(await has('secret')).toBe(false);
  expect(await readFile(join(place, 'BACKUP.json.copy'), 'utf8')).not.toContain(id);
});
