import { expect, it } from 'vitest';
import { ReadCache } from '../../src/records/read-cache.js';

function given() {
  const store = { current: Symbol(), version: (): symbol => store.current };
  const cache = new ReadCache<number>(store);
  let reads = 0;
  const read = (key: string, isCurrent = false) => cache.read(key, { isCurrent }, async () => (reads += 1));
  return { store, cache, read };
}

it('reads again after a change, or if the caller needs the current state', async () => {
  const { store, read } = given();
  expect([await read('a'), await read('a'), await read('a', true)]).toEqual([1, 1, 2]);
  store.current = Symbol();
  expect([await read('b'), await read('a')]).toEqual([3, 4]);
});

it('does not keep what was read during a change', async () => {
  const { store, cache, read } = given();
  const reading = read('a');
  store.current = Symbol();
  await reading;
  expect(cache.get('a')).toBeUndefined();
});

it('stays small when clients ask for many or long names', async () => {
  const { cache, read } = given();
  const keys = ['x'.repeat(257), ...Array.from({ length: 5000 }, (_, at) => `log${at}`)];
  await read(keys[0]!);
  expect(cache.get(keys[0]!)).toBeUndefined();
  for (const key of keys) await read(key);
  expect(keys.filter((key) => cache.get(key) !== undefined).length).toBeLessThanOrEqual(4096);
});
