import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import type { KeyValue, Operation } from '@commitlog/kv';
import type { ArchiveObjects } from '@commitlog/replicated-log';
import type { Clock } from '@commitlog/runtime';
import { keys, logsPerTurn, prefixes, textOf } from '../records/catalog-records.js';
import type { Claims } from './claims.js';

export interface PurgedArchivesComponents {
  readonly store: SystemStore;
  readonly claims: Pick<Claims, 'round' | 'mayDelete'>;
  readonly objectsOf: (logId: string) => Pick<ArchiveObjects, 'deleteThrough'>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Deletes the objects of purged logs. A purge leaves a key with an empty value. The next sweep
 * writes the round into it, and a later one deletes the objects and then the log's keys.
 *
 * @throws the first error, after it has tried the other logs
 */
export async function sweepPurged(components: PurgedArchivesComponents): Promise<void> {
  const { store, signal } = components;
  let failure: Error | undefined;
  const range = { prefix: prefixes.purgedArchives, limit: logsPerTurn, signal };
  for await (const { entries } of pagesOf(range, components)) {
    for (const entry of entries) {
      const { key, modRevision } = entry;
      const step = await nextStep(entry, components).catch((error: Error) => {
        failure ??= error;
      });
      if (step !== undefined) await store.transact({ if: [{ key, modRevision }], do: step }, { signal });
    }
  }
  if (failure !== undefined) throw failure;
}

async function nextStep(
  { key, value }: KeyValue,
  { claims, objectsOf, signal }: PurgedArchivesComponents,
): Promise<readonly Operation[] | undefined> {
  if (value.length === 0) return [{ kind: 'put', key, value: Buffer.from(String(await claims.round())) }];
  const mayDelete = (): Promise<boolean> => claims.mayDelete(Number(textOf(value)));
  if (!(await mayDelete())) return undefined;
  const id = key.slice(prefixes.purgedArchives.length);
  const isEmpty = await objectsOf(id).deleteThrough(Number.MAX_SAFE_INTEGER, mayDelete, signal);
  return isEmpty ? [key, keys.garbageNote(id)].map((each) => ({ kind: 'delete', key: each })) : undefined;
}
