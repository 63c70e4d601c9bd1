import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import type { SyncTiming } from '../../src/index.js';
import { nodeFiles } from '../../src/node/index.js';

// Behaviour that is specific to Node.js. A shared contract tests the rest, also for the simulated
// disk.

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'commitlog-files-'));
});
afterEach(async () => {
  vi.restoreAllMocks();
  await rm(directory, { recursive: true });
});

test('writes 3,000 buffers, more than one system call accepts, in order', async () => {
  const buffers = Array.from({ length: 3_000 }, (_, at) => Uint8Array.of(at & 255, at >> 8, 0).subarray(0, at % 4));
  const file = await nodeFiles.open(join(directory, 'a'), 'create');
  file.write(buffers, 5);
  await file.close();
  expect(await readFile(join(directory, 'a'))).toEqual(Buffer.concat([Buffer.alloc(5), ...buffers]));
});

test('continues a short write where it stopped, within a buffer', async () => {
  const whole = fs.writevSync;
  const write = vi.spyOn(fs, 'writevSync').mockImplementation((descriptor, buffers, position) => {
    const [first] = buffers;
    const bytes = new Uint8Array(first!.buffer, first!.byteOffset, Math.min(2, first!.byteLength));
    return whole(descriptor, [bytes], position);
  });
  const file = await nodeFiles.open(join(directory, 'a'), 'create');
  file.write([Buffer.from('abc'), Buffer.from(''), Buffer.from('defgh')], 0);
  await file.close();
  expect(await readFile(join(directory, 'a'), 'utf8')).toBe('abcdefgh');
  expect(write.mock.calls.length).toBe(4);
});

test('fails with the name of the limit that a write reaches', async () => {
  const whole = fs.writevSync;
  const full = Object.assign(new Error('full'), { code: 'ENOSPC' });
  vi.spyOn(fs, 'writevSync')
    .mockImplementationOnce((descriptor, _, position) => whole(descriptor, [Buffer.from('ab')], position))
    .mockImplementationOnce(() => {
      throw full;
    });
  const file = await nodeFiles.open(join(directory, 'a'), 'create');
  expect(() => file.write([Buffer.from('abcd')], 0)).toThrow(full);
  await file.close();
});

test('closes a file only after the pending calls have returned', async () => {
  const file = await nodeFiles.open(join(directory, 'a'), 'create');
  file.write([new Uint8Array(100_000).fill(7)], 0);
  const into = new Uint8Array(100_000);
  const results = Promise.all([file.read(into, 0), file.sync(), file.size(), file.resize(200_000)]);
  const closed = file.close();
  await expect(file.sync()).rejects.toMatchObject({ code: 'EBADF' });
  expect((await results)[0]).toBe(100_000);
  await closed;
  expect(into.every((byte) => byte === 7)).toBe(true);
});

test.runIf(process.platform === 'linux')('syncs every name on the path of a directory, even if it exists', async () => {
  // A process that created it may have been killed before the sync.
  await nodeFiles.makeDirectory(join(directory, 'x/y'));
  const synced: string[] = [];
  vi.spyOn(fs, 'fsync').mockImplementation((descriptor, done) => {
    synced.push(fs.readlinkSync(`/proc/self/fd/${descriptor}`));
    setImmediate(done, null);
  });
  await nodeFiles.makeDirectory(join(directory, 'x/y'));
  expect(synced.slice(0, 2)).toEqual([join(directory, 'x'), directory]);
  synced.length = 0;
  await nodeFiles.makeDirectory(join(directory, 'x/y/z'), join(directory, 'x'));
  expect(synced).toEqual([join(directory, 'x/y'), join(directory, 'x')]);
});

test.runIf(process.platform === 'linux')('calls during the sync of a directory share a later one', async () => {
  let later: Promise<unknown> | undefined;
  const sync = vi.spyOn(fs, 'fsync').mockImplementationOnce((_descriptor, done) => {
    later = Promise.all(Array.from({ length: 50 }, () => nodeFiles.syncDirectory(directory)));
    setImmediate(done, new Error('I/O error'));
  });
  await expect(nodeFiles.syncDirectory(directory)).rejects.toThrow('I/O error');
  await later;
  expect(sync).toHaveBeenCalledTimes(2);
});

