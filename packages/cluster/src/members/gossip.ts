import type { ChannelCredentials } from '@commitlog/api';
import { peerProtocol, type peerV1 } from '@commitlog/api/peer';
import { FileStore, Keyring, type Member, Membership, type MembershipEvent, type Tags } from '@commitlog/membership';
import {
  type Address,
  type Clock,
  type Datagrams,
  type Files,
  type Logger,
  type Random,
  repeat,
  type Timer,
} from '@commitlog/runtime';
import type { Identity } from '../identity/data-directory.js';
import { GossipExchanges } from '../peers/gossip-exchanges.js';
import { followsName, type GossipAddressInit, gossipAddress, type HostNames } from './gossip-address.js';
import { NamedContacts } from './named-contacts.js';
import { isDiskFull, isGone, rpcAddressOf, storageTags, tagNames } from './roster.js';

/** The settings of a node that concern gossip. */
export interface GossipSettings {
  readonly listen: Address;
  readonly advertise: Address | undefined;
  readonly join: readonly Address[];
  readonly 'data-dir': string;
  readonly 'gossip.profile': 'local' | 'lan' | 'wan';
  readonly 'insecure-remote': boolean;
}

export interface GossipComponents {
  /** Whether Raft's heartbeats of another node arrive. Default: false. */
  readonly isHeard?: (node: string) => boolean;
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly datagrams: Datagrams;
  readonly hosts?: HostNames;
  readonly logger: Logger;
  readonly keyring: Keyring | undefined;
  /** This node's handshake. */
  readonly self: peerV1.Handshake;
  /** Credentials for connections to other nodes. */
  readonly credentials: ChannelCredentials;
  /** Called when a member joins, leaves, fails or changes its tags. */
  readonly onNews: () => void;
}

/** Where this node can be reached. */
export interface NodeAddresses {
  /** Port of the server for nodes. */
  readonly port: number;
  /** `host:port` where other nodes connect to this node. */
  readonly address: string;
  /** `host:port` for clients outside the nodes' network. */
  readonly externalAddress: string | undefined;
}

/** Resolves no names. */
const noHosts: HostNames = {
  resolve: (host) => Promise.reject(new Error(`this agent cannot resolve ${host}: expected an IP address`)),
  own: () => [],
};
/** How often this node's own name is looked up again. */
const lookUpEveryMs = 2000;
/** Interval between checks for packets that cannot be decrypted. */
const checkPacketsEveryMs = 5000;
/** Minimum interval between two warnings about such packets. */
const warnEveryMs = 60_000;

/** Membership by gossip. UDP has the same port as gRPC. */
export class Gossip {
  readonly exchanges: GossipExchanges;
  readonly #settings: GossipSettings;
  readonly #identity: Identity;
  readonly #with: GossipComponents;
  #membership: Membership | undefined;
  /** The last known members, once this node has stopped. Its connections end later, and ask. */
  #lastMembers: readonly Member[] | undefined;
  #contacts: NamedContacts | undefined;
  #lookUp: Timer | undefined;
  #packetCheck: Timer | undefined;

  constructor(settings: GossipSettings, identity: Identity, components: GossipComponents) {
    this.#settings = settings;
    this.#identity = identity;
    this.#with = components;
    this.exchanges = new GossipExchanges({
      self: () => components.self,
      credentials: components.credentials,
      targetOf: (to) => {
        const there = this.members().filter(({ address }) => address.host === to.host && address.port === to.port);
        // A node that is gone is remembered for a day, and another one may have its IP address.
        const member = there.find((each) => !isGone(each)) ?? there[0];
        return member && rpcAddressOf(member);
      },
    });
  }

  /** Undefined before the start and after the end. */
  get membership(): Membership | undefined {
    return this.#lastMembers === undefined ? this.#membership : undefined;
  }

  /** All known members; empty before the start. */
  members(): readonly Member[] {
    return this.#lastMembers ?? this.#membership?.members().map((member) => this.#unlessHeard(member)) ?? [];
  }

  member(name: string): Member | undefined {
    if (this.#lastMembers !== undefined) return this.#lastMembers.find((member) => member.name === name);
    const member = this.#membership?.member(name);
    return member && this.#unlessHeard(member);
  }

  /** A busy node answers probes too late. Its heartbeats refute that suspicion. */
  #unlessHeard(member: Member): Member {
    return member.status === 'suspect' && this.#with.isHeard?.(member.name) ? { ...member, status: 'alive' } : member;
  }

  /** Where a node was before this one's last restart, as `host:port`. */
  savedAddressOf(name: string): string | undefined {
    return this.#contacts?.savedAddressOf(name);
  }

