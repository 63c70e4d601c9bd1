import { expect, it } from 'vitest';
import { DamagedTable, OffsetTable } from '../../../src/reads/key-index/offset-table.js';

function newTable() {
  const state = { memory: [] as Int32Array[], words: 0, firstOffset: 0 };
  const allocate = (words: number, oldWords: number): Int32Array => {
    state.words += words - oldWords;
    state.memory.push(new Int32Array(words));
    return state.memory.at(-1)!;
  };
  const table = new OffsetTable({ seed: 7 }, { allocate, firstOffset: () => state.firstOffset });
  const set = (key: string, offset: number): boolean => table.set(Buffer.from(`.${key}.`), 1, key.length, offset);
  return { state, set, get: (key: string) => table.get(Buffer.from(key)) };
}

it('keeps the last offset of each key in less than 20 bytes', () => {
  const { state, set, get } = newTable();
  const all = Array.from({ length: 30_000 }, (_, at) => at);
  for (const at of all) set(`k${at % 20_000}`, at);
  expect(all.filter((at) => get(`k${at}`) !== (at < 10_000 ? at + 20_000 : at < 20_000 ? at : undefined))).toEqual([]);
  expect((4 * state.words) / 20_000).toBeLessThan(20);
});

it.each([0, 2 ** 31 - 1, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 2])('stores the offset %d', (offset) => {
  const { set, get } = newTable();
  set('', offset);
  for (let at = 0; at < 1000; at += 1) set(`k${at}`, at);
  expect(get('')).toBe(offset);
});

it('does not grow with keys that were trimmed', () => {
  const { state, set, get } = newTable();
  for (let at = 0; at < 30_000; at += 1) {
    state.firstOffset = Math.max(0, at - 1000);
    set(`k${at}`, at);
  }
  expect(get(`k${state.firstOffset}`)).toBe(state.firstOffset);
  expect(4 * state.words).toBeLessThan(40_000);
});

it('notices each flipped bit, and memory that was cleared', () => {
  const { state, set, get } = newTable();
  set('a', 5);
  const words = state.memory[0]!;
  for (let bit = 0; bit < 32 * words.length; bit += 1) {
    words[bit >> 5]! ^= 1 << bit;
    expect(() => get('a')).toThrow(DamagedTable);
    words[bit >> 5]! ^= 1 << bit;
  }
  expect(get('a')).toBe(5);
  words.fill(0);
  expect(() => set('a', 6)).toThrow(DamagedTable);
});