test('names the file that is in the way of a directory', async () => {
  await writeFile(join(directory, 'file'), '');
  await expect(nodeFiles.makeDirectory(join(directory, 'file'))).rejects.toMatchObject({ code: 'EEXIST' });
  await expect(nodeFiles.syncDirectory(join(directory, 'none'))).rejects.toMatchObject({ code: 'ENOENT' });
});

test('reads a pipe, which has no positions', async () => {
  const path = join(directory, 'pipe');
  execFileSync('mkfifo', [path]);
  const writing = writeFile(path, 'abcdef');
  const file = await nodeFiles.open(path, 'read');
  const into = new Uint8Array(4);
  expect([await file.read(into, 0), Buffer.from(into).toString()]).toEqual([4, 'abcd']);
  expect([await file.read(into, 4), Buffer.from(into.subarray(0, 2)).toString()]).toEqual([2, 'ef']);
  await Promise.all([writing, file.close()]);
});

test.runIf(process.platform === 'linux')('names the cause if a directory cannot be created', async () => {
  await expect(nodeFiles.makeDirectory('/proc/missing/data')).rejects.toMatchObject({ code: 'ENOENT' });
  await writeFile(join(directory, 'file'), '');
  await expect(nodeFiles.makeDirectory(join(directory, 'file'))).rejects.toMatchObject({ code: 'EEXIST' });
  await expect(nodeFiles.makeDirectory(join(directory, 'file/data'))).rejects.toMatchObject({ code: 'ENOTDIR' });
});

test.skipIf(process.getuid?.() !== 0)('names a read-only file system', async (context) => {
  const mounted = join(directory, 'mounted');
  await nodeFiles.makeDirectory(mounted);
  const { status } = spawnSync('mount', ['-t', 'tmpfs', '-o', 'ro', 'tmpfs', mounted]);
  context.skip(status !== 0, 'this process may not mount');
  try {
    await nodeFiles.makeDirectory(mounted);
    await expect(nodeFiles.makeDirectory(join(mounted, 'a/b'))).rejects.toMatchObject({ code: 'EROFS' });
  } finally {
    spawnSync('umount', [mounted]);
  }
});

test('follows a chain of symbolic links through a linked directory', async () => {
  fs.mkdirSync(join(directory, 'a/b'), { recursive: true });
  fs.writeFileSync(join(directory, 'a/file'), '');
  fs.symlinkSync('../file', join(directory, 'a/b/second'));
  fs.symlinkSync('a/b', join(directory, 'linked'));
  fs.symlinkSync(join(directory, 'linked/second'), join(directory, 'first'));
  for (const link of ['first', 'linked/second'])
    expect(await nodeFiles.followLinks!(join(directory, link))).toBe(fs.realpathSync(join(directory, 'a/file')));
});

test.each(['missing', '.', 'link'])('ignores a symbolic link that leads to no regular file: %s', async (target) => {
  const link = join(directory, 'link');
  fs.symlinkSync(target, link);
  expect(await nodeFiles.followLinks!(link)).toBe(link);
});

test.runIf(process.getuid?.() === 0)("does not follow another user's symbolic link", async () => {
  const [link, file] = [join(directory, 'link'), join(directory, 'file')];
  fs.writeFileSync(file, '');
  fs.symlinkSync(file, link);
  fs.lchownSync(link, 1234, 1234);
  expect(await nodeFiles.followLinks!(link)).toBe(link);
  fs.chownSync(file, 1234, 1234);
  expect(await nodeFiles.followLinks!(link)).toBe(link);
});

test('syncs in threads of its own while syncs in the pool hang, and reports each', async () => {
  const file = await nodeFiles.open(join(directory, 'a'), 'create');
  const timings: SyncTiming[] = [];
  onTestFinished(nodeFiles.watchSyncs!((timing) => timings.push(timing)));
  const hanging: fs.NoParamCallback[] = [];
  vi.spyOn(fs, 'fdatasync').mockImplementation((_descriptor, done) => void hanging.push(done));
  const syncs: Promise<void>[] = [];
  await vi.waitUntil(() => syncs.push(file.sync()) && timings.length > 0, { timeout: 20_000, interval: 20 });
  vi.restoreAllMocks();
  for (const done of hanging) done(null);
  await Promise.all(syncs);
  expect(hanging.length).toBeLessThan(syncs.length);
  expect(timings).toHaveLength(syncs.length);
  await file.close();
});
