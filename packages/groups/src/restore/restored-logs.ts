import type { CatalogLog } from '@commitlog/catalog';
import { keys, ownCopy, partitionedNameOf } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf, revisionOf } from '@commitlog/cluster';
import { type KeyValue, KvError } from '@commitlog/kv';
import { KeyCount } from '../rounds/key-count.js';
import {
  decodeGroup,
  decodeRoster,
  encodeCursor,
  firstCursor,
  type GroupKey,
  groupKeys,
  parseGroupKey,
} from '../state/group-records.js';
import { topicsOf } from '../state/kafka-plan.js';
import { keysMax, noRoom, valueBytes } from '../state/key-limits.js';
import type { ScanComponents } from '../transactions/direct-aborts.js';
import { rewindLogs } from './cursor-rewind.js';

/** Number of cursors that are written together. With the longest names, they fit into 1 MiB. */
const pageKeys = 250;

interface WantedCursor {
  readonly key: string;
  readonly group: string;
  readonly log: CatalogLog;
}

/**
 * Call this before `log restore` gives its hidden logs their name. Kafka's clients know a topic by
 * that name, so for them it is the former log, which ends earlier than it did.
 *
 * @param logs one log or the partitions of one, and then their dead-letter logs
 * @throws KvError; ApiError `RESOURCE_EXHAUSTED` at the limit of groups and cursors
 */
export async function rewindRestored(logs: readonly CatalogLog[], components: ScanComponents): Promise<void> {
  const guarded = { ...components, store: whileHidden(logs, components.store) };
  await addMissingCursors(logs, guarded);
  await rewindLogs(new Map(logs.map(({ id, restore }) => [id, restore!.endOffset])), guarded);
}

/**
 * A group of Kafka's clients may read the topic without a restored cursor, for example because it
 * is newer than the backup. It begins at the start, or its members would keep their positions, and
 * new ones would skip to the end.
 */
async function addMissingCursors(logs: readonly CatalogLog[], components: ScanComponents): Promise<void> {
  const { store } = components;
  const count = new KeyCount({ prefix: groupKeys.prefix, valueBytes, everyMs: Number.POSITIVE_INFINITY }, components);
  // Groups share their writes, because each write interrupts the coordinator of all groups.
  const page = new Map<string, WantedCursor>();
  for await (const { entries } of pagesOf({ prefix: groupKeys.prefix }, components)) {
    for (const entry of entries) {
      const { kind, group } = parseGroupKey(entry.key);
      const topics = new Set(topicsIn(entry, kind));
      if (topics.size === 0) continue;
      for (const log of logs.filter((each) => topics.has(partitionedNameOf(each) ?? each.name))) {
        const key = groupKeys.cursor(group, log.id);
        page.set(key, { key, group, log });
        if (page.size < pageKeys) continue;
        await addCursors([...page.values()], store, count);
        page.clear();
      }
    }
  }
  await addCursors([...page.values()], store, count);
}

/** The topics that members read now, or in which the group has had cursors. */
function topicsIn(entry: KeyValue, kind: GroupKey['kind']): readonly string[] {
  if (kind === 'roster') return decodeRoster(entry).members.flatMap(({ profile }) => topicsOf(profile));
  return kind === 'group' ? (decodeGroup(entry).topics ?? []) : [];
}

async function addCursors(wanted: readonly WantedCursor[], store: SystemStore, count: KeyCount): Promise<void> {
  // This node's copy must have the last page.
  await revisionOf(store);
  const found = await Promise.all(wanted.map(({ key }) => store.get(key, ownCopy)));
  const missing = wanted.filter((_, at) => found[at] === undefined);
  const byGroup = [...Map.groupBy(missing, ({ group }) => group)];
  const records = await Promise.all(byGroup.map(([group]) => store.get(groupKeys.group(group))));
  const puts = byGroup.flatMap(([, cursors], at) => {
    const record = records[at];
    if (record === undefined) return [];
    const first = firstCursor(decodeGroup(record));
    return cursors.map(({ key, log }) => {
      return { kind: 'put', key, value: encodeCursor({ ...first, cursor: log.restoredStart!.firstOffset }) } as const;
    });
  });
  if (puts.length === 0) return;
  const growth = { group: missing[0]!.group, need: 'existingGroup', sizes: puts.map(() => 1) } as const;
  if (!(await count.hasRoom(growth.sizes, keysMax[growth.need]))) throw noRoom(growth);
  const unchanged = records.flatMap((record) => (record ? { key: record.key, modRevision: record.modRevision } : []));
  const { succeeded } = await store.transact({
    if: [...unchanged, ...puts.map(({ key }) => ({ key, modRevision: 0 }))],
    // The coordinator reads the groups again when its key has changed.
    do: [...puts, { kind: 'put', key: groupKeys.coordinator, value: Buffer.alloc(0) }],
  });
  if (!succeeded) throw new KvError('unavailable', 'a consumer group has changed during the restore: try again');
}

/**
 * A store that refuses writes once the logs have their name. A late copy of the call would
 * otherwise move back the groups that already read new records.
 */
function whileHidden([log]: readonly CatalogLog[], store: SystemStore): SystemStore {
  const key = keys.deleted(log!);
  return {
    get: store.get.bind(store),
    range: store.range.bind(store),
    watch: store.watch.bind(store),
    async transact(transaction, options) {
      const hidden = await store.get(key);
      if (hidden === undefined) throw new KvError('unavailable', 'another call has ended the restore: try again');
      const conditions = [...(transaction.if ?? []), { key, modRevision: hidden.modRevision }];
      return await store.transact({ ...transaction, if: conditions }, options);
    },
  };
}
