import { KvError, KvStore, type KvStoreSettings, type Transaction } from '@commitlog/kv';
import { LogError } from '@commitlog/log';
import { MemoryNetwork, memberId, RaftHost } from '@commitlog/raft';
import type { Clock, Files, Random } from '@commitlog/runtime';

/** The keys of a new store, each with its value. */
export type StoreContent = readonly (readonly [key: string, value: Uint8Array])[];

/** A transaction must fit into an entry of 1 MiB. */
const transactionMax = { keys: 200, bytes: 512 * 1024 };
/** No other member can be elected. */
const raft = { electionTimeoutMs: 200, heartbeatMs: 100 };

/**
 * Creates the directory of the first member of a new store, with content. The member is the only
 * voter.
 *
 * @throws errors of the disk; LogError `no-space`
 */
export async function restoreStore(
  {
    content,
    ...settings
  }: Omit<KvStoreSettings, 'raft' | 'founders'> & {
    readonly storageId: string;
    readonly content: StoreContent;
  },
  { files, clock, random }: { readonly files: Files; readonly clock: Clock; readonly random: Random },
): Promise<void> {
  const { node, storageId } = settings;
  const host = new RaftHost({}, { transport: new MemoryNetwork({ clock }).transport(node), clock });
  let store: KvStore | undefined;
  let failure: unknown;
  try {
    const founders = { voters: [memberId(node, storageId)], learners: [] };
    await new Promise<void>((resolve, reject) => {
      const onRole = (role: string): void => {
        if (role === 'leader') resolve();
      };
      const onFailed = (error: unknown): void => {
        failure = error;
        reject(error);
      };
      const components = { host, files, clock, random, onRole, onFailed };
      KvStore.open({ ...settings, founders, raft }, components).then((opened) => {
        store = opened;
        host.start();
      }, reject);
    });
    for (const part of partsOf(content)) {
      const puts = part.map(([key, value]) => ({ kind: 'put', key, value }) as const);
      await store!.transact({ do: puts } satisfies Transaction);
    }
  } catch (error) {
    // The error of a write does not say why the member has failed.
    throw failure ?? explained(error, settings.dir);
  } finally {
    await store?.close();
    await host.stop();
  }
}

/** The content of each transaction. */
function* partsOf(content: StoreContent): Generator<StoreContent, void, undefined> {
  let [first, bytes] = [0, 0];
  for (const [at, [, value]] of content.entries()) {
    bytes += value.length;
    const end = at + 1;
    if (end < content.length && end - first < transactionMax.keys && bytes < transactionMax.bytes) continue;
    yield content.slice(first, end);
    [first, bytes] = [end, 0];
  }
}

/** The only voter refuses a write, drops it or stops leading only if its disk is full. */
function explained(error: unknown, path: string): unknown {
  if (!(error instanceof KvError && (error.code === 'unavailable' || error.code === 'not-leader'))) return error;
  const message = `cannot write the store (${path}): the disk, a quota or the file size limit is exhausted. Free some space, then try again`;
  return new LogError('no-space', message, { path, cause: error });
}
