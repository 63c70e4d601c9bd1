import { LockedError, NewFiles } from '@commitlog/runtime';
import { expect, test, vi } from 'vitest';
import { SeededRandom, SimulatedDisk } from '../src/index.js';

const bytes = (text: string): Buffer[] => [Buffer.from(text)];

test('writes the files of a new directory once, when they are settled', async () => {
  const disk = new SimulatedDisk();
  await disk.files.makeDirectory('/new');
  const files = new NewFiles(disk.files, '/');
  const draft = await files.open('/new/a.draft', 'create');
  draft.write(bytes('one two'), 0);
  await draft.close();
  await files.rename('/new/a.draft', '/new/a');
  const used = await files.open('/new/a', 'write');
  used.write(bytes('ONE'), 0);
  await used.resize(5);
  await (await files.open('/new/b', 'create')).close();
  await files.remove('/new/b');
  const into = new Uint8Array(10);
  expect([await used.read(into, 1), await used.size()]).toEqual([4, 5]);
  expect(Buffer.from(into.subarray(0, 4)).toString()).toBe('NE t');
  expect(await files.list('/new')).toEqual(['a']);
  expect(await disk.files.list('/new')).toEqual([]);

  await files.settle();

  used.write(bytes('!'), 5);
  await used.sync();
  await used.close();
  disk.cutPower();
  const after = disk.crash('lost', new SeededRandom('settled'));
  expect(after.paths()).toEqual(['/new/a']);
  expect(Buffer.from(after.bytesOf('/new/a')).toString()).toBe('ONE t!');
});

test('names files that are missing or exist like a disk does', async () => {
  const files = new NewFiles(new SimulatedDisk().files, '/');
  await expect(files.open('/new/a', 'read')).rejects.toMatchObject({ code: 'ENOENT' });
  await expect(files.remove('/new/a')).rejects.toMatchObject({ code: 'ENOENT' });
  await files.open('/new/a', 'create');
  await expect(files.open('/new/a', 'create')).rejects.toMatchObject({ code: 'EEXIST' });
});

test('opens only a few files at a time when it settles a log with many segments', async () => {
  const disk = new SimulatedDisk();
  await disk.files.makeDirectory('/new');
  let [open, openMax] = [0, 0];
  const openOnDisk = disk.files.open.bind(disk.files);
  vi.spyOn(disk.files, 'open').mockImplementation(async (...given) => {
    open += 1;
    openMax = Math.max(openMax, open);
    const file = await openOnDisk(...given);
    const close = file.close.bind(file);
    file.close = async () => {
      await close();
      open -= 1;
    };
    return file;
  });
  const files = new NewFiles(disk.files, '/');
  for (let at = 0; at < 200; at += 1) await (await files.open(`/new/${at}`, 'create')).close();

  await files.settle();

  expect(await disk.files.list('/new')).toHaveLength(200);
  expect(open).toBe(0);
  expect(openMax).toBeLessThanOrEqual(16);
});

test('makes and locks the directory at once by default', async () => {
  const disk = new SimulatedDisk();
  const files = new NewFiles(disk.files, '/');
  await files.makeDirectory('/new');
  expect(await disk.files.list('/')).toEqual(['new']);
  await files.lock('/new');
  await expect(new NewFiles(disk.files, '/').lock('/new')).rejects.toThrow(LockedError);
});

test('makes and locks a deferred directory only when it is settled', async () => {
  const disk = new SimulatedDisk();
  const files = new NewFiles(disk.files, '/', { defersDirectories: true });
  await files.makeDirectory('/new/log');
  await (await files.lock('/new/log')).release();
  const lock = await files.lock('/new/log');
  await expect(files.lock('/new/log')).rejects.toThrow(LockedError);
  const file = await files.open('/new/log/a', 'create');
  file.write(bytes('one'), 0);
  file.write(bytes('E two'), 2);
  expect([await files.list('/new'), await disk.files.list('/')]).toEqual([['log'], []]);

  await files.settle();

  await expect(disk.files.lock('/new/log')).rejects.toThrow(LockedError);
  await lock.release();
  await disk.files.lock('/new/log');
  disk.cutPower();
  expect(Buffer.from(disk.crash('lost', new SeededRandom('made')).bytesOf('/new/log/a')).toString()).toBe('onE two');
});
