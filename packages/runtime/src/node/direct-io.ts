import fs from 'node:fs';
import { readFile, statfs } from 'node:fs/promises';
import { promisify } from 'node:util';
import { directBlockBytes } from '../files.js';

/** Magic numbers of ext4 and XFS (statfs(2)). */
const fileSystemTypes = [0xef53, 0x58465342];
/** `AT_PAGESZ` of getauxval(3). */
const pageSizeKey = 6n;

/** Maximum size of one write. */
const writeBytesMax = 32 * 1024 * 1024;
/** Maximum size of the memory that is kept for later writes. */
const spareBytesMax = 32 * 1024 * 1024;

/** V8 maps the memory of a resizable buffer, so it begins at a page, as direct I/O requires. */
type PageMemory = ArrayBuffer & { resize(bytes: number): void };
const PageMemory = ArrayBuffer as unknown as new (bytes: number, options: { maxByteLength: number }) => PageMemory;

const spares: PageMemory[] = [];
const openDescriptor = promisify(fs.open);

/**
 * Opens an open file a second time, for writes that bypass the page cache.
 *
 * `O_DSYNC` would save the call of `fdatasync`. But ext4 did not sync the new length of the file
 * with it, until commit 91562895f803 of Linux 6.7.
 *
 * @returns `undefined` if that is not possible, for any reason
 */
export async function openDirect(descriptor: number): Promise<number | undefined> {
  if (process.platform !== 'linux') return undefined;
  // The file's name may have changed since it was opened.
  const path = `/proc/self/fd/${descriptor}`;
  const { O_WRONLY, O_DIRECT } = fs.constants;
  try {
    return (await isCoherent(path)) ? await openDescriptor(path, O_WRONLY | O_DIRECT) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Whether readers of the page cache see direct writes, which open(2) does not promise in general.
 * ext4 and XFS remove the outdated pages. But before Linux 6.7, ext4 did so before it increased the
 * file's length. If a page has several blocks, a reader could then cache zeros for the new ones.
 */
async function isCoherent(path: string): Promise<boolean> {
  const { type, bsize } = await statfs(path);
  if (!fileSystemTypes.includes(type) || bsize !== directBlockBytes) return false;
  // Pairs of a key and a value. Node.js has no call for the size of a page.
  const words = new BigUint64Array(Uint8Array.from(await readFile('/proc/self/auxv')).buffer);
  return words.some((word, at) => at % 2 === 0 && word === pageSizeKey && words[at + 1] === BigInt(bsize));
}

/** Implements `OpenFile.writeDirect` for a descriptor from {@link openDirect}. */
export async function writeDirect(
  descriptor: number,
  buffers: readonly Uint8Array[],
  position: number,
): Promise<boolean> {
  const bytes = buffers.reduce((sum, { length }) => sum + length, 0);
  const memory = takeMemory(bytes);
  if (memory === undefined) return false;
  try {
    const joined = new Uint8Array(memory, 0, bytes);
    let filled = 0;
    for (const buffer of buffers) {
      joined.set(buffer, filled);
      filled += buffer.length;
    }
    return await new Promise((resolve, reject) => {
      fs.write(descriptor, joined, 0, bytes, position, (error, written) => {
        if (error === null) resolve(written === bytes);
        // The device needs another alignment.
        else if (error.code === 'EINVAL') resolve(false);
        else reject(error);
      });
    });
  } finally {
    releaseMemory(memory);
  }
}

/** @returns `undefined` for too many bytes, and if the process cannot map more memory */
function takeMemory(bytes: number): PageMemory | undefined {
  if (bytes > writeBytesMax) return undefined;
  try {
    const memory = spares.pop() ?? new PageMemory(bytes, { maxByteLength: writeBytesMax });
    if (memory.byteLength < bytes) memory.resize(bytes);
    return memory;
  } catch {
    return undefined;
  }
}

function releaseMemory(memory: PageMemory): void {
  const spareBytes = spares.reduce((sum, { byteLength }) => sum + byteLength, 0);
  if (spareBytes + memory.byteLength <= spareBytesMax) spares.push(memory);
  // The garbage collector would return these pages to the system much later.
  else memory.resize(0);
}
