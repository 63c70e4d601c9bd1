import fs from 'node:fs';
import { lstat, mkdir, open, readdir, readlink, realpath, rename, rmdir, stat, statfs, unlink } from 'node:fs/promises';
import { basename, dirname, isAbsolute, resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type DiskSpace, type FileAccess, type Files, hasErrorCode, type OpenFile, type OpenMode } from '../files.js';
import { readCached } from './cached-reads.js';
import { nodeClock } from './clock.js';
import { openDirect, writeDirect } from './direct-io.js';
import { lockDirectory, requireUnlocked } from './lock.js';
import { SyncScheduler } from './sync-scheduler.js';
import { startSyncThread } from './sync-thread.js';

const isWindows = process.platform === 'win32';

/** One for the whole process, like libuv's pool. */
const scheduler = new SyncScheduler(poolThreads(), {
  clock: nodeClock,
  idleMs: () => performance.nodeTiming.idleTime,
  runInPool: ({ name, descriptor }, done) => fs[name](descriptor, done),
  startThread: startSyncThread,
});

/** The size of libuv's pool (`init_threads` in its `threadpool.c`). */
function poolThreads(): number {
  return Math.min(Math.max(Number.parseInt(process.env.UV_THREADPOOL_SIZE ?? '4', 10) || 1, 1), 1024);
}

/** The file system of this machine. */
export const nodeFiles: Files = {
  open: async (path, mode, permissions = 0o600) =>
    new NodeFile(path, mode, await openDescriptor(path, flags[mode], permissions)),
  absolute: (path) => resolve(path),
  followLinks,
  list: async (directory) => (await readdir(directory)).sort(),
  makeDirectory,
  rename: isWindows ? renameWhenClosed : rename,
  remove: unlink,
  removeDirectory: rmdir,
  syncDirectory,
  freeBytes: async (directory) => (await space(directory)).freeBytes,
  space,
  versionOf,
  lock: lockDirectory,
  requireUnlocked,
  watchSyncs: (watcher) => scheduler.watch(watcher),
};

const flags: Record<OpenMode, string> = { read: 'r', write: 'r+', create: 'wx+' };

const openDescriptor = promisify(fs.open) as (path: string, flags: string, permissions: number) => Promise<number>;
const readDescriptor = promisify(fs.read) as (
  descriptor: number,
  options: { buffer: Uint8Array; offset: number; position: number | null },
) => Promise<{ bytesRead: number }>;
const statDescriptor = promisify(fs.fstat) as (descriptor: number) => Promise<fs.Stats>;
const changeOwner = promisify(fs.fchown);
const changePermissions = promisify(fs.fchmod);
const resizeDescriptor = promisify(fs.ftruncate);
const closeDescriptor = promisify(fs.close);

/**
 * A bare descriptor: on the path of every append, a `FileHandle` costs a third more.
 *
 * The kernel gives a closed descriptor's number to the next file that is opened. So nothing may use
 * the number once it is closed, and it is closed only when no call that is under way still has it.
 */
class NodeFile implements OpenFile {
  readonly #path: string;
  readonly #mode: OpenMode;
  readonly #descriptor: number;
  /** A second descriptor, which the first direct write opens. */
  #direct: Promise<number | undefined> | undefined;
  #callsUnderWay = 0;
  #closing: Promise<void> | undefined;
  #onIdle: (() => void) | undefined;

  constructor(path: string, mode: OpenMode, descriptor: number) {
    this.#path = path;
    this.#mode = mode;
    this.#descriptor = descriptor;
  }

  async size(): Promise<number> {
    const { size } = await this.#call('fstat', statDescriptor);
    return size;
  }

  async permissions(): Promise<number> {
    const { mode } = await this.#call('fstat', statDescriptor);
    // Windows has no permission bits: Node.js repeats those of the owner for all users.
    return mode & (isWindows ? 0o700 : 0o777);
  }

  async access(): Promise<FileAccess> {
    const { uid, gid, mode } = await this.#call('fstat', statDescriptor);
    return { userId: uid, groupId: gid, permissions: mode & 0o777 };
  }

  async setAccess({ userId, groupId, permissions }: FileAccess): Promise<void> {
    const present = await this.access();
    if (present.userId !== userId || present.groupId !== groupId)
      await this.#call('fchown', (descriptor) => changeOwner(descriptor, userId, groupId));
    // Last: changing the owner may clear permission bits.
    if (present.permissions !== permissions)
      await this.#call('fchmod', (descriptor) => changePermissions(descriptor, permissions));
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    this.#refuseUnlessByteCount('read', position);
    return this.#call('read', (descriptor) => fill(into, descriptor, position));
  }

