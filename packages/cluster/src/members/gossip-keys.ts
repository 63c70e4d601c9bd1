import { ApiError } from '@commitlog/api';
import { membershipV1, type peerV1 } from '@commitlog/api/peer';
import type { Logger } from '@commitlog/runtime';
import {
  type KeyChange,
  type KeyringFile,
  keyIdOf,
  keyInUse,
  keyNotFound,
  type NodeKeys,
} from '../peers/keyring-file.js';
import { type Dialer, openChannel } from '../peers/open-channel.js';
import type { PeerCredentials } from '../peers/peer-credentials.js';

export interface GossipKeysComponents extends Pick<Dialer, 'newChannel'> {
  readonly self: peerV1.Handshake;
  /** This node's keyring; `undefined` if gossip is not encrypted. */
  readonly keyring: Pick<KeyringFile, 'keys' | 'change'> | undefined;
  /**
   * Every node that is in the configuration, or that gossip knows and has not seen leaving; sorted.
   */
  readonly nodes: () => readonly string[];
  /** Address of a node, if known. */
  readonly addressOf: (node: string) => string | undefined;
  readonly peers: Pick<PeerCredentials, 'ofNode'>;
  readonly logger: Logger;
}

/** The keys of the nodes that answered, and the nodes that did not. */
interface Answers {
  readonly keys: ReadonlyMap<string, NodeKeys>;
  readonly unreachable: readonly string[];
}

/** A key, and the nodes that have it; sorted. */
export interface KeyHolders {
  readonly id: string;
  readonly nodes: readonly string[];
  readonly encrypting: readonly string[];
}

/** Timeout for the answer of a node. */
const askMs = 2000;
/** gRPC statuses of a refusal. All other errors mean that the node cannot be reached. */
const refusals: readonly string[] = ['INVALID_ARGUMENT', 'NOT_FOUND', 'FAILED_PRECONDITION', 'PERMISSION_DENIED'];

/**
 * The gossip keys of all nodes. Each node keeps its own keys in a file. A change is made on this
 * node and on every other node that answers; the result names the nodes that did not. Nodes can
 * read each other's messages after any sequence of calls: a key is used only if all nodes that
 * answer have it, and removed only if none of them encrypts with it.
 */
export class GossipKeys {
  readonly #with: GossipKeysComponents;

  constructor(components: GossipKeysComponents) {
    this.#with = components;
  }

  /**
   * Returns the keys of this node, after an optional change. @throws ApiError as
   * `KeyringFile.change` does; `FAILED_PRECONDITION` without a keyring
   */
  async here(change: KeyChange | undefined): Promise<NodeKeys> {
    const { keyring, self, logger } = this.#with;
    if (keyring === undefined) {
      const message = `node "${self.nodeId}" has no keyring: its gossip is not encrypted. Set gossip.keyring to a file, and restart the node`;
      throw new ApiError('FAILED_PRECONDITION', message);
    }
    if (change !== undefined) {
      await keyring.change(change);
      const key = change.kind === 'install' ? keyIdOf(change.key) : change.id;
      logger.info({ change: change.kind, key }, 'gossip keys changed by a call');
    }
    return keyring.keys;
  }

  async list(
    signal: AbortSignal,
  ): Promise<{ readonly keys: readonly KeyHolders[]; readonly unreachable: readonly string[] }> {
    const { keys, unreachable } = await this.#askAll(undefined, signal);
    const ids = new Set([...keys.values()].flatMap((of) => of.ids));
    return { keys: [...ids].sort().map((id) => holdersOf(id, keys)), unreachable };
  }

  /** @returns the id of the key, and the nodes that did not answer */
  async install(
    key: Uint8Array,
    signal: AbortSignal,
  ): Promise<{ readonly id: string; readonly unreachable: readonly string[] }> {
    const { unreachable } = await this.#askAll({ kind: 'install', key }, signal);
    return { id: keyIdOf(key), unreachable };
  }

