import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import type { LogPosition } from '@commitlog/log';
import { type Files, type OpenFile, removeIfThere } from '@commitlog/runtime';

/*
 * A file has the position in the log that its state belongs to (u32 version, then index, term, next
 * offset and append time as u64), the state, and the CRC-32 of all of it (u32). Little-endian.
 */

const version = 1;
/** Size of the position at the start of a file, in bytes. */
export const positionBytes = 36;
/** Size of the checksum at the end of a file, in bytes. */
const checksumBytes = 4;
/** The CRC-32 of all data that ends with its own CRC-32. */
export const wholeChecksum: number = crc32(Buffer.alloc(checksumBytes));
/** Files are read and checked in whole pages of this size. */
const pageBytes = 16 * 1024;
const readBytes = 64 * pageBytes;

/** A file as it was when it was found undamaged. */
interface CheckedFile {
  readonly name: string;
  readonly bytes: number;
  /** Element n is the CRC-32 of the first n pages. The last page may be short. */
  readonly checksums: readonly number[];
}

/** The directory with the states of snapshots. Its files are named by increasing numbers. */
export class StateFiles {
  readonly #dir: string;
  readonly #files: Files;
  #last = 0;
  /** The file that was read last. */
  #checked: CheckedFile | undefined;

  private constructor(dir: string, files: Files) {
    this.#dir = dir;
    this.#files = files;
  }

  static async open(dir: string, files: Files): Promise<StateFiles> {
    await files.makeDirectory(dir);
    const opened = new StateFiles(dir, files);
    opened.#last = Math.max(0, ...(await files.list(dir)).map(Number).filter(Number.isSafeInteger));
    return opened;
  }

  /** Returns a name that no file had. */
  newName(): string {
    this.#last += 1;
    return String(this.#last);
  }

  /** Creates an empty file with a durable name. */
  async create(name: string): Promise<OpenFile> {
    const file = await this.#files.open(this.#pathOf(name), 'create');
    await this.#files.syncDirectory(this.#dir);
    return file;
  }

  /** Removes files that are not needed. */
  async clean(isNeeded: (name: string) => boolean): Promise<void> {
    for (const name of await this.#files.list(this.#dir)) if (!isNeeded(name)) await this.remove(name);
  }

  async remove(name: string): Promise<void> {
    await removeIfThere(this.#files, this.#pathOf(name));
  }

  /**
   * Reads a part of the state of this position. The whole file is checked before its first part.
   * Each part is checked again, because the file may be damaged while it is being sent.
   *
   * @returns undefined if the file is damaged, or has the state of another position
   */
  async read(
    name: string,
    position: LogPosition,
    offset: number,
    bytesMax: number,
  ): Promise<{ readonly data: Buffer; readonly isLast: boolean } | undefined> {
    const checked = offset > 0 && this.#checked?.name === name ? this.#checked : await this.#check(name, position);
    if (checked === undefined) return undefined;
    this.#checked = checked;
    const { bytes, checksums } = checked;
    const [start, end] = [Math.min(offset, bytes), Math.min(offset + bytesMax, bytes)];
    const [startPage, endPage] = [Math.floor(start / pageBytes), Math.ceil(end / pageBytes)];
    const pagesAt = startPage * pageBytes;
    const pages = Buffer.allocUnsafeSlow(Math.min(endPage * pageBytes, bytes) - pagesAt);
    const file = await this.#files.open(this.#pathOf(name), 'read');
    try {
      if ((await file.size()) !== bytes) return undefined;
      await file.read(pages, pagesAt);
      // For an empty buffer, `crc32` may return 0 instead of its initial value.
      if (pages.length > 0 && crc32(pages, checksums[startPage]) !== checksums[endPage]) return undefined;
      return { data: pages.subarray(start - pagesAt, end - pagesAt), isLast: end === bytes };
    } finally {
      await file.close();
    }
  }

  /** Reads a whole file. Returns undefined unless it has the state of this position, undamaged. */
  async #check(name: string, position: LogPosition): Promise<CheckedFile | undefined> {
    const file = await this.#files.open(this.#pathOf(name), 'read');
    try {
      const bytes = await file.size();
      if (bytes < positionBytes + checksumBytes) return undefined;
      const buffer = Buffer.allocUnsafeSlow(Math.min(readBytes, bytes));
      const checksums = [0];
      for (let at = 0; at < bytes; at += buffer.length) {
        const part = buffer.subarray(0, Math.min(buffer.length, bytes - at));
        await file.read(part, at);
        if (at === 0 && positionOf(part)?.index !== position.index) return undefined;
        for (let pageAt = 0; pageAt < part.length; pageAt += pageBytes)
          checksums.push(crc32(part.subarray(pageAt, pageAt + pageBytes), checksums.at(-1)));
      }
      return checksums.at(-1) === wholeChecksum ? { name, bytes, checksums } : undefined;
    } finally {
      await file.close();
    }
  }

  #pathOf(name: string): string {
    return `${this.#dir}/${name}`;
  }
}

/** Writes a new file from its position to its checksum. */
export class StateFileWriter {
  readonly #file: OpenFile;
  #bytes = 0;
  #checksum = 0;

  constructor(file: OpenFile, { index, term, nextOffset, appendTime }: LogPosition) {
    this.#file = file;
    const bytes = Buffer.alloc(positionBytes);
    bytes.writeUInt32LE(version, 0);
    for (const [at, value] of [index, term, nextOffset, appendTime].entries())
      bytes.writeBigUInt64LE(BigInt(value), 4 + 8 * at);
    this.write(bytes);
  }

  /** Size of the file so far. */
  get bytes(): number {
    return this.#bytes;
  }

  write(block: Buffer): void {
    this.#file.write([block], this.#bytes);
    this.#bytes += block.length;
    this.#checksum = crc32(block, this.#checksum);
  }

  async finish(): Promise<void> {
    const checksum = Buffer.alloc(checksumBytes);
    checksum.writeUInt32LE(this.#checksum, 0);
    this.#file.write([checksum], this.#bytes);
    await this.#file.sync();
  }
}

/**
 * The position at the start of a file.
 *
 * @returns undefined for a file of another version
 */
export function positionOf(file: Buffer): LogPosition | undefined {
  if (file.readUInt32LE(0) !== version) return undefined;
  const [index, term, nextOffset, appendTime] = [4, 12, 20, 28].map((at) => Number(file.readBigUInt64LE(at)));
  return { index: index!, term: term!, nextOffset: nextOffset!, appendTime: appendTime! };
}

/**
 * The contents of a whole file.
 *
 * @throws TypeError for a file of another version
 */
export function stateIn(file: Buffer): { readonly position: LogPosition; readonly encoded: Buffer } {
  const position = positionOf(file);
  if (position === undefined) {
    throw new TypeError(
      `expected a snapshot in version ${version}, found ${file.readUInt32LE(0)}: start a later release`,
    );
  }
  return { position, encoded: file.subarray(positionBytes, file.length - checksumBytes) };
}
