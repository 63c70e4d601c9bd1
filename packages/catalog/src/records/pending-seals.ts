import type { Condition, KeyValue, Operation } from '@commitlog/kv';
import { prefixes, textOf } from './catalog-records.js';

/** A seal that a log's Raft group may not have yet. The transaction of the deletion writes it. */
export interface PendingSeal {
  readonly key: string;
  /** The id of the log. */
  readonly log: string;
  readonly revision: number;
}

/** Begins the keys of seals that have released their name. No name has a space. */
const releasedPrefix = `${prefixes.seals} `;

/** The key of the pending seal that keeps a name from being used again. */
export function sealKey(name: string): string {
  return `${prefixes.seals}${name}`;
}

/** The name that a seal keeps, if any. */
export function nameOf({ key }: PendingSeal): string | undefined {
  return key.startsWith(releasedPrefix) ? undefined : key.slice(prefixes.seals.length);
}

export function decodeSeal({ key, value }: KeyValue): PendingSeal {
  const [log, revision] = textOf(value).split(' ') as [string, string];
  return { key, log, revision: Number(revision) };
}

export function putSeal(seal: PendingSeal): Operation {
  return { kind: 'put', key: seal.key, value: encodeSeal(seal) };
}

/** Holds until the seal is completed, or has released its name. */
export function isPending(seal: PendingSeal): Condition {
  return { key: seal.key, value: encodeSeal(seal) };
}

/** Frees the name. The seal stays pending, under a key that belongs to no name. */
export function releaseName(seal: PendingSeal): readonly Operation[] {
  return [{ kind: 'delete', key: seal.key }, putSeal({ ...seal, key: `${releasedPrefix}${seal.log}` })];
}

function encodeSeal({ log, revision }: PendingSeal): Uint8Array {
  return Buffer.from(`${log} ${revision}`);
}
