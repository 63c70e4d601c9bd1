/**
 * One node of Commitlog, for programs and tests.
 *
 * @packageDocumentation
 */

export { isArchiveOf } from '@commitlog/catalog';
export {
  AgentError,
  type AgentErrorCode,
  type DecidedFinding,
  decideQuarantine,
  type Identity,
  isOnlyNode,
  type NodeJournal,
  type QuarantineAction,
  type QuarantinedLog,
  readIdentity,
  readNodeJournal,
  readQuarantine,
  readQuarantinedLogs,
} from '@commitlog/cluster';
export type { GroupToRestore } from '@commitlog/groups';
export {
  archivedBatches,
  type SavedRanges,
  type StoredHistory,
  savedHistory,
  savedRanges,
} from '@commitlog/replicated-log';
export type { Logger } from '@commitlog/runtime';
export { Agent, type AgentComponents, type HttpListener } from './agent.js';
export type { ClusterNode } from './assembly/cluster-node.js';
export {
  ConfigurationError,
  type ConfigurationProblem,
  type ConfigurationSources,
  type ResolvedConfiguration,
  resolveConfiguration,
  type ShownSetting,
} from './configuration/configuration.js';
export { type CommandSurroundings, readConfiguration } from './configuration/read-configuration.js';
export type { Configuration, Setting, SettingPath } from './configuration/settings.js';
export { type AgentSettings, type CreateAgentOptions, createAgent } from './node/create-agent.js';
export { createTestCluster, type TestCluster, type TestClusterInit } from './node/test-cluster.js';
export type { EndpointAnswer, EndpointRequest } from './observability/endpoints.js';
export type { CopyChoice, ReplicaCopy } from './offline/copy-choice.js';
export {
  type LogToRestore,
  type RecordsToRestore,
  type RestoredDirectory,
  type RestoredLog,
  type RestoreInit,
  restoreDataDirectory,
} from './offline/restore-data-directory.js';
export type { StoredNode } from './offline/stored-catalog.js';
export { readStoredCluster, type StoredCluster, type StoredLog } from './offline/stored-cluster.js';
export {
  type ListedLog,
  readStoredNodes,
  type StoredCopies,
  type StoredNodes,
  type StoredNodesSettings,
} from './offline/stored-nodes.js';
export { type DamagedFile, verifyDataDirectory } from './offline/verify-data-directory.js';
export { preflight } from './preflight.js';
