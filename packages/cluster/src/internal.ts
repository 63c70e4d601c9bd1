/**
 * Names that only the other packages of Commitlog use. They may change with any release.
 *
 * @internal
 */

export { addressText, isIp, parseAddress } from './address.js';
export { type Alarm, type AlarmLogging, Alarms, type AlarmWatch, type LimitUse } from './alarms.js';
export { isCutOff } from './health/cut-off.js';
export type { Followers } from './health/followers.js';
export type { InSyncReplicas } from './health/in-sync-replicas.js';
export { throttleAlarms } from './health/throttle-alarms.js';
export { CompleteMark } from './identity/complete-mark.js';
export { newId, readIdentity, storageIdIn } from './identity/data-directory.js';
export { openRepaired } from './identity/member-repair.js';
export { logOfSetAside, setAsidePath } from './identity/set-aside.js';
export { clockAlarms } from './members/clock-alarms.js';
export { decodeClusterState } from './members/cluster-state.js';
export type { GossipKeys } from './members/gossip-keys.js';
export { abortedAfter, type Group, handOverAll, leadsOthers, successorOf } from './members/hand-over.js';
export type { NodeLiveness } from './members/node-liveness.js';
export type { ProtocolUpgrade } from './members/protocol-upgrade.js';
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
export { ofThisNode } from './peers/forwarding.js';
export { GossipExchanges, type GossipExchangesComponents } from './peers/gossip-exchanges.js';
export { KeyringFile } from './peers/keyring-file.js';
export type { PeerCredentials } from './peers/peer-credentials.js';
export { type Follower, isReplaced, PendingAnswers } from './peers/pending-answers.js';
export { handshakeIn } from './peers/raft-stream.js';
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
export { inUseMs } from './system/last-uses.js';
export { pagesOf } from './system/pages.js';
export { revisionOf } from './system/revision.js';
export { systemId } from './system/system-group.js';
