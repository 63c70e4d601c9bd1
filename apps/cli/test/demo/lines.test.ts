import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { cutLines } from '../../src/demo/lines.js';

it('splits any bytes into pieces of limited length, and counts the lines', async () => {
  const bytes = fc
    .array(fc.constantFrom(0x0a, 0x0d, 0x61, 0xff), { maxLength: 60 })
    .map((values) => Buffer.from(values));
  await fc.assert(
    fc.property(bytes, fc.integer({ min: 1, max: 9 }), (all, pieceBytesMax) => {
      const { pieces, lines } = cutLines(all, pieceBytesMax);
      expect(Buffer.concat(pieces)).toEqual(all);
      for (const piece of pieces) {
        expect(piece.length).toBeGreaterThan(0);
        expect(piece.length).toBeLessThanOrEqual(pieceBytesMax);
        expect(piece.subarray(0, -1).includes(0x0a)).toBe(false);
      }
      const text = all.toString('latin1');
      const expected = text === '' ? 0 : text.split('\n').length - (text.endsWith('\n') ? 1 : 0);
      expect(lines).toBe(expected);
    }),
  );
});
