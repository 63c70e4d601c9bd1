import { Buffer } from 'node:buffer';
import { check, Input, type Output } from './streams.js';

/*
 * Snappy (github.com/google/snappy, format_description.txt). The package snappyjs 0.7.0 is not
 * used, because a forged literal length makes it loop without end.
 */

const xerialMagic = Buffer.from('\x82SNAPPY\0', 'latin1');
const xerialHeaderBytes = 16;
/** From this value on, a tag has the size of a literal's length instead of the length. */
const longLiteral = 60;

/** librdkafka sends one block. Java sends a header, and blocks with their lengths. */
export function decompressSnappy(input: Input, output: Output): void {
  if (xerialMagic.equals(input.bytes.subarray(0, xerialMagic.length))) {
    input.skip(xerialHeaderBytes);
    while (input.left > 0) readBlock(new Input(input.view(input.bytes.readUInt32BE(input.skip(4)))), output);
  } else readBlock(input, output);
}

function readBlock(input: Input, output: Output): void {
  output.countBlock();
  const start = output.length;
  const declared = readLength(input);
  output.requireFit(declared);
  while (input.left > 0) {
    const tag = input.byte();
    const kind = tag & 3;
    const size = tag >> 2;
    if (kind === 0) output.copy(input, 1 + (size < longLiteral ? size : input.uint(size - longLiteral + 1)));
    else if (kind === 1) output.repeat(((tag >> 5) << 8) | input.byte(), (size & 7) + 4, start);
    else output.repeat(input.uint(kind === 2 ? 2 : 4), size + 1, start);
  }
  check(output.length - start === declared, 'a snappy block of its declared length');
}

function readLength(input: Input): number {
  for (let length = 0, scale = 1; ; scale *= 0x80) {
    check(scale <= 2 ** 28, 'a snappy length of at most 5 bytes');
    const byte = input.byte();
    length += (byte & 0x7f) * scale;
    if (byte < 0x80) return length;
  }
}
