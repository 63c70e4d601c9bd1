/**
 * Raft: members of replicated groups, on a disk and a network of your choice. The state machine
 * alone is in `@commitlog/raft/core`.
 *
 * @packageDocumentation
 */
export {
  bootstrapEntry,
  type Configuration,
  ConflictError,
  type CoreStatus,
  decodeConfiguration,
  type Entry,
  type EntryFormat,
  type EntryType,
  emptyConfiguration,
  emptyState,
  encodeConfiguration,
  entryBytes,
  type HardState,
  type Index,
  isJoint,
  isSnapshotPart,
  isVoter,
  type MemberId,
  type MemberSet,
  type MemberStatus,
  type MemberSync,
  type Message,
  memberId,
  membersOf,
  nodeOf,
  type PlacedConfiguration,
  plainFormat,
  type RefusalReason,
  type Role,
  type SnapshotMeta,
  type StoredState,
  stampsMax,
  storageOf,
  type Term,
  type TraceEvent,
  type TraceKind,
  type TraceSink,
} from './core/index.js';
export * from './driver/index.js';
export * from './memory/index.js';