  async start({ port, address, externalAddress }: NodeAddresses): Promise<void> {
    const { listen, advertise, join, 'gossip.profile': profile, 'data-dir': directory } = this.#settings;
    const place: GossipAddressInit = { listen, advertise, port };
    const { clusterId: cluster, nodeId: name } = this.#identity;
    const { files, clock, random, datagrams, logger, hosts = noHosts } = this.#with;
    const keyring = this.#with.keyring ?? (this.#settings['insecure-remote'] ? publicKeyring() : undefined);
    const { bind, told } = await gossipAddress(place, hosts);
    this.#contacts = new NamedContacts(new FileStore({ directory }, { files }), () => this.members());
    const membership = new Membership(
      {
        ...{ name, cluster, profile },
        bind,
        advertise: told,
        tags: {
          [tagNames.address]: address,
          ...(externalAddress !== undefined && { [tagNames.external]: externalAddress }),
          ...storageTags(this.#identity),
          [tagNames.protocol]: `${peerProtocol.max}`,
          ...(this.#with.self.finalizesManually && { [tagNames.manual]: true }),
          // Present from the start, so that a change cannot exceed the size limit of the tags.
          [tagNames.full]: false,
        },
      },
      {
        ...{ datagrams, clock, random },
        streams: this.exchanges,
        store: this.#contacts,
        ...(keyring && { keyring }),
        onProblem: (error) => logger.warn({ error }, 'gossip: a problem that it recovers from'),
      },
    );
    await membership.start();
    this.#membership = membership;
    void this.#listen(membership.events());
    this.#checkPackets(membership, 0);
    if (followsName(place)) this.#followName(place);
    if (join.length === 0) return;
    // The other nodes may start later: gossip retries while this node is alone.
    membership.join(join).catch((error: unknown) => logger.info({ error }, 'no node answers gossip yet'));
  }

  /** Tells the other nodes whether this node's disk is full, if that has changed. */
  announceDisk(isFull: boolean): void {
    if (isDiskFull(this.membership?.self) !== isFull) this.announce({ [tagNames.full]: isFull });
  }

  /** Adds or replaces tags of this node. @throws MembershipError if all tags together are too long */
  announce(tags: Tags): void {
    const { membership } = this;
    membership?.setTags({ ...membership.self.tags, ...tags });
  }

  /** Announces that this node leaves permanently. */
  async leave(): Promise<void> {
    this.#cancelTimers();
    this.#lastMembers ??= this.members();
    await this.#membership?.leave();
  }

  async stop(): Promise<void> {
    this.#cancelTimers();
    this.#lastMembers ??= this.members();
    await this.#membership?.stop();
  }

  #cancelTimers(): void {
    this.#lookUp?.cancel();
    this.#lookUp = undefined;
    this.#packetCheck?.cancel();
  }

  /** Warns about packets that cannot be decrypted, beyond the number that is already `reported`. */
  #checkPackets(membership: Membership, reported: number): void {
    const { clock, logger } = this.#with;
    const { unauthenticated } = membership.counters;
    const packets = unauthenticated - reported;
    if (packets > 0) {
      const message =
        'gossip: cannot decrypt packets: their sender uses a key that this node lacks, or belongs to another cluster. Compare the keys with `commitlog keyring list`';
      logger.warn({ packets }, message);
    }
    const delayMs = packets > 0 ? warnEveryMs : checkPacketsEveryMs;
    this.#packetCheck = clock.after(delayMs, () => this.#checkPackets(membership, unauthenticated));
  }

  /** Tells the other nodes when this node's name has moved to another address. */
  #followName(place: GossipAddressInit): void {
    const { clock, logger, hosts = noHosts } = this.#with;
    const onError = (error: unknown): void =>
      logger.warn({ error }, "gossip: cannot tell other nodes this node's new address");
    this.#lookUp = repeat({ everyMs: lookUpEveryMs, onError }, clock, async () => {
      const membership = this.#membership!;
      const { host: current } = membership.self.address;
      const { told } = await gossipAddress({ ...place, current }, hosts);
      if (this.#lookUp === undefined || told.host === current) return;
      membership.setAddress(told);
      logger.info({ address: told }, `gossip: ${place.advertise!.host} has moved from ${current} to ${told.host}`);
    });
  }

  async #listen(events: AsyncIterable<MembershipEvent>): Promise<void> {
    const { logger, onNews } = this.#with;
    for await (const { kind, member } of events) {
      logger.info({ node: member.name, address: rpcAddressOf(member) }, `gossip: ${member.name} ${kind}`);
      onNews();
    }
  }
}

/**
 * Gossip between machines needs a key. Without TLS every machine has full access anyway, so the key
 * need not be secret.
 */
function publicKeyring(): Keyring {
  return new Keyring(new Uint8Array(32));
}