  write(buffers: readonly Uint8Array[], position: number): void {
    this.#refuseIfClosed('write');
    this.#refuseUnlessByteCount('write', position);
    let rest = gathered(buffers);
    for (let at = position; rest.length > 0;) {
      const written = fs.writevSync(this.#descriptor, rest, at);
      rest = withoutFirst(rest, written);
      // A short write has met a limit: the next one names it.
      at += written;
    }
  }

  async writeDirect(buffers: readonly Uint8Array[], position: number): Promise<boolean> {
    this.#refuseUnlessByteCount('write', position);
    return await this.#call('write', async (descriptor) => {
      if (this.#mode === 'read') return false;
      this.#direct ??= openDirect(descriptor);
      const direct = await this.#direct;
      return direct !== undefined && (await writeDirect(direct, buffers, position));
    });
  }

  async resize(bytes: number): Promise<void> {
    this.#refuseUnlessByteCount('ftruncate', bytes);
    await this.#call('ftruncate', (descriptor) => resizeDescriptor(descriptor, bytes));
  }

  sync(): Promise<void> {
    return this.#call('fdatasync', (descriptor) => scheduler.run({ name: 'fdatasync', descriptor }));
  }

  close(): Promise<void> {
    this.#closing ??= this.#closeWhenIdle();
    return this.#closing;
  }

