import type { SystemStore } from '@commitlog/cluster';
import type { KeyValue } from '@commitlog/kv';
import { randomProducerId, type Transaction } from '@commitlog/replicated-log';
import type { Random } from '@commitlog/runtime';
import { groupKeys } from '../state/group-records.js';
import type { Outcome } from './transaction-calls.js';
import { decodeId, encodeId, type StoredId, transactionKeys } from './transaction-records.js';
import { isOpen, timedOut } from './transaction-rules.js';

export interface OverdueComponents {
  readonly store: Pick<SystemStore, 'get' | 'transact'>;
  readonly random: Pick<Random, 'uint32'>;
  /** Whether any node has announced a full disk. */
  readonly hasFullDisk: () => boolean;
}

/**
 * For the leader of a log, on any node: the outcome of an overdue transaction, unless it is open.
 * The read is linearizable, and a transaction is stored from before its first `begin` until after
 * its last marker. So one that is unknown can never commit in this log.
 *
 * Full disks refuse the coordinator's writes, while the transaction keeps trims from freeing them.
 * So there the leader stores the timeout itself.
 *
 * @throws KvError
 */
export async function storedOutcome(
  { id, producerId, number }: Pick<Transaction, 'id' | 'producerId' | 'number'>,
  components: OverdueComponents,
): Promise<Outcome | undefined> {
  const found = await components.store.get(transactionKeys.id(id), { mayAskLeader: true });
  if (found === undefined) return 'abort';
  const stored = decodeId(found);
  if (stored.unfinished?.producerId !== producerId || stored.number !== number) return 'abort';
  if (!isOpen(stored)) return stored.unfinished.outcome;
  return components.hasFullDisk() && (await storeTimeout(found, stored, components)) ? 'abort' : undefined;
}

/** @returns false if the id has changed meanwhile */
async function storeTimeout(
  { key, modRevision }: KeyValue,
  stored: StoredId,
  { store, random }: OverdueComponents,
): Promise<boolean> {
  const { succeeded } = await store.transact({
    if: [{ key, modRevision }],
    do: [
      { kind: 'put', key, value: encodeId(timedOut(stored, () => randomProducerId(random))) },
      // The coordinator has the transaction as open in its memory, and could still commit it.
      { kind: 'put', key: groupKeys.coordinator, value: Buffer.alloc(0) },
      { kind: 'delete', key: transactionKeys.essential },
    ],
  });
  return succeeded;
}
