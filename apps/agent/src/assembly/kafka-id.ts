import { ownCopy, transact } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';

const keys = { lastId: 'kafka/last-broker', idOf: (node: string): string => `kafka/brokers/${node}` };

/**
 * Returns the broker id of a node, and chooses it at the first call. Ids count from 1, and are
 * never used again: hashes of names could collide.
 *
 * @throws KvError if the store cannot answer
 */
export async function brokerIdOf(node: string, store: SystemStore, signal: AbortSignal): Promise<number> {
  const numberIn = ({ value }: { readonly value: Uint8Array }): number => Number(Buffer.from(value).toString());
  // An id never changes, so a known node needs no quorum.
  const known = await store.get(keys.idOf(node), ownCopy);
  if (known !== undefined) return numberIn(known);
  const plan = async () => {
    const last = await store.get(keys.lastId, { signal });
    const own = await store.get(keys.idOf(node), { signal });
    if (own !== undefined) return { result: numberIn(own) };
    const id = last === undefined ? 1 : numberIn(last) + 1;
    const puts = [keys.lastId, keys.idOf(node)].map((key) => ({
      kind: 'put' as const,
      key,
      value: Buffer.from(`${id}`),
    }));
    return { result: id, transaction: { if: [{ key: keys.lastId, modRevision: last?.modRevision ?? 0 }], do: puts } };
  };
  return await transact(store, plan, { signal });
}
