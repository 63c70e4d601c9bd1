/*
 * Aborts that any node writes to the store without the coordinator: for full disks, which refuse
 * the coordinator's rounds, and for the recovery of a log.
 */
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster';
import { randomProducerId, type Transaction } from '@commitlog/replicated-log';
import type { Clock, Random } from '@commitlog/runtime';
import { groupKeys } from '../state/group-records.js';
import type { Outcome } from './transaction-calls.js';
import { decodeId, encodeId, type StoredId, transactionKeys } from './transaction-records.js';
import { isOpen, timedOut } from './transaction-rules.js';

export interface AbortComponents {
  readonly store: SystemStore;
  readonly random: Pick<Random, 'uint32'>;
}

export interface ScanComponents extends AbortComponents {
  readonly clock: Clock;
}

/**
 * Aborts an id's open transaction as its timeout would. The write may use the store's reserve.
 *
 * @returns the id's stored state afterwards, whether or not it has changed
 * @throws KvError
 */
export async function abortDirectly(
  id: string,
  isWanted: (open: StoredId) => boolean,
  { store, random }: AbortComponents,
): Promise<StoredId | undefined> {
  const key = transactionKeys.id(id);
  for (;;) {
    const found = await store.get(key, { mayAskLeader: true });
    const stored = found && decodeId(found);
    if (!isOpen(stored) || !isWanted(stored)) return stored;
    const aborted = timedOut(stored, () => randomProducerId(random));
    const { succeeded } = await store.transact({
      if: [{ key, modRevision: found!.modRevision }],
      do: [
        { kind: 'put', key, value: encodeId(aborted) },
        // The coordinator has the transaction as open in its memory, and could still commit it.
        { kind: 'put', key: groupKeys.coordinator, value: Buffer.alloc(0) },
        { kind: 'delete', key: transactionKeys.essential },
      ],
    });
    if (succeeded) return aborted;
  }
}

/**
 * Calls {@link abortDirectly} for all ids that match.
 *
 * @returns their states afterwards, by id
 */
export async function abortMatching(
  isMatch: (stored: StoredId) => boolean,
  components: ScanComponents,
): Promise<ReadonlyMap<string, StoredId>> {
  const { prefix } = transactionKeys;
  const states = new Map<string, StoredId>();
  const abort = async (id: string): Promise<void> => {
    const stored = await abortDirectly(id, isMatch, components);
    if (stored !== undefined) states.set(id, stored);
  };
  for await (const { entries } of pagesOf({ prefix }, components)) {
    const matches = entries.filter((entry) => isMatch(decodeId(entry)));
    await Promise.all(matches.map(({ key }) => abort(key.slice(prefix.length))));
  }
  return states;
}

/**
 * Aborts the open transactions of logs that are about to be recovered. They could otherwise commit
 * without the batches that the recovery loses.
 *
 * @returns their transactional ids
 * @throws KvError
 */
export async function abortBeforeRecovery(
  logIds: readonly string[],
  components: ScanComponents,
): Promise<readonly string[]> {
  const recovered = new Set(logIds);
  const isAffected = (stored: StoredId): boolean =>
    isOpen(stored) && stored.unfinished.logs.some(({ id }) => recovered.has(id));
  const states = await abortMatching(isAffected, components);
  return [...states].flatMap(([id, { outcome }]) => (outcome === 'abort' ? id : []));
}

/**
 * For the leader of a log: the outcome of an overdue transaction, unless it is open. The read is
 * linearizable, and a transaction is stored from before its first `begin` until after its last
 * marker. So one that is unknown can never commit in this log.
 *
 * Full disks refuse the coordinator's timeout, while the transaction keeps trims from freeing them.
 * So the leader aborts it if any node has announced a full disk.
 *
 * @throws KvError
 */
export async function storedOutcome(
  { id, producerId, number }: Pick<Transaction, 'id' | 'producerId' | 'number'>,
  components: AbortComponents & { readonly hasFullDisk: () => boolean },
): Promise<Outcome | undefined> {
  const isSame = (stored: StoredId): boolean =>
    stored.unfinished?.producerId === producerId && stored.number === number;
  const stored = await abortDirectly(id, (open) => isSame(open) && components.hasFullDisk(), components);
  return stored !== undefined && isSame(stored) ? stored.unfinished!.outcome : 'abort';
}
