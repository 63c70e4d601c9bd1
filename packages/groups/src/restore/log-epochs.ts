import { ownCopy, prefixes } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import type { KeyValue } from '@commitlog/kv';
import type { Clock } from '@commitlog/runtime';

/*
 * Readers without a cursor learn from an epoch that a log went back. The cluster has one, which
 * each recovery and restore raises. For each log that went back, it notes where the log ended then.
 */

const keys = {
  epoch: 'epoch',
  /** The epoch that the restore of this cluster has begun. */
  restored: 'epoch-restored',
  ends: (log: string): string => `${prefixes.epochEnds}${log}/`,
};

/** Epochs count seconds from 2020 on, so that a restored cluster has a higher one than before. */
const firstMs = 1_577_836_800_000;
/** Number of keys that are written together. */
const pageKeys = 500;

/** Pairs of the id of a log and its end offset. */
type Ends = readonly (readonly [log: string, endOffset: number])[];

type Content = (readonly [key: string, value: Uint8Array])[];

/** The keys of a restored cluster, which has only these logs. */
export function restoredEpochContent(ends: Ends, nowMs: number): Content {
  const content = epochContent(ends, nowMs);
  const [, epoch] = content.at(-1)!;
  return [...content, [keys.restored, epoch]];
}

/** The keys of an epoch in which these logs went back. The last one is the epoch itself. */
function epochContent(ends: Ends, nowMs: number, before = 0): Content {
  // A wrong clock must not use up the 31 bits that Kafka's protocol has.
  const epoch = Math.max(before + 1, Math.min(Math.floor((nowMs - firstMs) / 1000), 2_000_000_000));
  return [
    ...ends.map(([log, endOffset]) => [`${keys.ends(log)}${epoch}`, Buffer.from(`${endOffset}`)] as const),
    [keys.epoch, Buffer.from(`${epoch}`)],
  ];
}

/**
 * Call this before the logs take new records.
 *
 * @throws KvError
 */
export async function beginEpoch(
  ends: Ends,
  { store, clock }: { readonly store: SystemStore; readonly clock: Clock },
): Promise<void> {
  for (let done = 0; done < ends.length;) {
    const stored = await store.get(keys.epoch);
    const content = epochContent(ends.slice(done, done + pageKeys), clock.wallMs(), numberIn(stored));
    const { succeeded } = await store.transact({
      if: [{ key: keys.epoch, modRevision: stored?.modRevision ?? 0 }],
      do: content.map(([key, value]) => ({ kind: 'put', key, value })),
    });
    if (succeeded) done += pageKeys;
  }
}

/** The epoch in this node's copy of the store. It is 0 until a log goes back. */
export async function currentEpoch(store: Pick<SystemStore, 'get'>): Promise<number> {
  return numberIn(await store.get(keys.epoch, ownCopy));
}

/** The lowest offset to which a log went back after an epoch; `undefined` if it has not. */
export async function endOfEpoch(
  log: string,
  epoch: number,
  store: Pick<SystemStore, 'get' | 'range'>,
): Promise<number | undefined> {
  const prefix = keys.ends(log);
  const { entries } = await store.range({ prefix, ...ownCopy });
  const restored = numberIn(await store.get(keys.restored, ownCopy));
  // The backup lacked this log, so it has none of the records from before the restore.
  if (epoch < restored && !entries.some(({ key }) => key === `${prefix}${restored}`)) return 0;
  const ends = entries.filter(({ key }) => Number(key.slice(prefix.length)) > epoch).map(numberIn);
  return ends.length === 0 ? undefined : Math.min(...ends);
}

function numberIn(stored: KeyValue | undefined): number {
  return stored === undefined ? 0 : Number(Buffer.from(stored.value).toString());
}
