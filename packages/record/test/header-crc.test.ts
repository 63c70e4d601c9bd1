import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { crc32OfWords, crcOfChange } from '../src/header-crc.js';

it('returns the same as zlib for any bytes at any position', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 60, maxLength: 60 }), fc.nat(7), (bytes, at) => {
      const buffer = Buffer.concat([Buffer.alloc(at, 0xff), bytes]);
      expect(crc32OfWords(buffer, at, at + 60)).toBe(crc32(bytes));
    }),
  );
});

it('returns the check value of CRC-32/ISO-HDLC for its first eight digits', () => {
  expect(crc32OfWords(Buffer.from('12345678'), 0, 8)).toBe(0x9ae0daaf);
});

it('returns how the CRC changes with 32 bits of the header', async () => {
  const words = fc.nat({ max: 0xffff_ffff });
  await fc.assert(
    fc.property(
      fc.uint8Array({ minLength: 64, maxLength: 64 }),
      fc.integer({ min: 4, max: 60 }),
      words,
      (bytes, at, to) => {
        const header = Buffer.from(bytes);
        const before = crc32OfWords(header, 4, 64);
        const change = header.readUInt32LE(at) ^ to;
        header.writeUInt32LE(to, at);
        expect((before ^ crcOfChange(at, change)) >>> 0).toBe(crc32OfWords(header, 4, 64));
      },
    ),
  );
});
