import { crc32 } from 'node:zlib';
import { expect, it } from 'vitest';
import { formatPosition, parsePosition, placeAt } from '../../src/feeds/feed-position.js';

it('fits 1,024 partitions with up to a billion records each into a header of 8 kB', () => {
  const ids = Array.from({ length: 1024 }, (_, at) => `id-${at}`);
  const places = ids.map((id) => placeAt(crc32(id) % 1e9, `${crc32(id) % 23}-1800000000000`));
  const position = formatPosition(places, ids);
  expect(position.length).toBeLessThan(7500);
  expect(parsePosition(position, ids)).toEqual(places);
});

it('belongs to its partitions, also after the log has got more', () => {
  const places = [placeAt(undefined), { offset: 5, lineage: '2-7', purgedOffset: 9, trimmedOffset: 3 }];
  const position = formatPosition(places, ['a', 'b']);
  expect(parsePosition(position, ['a', 'b', 'c'])).toEqual(places);
  expect([parsePosition(position, ['a', 'c']), parsePosition(position, ['a'])]).toEqual([undefined, undefined]);
  expect(() => parsePosition(position.slice(0, -2), ['a', 'b'])).toThrow('the whole id of an event');
});
