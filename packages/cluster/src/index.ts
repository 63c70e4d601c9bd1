/**
 * The nodes of a cluster: identities, connections, voters, and the store that they share.
 *
 * @packageDocumentation
 */
export { AgentError, type AgentErrorCode } from './errors.js';
export { DataDirectory, type Identity } from './identity/data-directory.js';
export { Gossip } from './members/gossip.js';
export { reconcile } from './members/reconcile.js';
export { Reconciler } from './members/reconciler.js';
export { Roster } from './members/roster.js';
export { Forwarding } from './peers/forwarding.js';
export { FramedTransport } from './peers/raft-transport.js';
export type * from './signature-types.js';
export { LastUses } from './system/last-uses.js';
export { SystemGroup } from './system/system-group.js';
export { localStore, type SystemStore } from './system/system-store.js';
