import { ownCopy, transact } from '@commitlog/catalog/internal';
import type { Gossip, SystemStore } from '@commitlog/cluster';
import { addressText, isGone, parseAddress, tagNames } from '@commitlog/cluster/internal';
import type { Member, Tags } from '@commitlog/membership';
import type { Address } from '@commitlog/runtime';
import type { Side } from '../configuration/kafka-sides.js';

/** A node, as Kafka's clients know it. */
export interface KafkaBroker extends Address {
  readonly nodeId: number;
}

/** A node publishes its id and addresses by gossip. Each side also has an address for gRPC. */
const idTag = tagNames.kafka;
const addressTags = {
  inside: { kafka: 'kafka-in', grpc: tagNames.address },
  outside: { kafka: 'kafka-out', grpc: tagNames.external },
} as const;
const keys = { lastId: 'kafka/last-broker', idOf: (node: string): string => `kafka/brokers/${node}` };

/** The nodes that listen for Kafka's clients on one side, as gossip knows them. */
export class Brokers {
  readonly #side: Side;
  readonly #gossip: Pick<Gossip, 'member' | 'members'>;

  constructor(side: Side, { gossip }: { readonly gossip: Pick<Gossip, 'member' | 'members'> }) {
    this.#side = side;
    this.#gossip = gossip;
  }

  /** `undefined` if the node is down, or has no such listener. */
  of(node: string): KafkaBroker | undefined {
    const member = this.#gossip.member(node);
    return isGone(member) ? undefined : this.#brokerOf(member!);
  }

  /** The id of a node, also while it is down. */
  idOf(node: string): number | undefined {
    const id = this.#gossip.member(node)?.tags[idTag];
    return typeof id === 'number' ? id : undefined;
  }

  /** The brokers that are up, by the ids of their nodes. */
  all(): ReadonlyMap<string, KafkaBroker> {
    const names = this.#gossip.members().map(({ name }) => name);
    return new Map(names.sort().flatMap((node) => (this.of(node) === undefined ? [] : [[node, this.of(node)!]])));
  }

  #brokerOf({ tags }: Member): KafkaBroker | undefined {
    const { kafka, grpc } = addressTags[this.#side];
    const [nodeId, told] = [tags[idTag], tags[kafka]];
    const address = parseAddress(String(typeof told === 'number' ? tags[grpc] : told));
    if (typeof nodeId !== 'number' || nodeId === 0 || address === undefined) return undefined;
    return { nodeId, host: address.host, port: typeof told === 'number' ? told : address.port };
  }
}

/**
 * The tags with which a node announces its listeners. Tags have little room, so an address on the
 * same host as that of gRPC is only a port.
 *
 * @param id 0 while the node has none: clients do not learn of it yet
 */
export function brokerTags(id: number, addresses: ReadonlyMap<Side, Address>, own: Tags): Tags {
  const tags = Array.from(addresses, ([side, address]) => {
    const { kafka, grpc } = addressTags[side];
    return [kafka, parseAddress(String(own[grpc]))?.host === address.host ? address.port : addressText(address)];
  });
  return { [idTag]: id, ...Object.fromEntries(tags) };
}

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
