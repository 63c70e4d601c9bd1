import fs from 'node:fs';
import { statfs } from 'node:fs/promises';
import { promisify } from 'node:util';
import { directRefusalCodes, hasErrorCode } from '../files.js';

/**
 * Magic numbers of ext4 and XFS (statfs(2)). A direct write there removes outdated pages from the
 * page cache, so other descriptors read what it has written. open(2) does not promise that for
 * every file system.
 */
const fileSystemTypes = [0xef53, 0x58465342];

/** Memory is reserved in steps of this size. It uses no pages before it is written. */
const memoryStepBytes = 8 * 1024 * 1024;
/** The default number of threads of Node.js, and so of concurrent writes. */
const sparesMax = 4;

/** V8 maps the memory of a resizable buffer, so it begins at a page, as direct I/O requires. */
type PageMemory = ArrayBuffer & { resize(bytes: number): void };
const PageMemory = ArrayBuffer as unknown as new (bytes: number, options: { maxByteLength: number }) => PageMemory;

const spares: PageMemory[] = [];
const openDescriptor = promisify(fs.open);

/**
 * Opens an open file a second time, for writes that bypass the page cache and are synced.
 *
 * @returns `undefined` if that is not possible, for any reason
 */
export async function openDirect(descriptor: number): Promise<number | undefined> {
  if (process.platform !== 'linux') return undefined;
  // The file's name may have changed since it was opened.
  const path = `/proc/self/fd/${descriptor}`;
  const { O_WRONLY, O_DIRECT, O_DSYNC } = fs.constants;
  try {
    const { type } = await statfs(path);
    return fileSystemTypes.includes(type) ? await openDescriptor(path, O_WRONLY | O_DIRECT | O_DSYNC) : undefined;
  } catch {
    return undefined;
  }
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
        else if (hasErrorCode(error, ...directRefusalCodes)) resolve(false);
        else reject(error);
      });
    });
  } finally {
    // The garbage collector would return these pages to the system much later.
    if (spares.length === sparesMax || memory.byteLength > memoryStepBytes) memory.resize(0);
    else spares.push(memory);
  }
}

/** @returns `undefined` if the process cannot map more memory */
function takeMemory(bytes: number): PageMemory | undefined {
  if (bytes <= memoryStepBytes && spares.length > 0) return spares.pop();
  const maxByteLength = Math.max(bytes, memoryStepBytes);
  try {
    return new PageMemory(maxByteLength, { maxByteLength });
  } catch {
    return undefined;
  }
}
