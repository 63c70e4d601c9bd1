import { ApiError, type Handlers } from '@commitlog/api';
import { checkHandshake, type peerV1, type systemV1 } from '@commitlog/api/peer';
import { KvError, type KvStore, type Store } from '@commitlog/kv';
import type { LastUses } from './last-uses.js';
import { requireOpen } from './system-leader.js';
import { decodeTransaction, encodeResult } from './transaction-codec.js';

export interface SystemServiceComponents {
  /** This node's handshake. */
  readonly self: peerV1.Handshake;
  /** This node's member; `undefined` until it is open. */
  readonly store: () => (Pick<Store, 'get' | 'openSession' | 'transact'> & Pick<KvStore, 'member'>) | undefined;
  readonly uses: LastUses;
}

/** Calls of other nodes to the cluster's key-value store. Only its leader accepts writes. */
export function systemService({
  self,
  store,
  uses,
}: SystemServiceComponents): Handlers<typeof systemV1.SystemServiceDefinition> {
  return {
    openSession: async ({ handshake }, { principal }) => {
      checkHandshake(handshake, { self, principal });
      const session = async () => ({ $case: 'session', value: await requireOpen(store()).openSession() }) as const;
      return { outcome: await session().catch(failureOf) };
    },
    transact: async ({ handshake, ...encoded }, { principal }) => {
      checkHandshake(handshake, { self, principal });
      const { transaction, request } = decoded(encoded);
      const result = async () => encodeResult(await requireOpen(store()).transact(transaction, request));
      return { outcome: await result().then((value) => ({ $case: 'result', value }) as const, failureOf) };
    },
    get: async ({ handshake, key }, { principal }) => {
      checkHandshake(handshake, { self, principal });
      const read = async () => ({ $case: 'result', value: { found: await requireOpen(store()).get(key) } }) as const;
      return { outcome: await read().catch(failureOf) };
    },
    reportUse: async ({ handshake, logIds }, { principal }) => {
      checkHandshake(handshake, { self, principal });
      if (store()?.member.isLeader !== true) {
        return { failure: { code: 'not-leader', message: 'this node does not lead the key-value store' } };
      }
      uses.add(logIds);
      return { failure: undefined };
    },
  };
}

function decoded(encoded: Parameters<typeof decodeTransaction>[0]): ReturnType<typeof decodeTransaction> {
  try {
    return decodeTransaction(encoded);
  } catch (error) {
    throw new ApiError('INVALID_REQUEST', (error as Error).message, { cause: error });
  }
}

function failureOf(error: unknown): { readonly $case: 'failure'; readonly value: systemV1.Failure } {
  if (!(error instanceof KvError)) throw error;
  // The caller's own member works: another leader will accept the write.
  const code = error.code === 'closed' || error.code === 'failed' ? 'unavailable' : error.code;
  return { $case: 'failure', value: { code, message: error.message } };
}
