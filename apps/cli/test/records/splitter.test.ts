import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Splitter } from '../../src/records/splitter.js';

it('splits at each delimiter, for any division into chunks', async () => {
  const bytes = fc.array(fc.constantFrom(1, 2, 3), { maxLength: 40 }).map((values) => Buffer.from(values));
  const delimiter = fc
    .array(fc.constantFrom(1, 2), { minLength: 1, maxLength: 3 })
    .map((values) => Buffer.from(values));
  await fc.assert(
    fc.property(bytes, delimiter, fc.integer({ min: 1, max: 9 }), (all, ends, chunkBytes) => {
      const splitter = new Splitter({ delimiter: ends, pieceBytesMax: 1000 });
      const records: string[] = [];
      for (let at = 0; at < all.length; at += chunkBytes) {
        for (const { bytes } of splitter.push(all.subarray(at, at + chunkBytes)))
          records.push(bytes.toString('latin1'));
      }
      for (const { bytes } of splitter.end()) records.push(bytes.toString('latin1'));
      const expected = all.toString('latin1').split(ends.toString('latin1'));
      if (expected.at(-1) === '') expected.pop();
      expect(records).toEqual(expected);
    }),
  );
});

it('reads a long record from many small chunks without copying it each time', () => {
  const splitter = new Splitter({ delimiter: Buffer.from('\n'), pieceBytesMax: 64 * 1024 * 1024 });
  const chunk = Buffer.alloc(4096, 'x');
  for (let at = 0; at < 8192; at += 1) for (const _ of splitter.push(chunk)) expect.unreachable();
  const [record] = [...splitter.push(Buffer.from('\nnext'))];
  expect(record!.bytes.length).toBe(8192 * 4096);
  expect(record!.bytes.equals(Buffer.alloc(8192 * 4096, 'x'))).toBe(true);
  expect([...splitter.end()].map(({ bytes, line }) => [bytes.toString(), line])).toEqual([['next', 2]]);
});
