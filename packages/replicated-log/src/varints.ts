import type { Buffer } from 'node:buffer';

/*
 * Whole numbers from 0 to 2^53−1, with seven bits per byte, lowest first. The top bit says that
 * more bytes follow.
 */

/** Maximum length of a number. */
export const varintBytesMax = 8;

/** @returns the position after it */
export function writeVarint(bytes: Buffer, at: number, value: number): number {
  let position = at;
  let rest = value;
  while (rest >= 0x80) {
    bytes[position++] = (rest % 0x80) | 0x80;
    rest = Math.floor(rest / 0x80);
  }
  bytes[position++] = rest;
  return position;
}

/** Reads consecutive numbers. */
export class VarintReader {
  at: number;
  readonly #bytes: Buffer;

  constructor(bytes: Buffer, at = 0) {
    this.#bytes = bytes;
    this.at = at;
  }

  get isAtEnd(): boolean {
    return this.at >= this.#bytes.length;
  }

  /** @throws RangeError at the end */
  read(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const byte = this.#bytes[this.at++];
      if (byte === undefined) throw new RangeError(`the bytes end within a number, at ${this.#bytes.length}`);
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }
}
