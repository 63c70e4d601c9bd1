import { Buffer } from 'node:buffer';
import { bufferOf } from '@commitlog/runtime';
import { CommandError } from '../errors.js';

/** The part of the input between two delimiters. */
export interface Piece {
  readonly bytes: Buffer;
  /** Its position in the input, from 1: the line number where the delimiter is a line feed. */
  readonly line: number;
}

export interface SplitterSettings {
  /** At least one byte. */
  readonly delimiter: Buffer;
  /** The largest piece, without its delimiter. */
  readonly pieceBytesMax: number;
  /** Says why a piece with this beginning is too long, if it knows. */
  readonly causeOf?: (beginning: string) => string | undefined;
}

const explainedBytesMax = 1024 * 1024;

/**
 * Splits a stream of bytes at each delimiter. The rest after the last delimiter is a piece, too,
 * unless it is empty.
 */
export class Splitter {
  readonly #settings: SplitterSettings;
  /** The piece that has begun, and the memory that it may grow in. */
  #rest: Buffer = Buffer.alloc(0);
  #room: Buffer = this.#rest;
  #count = 0;

  constructor(settings: SplitterSettings) {
    this.#settings = settings;
  }

  /**
   * @returns the pieces that end in this chunk. They may be views of the chunk.
   * @throws CommandError `record-too-long`
   */
  *push(chunk: Uint8Array): Generator<Piece> {
    const { delimiter, pieceBytesMax } = this.#settings;
    const begun = this.#rest.length;
    const bytes = this.#joined(bufferOf(chunk));
    // The delimiter may have begun in an earlier chunk.
    let search = Math.max(0, begun - delimiter.length + 1);
    let start = 0;
    for (let end = bytes.indexOf(delimiter, search); end !== -1; end = bytes.indexOf(delimiter, search)) {
      yield this.#piece(bytes.subarray(start, end));
      start = end + delimiter.length;
      search = start;
    }
    this.#rest = bytes.subarray(start);
    this.#room = begun === 0 ? this.#rest : this.#room.subarray(start);
    if (this.#rest.length > pieceBytesMax + delimiter.length) this.#refuse(this.#rest, this.#count + 1);
  }

  /** The piece after the last delimiter, if there is one. */
  *end(): Generator<Piece> {
    if (this.#rest.length > 0) yield this.#piece(this.#rest);
    this.#rest = Buffer.alloc(0);
    this.#room = this.#rest;
  }

  /**
   * The begun piece and the next chunk. The memory doubles when it is full, so that a long piece is
   * not copied with every chunk.
   */
  #joined(chunk: Buffer): Buffer {
    const begun = this.#rest.length;
    if (begun === 0) return chunk;
    const length = begun + chunk.length;
    if (length > this.#room.length) {
      this.#room = Buffer.allocUnsafe(2 * length);
      this.#rest.copy(this.#room);
    }
    chunk.copy(this.#room, begun);
    return this.#room.subarray(0, length);
  }

  #piece(bytes: Buffer): Piece {
    this.#count += 1;
    if (bytes.length > this.#settings.pieceBytesMax) this.#refuse(bytes, this.#count);
    return { bytes, line: this.#count };
  }

  #refuse(bytes: Buffer, line: number): never {
    const { pieceBytesMax, causeOf } = this.#settings;
    const cause = causeOf?.(bytes.toString('utf8', 0, explainedBytesMax));
    const advice = cause === undefined ? '. Is --delimiter correct?' : `: ${cause}`;
    const message = `record ${line} has more than ${pieceBytesMax} bytes, the largest size that can be appended${advice}`;
    throw new CommandError('record-too-long', message);
  }
}
