import type { GroupInit, MemberId, Problem, RaftHost, Role, Term } from '@commitlog/raft';
import { batchBytesMaxDefault } from '@commitlog/record';
import type { DiskBudget } from '@commitlog/replicated-log';
import type { Clock, Files, Random } from '@commitlog/runtime';
import { invalid } from './errors.js';
import type { HistoryLimits } from './state/history.js';
import type { KvStorageSettings } from './storage/kv-storage.js';
import { requireText, requireWhole } from './validation.js';
import type { WriteLimits } from './writes.js';

/** Settings of a member. `id`, `founders` and `batchBytesMax` must be the same on each member. */
export interface KvStoreSettings extends KvStorageSettings {
  /** The Raft group's id, which identifies the store on a host. */
  readonly id: string;
  /** The node's id. The member's id is this id, `@`, and the storage id. */
  readonly node: string;
  /**
   * Maximum size of the state in bytes, estimated from its keys, values, sessions and leases. The
   * value of the leader applies to all members. The answers that open sessions keep can exceed it,
   * by up to 64 MiB in total (see the README). Default: 256 MiB.
   */
  readonly stateBytesMax?: number;
  /**
   * A session ends when it has written nothing for this time in ms. The value of the leader that
   * opens a session applies to it. Must be much longer than the clocks of the nodes differ.
   * Default: 1 hour.
   */
  readonly sessionTtlMs?: number;
  /** Maximum age in ms of the changes that a watch can start from. Default: 5 minutes. */
  readonly historyMs?: number;
  /** Maximum size in bytes of the changes that a watch can start from. Default: 32 MiB. */
  readonly historyBytesMax?: number;
  /**
   * Watches do not report keys that begin with one of these texts. So keys that change often do not
   * displace the changes of others. Default: none.
   */
  readonly unwatchedPrefixes?: readonly string[];
  /**
   * Full disks still accept 64 KiB of transactions that change a key with one of these prefixes,
   * and of new sessions. For writes that free space elsewhere. Default: none.
   */
  readonly essentialPrefixes?: readonly string[];
  /**
   * A change of a key with one of these prefixes begins a series of essential writes, of up to
   * three times the size of the state or 6 MiB. Members reserve up to 16 MiB for them, and full
   * disks accept the change while a whole series fits. Default: none.
   */
  readonly seriesPrefixes?: readonly string[];
  /**
   * A snapshot is written when the log has grown by this many bytes since the last one, and by as
   * many as the snapshot will have. Members wait up to 1.5 times as long, so that they do not all
   * write at the same time. A day after the last snapshot, 1 MiB is enough. Default: 64 MiB.
   */
  readonly snapshotEveryBytes?: number;
  /** Maximum size in bytes of the writes that wait or are in flight. Default: 32 MiB. */
  readonly pendingBytesMax?: number;
  /** Time in ms after which a write without an answer fails. Default: 10 seconds. */
  readonly writeTimeoutMs?: number;
  /** Raft's own settings. The default of `trailing` is 32. */
  readonly raft?: Omit<Partial<GroupInit>, 'self' | 'snapshotEvery'>;
}

export interface KvStoreComponents {
  /** Carries the group's messages and drives its timers. */
  readonly host: RaftHost;
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  /** Pass that of the logs on this disk, so that their jobs leave space for the next snapshot. */
  readonly diskBudget?: DiskBudget | undefined;
  /** Called when the role, term or leader changed. */
  readonly onRole?: (role: Role, term: Term, leader: MemberId | null, cause: string) => void;
  /**
   * Called when this member has stopped permanently, because of its disk or a protocol violation.
   * The process should exit.
   */
  readonly onFailed?: (error: unknown) => void;
  /** Called for a problem that stops nothing. It should be logged and counted. */
  readonly onProblem?: (problem: Problem) => void;
}

/** The settings by the part of the store that uses them, with their defaults. */
export interface ResolvedSettings {
  readonly storage: KvStorageSettings;
  readonly history: HistoryLimits;
  readonly writes: WriteLimits;
  readonly sessionTtlMs: number;
  readonly snapshotEveryBytes: number;
}

const mebibyte = 2 ** 20;
/**
 * Number of entries that stay in the log before a snapshot, for members that are slightly behind.
 * An entry can have 1 MiB.
 */
export const trailingDefault = 32;

/** @throws KvError `invalid` for the first invalid value */
export function resolveSettings({
  id: _id,
  node: _node,
  raft: _raft,
  stateBytesMax = 256 * mebibyte,
  sessionTtlMs = 3_600_000,
  historyMs = 300_000,
  historyBytesMax = 32 * mebibyte,
  unwatchedPrefixes = [],
  essentialPrefixes = [],
  seriesPrefixes = [],
  snapshotEveryBytes = 64 * mebibyte,
  pendingBytesMax = 32 * mebibyte,
  writeTimeoutMs = 10_000,
  ...storage
}: KvStoreSettings): ResolvedSettings {
  const { batchBytesMax = batchBytesMaxDefault } = storage;
  const history = { historyMs, historyBytesMax };
  const writes = { stateBytesMax, batchBytesMax, pendingBytesMax, writeTimeoutMs };
  const others = { sessionTtlMs, snapshotEveryBytes };
  for (const [name, value] of Object.entries({ ...history, ...writes, ...others })) requireWhole(name, value, 1);
  for (const [name, prefixes] of Object.entries({ unwatchedPrefixes, essentialPrefixes, seriesPrefixes })) {
    if (!Array.isArray(prefixes)) throw invalid(`${name}: expected a list of texts, got ${typeof prefixes}`);
    for (const prefix of prefixes) requireText(name, prefix);
  }
  return {
    storage,
    history: { ...history, unwatchedPrefixes },
    writes: { ...writes, essentialPrefixes, seriesPrefixes },
    ...others,
  };
}
