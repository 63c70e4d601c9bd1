import { cp, glob, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { encodeBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { scratch, typed } from '../command-line.js';
import { afterNextCut } from '../cuts.js';
import { startedAt, valuesOf } from '../restored-node.js';

/** A node in the directory `first`, and the commands that replace it with a restored one. */
async function started() {
  const { dir } = await scratch();
  const run = (line: string) => typed(line.split(' '), { cwd: dir, environment: site.node.environment });
  const site = {
    dir,
    run,
    node: await startedAt(join(dir, 'first'), { bootstrap: true }),
    values: () => valuesOf(site.node, 'default'),
    append: (...values: string[]) => site.node.client.log('default').appendBatch(values.map((value) => ({ value }))),
    async succeed(line: string) {
      expect(await run(line)).toMatchObject({ status: 0 });
    },
    /** @returns the flag that selects the new point */
    async backUp(flags = '') {
      await site.succeed(`backup backup ${flags}`.trim());
      const { timeMs } = JSON.parse(await readFile(join(dir, 'backup/BACKUP.json'), 'utf8'));
      return `--at ${new Date(timeMs).toISOString()}`;
    },
    async restore(name: string, sources = 'backup', flags = '') {
      await site.node.stop();
      await site.succeed(`restore ${sources} ${name} --node-id n1 ${flags}`.trim());
      site.node = await startedAt(join(dir, name));
    },
    async loseList() {
      for await (const list of glob('backup/**/BACKUP.json*', { cwd: dir })) await writeFile(join(dir, list), '{');
    },
    async replaceWithForeign() {
      await site.node.stop();
      site.node = await startedAt(join(dir, 'foreign'), { bootstrap: true });
    },
  };
  return site;
}

/** Appends to `default`: a record whose transaction commits after the next cut, and "last". */
async function beginTransaction({ node }: Awaited<ReturnType<typeof started>>) {
  const { broker } = node.agent.node;
  const { signal } = new AbortController();
  const deadlineMs = Date.now() + 600_000;
  const transaction = { id: 'pay', producerId: 2 ** 51, epoch: 0, number: 1, subject: 'ann', deadlineMs };
  const mark = (kind: 'begin' | 'commit') =>
    broker.mark({ name: 'default', id: 'default' }, { ...transaction, kind }, signal);
  await mark('begin');
  const principal = { kind: 'client', subject: 'ann' } as const;
  const session = broker.session({ principal, mayUse: () => true, timesForwarded: 0, signal, deadlineMs });
  const batch = encodeBatch([{ value: Buffer.from('undecided-record') }], {
    ...transaction,
    producerEpoch: 0,
    baseSequence: 0,
  });
  await session.append({ log: 'default' }, batch, { registersProducer: true, isTransactional: true });
  session.close();
  await node.client.log('default').append('last');
  afterNextCut(node.client, () => mark('commit'));
}

it('keeps an undecided transaction out of `default` through several restores and backups', async () => {
  const site = await started();
  await site.node.client.logs.create('orders');
  await beginTransaction(site);
  for (const next of ['second', 'third', 'fourth']) {
    await site.backUp();
    await site.restore(next);
    expect(await site.values()).toEqual(['last']);
  }
});

it('takes a committed record that a node has lost from a point at which it was undecided', async () => {
  const site = await started();
  await beginTransaction(site);
  await site.backUp();
  await site.append('later');
  await site.node.stop();
  let damaged = 0;
  for await (const file of glob('first/**', { cwd: site.dir, withFileTypes: true })) {
    const path = join(file.parentPath, file.name);
    const bytes = file.isFile() ? await readFile(path) : Buffer.alloc(0);
    const at = bytes.indexOf('undecided-record');
    if (at >= 0) await writeFile(path, bytes.fill(1, at, at + 1)).then(() => (damaged += 1));
  }
  expect(damaged).toBeGreaterThan(0);
  await site.restore('second', 'first backup');
  expect(await site.values()).toEqual(['undecided-record', 'last', 'later']);
});

it("does not continue an earlier cluster's copy of `default` after the list is lost", async () => {
  const site = await started();
  await site.node.client.logs.create('orders');
  await beginTransaction(site);
  await site.backUp();
  await site.restore('second');
  await site.loseList();
  await site.backUp('--repair');
  await site.restore('third');
  expect(await site.values()).toEqual(['last']);
});

it("never gives an earlier point a later cluster's records in place of lost ones", async () => {
  const site = await started();
  await site.node.client.logs.create('orders');
  await site.append('a', 'b');
  const first = await site.backUp();
  await rm(join(site.dir, 'backup/logs/default'), { recursive: true });
  await site.restore('second', 'backup', '--skip-damaged');
  await site.append('x', 'y', 'z');
  await site.backUp();
  expect(await site.run(`restore backup third --node-id n1 ${first}`)).toMatchObject({
    status: 2,
    err: expect.stringMatching(/damaged|lacks/),
  });
});

it('begins another copy after a gap in a `default` that was restored from an earlier point', async () => {
  const site = await started();
  await site.node.client.logs.create('orders');
  await site.append('a');
  const first = await site.backUp();
  await site.append(...Array<string>(9).fill('b'));
  await site.backUp();
  await site.restore('second', 'backup', first);
  await site.backUp();
  for (const value of 'xyz') await site.append(value);
  await site.node.client.logs.trim('default', { before: 3 });
  await site.run('backup backup');
  await site.restore('third');
  expect(await site.values()).toEqual(['z']);
});

it('recognizes a cluster with only `default` that was restored from an earlier point', async () => {
  const site = await started();
  await site.append('a');
  const first = await site.backUp();
  await site.append('b');
  await site.backUp();
  await site.restore('second', 'backup', first);
  await site.append('c');
  await site.backUp();
  await site.restore('third');
  expect(await site.values()).toEqual(['a', 'c']);
});

it('refuses a foreign cluster if the backup has only `default`, with transactions', async () => {
  const site = await started();
  await beginTransaction(site);
  await site.backUp();
  await site.restore('second');
  await site.backUp();
  await site.replaceWithForeign();
  await site.append('x', 'y');
  expect(await site.run('backup backup')).toMatchObject({
    status: 2,
    err: expect.stringContaining('start another backup'),
  });
});

it('refuses a foreign cluster after the list is lost', async () => {
  const site = await started();
  await site.append('a');
  await site.backUp();
  await site.loseList();
  await site.replaceWithForeign();
  await site.append('x', 'y');
  expect(await site.run('backup backup --repair')).toMatchObject({ status: 2 });
});

it('aborts a transaction that a stopped node and the cut both have as undecided', async () => {
  const site = await started();
  await beginTransaction(site);
  // As the disk of a node that has lost its power.
  await cp(join(site.dir, 'first'), join(site.dir, 'stopped'), { recursive: true });
  await site.backUp();
  await site.restore('second', 'stopped backup');
  expect(await site.values()).toEqual(['last']);
});

it('refuses to continue the backup of one log that has another outcome of a transaction', async () => {
  const site = await started();
  await beginTransaction(site);
  await site.backUp();
  await site.succeed('backup one --log default');
  await site.restore('second');
  expect(await site.run('backup one')).toMatchObject({
    status: 2,
    err: expect.stringContaining('had transactions'),
  });
});
