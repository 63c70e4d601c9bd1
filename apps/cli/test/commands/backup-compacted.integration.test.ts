import { randomBytes } from 'node:crypto';
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { BackupLog } from '@commitlog/backup/internal';
import { type Commitlog, CommitlogError, type LogHandle, type LogSettings, text } from '@commitlog/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { type StartedNode, startedAt } from '../restored-node.js';

/** The records of the log `keys`, as `offset key=value`. A tombstone has no value. */
async function recordsOf({ client }: StartedNode): Promise<string[]> {
  const found: string[] = [];
  for await (const { offset, key, value, isTombstone } of client.log('keys').read({ from: 'start' })) {
    found.push(isTombstone ? `${offset} ${key}` : `${offset} ${key}=${value.split(' ')[0]}`);
  }
  return found;
}

/** A node in `old` with the compacted log `keys`, whose tombstones expire with the second run. */
async function withLog(settings: LogSettings = { compact: { tombstoneMs: 0 } }) {
  const { dir } = await scratch();
  const node = await startedAt(join(dir, 'old'), { bootstrap: true });
  const { id } = await node.client.logs.create('keys', settings);
  const log = node.client.log('keys');
  const segmentsIn = async (below: string): Promise<string[]> => {
    const names = await readdir(join(dir, below), { recursive: true });
    return names.filter((name) => name.endsWith('.log')).map((name) => join(dir, below, name));
  };
  const run = (line: string, { environment } = node) => typed(line.split(' '), { cwd: dir, environment });
  return {
    ...{ dir, node, id, run },
    /** Takes `key=value`, or a key to delete. Random padding prevents compression. */
    write: async (changes: string, padding = 4000): Promise<void> => {
      for (const [key, value] of changes.split(' ').map((change) => change.split('='))) {
        if (value === undefined) await log.delete(key!);
        else await log.append(`${value} ${randomBytes(padding / 2).toString('hex')}`, { key });
      }
    },
    compact: () => node.client.logs.compact('keys'),
    has: async (below: string, part: string): Promise<boolean> => {
      const contents = await Promise.all((await segmentsIn(below)).map((path) => readFile(path)));
      return contents.some((bytes) => bytes.includes(part));
    },
    flip: async (below: string, part: string): Promise<void> => {
      for (const path of await segmentsIn(below)) {
        const bytes = await readFile(path);
        for (let at = bytes.indexOf(part); at >= 0; at = bytes.indexOf(part, at)) bytes[at]! ^= 1;
        await writeFile(path, bytes);
      }
    },
    /** Restores to `new`, and returns the report on the log. */
    restore: async (sources: string, flags = '') => {
      await rm(join(dir, 'new'), { recursive: true, force: true });
      const { status, out, err } = await run(`restore ${sources} new --node-id n1 --json ${flags}`.trim());
      expect({ status, err }).toMatchObject({ status: 0 });
      const { logs, lost } = lastLine(out) as { logs: object[]; lost: object[] };
      return { ...logs[1], lost };
    },
    restored: async (): Promise<string[]> => {
      const started = await startedAt(join(dir, 'new'));
      try {
        return await recordsOf(started);
      } finally {
        await started.stop();
      }
    },
  };
}

/** Calls a function after each batch that a backup reads from the log's start. */
function duringCopies(client: Commitlog<string>, act: () => Promise<void>) {
  const handles: LogHandle = Object.getPrototypeOf(client.log('default'));
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object below
  const { read } = handles;
  const spy = vi.spyOn(handles, 'read').mockImplementation(function (this: LogHandle, options) {
    const reading = read.call(this, options);
    if (options?.from !== 'start' || !options.withStubs) return reading;
    const batches = reading.batches();
    reading.batches = async function* () {
      for await (const batch of batches) {
        yield batch;
        await act();
      }
    };
    return reading;
  });
  onTestFinished(() => spy.mockRestore());
  return spy;
}

