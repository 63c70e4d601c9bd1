export {
  bootstrapEntry,
  type Configuration,
  decodeConfiguration,
  emptyConfiguration,
  encodeConfiguration,
  isJoint,
  isVoter,
  type MemberSet,
  membersOf,
  type PlacedConfiguration,
} from './configuration.js';
export { RaftCore } from './core.js';
export type { CoreStatus } from './core-status.js';
export {
  type Effect,
  emptyState,
  type HardState,
  type Input,
  type PersistEffect,
  type RefusalReason,
  type Role,
  type StoredState,
} from './effect.js';
export { type Entry, type EntryType, entryBytes, type Index, type Term } from './entry.js';
export { type EntryFormat, plainFormat, stampsMax } from './entry-format.js';
export { type MemberSync, silentTimeoutsMax } from './in-sync.js';
export { ConflictError, InvariantError } from './invariant.js';
export { type MemberId, memberId, nodeOf, storageOf } from './member.js';
export type { MemberStatus } from './member-status.js';
export { type DurableMessage, isBulk, isSnapshotPart, type Message, type VolatileMessage } from './message.js';
export type { NodeView } from './patience.js';
export { type CoreSettings, checkSettings, defaultSettings } from './settings.js';
export type { SnapshotMeta } from './snapshot-meta.js';
export type { TraceEvent, TraceKind, TraceSink } from './trace.js';
export type { WriteNumber } from './writes.js';