  async #closeWhenIdle(): Promise<void> {
    if (this.#callsUnderWay > 0) {
      await new Promise<void>((idle) => {
        this.#onIdle = idle;
      });
    }
    const direct = await this.#direct;
    await Promise.all([closeDescriptor(this.#descriptor), direct === undefined ? undefined : closeDescriptor(direct)]);
  }

  async #call<Result>(syscall: string, call: (descriptor: number) => Promise<Result>): Promise<Result> {
    this.#refuseIfClosed(syscall);
    this.#callsUnderWay++;
    try {
      return await call(this.#descriptor);
    } finally {
      this.#callsUnderWay--;
      if (this.#callsUnderWay === 0) this.#onIdle?.();
    }
  }

  #refuseIfClosed(syscall: string): void {
    if (this.#closing !== undefined) throw this.#error('EBADF', 'the file is closed', syscall);
  }

  /** Node takes a negative position for "where the last call ended", and others for 0. */
  #refuseUnlessByteCount(syscall: string, count: number): void {
    if (Number.isSafeInteger(count) && count >= 0) return;
    throw this.#error('EINVAL', `expected a number of bytes, got ${count}`, syscall);
  }

  #error(code: string, why: string, syscall: string): Error {
    return Object.assign(new Error(`${code}: ${why}, ${syscall} '${this.#path}'`), { code, syscall, path: this.#path });
  }
}

async function fill(into: Uint8Array, descriptor: number, position: number): Promise<number> {
  let filled = await readCached(descriptor, into, position);
  let isPipe = false;
  while (filled < into.length) {
    try {
      const at = isPipe ? null : position + filled;
      const { bytesRead } = await readDescriptor(descriptor, { buffer: into, offset: filled, position: at });
      if (bytesRead === 0) break;
      filled += bytesRead;
    } catch (error) {
      if (isPipe || !hasErrorCode(error, 'ESPIPE')) throw error;
      isPipe = true;
    }
  }
  return filled;
}

/**
 * What is left to write; nothing at all where only empty buffers are left, which Node refuses to
 * write.
 */
function withoutFirst(buffers: readonly Uint8Array[], bytes: number): readonly Uint8Array[] {
  let skipped = 0;
  for (let at = 0; at < buffers.length; at += 1) {
    const buffer = buffers[at]!;
    if (skipped + buffer.length > bytes) return [buffer.subarray(bytes - skipped), ...buffers.slice(at + 1)];
    skipped += buffer.length;
  }
  return [];
}

/** Where small buffers are put together; a write is synchronous, so one serves all files. */
const gatheringPlace = new Uint8Array(256 * 1024);

/** Many small buffers as one: to hand each to the kernel takes longer than to copy it. */
function gathered(buffers: readonly Uint8Array[]): readonly Uint8Array[] {
  let bytes = 0;
  for (let at = 0; at < buffers.length; at += 1) bytes += buffers[at]!.length;
  if (bytes === 0) return [];
  if (buffers.length < 3 || bytes > gatheringPlace.length) return buffers;
  let filled = 0;
  for (let at = 0; at < buffers.length; at += 1) {
    gatheringPlace.set(buffers[at]!, filled);
    filled += buffers[at]!.length;
  }
  return [gatheringPlace.subarray(0, bytes)];
}

/**
 * Creates a directory and its missing parents, and syncs every name on the way, even of those that
 * exist: a process that created them may have been killed before its sync. The way ends at the
 * mount point, or at a directory without read permission, in which this process has created
 * nothing.
 */
async function makeDirectory(directory: string, durable?: string, permissions = 0o700): Promise<void> {
  const wanted = resolve(directory);
  const end = durable === undefined ? undefined : resolve(durable);
  await makeMissing(wanted, permissions);
  const { dev: device } = await stat(wanted);
  for (let made = wanted; made !== end && made !== dirname(made); made = dirname(made)) {
    if ((await stat(dirname(made))).dev !== device) return;
    try {
      await syncDirectory(dirname(made));
    } catch (error) {
      if (hasErrorCode(error, 'EACCES')) return;
      throw error;
    }
  }
}

/**
 * Node's own recursive `mkdir` reports ENOENT on a read-only file system, and never returns below
 * /proc.
 */
async function makeMissing(directory: string, permissions: number): Promise<void> {
  try {
    await mkdir(directory, permissions);
  } catch (error) {
    if (hasErrorCode(error, 'EEXIST') && (await stat(directory)).isDirectory()) return;
    if (!hasErrorCode(error, 'ENOENT') || dirname(directory) === directory) throw error;
    await makeMissing(dirname(directory), permissions);
    await mkdir(directory, permissions).catch((again: unknown) => {
      // Another process may have created it in the meantime.
      if (!hasErrorCode(again, 'EEXIST')) throw again;
    });
  }
}

/** Maximum length of a chain of symbolic links, as in Linux. */
const linksMax = 40;

async function followLinks(path: string): Promise<string> {
  const linkOwners: number[] = [];
  try {
    let target = path;
    let stats = await lstat(target);
    while (stats.isSymbolicLink() && linkOwners.length < linksMax) {
      linkOwners.push(stats.uid);
      const text = await readlink(target);
      // `join` would remove `..` without regard to linked directories.
      const next = isAbsolute(text) ? text : `${dirname(target)}/${text}`;
      target = resolve(await realpath(dirname(next)), basename(next));
      stats = await lstat(target);
    }
    const trusted = [0, process.geteuid?.()];
    return stats.isFile() && linkOwners.every((owner) => trusted.includes(owner)) ? target : path;
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT')) return path;
    throw error;
  }
}

/** Windows refuses to replace a file that is open, for example in a reader or a virus scanner. */
async function renameWhenClosed(from: string, to: string): Promise<void> {
  for (const pauseMs of [10, 30, 100, 300, 1000]) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (!hasErrorCode(error, 'EPERM', 'EACCES', 'EBUSY')) throw error;
      await sleep(pauseMs);
    }
  }
  await rename(from, to);
}

/** The running sync of each directory, and the next one if a caller waits for it. */
const directorySyncs = new Map<string, { next?: Promise<void>; readonly running: Promise<void> }>();

/**
 * Calls that arrive during a sync of their directory share the next one. A node that creates many
 * replicas would otherwise sync their common parents once for each.
 */
function syncDirectory(directory: string): Promise<void> {
  const path = resolve(directory);
  const syncs = directorySyncs.get(path);
  if (syncs === undefined) {
    const running = syncDirectoryNow(path).finally(() => directorySyncs.delete(path));
    directorySyncs.set(path, { running });
    return running;
  }
  // The running sync may have missed the caller's change, and its error concerns its own callers.
  const again = (): Promise<void> => syncDirectory(path);
  syncs.next ??= syncs.running.then(again, again);
  return syncs.next;
}

async function syncDirectoryNow(directory: string): Promise<void> {
  if (isWindows) {
    // Windows refuses this sync. A missing directory is still an error.
    await stat(directory);
    return;
  }
  const handle = await open(directory, 'r');
  try {
    await scheduler.run({ name: 'fsync', descriptor: handle.fd });
  } finally {
    await handle.close();
  }
}

/** File systems note times in steps of up to two seconds, so a second change may leave no trace. */
const timeStepMs = 2500;

async function versionOf(path: string): Promise<string | undefined> {
  const { dev, ino, size, mtimeMs, ctimeMs } = await stat(path);
  return Date.now() - ctimeMs < timeStepMs ? undefined : `${dev} ${ino} ${size} ${mtimeMs} ${ctimeMs}`;
}

async function space(directory: string): Promise<DiskSpace> {
  // `bsize` is only the preferred size of a transfer. On virtiofs it is 256 blocks.
  const { blocks, bfree, bavail, frsize: blockBytes } = await statfs(directory);
  return { usedBytes: (blocks - bfree) * blockBytes, freeBytes: bavail * blockBytes };
}
