import type { Gossip } from '@commitlog/cluster';
import { addressText, isGone, parseAddress, tagNames } from '@commitlog/cluster';
import type { Member, Tags } from '@commitlog/membership';
import type { Address } from '@commitlog/runtime';

/** Whether a listener is for clients in the nodes' network, or for those outside. */
export type Side = 'inside' | 'outside';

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
 * @param id 0 hides the node from clients, while it has no id or is stopping
 */
export function brokerTags(id: number, addresses: ReadonlyMap<Side, Address>, own: Tags): Tags {
  const tags = Array.from(addresses, ([side, address]) => {
    const { kafka, grpc } = addressTags[side];
    return [kafka, parseAddress(String(own[grpc]))?.host === address.host ? address.port : addressText(address)];
  });
  return { [idTag]: id, ...Object.fromEntries(tags) };
}
