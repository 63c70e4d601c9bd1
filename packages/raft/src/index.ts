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
  /** @deprecated Import it from `@commitlog/raft/core`. */
  type CoreSettings,
  type CoreStatus,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  checkSettings,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  type DurableMessage,
  decodeConfiguration,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  defaultSettings,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  type Effect,
  type Entry,
  type EntryFormat,
  type EntryType,
  emptyConfiguration,
  emptyState,
  encodeConfiguration,
  entryBytes,
  type HardState,
  type Index,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  type Input,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  InvariantError,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  isBulk,
  isJoint,
  isSnapshotPart,
  isVoter,
  type MemberId,
  type MemberSet,
  /** @deprecated use `MemberSet` */
  type MemberSet as Membership,
  type MemberStatus,
  type MemberSync,
  type Message,
  memberId,
  membersOf,
  nodeOf,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  type PersistEffect,
  type PlacedConfiguration,
  plainFormat,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  RaftCore,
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
  /** @deprecated Import it from `@commitlog/raft/core`. */
  type VolatileMessage,
  /** @deprecated Import it from `@commitlog/raft/core`. */
  type WriteNumber,
} from './core/index.js';
export * from './driver/index.js';
export * from './memory/index.js';