  async use(id: string, signal: AbortSignal): Promise<readonly string[]> {
    const { nodes, lacking } = await this.#holders(id, signal);
    if (nodes.length === 0) throw keyNotFound(id);
    if (lacking.length > 0)
      throw keyInUse(id, `${named(lacking)} could not decrypt its messages: install the key there first`);
    return (await this.#askAll({ kind: 'use', id }, signal)).unreachable;
  }

  async remove(id: string, signal: AbortSignal): Promise<readonly string[]> {
    const { nodes, encrypting } = await this.#holders(id, signal);
    if (nodes.length === 0) throw keyNotFound(id);
    if (encrypting.length > 0) throw keyInUse(id, `${named(encrypting)} still encrypts with it: use another key first`);
    return (await this.#askAll({ kind: 'remove', id }, signal)).unreachable;
  }

  async #holders(id: string, signal: AbortSignal): Promise<KeyHolders & { readonly lacking: readonly string[] }> {
    requireId(id);
    const { keys } = await this.#askAll(undefined, signal);
    const holders = holdersOf(id, keys);
    return { ...holders, lacking: [...keys.keys()].filter((node) => !holders.nodes.includes(node)) };
  }

  /**
   * Changes this node first. If it refuses, the others are not asked. Otherwise, asks all others at
   * the same time, and reports a refusal when all have answered.
   */
  async #askAll(change: KeyChange | undefined, signal: AbortSignal): Promise<Answers> {
    const { self, nodes } = this.#with;
    const keys = new Map([[self.nodeId, await this.here(change)]]);
    const unreachable = new Set<string>();
    const refused: ApiError[] = [];
    const others = nodes().filter((node) => node !== self.nodeId);
    await Promise.all(
      others.map(async (node) => {
        try {
          keys.set(node, await this.#ask(node, change, signal));
        } catch (error) {
          if (!(error instanceof ApiError)) throw error;
          if (refusals.includes(error.grpc)) refused.push(ofNode(node, error));
          else unreachable.add(node);
        }
      }),
    );
    signal.throwIfAborted();
    if (refused[0] !== undefined) throw refused[0];
    const answered = [self.nodeId, ...others].filter((node) => keys.has(node)).sort();
    return {
      keys: new Map(answered.map((node) => [node, keys.get(node)!])),
      unreachable: others.filter((node) => unreachable.has(node)),
    };
  }

  async #ask(node: string, change: KeyChange | undefined, signal: AbortSignal): Promise<NodeKeys> {
    const { self, addressOf, peers } = this.#with;
    const target = addressOf(node);
    if (target === undefined) throw new ApiError('UNAVAILABLE', `the address of node "${node}" is unknown`);
    const peer = await peers.ofNode(node);
    const channel = openChannel(target, { ...this.#with, credentials: peer.credentials });
    try {
      const request = { handshake: { ...self, toNodeId: node }, change: change && changeOnTheWire(change) };
      const client = channel.client(membershipV1.MembershipServiceDefinition);
      const { keyIds, sealingKeyId } = await client.keyring(request, { timeoutMs: askMs, signal });
      return { ids: keyIds, encrypting: sealingKeyId };
    } finally {
      channel.close();
      peer.close();
    }
  }
}

/** The change that another node requests. */
export function changeOf({ change }: Pick<membershipV1.KeyringRequest, 'change'>): KeyChange | undefined {
  if (change === undefined) return undefined;
  if (change.$case === 'install') return { kind: 'install', key: change.value };
  requireId(change.value);
  return { kind: change.$case, id: change.value };
}

function changeOnTheWire(change: KeyChange): membershipV1.KeyringRequest['change'] {
  return change.kind === 'install' ? { $case: 'install', value: change.key } : { $case: change.kind, value: change.id };
}

function holdersOf(id: string, keys: Answers['keys']): KeyHolders {
  const nodes = [...keys.keys()];
  return {
    id,
    nodes: nodes.filter((node) => keys.get(node)!.ids.includes(id)),
    encrypting: nodes.filter((node) => keys.get(node)!.encrypting === id),
  };
}

function ofNode(node: string, { code, message }: ApiError): ApiError {
  return new ApiError(code, `node "${node}" refuses: ${message}`, { metadata: { node } });
}

function named(nodes: readonly string[]): string {
  return nodes.map((node) => `"${node}"`).join(', ');
}

function requireId(id: string): void {
  if (/^[0-9a-f]{16}$/.test(id)) return;
  const message = 'expected the id of a key, 16 lower-case hexadecimal digits: `commitlog keyring list` shows them';
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'key_id' } });
}
