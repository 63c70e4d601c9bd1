import { defaultLog } from '@commitlog/api';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';
import { ownCopy, prefixes } from '../records/catalog-records.js';

export interface NameSearch {
  /** The names contain this text. */
  readonly text: string;
  /** Begins after this name. */
  readonly after: string;
  readonly limit: number;
  readonly isWanted: (name: string) => boolean;
}

/** Finds logs by a part of their names, in order, in this node's copy of the catalog. */
export async function searchNames(
  { text, after, limit, isWanted }: NameSearch,
  { store, clock }: { readonly store: Pick<SystemStore, 'range'>; readonly clock: Clock },
): Promise<readonly string[]> {
  // The catalog's store does not have this one.
  const found = defaultLog.includes(text) && defaultLog > after && isWanted(defaultLog) ? [defaultLog] : [];
  const max = found.length + limit;
  const range = { prefix: prefixes.names, after: `${prefixes.names}${after}`, ...ownCopy };
  for await (const { entries } of pagesOf(range, { store, clock })) {
    const names = entries.map(({ key }) => key.slice(prefixes.names.length));
    for (const name of names) if (name.includes(text) && found.length < max && isWanted(name)) found.push(name);
    if (found.length === max) break;
  }
  return found.sort().slice(0, limit);
}
