import type { SystemStore } from '@commitlog/cluster';
import type { GarbageNote } from '@commitlog/replicated-log';
import * as z from 'zod';
import { keys, readEntry, textOf } from '../records/catalog-records.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { type Plan, transact } from '../records/transact.js';

type LogGroup = Pick<CatalogLog, 'id' | 'group'>;

const noteRecord = z.object({ group: z.string(), offset: z.number(), round: z.number() });

/** Ignores the note of another Raft group, in which the same offsets had other records. */
export async function readNote(store: SystemStore, { id, group }: LogGroup): Promise<GarbageNote | undefined> {
  const found = await store.get(keys.garbageNote(id));
  const note = found && noteRecord.parse(JSON.parse(textOf(found.value)));
  return note?.group === group ? note : undefined;
}

/** Stores nothing for a fenced group, or for a log that is gone, whose note would stay for good. */
export function writeNote(store: SystemStore, { id, group }: LogGroup, note: GarbageNote): Promise<GarbageNote> {
  const value = Buffer.from(JSON.stringify({ group, ...note }));
  return transact(store, async (): Promise<Plan<GarbageNote>> => {
    const stored = await readEntry(store, id, { isCurrent: true });
    if (stored?.log.group !== group) return { result: note };
    const unchanged = { key: keys.log(id), modRevision: stored.revision };
    return { result: note, transaction: { if: [unchanged], do: [{ kind: 'put', key: keys.garbageNote(id), value }] } };
  });
}