it('follows a compacted log, and keeps erased values only for earlier points', async () => {
  const { dir, node, id, run, write, compact, has, restore } = await withLog();
  expect(await run('backup backup --log keys')).toMatchObject({ status: 0 });
  await write('a=erased b=deleted c=1');
  expect(await run('backup backup --log keys')).toMatchObject({
    err: '',
    out: expect.stringContaining('verified 3: '),
  });
  await write('a=2');
  expect((await run('backup backup')).out).toMatch(/verified 1: .* 4 records/);
  expect([await has('backup', 'erased'), await has('backup', 'deleted')]).toEqual([true, true]);

  await write('b d=1');
  await compact();
  await write('d=2');
  await compact();
  const expected = ['2 c=1', '3 a=2', '6 d=2'];
  expect(await recordsOf(node)).toEqual(expected);
  expect((await run('backup backup')).out).toMatch(/verified 1: .* 3 records/);
  expect([await has('backup', 'erased'), await has('backup', 'deleted')]).toEqual([true, true]);
  await run('backup backup --keep-within 1ms');
  expect([await has('backup', 'erased'), await has('backup', 'deleted')]).toEqual([false, false]);
  expect(await run('log verify backup')).toMatchObject({ status: 0, out: expect.stringContaining('3 records') });
  expect((await run(`log inspect backup/logs/${id}.2`)).out).toContain('offsets 0 to 6, with gaps');
  expect((await run(`restore backup/logs/${id}.2 one --node-id n1`)).err).toContain('has a compacted log');
  expect(await restore('backup')).toMatchObject({ records: 3, firstOffset: 0, nextOffset: 7 });

  const restored = await startedAt(join(dir, 'new'));
  expect(await recordsOf(restored)).toEqual(expected);
  await restored.client.log('keys').append('2', { key: 'c' });
  await restored.client.logs.compact('keys');
  expect(await recordsOf(restored)).toEqual([...expected.slice(1), '7 c=2']);
  await restored.client.logs.trim('keys', { before: 6 });
  expect(await run('backup backup', restored)).toMatchObject({ status: 0, err: '' });
  await restored.stop();
  expect(await restore('backup')).toMatchObject({ records: 2, firstOffset: 6, nextOffset: 8 });
});

it('names the former copy of a restored log, and sets a copy aside that it cannot open', async () => {
  const { dir, id, run, write, has, restore } = await withLog();
  await write('a=1 b=erased');
  await run('backup backup');
  await restore('backup');
  const restored = await startedAt(join(dir, 'new'));
  await restored.client.log('keys').delete('b');
  await restored.client.logs.compact('keys');
  const named = async (flags = '') => lastLine((await run(`backup backup --json${flags}`, restored)).out).earlierCopies;
  const former = [{ log: 'keys', path: join(dir, 'backup/logs', id) }];
  expect(await named()).toEqual(former);

  await writeFile(join(dir, 'backup/logs', (await restored.client.logs.describe('keys')).id, 'MANIFEST'), 'damaged');
  expect(await named(' --repair')).toEqual(former);
  expect((await run('backup backup --list --log keys --json')).out.match(/"ranges"/g)).toHaveLength(2);
  expect(await run('log verify backup')).toMatchObject({ status: 0 });

  expect(await named(' --keep-within 1ms')).toBeUndefined();
  expect(await has('backup', 'erased')).toBe(false);
  await restored.stop();
  expect(await restore('backup')).toMatchObject({ records: 2, lost: [] });
});

it('keeps the old copy until a new one is complete, and replaces a damaged one', async () => {
  const { dir, node, run, write, compact, flip, restore, restored } = await withLog();
  await write('a=1 b=1');
  await run('backup backup');
  // Enough for a write to the disk.
  await write('c=1 d=1 e=1 f=1 g=1 h=1 i=1 j=lost a=2', 800_000);
  await compact();
  let batches = 0;
  const spy = duringCopies(node.client, async () => {
    batches += 1;
    if (batches < 9) return;
    await cp(join(dir, 'backup/logs'), join(dir, 'crashed/logs'), {
      recursive: true,
      filter: (path) => !/LOCK/.test(path),
    });
    throw new CommitlogError('DAMAGED', 'no replica can read it');
  });
  expect((await run('backup backup')).err).toContain('"keys" was not backed up');
  spy.mockRestore();
  await cp(join(dir, 'backup/BACKUP.json'), join(dir, 'crashed/BACKUP.json'));
  expect((await run('log verify backup')).out).toMatch(/^sound: .* 2 records/);
  expect(await restore('crashed')).toMatchObject({ records: 2, lost: [] });
  expect(await run('backup crashed')).toMatchObject({ status: 0, out: expect.stringContaining('10 records') });

  await flip('crashed', 'lost ');
  expect(await run('log verify crashed')).toMatchObject({ status: 1 });
  expect((await run('restore crashed other --node-id n1')).err).toMatch(/"keys", offsets 9 .*earlier values/);
  await restore('crashed', '--skip-damaged');
  expect(await restored()).toEqual((await recordsOf(node)).filter((record) => record !== '9 j=lost'));
  expect(await run('backup crashed')).toMatchObject({ status: 0, out: expect.stringContaining('repaired') });
  expect((await run('log verify crashed')).out).toMatch(/^sound: .* 10 records/);
});

