import { RaftHost } from '@commitlog/raft';
import { Gossip } from '../members/gossip.js';
import { grpcChannel } from '../peers/open-channel.js';
import { FramedTransport } from '../peers/raft-transport.js';

/** Carries Raft's packets, and serves the connections that other nodes open for them. */
export type NodeTransport = Pick<FramedTransport, keyof FramedTransport>;

/** Creates all parts through which a node reaches others. The simulation has its own. */
export interface Network {
  readonly newGossip: (...args: ConstructorParameters<typeof Gossip>) => Gossip;
  readonly newTransport: (...args: ConstructorParameters<typeof FramedTransport>) => NodeTransport;
  /** The host connects the node's Raft groups to the transport. */
  readonly newHost: (...args: ConstructorParameters<typeof RaftHost>) => RaftHost;
  readonly newChannel: typeof grpcChannel;
}

/** The network of an agent: gRPC, frames for Raft, and UDP for gossip. */
export const grpcNetwork: Network = {
  newGossip: (...args) => new Gossip(...args),
  newTransport: (...args) => new FramedTransport(...args),
  newHost: (...args) => new RaftHost(...args),
  newChannel: grpcChannel,
};
