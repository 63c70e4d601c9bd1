import { describe, expect, it } from 'vitest';
import { listAll, withRetries } from '../src/index.js';
import { bucketContract } from './bucket.contract.js';
import { collect, simulate } from './world.js';

describe('the contract', () => {
  bucketContract(() => simulate().store);
});

it.each([
  ['hang', false, false],
  ['hang-after', true, true],
  ['fail-before', false, false],
  ['fail-after', true, true],
  ['late', false, true],
] as const)('a put with the fault %s is stored at once: %s, later: %s', async (fault, isStored, isStoredLater) => {
  const { store, clock, components, run } = simulate({}, [fault]);
  const put = withRetries(store, { attempts: 1 }, components).put('a', Buffer.from('x'));
  await expect(run(put)).rejects.toMatchObject({ code: 'temporary', url: 's3://simulated/a' });
  expect(store.objects.has('a')).toBe(isStored);
  clock.advance(60_000);
  expect(store.objects.has('a')).toBe(isStoredLater);
});

it('damages a read without changing the object', async () => {
  const { store } = simulate({}, [undefined, 'damage']);
  await store.put('a', Buffer.from('x'));
  expect(`${await store.get('a')}`).not.toBe('x');
  expect(`${await store.get('a')}`).toBe('x');
});

it('continues a listing after empty pages', async () => {
  const { store } = simulate({ pageSize: 1 }, ['short-page', undefined, 'short-page']);
  for (const key of ['a', 'b']) store.objects.set(key, Buffer.alloc(1));
  expect((await collect(listAll(store))).map(({ key }) => key)).toEqual(['a', 'b']);
  expect(store.requests.list).toBe(4);
});