it('keeps a damaged copy if the log no longer has its records', async () => {
  const { run, write, compact, flip, has } = await withLog();
  await write('a=intact b=lost', 800_000);
  await run('backup backup');
  await flip('backup', 'lost ');
  await write('a=2 b=2');
  await compact();
  expect(await run('backup backup')).toMatchObject({ status: 0, err: expect.stringContaining('stay damaged') });
  expect(await has('backup', 'intact ')).toBe(true);
});

it('restores the compacted records of stopped nodes, also without their snapshots', async () => {
  const { dir, node, run, write, compact, has, flip, restore, restored } = await withLog();
  await write('a=erased b=first a=2 c=second d=1 d', 200_000);
  await compact();
  await write('b=2');
  const expected = await recordsOf(node);
  const replica = join('logs', (await readdir(join(dir, 'old/logs'))).find((name) => name !== 'default')!);
  await vi.waitFor(async () => expect(await has('old', 'erased')).toBe(false), { timeout: 30_000 });
  await node.stop();
  for (const copy of ['other', 'bare']) await cp(join(dir, 'old'), join(dir, copy), { recursive: true });
  expect((await run(`log inspect old/${replica}`)).out).toContain('offsets 0 to 5, with gaps');

  await rm(join(dir, 'bare', replica, 'SNAPSHOT'));
  expect(await restore('bare')).toMatchObject({ records: 5, firstOffset: 0, nextOffset: 7, lost: [] });
  await flip('bare', 'first ');
  expect((await run('restore bare one --node-id n1')).err).toMatch(/"keys", all offsets.*only a part/);

  await flip('old', 'first ');
  await flip('other', 'second ');
  expect((await run('restore old one --node-id n1')).err).toContain('"keys", offsets 0 to 1');
  expect(await restore('old other')).toMatchObject({ lost: [] });
  expect(await restored()).toEqual(expected);
});

it('does not repeat a result of a transform that compaction has replaced', async () => {
  const { dir, node, run, write, compact, restore } = await withLog();
  const transform = async (on: StartedNode, key: string): Promise<void> => {
    await on.client.log('default').append(key);
    const consumer = on.client.consumer({ group: 'copy', logs: 'default' });
    const running = consumer.transform({ to: 'keys', codec: text() }, ({ value }) => ({ key: value, value: 'result' }));
    await expect.poll(async () => `${await recordsOf(on)}`, { timeout: 60_000 }).toContain(`${key}=result`);
    await Promise.all([consumer.close(), running]);
  };
  await transform(node, 'a');
  await write('a=2');
  await compact();
  await run('backup backup');
  // As if the run had read the cursor before the result was written.
  const path = join(dir, 'backup/BACKUP.json');
  const { checksum: _, ...list } = JSON.parse(await readFile(path, 'utf8'));
  list.groups[0].cursors.default = 0;
  await writeFile(path, JSON.stringify(list));
  expect(await restore('backup')).toMatchObject({ records: 1 });
  const restored = await startedAt(join(dir, 'new'));
  await transform(restored, 'b');
  expect(await recordsOf(restored)).toEqual(['1 a=2', '2 b=result']);
});

it('continues after a log has become compacted, also during a run', async () => {
  const { dir, node, id, run, write, compact, restore, restored } = await withLog({});
  await node.client.log('keys').append('old');
  await run('backup backup');
  await restore('backup');
  await write('a=1 a=2');
  const update = vi.spyOn(BackupLog.prototype, 'update').mockImplementation(async function (this: BackupLog, ...args) {
    await node.client.logs.change('keys', { compact: true });
    await compact();
    update.mockRestore();
    return await this.update(...args);
  });
  expect(await run('backup backup --json')).toMatchObject({ status: 0, out: expect.stringContaining(`logs/${id}"`) });

  await cp(join(dir, 'backup'), join(dir, 'other'), { recursive: true });
  const earlier = await startedAt(join(dir, 'new'));
  expect(await run('backup other', earlier)).toMatchObject({ status: 0, err: expect.stringContaining('older state') });
  await earlier.stop();

  await restore('backup');
  expect(await restored()).toEqual(['0 undefined=old', '2 a=2']);
});
