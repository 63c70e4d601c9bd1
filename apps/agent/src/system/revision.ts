import type { ReadOptions } from '@commitlog/kv';
import type { SystemStore } from './system-store.js';

/** The number of the store's last change. */
export async function revisionOf(store: Pick<SystemStore, 'range'>, options: ReadOptions = {}): Promise<number> {
  return (await store.range({ limit: 1, ...options })).revision;
}
