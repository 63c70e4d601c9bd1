import { Buffer } from 'node:buffer';
import { logV1 } from '@commitlog/api';
import { bufferOf, type Files, type OpenFile } from '@commitlog/runtime';
import { CommandError } from '../errors.js';
import { unreadable } from '../small-file.js';

/** A record as the older service stored it. */
export interface OlderRecord {
  readonly offset: number;
  readonly value: Buffer;
}

/** Bytes that are read at once. */
const chunkBytes = 256 * 1024;
/** Length of a record's length. */
const prefixBytes = 8;
/**
 * The older service received at most 4 MiB per record by default. A greater length means that the
 * file is no store.
 */
const recordBytesMax = 64 * 2 ** 20;

/**
 * Reads a `.store` file of the older service: for each record its length, 8 bytes, big-endian, then
 * a protobuf `log.v1.Record`. Values are views of memory that is not reused.
 *
 * @throws CommandError `wrong-file` at the first byte that is not part of a whole record,
 * `unreadable-file`
 */
export async function* recordsInStore(
  path: string,
  { files }: { readonly files: Files },
): AsyncGenerator<OlderRecord, void, undefined> {
  const file = await files.open(path, 'read').catch((error: unknown) => {
    throw unreadable(error, path);
  });
  try {
    const pieces = new Pieces(file);
    for (let at = 0; ;) {
      const prefix = await pieces.take(prefixBytes);
      if (prefix.length === 0) return;
      const length = prefix.length < prefixBytes ? undefined : prefix.readBigUInt64BE();
      if (length !== undefined && length > recordBytesMax) {
        throw wrong(path, at, `expected the length of a record, up to ${recordBytesMax} bytes, found ${length}`);
      }
      const bytes = length === undefined ? prefix : await pieces.take(Number(length));
      if (length === undefined || bytes.length < length) {
        const expected =
          length === undefined ? `the ${prefixBytes} bytes of a record's length` : `a record of ${length} bytes`;
        throw wrong(path, at, `expected ${expected}, but the file ends after ${bytes.length} of them`);
      }
      yield decoded(bytes, path, at);
      at += prefixBytes + bytes.length;
    }
  } finally {
    await file.close();
  }
}

function decoded(bytes: Buffer, path: string, at: number): OlderRecord {
  try {
    const { value, offset } = logV1.Record.decode(bytes);
    return { value: bufferOf(value), offset: Number(offset) };
  } catch (cause) {
    throw wrong(path, at, 'expected a protobuf message log.v1.Record, found other data', cause);
  }
}

function wrong(path: string, at: number, problem: string, cause?: unknown): CommandError {
  return new CommandError('wrong-file', `${path}, byte ${at}: ${problem}`, { path, cause });
}

/** Reads a file from front to back in pieces of any length. */
class Pieces {
  readonly #file: OpenFile;
  #chunk: Buffer = Buffer.alloc(0);
  #position = 0;

  constructor(file: OpenFile) {
    this.#file = file;
  }

  /** @returns `length` bytes, fewer only where the file ends */
  async take(length: number): Promise<Buffer> {
    if (this.#chunk.length < length) {
      // Records that were returned earlier still use the old chunk.
      const chunk = Buffer.allocUnsafeSlow(Math.max(chunkBytes, length));
      const kept = this.#chunk.copy(chunk);
      const read = await this.#file.read(chunk.subarray(kept), this.#position);
      this.#position += read;
      this.#chunk = chunk.subarray(0, kept + read);
    }
    const piece = this.#chunk.subarray(0, length);
    this.#chunk = this.#chunk.subarray(piece.length);
    return piece;
  }
}
