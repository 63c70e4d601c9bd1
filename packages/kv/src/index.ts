/**
 * A replicated key-value store.
 *
 * @packageDocumentation
 */
export { KvError } from './errors.js';
export { KvStore, leaseTtlMsMin, type Member } from './kv-store.js';
export type { KvStoreComponents, KvStoreSettings } from './settings.js';
export { KvStorage, type KvStorageSettings } from './storage/kv-storage.js';
export type { StoreCopy } from './store-copy.js';
export { readStoredKeys, readStoredState, type StoredState } from './stored-keys.js';
export type * from './types.js';
export { openWritesMax } from './validation.js';
