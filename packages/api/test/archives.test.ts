import { expect, it } from 'vitest';
import { parseArchiveAge, sumArchives } from '../src/archives.js';

it('accepts off, and ages of whole milliseconds from a second up', () => {
  expect(['off', '1s', '1h30m'].map(parseArchiveAge)).toEqual(['off', 1000, 5_400_000]);
  for (const text of ['999ms', '1000.5', 'soon', '']) expect(parseArchiveAge(text)).toBeUndefined();
});

it('sums the sizes of archives', () => {
  const archives = [1, 2].map((each) => ({ bytes: 10 * each, backlogBytes: each }));
  expect(sumArchives(archives)).toEqual({ bytes: 30, backlogBytes: 3 });
});
