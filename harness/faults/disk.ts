import { execFile } from 'node:child_process';
import { mkdir, open, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { nodeFiles } from '@commitlog/runtime/node';
import { eventually } from '../cluster/waiting.js';

const run = promisify(execFile);

/**
 * The ioctl `EXT4_IOC_SHUTDOWN` with `EXT4_GOING_FLAGS_NOLOGFLUSH`: discards all data that was not
 * synced, also in the journal.
 */
const cutPowerScript =
  'open(my $d, "<", $ARGV[0]) or die "$!"; my $how = pack("L", 2); ioctl($d, 0x8004587d, $how) or die "ioctl: $!"';

const canary = 'written before a power cut, to check what the cut has discarded';
const blockBytes = 4096;
const chunkBytes = 256 * blockBytes;

/**
 * An ext4 file system in a file. It can be filled, frozen and cut from its power like a disk. Needs
 * root on Linux.
 */
export class LoopDisk {
  /** The mount point. */
  readonly path: string;
  readonly #image: string;
  #isMounted = false;

  private constructor(dir: string) {
    this.path = join(dir, 'mounted');
    this.#image = join(dir, 'image');
  }

  /** @param dir an empty directory, for the image and the mount point */
  static async make(dir: string, mebibytes: number): Promise<LoopDisk> {
    const disk = new LoopDisk(dir);
    await mkdir(disk.path, { recursive: true });
    await writeFile(disk.#image, '');
    await truncate(disk.#image, mebibytes * 2 ** 20);
    // No blocks reserved for root, and no initialization in the background.
    const options = ['-m', '0', '-b', `${blockBytes}`, '-E', 'lazy_itable_init=0,lazy_journal_init=0'];
    await run('mkfs.ext4', ['-q', '-F', ...options, disk.#image]);
    await disk.#mount();
    return disk;
  }

  /** @returns why file systems cannot be mounted on this machine; `undefined` if they can */
  static async missing(dir: string): Promise<string | undefined> {
    if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'mounting file systems needs root on Linux';
    const tools = { 'mkfs.ext4': ['-V'], mount: ['-V'], umount: ['-V'], fsfreeze: ['-V'], perl: ['-v'] };
    for (const [tool, flags] of Object.entries(tools)) {
      const isThere = await run(tool, flags).then(
        () => true,
        () => false,
      );
      if (!isThere) return `${tool} is not installed`;
    }
    try {
      const disk = await LoopDisk.make(dir, 8);
      await disk.remove();
      return undefined;
    } catch (error) {
      return `cannot mount a file system: ${(error as Error).message.trim()}`;
    } finally {
      await rm(dir, { recursive: true, force: true });
    }
  }

  /** Blocks all writes until {@link thaw}. A process that is blocked cannot be killed. */
  async freeze(): Promise<void> {
    await run('fsfreeze', ['--freeze', this.path]);
  }

  async thaw(): Promise<void> {
    await run('fsfreeze', ['--unfreeze', this.path]);
  }

  /** Fills the disk to its last block. */
  async fill(): Promise<void> {
    const ballast = await open(this.#ballast, 'a');
    try {
      for (const bytes of [chunkBytes, blockBytes]) {
        while (await ballast.write(Buffer.alloc(bytes, 1)).then(isWhole(bytes), isFull));
      }
      await ballast.sync();
    } finally {
      await ballast.close();
    }
  }

  /** Frees the space that {@link fill} has taken. */
  async free(): Promise<void> {
    await rm(this.#ballast, { force: true });
  }

  /**
   * Discards all data that was not synced. Every access fails until {@link restore}, which must be
   * called after all processes have closed their files.
   *
   * @throws Error if the ioctl fails
   */
  async cutPower(): Promise<void> {
    await writeFile(this.#canary('synced'), canary, { flush: true });
    await nodeFiles.syncDirectory(this.path);
    await writeFile(this.#canary('unsynced'), canary);
    await run('perl', ['-e', cutPowerScript, this.path]);
  }

  /**
   * Mounts the disk again after {@link cutPower}.
   *
   * @throws Error if the cut has discarded synced data, or nothing at all
   */
  async restore(): Promise<void> {
    await this.#unmount();
    await this.#mount();
    const kept = async (name: string) => (await readFile(this.#canary(name), 'utf8').catch(() => '')) === canary;
    if (!(await kept('synced'))) throw new Error(`${this.path}: the power cut has discarded synced data`);
    if (await kept('unsynced')) throw new Error(`${this.path}: the power cut has discarded nothing`);
    for (const name of ['synced', 'unsynced']) await rm(this.#canary(name), { force: true });
  }

  /** Unmounts the disk in any state, and deletes its image. Idempotent. */
  async remove(): Promise<void> {
    if (!this.#isMounted) return;
    await this.thaw().catch(() => {
      // The disk was not frozen.
    });
    await this.#unmount();
    await rm(this.#image, { force: true });
  }

  async #mount(): Promise<void> {
    // Linux removes the loop device after the last unmount.
    await run('mount', ['-o', 'loop', this.#image, this.path]);
    this.#isMounted = true;
  }

  async #unmount(): Promise<void> {
    // A process that was just killed may keep files open for a moment.
    await eventually(() => run('umount', [this.path]), { timeoutMs: 10_000, pauseMs: 100 });
    this.#isMounted = false;
  }

  get #ballast(): string {
    return join(this.path, 'ballast');
  }

  #canary(name: string): string {
    return join(this.path, `canary-${name}`);
  }
}

/** One disk for each node of a cluster. */
export class LoopDisks {
  readonly #disks = new Map<string, LoopDisk>();

  static async make(dir: string, names: readonly string[], mebibytes: number): Promise<LoopDisks> {
    const disks = new LoopDisks();
    try {
      for (const name of names) disks.#disks.set(name, await LoopDisk.make(join(dir, name), mebibytes));
    } catch (error) {
      await disks.remove();
      throw error;
    }
    return disks;
  }

  of({ name }: { readonly name: string }): LoopDisk {
    return this.#disks.get(name)!;
  }

  /** Unblocks all writes. */
  async thaw(): Promise<void> {
    for (const disk of this.#disks.values()) await disk.thaw().catch(() => {});
  }

  async remove(): Promise<void> {
    for (const disk of this.#disks.values()) await disk.remove();
  }
}

function isWhole(bytes: number): (written: { readonly bytesWritten: number }) => boolean {
  return ({ bytesWritten }) => bytesWritten === bytes;
}

function isFull(error: NodeJS.ErrnoException): false {
  if (error.code === 'ENOSPC') return false;
  throw error;
}
