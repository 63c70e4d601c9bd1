import { Buffer } from 'node:buffer';
import { directBlockBytes, hasErrorCode, type OpenFile } from '@commitlog/runtime';
import type { LogDirectory } from './directory.js';
import { isNoSpace } from './errors.js';

const zeros = Buffer.alloc(directBlockBytes);

/**
 * Appends groups to a file without the page cache. Such a write consists of whole blocks. So it
 * repeats the bytes before the group in its first block, as the kernel does when it writes a page,
 * and fills its last block with zeros.
 */
export class DirectWriter {
  readonly #directory: LogDirectory;
  readonly #name: string;
  readonly #file: OpenFile;
  /** Where the last direct group ended, and the bytes of the incomplete block before that. */
  #last: { readonly end: number; readonly head: Buffer } | undefined;
  #isPossible: boolean;
  #isEndUncached = false;

  constructor(directory: LogDirectory, name: string, file: OpenFile) {
    this.#directory = directory;
    this.#name = name;
    this.#file = file;
    this.#isPossible = file.writeDirect !== undefined;
  }

  /** False for a file without direct writes, and once one was refused. */
  get isPossible(): boolean {
    return this.#isPossible;
  }

  /** Whether a write has removed the last block from the page cache; see {@link cacheEnd}. */
  get isEndUncached(): boolean {
    return this.#isEndUncached;
  }

  /**
   * Writes a group, without a sync. Requires {@link isPossible}. The bytes before `position` must
   * never change.
   *
   * @param bytes its size
   * @returns false if the group must be written through the cache
   * @throws LogError `fenced`
   */
  async write(batches: readonly Buffer[], bytes: number, position: number): Promise<boolean> {
    const head = this.#last?.end === position ? this.#last.head : await this.#readHead(position);
    if (head === undefined) return false;
    this.#directory.fence.check();
    const end = position + bytes;
    const parts = [head, ...batches];
    const nextHead = lastBytesOf(parts, end % directBlockBytes);
    parts.push(zeros.subarray(0, blockEnd(end) - end));
    this.#isEndUncached = true;
    const isWritten = await this.#file.writeDirect!(parts, position - head.length).catch((error: unknown) => {
      if (isNoSpace(error) || hasErrorCode(error, 'EROFS', 'EPERM', 'ENOMEM')) return false;
      // The device may have failed, which a cached write learns from its sync.
      throw this.#directory.fail(error, this.#name);
    });
    if (isWritten) this.#last = { end, head: nextHead };
    else this.#isPossible = false;
    return isWritten;
  }

  /**
   * Reads the last block into the page cache. Otherwise the next cached write would read it, and
   * block the process for as long as the disk takes.
   */
  async cacheEnd(position: number): Promise<void> {
    this.#isEndUncached = false;
    await this.#readHead(position);
  }

  /** @returns the bytes before `position` in its block; `undefined` if they cannot be read */
  async #readHead(position: number): Promise<Buffer | undefined> {
    const head = Buffer.alloc(position % directBlockBytes);
    const bytesRead = await this.#file.read(head, position - head.length).catch(() => undefined);
    return bytesRead === head.length ? head : undefined;
  }
}

/** Rounds a position up to the end of its block. */
export function blockEnd(position: number): number {
  return Math.ceil(position / directBlockBytes) * directBlockBytes;
}

/** Copies the last bytes of consecutive buffers. */
function lastBytesOf(parts: readonly Buffer[], bytes: number): Buffer {
  // Not from the pool, because a log that becomes idle would keep a whole slab in memory.
  const last = Buffer.allocUnsafeSlow(bytes);
  for (let missing = bytes, at = parts.length - 1; missing > 0; at -= 1) {
    const part = parts[at]!;
    const taken = Math.min(missing, part.length);
    missing -= taken;
    part.copy(last, missing, part.length - taken);
  }
  return last;
}
