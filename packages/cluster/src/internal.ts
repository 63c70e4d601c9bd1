/**
 * Names that only the other packages of Commitlog use. They may change with any release.
 *
 * @internal
 */

export { addressText, isIp, isLoopback, isWildcard, parseAddress } from './address.js';
export { type Alarm, Alarms } from './alarms.js';
export { CompleteMark } from './identity/complete-mark.js';
export { newId, readIdentity, type StorageIds, storageIdIn } from './identity/data-directory.js';
export { blame, openRepaired } from './identity/member-repair.js';
export { logOfSetAside, setAsidePath } from './identity/set-aside.js';
export { clockAlarms } from './members/clock-alarms.js';
export { type ClusterState, decodeClusterState, encodeClusterState } from './members/cluster-state.js';
export { changeOf, GossipKeys } from './members/gossip-keys.js';
export {
  abortedAfter,
  type Group,
  handOver,
  handOverMsMax,
  leadsOthers,
  lingerMs,
  successorOf,
} from './members/hand-over.js';
export { leaderOf } from './members/leader-of.js';
export { leaveCluster } from './members/leaving.js';
export { introduce, type Newcomer } from './members/newcomer.js';
export { PeerConnections } from './members/peer-connections.js';
export { ProtocolUpgrade } from './members/protocol-upgrade.js';
export { setRecordLimit } from './members/record-limit.js';
export { Removals } from './members/removals.js';
export { isDiskFull, isGone, isMissing, storageHintOf, storageTags, tagNames } from './members/roster.js';
export { knownIdentity, settleIdentity } from './members/settle-identity.js';
export { setTargetVoters } from './members/target-voters.js';
export { VoterClocks } from './members/voter-clocks.js';
export { nextOdd, oddUpTo } from './members/voter-count.js';
export { ofThisNode } from './peers/forwarding.js';
export { GossipExchanges, type GossipExchangesComponents } from './peers/gossip-exchanges.js';
export { memberHandshake } from './peers/handshake.js';
export { identify } from './peers/identify.js';
export { KeyringFile, keyIdOf } from './peers/keyring-file.js';
export { type Dialer, grpcChannel } from './peers/open-channel.js';
export { insecurePeers, openPeerTls, type PeerCredentials } from './peers/peer-credentials.js';
export { type Follower, isReplaced, PendingAnswers } from './peers/pending-answers.js';
export { CommitFile } from './quarantine/commit-file.js';
export { CopyCheck } from './quarantine/copy-check.js';
export { type DecidedFinding, decideQuarantine, type QuarantineAction, readQuarantine } from './quarantine/findings.js';
export { decisionEveryMs, Quarantine } from './quarantine/quarantine.js';
export { budgets } from './system/budgets.js';
export { GrpcSystemPeers } from './system/grpc-system-peers.js';
export { JoinedStore } from './system/joined-store.js';
export { inUseMs } from './system/last-uses.js';
export { pagesOf } from './system/pages.js';
export { revisionOf } from './system/revision.js';
export { systemId } from './system/system-group.js';
