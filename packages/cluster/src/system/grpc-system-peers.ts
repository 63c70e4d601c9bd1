import { type ApiChannel, ApiError, type ServiceClient } from '@commitlog/api';
import { type peerV1, systemV1 } from '@commitlog/api/peer';
import { KvError, type KvErrorCode } from '@commitlog/kv';
import { type Dialer, openChannel } from '../peers/open-channel.js';
import type { SystemPeer, SystemPeers } from './system-leader.js';
import { decodeKeyValue, decodeResult, encodeTransaction } from './transaction-codec.js';

export interface GrpcSystemPeersComponents extends Dialer {
  /** This node's handshake. */
  readonly self: peerV1.Handshake;
  /** Address of a node as `host:port`; `undefined` while it is unknown. */
  readonly addressOf: (node: string) => string | undefined;
}

type Client = ServiceClient<typeof systemV1.SystemServiceDefinition>;

/** Timeout of a request to the leader, which itself answers within 10 s. */
const timeoutMs = 12_000;

/** Reaches the key-value store of other nodes over gRPC. Keeps a connection to the last one. */
export class GrpcSystemPeers implements SystemPeers {
  readonly #with: GrpcSystemPeersComponents;
  #connection: { readonly target: string; readonly channel: ApiChannel } | undefined;

  constructor(components: GrpcSystemPeersComponents) {
    this.#with = components;
  }

  of(node: string): SystemPeer | undefined {
    const { self, addressOf } = this.#with;
    const target = addressOf(node);
    if (target === undefined) return undefined;
    if (this.#connection?.target !== target) {
      this.close();
      this.#connection = { target, channel: openChannel(target, this.#with) };
    }
    const client = this.#connection!.channel.client(systemV1.SystemServiceDefinition);
    return peerWith(client, { ...self, toNodeId: node });
  }

  close(): void {
    this.#connection?.channel.close();
    this.#connection = undefined;
  }
}

function peerWith(client: Client, handshake: peerV1.Handshake): SystemPeer {
  const settings = (signal?: AbortSignal) => ({ timeoutMs, ...(signal && { signal }) });
  return {
    openSession: async (signal) => answerOf(await asked(client.openSession({ handshake }, settings(signal)))),
    transact: async (transaction, request, signal) => {
      const encoded = { handshake, ...encodeTransaction(transaction, request) };
      return decodeResult(answerOf(await asked(client.transact(encoded, settings(signal)))));
    },
    get: async (key, signal) => {
      const { found } = answerOf(await asked(client.get({ handshake, key }, settings(signal))));
      return found && decodeKeyValue(found);
    },
    reportUse: async (logIds) => {
      const { failure } = await asked(client.reportUse({ handshake, logIds: [...logIds] }, settings()));
      if (failure !== undefined) throw new KvError(failure.code as KvErrorCode, failure.message);
    },
  };
}

/** Without an answer, it is unknown whether the request took effect. */
async function asked<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (cause) {
    if (!(cause instanceof ApiError)) throw cause;
    throw new KvError('unknown', `the leader of the key-value store did not answer: ${cause.message}`, { cause });
  }
}

type Outcome<T> =
  { readonly $case: string; readonly value: T } | { readonly $case: 'failure'; readonly value: systemV1.Failure };

/** @throws KvError that the leader has answered with */
function answerOf<T>({ outcome }: { readonly outcome: Outcome<T> | undefined }): T {
  if (outcome === undefined) throw new KvError('unknown', 'the leader gave an answer that this release does not know');
  if (outcome.$case !== 'failure') return outcome.value as T;
  const { code, message } = outcome.value as systemV1.Failure;
  throw new KvError(code as KvErrorCode, message);
}
