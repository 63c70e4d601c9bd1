import { buffer } from 'node:stream/consumers';
import { constants, createZstdCompress } from 'node:zlib';
import { expect, it } from 'vitest';
import { codecs, decompress } from '../src/compression/decompress.js';
import { refusalOf } from './refusal.js';
import { plainText } from './vectors/plain-text.js';
import { compressedTexts, hex } from './vectors/vectors.js';

const plain = plainText();

it.each(compressedTexts)('reads the output of $command, up to the limit', ({ codec, bytes }) => {
  expect(decompress(codec, bytes, plain.length)).toEqual(plain);
  expect(decompress(codec, Buffer.concat([bytes, bytes]), 2 ** 20)).toEqual(Buffer.concat([plain, plain]));
  expect(refusalOf(() => decompress(codec, bytes, plain.length - 1))).toMatch('MESSAGE_TOO_LARGE');
  expect(refusalOf(() => decompress(codec, bytes.subarray(0, -1), 2 ** 20))).toMatch('INVALID_RECORD');
});

it.each([
  ['snappy', 'a literal length that is negative in 32 bits', '0afcfaffffff00', 'more bytes'],
  ['snappy', 'a declared length of 4 GiB', 'ffffffff0f', 'MESSAGE_TOO_LARGE'],
  ['snappy', 'less output than declared', '0a0061', 'declared length'],
  ['snappy', 'a match before the start', '040101', 'earlier output'],
  ['lz4', 'a match before the start', '04224d186040000400000000010000' + '00000000', 'valid LZ4 block'],
  ['zstd', 'a window of 2 GB', '28b52ffda000000077', 'too much memory'],
  ['zstd', 'a block that yields 6 GB', '28b52ffd0000420000614d000000ffffff5400003401', 'INVALID_RECORD'],
  ['zstd', 'blocks that yield 2 MB', `28b52ffd0038${'02001061'.repeat(16)}03001061`, 'MESSAGE_TOO_LARGE'],
  ['zstd', 'bytes after the last frame', '28b52ffd00580900006100', 'INVALID_RECORD'],
  ['gzip', 'another format', '01020304', 'INVALID_RECORD'],
] as const)('%s: refuses %s', (codec, _, bytes, message) => {
  expect(refusalOf(() => decompress(codecs[codec], hex(bytes), 2 ** 20))).toMatch(message);
});

it('reads zstd with a window of 128 MiB, which streams of the highest level declare', async () => {
  const encoder = createZstdCompress({ params: { [constants.ZSTD_c_windowLog]: 27 } });
  encoder.write(plain);
  const frame = await buffer(encoder.end());
  expect(frame[5]).toBe((27 - 10) << 3);
  expect(decompress(codecs.zstd, frame, plain.length)).toEqual(plain);
});
