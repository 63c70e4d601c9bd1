import type { RetentionPolicy } from '@commitlog/log';
import type { GroupInit, MemberId, Problem, RaftHost, Role, Term, TraceSink } from '@commitlog/raft';
import type { Random } from '@commitlog/runtime';
import type { ArchiveComponents, ArchiveLimits } from './archive/archive-types.js';
import type { CleaningSettings } from './cleaning/carrier-cleaner.js';
import type { CompactionComponents, CompactionSettings } from './compaction/compactor.js';
import type { Housekeeper } from './housekeeping/housekeeper.js';
import type { ProducerExpirySettings } from './retention/producer-expiry.js';
import type { RetentionSettings } from './retention/retention.js';
import type { LogMoves } from './serving/carried-replica.js';
import type { DiskBudget } from './space/disk-budget.js';
import type { LogStorage, LogStorageComponents, LogStorageSettings } from './storage/log-storage.js';
import type { ScrubProblem, ScrubSettings } from './storage/scrub.js';
import type { OutcomeOfOverdue } from './transactions/marker.js';

/**
 * Settings of a member of a replicated log. They should be the same on each member, except `dir`,
 * `node`, `storageId`, `retention`, `compaction`, `scrub` and `pendingBytesMax`.
 */
export interface ReplicatedLogSettings extends Omit<LogStorageSettings, 'isSnapshotDerivable'> {
  /** The Raft group's id, which identifies the log on a host. */
  readonly id: string;
  /** The node's id. The member's id is this id, `@`, and the storage id. */
  readonly node: string;
  /** The records to keep. Default: all. */
  readonly retention?: RetentionSettings;
  /**
   * The records to keep of a log that shares this log's Raft group, by its id. Default: all. A log
   * also keeps all if its policy is invalid, or if this function throws.
   */
  readonly carriedRetention?: (id: string) => RetentionPolicy;
  /** Only with `carriesLogs`. */
  readonly cleaning?: CleaningSettings;
  /** Only with `isCompacted`. */
  readonly compaction?: CompactionSettings;
  readonly archive?: ArchiveLimits;
  /** Search for damage that no reader has found. Default: no search. */
  readonly scrub?: ScrubSettings;
  /**
   * Maximum size in bytes of the appends that wait or are in flight on a leader. More are refused.
   * Must be below Raft's `uncommittedBytesMax`. Default: 32 MiB.
   */
  readonly pendingBytesMax?: number;
  /** Number of aborted ranges that leave the memory together. Default: 1,024. */
  readonly pageRanges?: number;
  /**
   * Returns the largest batch that may be appended under the log's present metadata, so that its
   * users can agree on a limit. At most `batchBytesMax`, which every member can store and which is
   * the default.
   */
  readonly appendBytesMax?: (metadata: string) => number;
  /**
   * The id of a new producer: the index of its registration, or a random number. Use `random` if
   * another log may take the place of this one, such as a new log with the same name. Otherwise
   * that log would take a producer of this one for one of its own. Default: `index`.
   */
  readonly producerIds?: 'index' | 'random';
  /** Checked together with `retention`. */
  readonly producerExpiry?: ProducerExpirySettings;
  /** Raft's own settings. */
  readonly raft?: Omit<Partial<GroupInit>, 'self' | 'trailing' | 'snapshotEvery'>;
}

export interface ReplicatedLogComponents extends LogStorageComponents {
  /** Carries the group's messages and drives its timers. */
  readonly host: RaftHost;
  readonly random: Random;
  /** Pass the same one to all logs of a node, so that their jobs take turns. */
  readonly housekeeper?: Housekeeper | undefined;
  /**
   * Pass the same one to all logs on a disk, so that no two jobs count on the same space. Without
   * it, a leader assumes that other disks are like its own, until they are full.
   */
  readonly diskBudget?: DiskBudget | undefined;
  /**
   * Names the log in the failures of its jobs, or a log that shares its Raft group. Default: the
   * id.
   */
  readonly nameOf?: (carriedId?: string) => string;
  /** Needed if logs that share this log's Raft group move to groups of their own. */
  readonly moves?: LogMoves;
  /**
   * Asked before retention removes records. If it rejects or returns false, they stay until the
   * next check. Needed if a member may have an outdated policy, for example after its start.
   *
   * @param carriedId the log that the policy is for, if it shares this log's Raft group
   */
  readonly isRetentionCurrent?: (policy: RetentionPolicy, carriedId?: string) => Promise<boolean>;
  /** Needed with `isCompacted`. */
  readonly compaction?: CompactionComponents;
  /**
   * Needed to move old records to a bucket, and to read them. Return a policy only once every
   * member has this option. Not for a compacted log, or one whose group other logs share.
   */
  readonly archive?: ArchiveComponents | undefined;
  /**
   * Asked by a leader about a transaction that is still open a minute after its deadline. Return an
   * outcome only if it is final: then the leader appends that marker. Default: never asked.
   */
  readonly outcomeOfOverdue?: OutcomeOfOverdue | undefined;
  /** While this returns false, nothing is removed for its age. Default: always true. */
  readonly isClockTrusted?: () => boolean;
  /** Called when a log that shares this log's Raft group has changed. It must not throw. */
  readonly onCarried?: (id: string) => void;
  /** Called when the role, term or leader changed. */
  readonly onRole?: (role: Role, term: Term, leader: MemberId | null, cause: string) => void;
  /**
   * Called when this member has stopped permanently, because of its disk or a protocol violation.
   * The process should exit.
   */
  readonly onFailed?: (error: unknown) => void;
  /** Called for a problem that stops nothing. It should be logged and counted. */
  readonly onProblem?: (problem: Problem | ScrubProblem) => void;
  /**
   * Awaited when the member's directory is complete, and before it takes part in the group. If it
   * rejects, the member never takes part, and `open` fails with the same error.
   */
  readonly beforeJoining?: () => Promise<void>;
  /** Writes the first content of a new member, before `beforeJoining`. */
  readonly fill?: (storage: LogStorage) => Promise<void>;
  /**
   * Receives every event of Raft from the first one on. `member.watch` starts later, and can be
   * stopped.
   */
  readonly trace?: TraceSink;
}
