/** The settings, components and results that the signatures in `index.ts` name. */

export type { SyncReport } from './health/sync-survey.js';
export type { NodeGroup } from './identity/data-directory.js';
export type { GossipComponents, GossipSettings, NodeAddresses } from './members/gossip.js';
export type { HostNames } from './members/gossip-address.js';
export type { Change, ClusterView, KnownNode, ReconcileSettings } from './members/reconcile.js';
export type { ReconcilerComponents, ReconcilerInit } from './members/reconciler.js';
export type { RosterComponents } from './members/roster.js';
export type { ForwardedCall, ForwardingComponents } from './peers/forwarding.js';
export type { FramedTransportComponents, FramedTransportInit, PeerCheck } from './peers/raft-transport.js';
export type { SystemGroupComponents, SystemGroupInit } from './system/system-group.js';
export type { SystemPeer, SystemPeers } from './system/system-leader.js';
