/**
 * The nodes of a cluster: identities, connections, voters, and the store that they share.
 *
 * @packageDocumentation
 */

export { addressText, isIp, parseAddress } from './address.js';
export { type Alarm, type AlarmLogging, Alarms, type AlarmWatch, type LimitUse } from './alarms.js';
export { AgentError, type AgentErrorCode } from './errors.js';
export { isCutOff } from './health/cut-off.js';
export type { Followers } from './health/followers.js';
export type { InSyncReplicas } from './health/in-sync-replicas.js';
export type { SyncReport } from './health/sync-survey.js';
export { throttleAlarms } from './health/throttle-alarms.js';
export { CompleteMark } from './identity/complete-mark.js';
export type { NodeGroup } from './identity/data-directory.js';
export { DataDirectory, type Identity, newId, readIdentity, storageIdIn } from './identity/data-directory.js';
export { openRepaired } from './identity/member-repair.js';
export { logOfSetAside, setAsidePath } from './identity/set-aside.js';
export { clockAlarms } from './members/clock-alarms.js';
export { decodeClusterState } from './members/cluster-state.js';
export type { NodeAddresses } from './members/gossip.js';
export { Gossip } from './members/gossip.js';
export type { HostNames } from './members/gossip-address.js';
export type { GossipKeys } from './members/gossip-keys.js';
export { abortedAfter, type Group, handOverAll, leadsOthers, successorOf } from './members/hand-over.js';
export type { NodeLiveness } from './members/node-liveness.js';
export type { ProtocolUpgrade } from './members/protocol-upgrade.js';
export type { ReconcilerInit } from './members/reconciler.js';
export { setRecordLimit } from './members/record-limit.js';
export { Removals } from './members/removals.js';
export { isGone, storageHintOf, tagNames } from './members/roster.js';
export { setTargetVoters } from './members/target-voters.js';
export { clockToleranceMs } from './members/voter-clocks.js';
export { nextOdd, oddUpTo } from './members/voter-count.js';
export { countInZone } from './members/zones.js';
export { ClusterView } from './node/cluster-view.js';
export { Departure } from './node/departure.js';
export { joinIfNew, type NewcomerHandlers } from './node/joining.js';
export { membershipService } from './node/membership-service.js';
export { type NodeJournal, openNodeJournal, readNodeJournal } from './node/node-journal.js';
export { type NodeComponents, type NodeParts, type NodeSettings, openParts, otherNodesOf } from './node/node-parts.js';
export { openNodeDirectory } from './node/older-cluster.js';
export { processorAlarms } from './node/processor-alarms.js';
export { syncReports } from './node/sync-reports.js';
export { askNode } from './peers/ask-node.js';
export type { ForwardedCall, ForwardedStream } from './peers/forwarding.js';
export { Forwarding, ofThisNode } from './peers/forwarding.js';
export { KeyringFile } from './peers/keyring-file.js';
export type { PeerCredentials } from './peers/peer-credentials.js';
export { type Follower, isReplaced, PendingAnswers } from './peers/pending-answers.js';
export { handshakeIn } from './peers/raft-stream.js';
export { FramedTransport } from './peers/raft-transport.js';
export { AcceptedMark } from './quarantine/accepted-mark.js';
export {
  type DecidedFinding,
  decideQuarantine,
  type QuarantineAction,
  type QuarantinedLog,
  readQuarantine,
  readQuarantinedLogs,
} from './quarantine/findings.js';
export { isOnlyNode } from './quarantine/only-node.js';
export { decisionEveryMs, Quarantine } from './quarantine/quarantine.js';
export { budgets } from './system/budgets.js';
export { inUseMs, LastUses } from './system/last-uses.js';
export { pagesOf } from './system/pages.js';
export { revisionOf } from './system/revision.js';
export type { SystemGroupInit } from './system/system-group.js';
export { SystemGroup, systemId } from './system/system-group.js';
export type { SystemStore } from './system/system-store.js';
