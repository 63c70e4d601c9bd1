import type { Duration } from './duration.js';
import type { GroupDetails } from './groups.js';
import type { Token, TokenSettings } from './tokens.js';
import type { BlockingTransaction } from './transactions.js';

/** Selects the partition of a key: CRC-32 as in zlib, or murmur2 as in Kafka's Java client. */
export type PartitionHash = 'crc32' | 'murmur2';

/** Which records a log removes. Without a limit, it keeps all. */
export interface Retention {
  /** Maximum age of a record, in milliseconds. */
  readonly maxAgeMs?: number;
  /** Maximum size of the log on each server, together with its archive, in bytes. */
  readonly maxBytes?: number;
}

/** An archive moves a log's older records from the servers' disks to their bucket. */
export interface Archive {
  /** Age at which records move, in milliseconds: at least 1,000. Absent: no more records move. */
  readonly afterMs?: number;
}

/** As {@link Archive}. `after` is the same age as text. */
export interface ArchiveSettings extends Archive {
  readonly after?: Duration;
}

/** A compacted log keeps at least the newest record of each key. It refuses records without one. */
export interface Compaction {
  /** Minimum age of a record before a newer one replaces it, in milliseconds. Default: 0. */
  readonly minAgeMs?: number;
  /** How long a record that deletes its key is kept at least, in milliseconds. Default: a day. */
  readonly tombstoneMs?: number;
}

/** As {@link Compaction}. `minAge` and `tombstoneAge` are the same times as text. */
export interface CompactionSettings extends Compaction {
  readonly minAge?: Duration;
  readonly tombstoneAge?: Duration;
  /** Lets `logs.change` turn compaction on, with these times. A new log refuses `false`. */
  readonly enable?: boolean;
}

/** What a run of compaction has done. */
export interface CompactionRun {
  /** Its end, in milliseconds since 1970-01-01T00:00:00Z. */
  readonly timeMs: number;
  readonly durationMs: number;
  readonly recordsBefore: number;
  readonly recordsAfter: number;
  /** Size of the records on each server, in bytes. */
  readonly bytesBefore: number;
  readonly bytesAfter: number;
  /** Number of replaced records that stay, because they are younger than `minAgeMs`. */
  readonly heldBack: number;
  /** Number of tombstones that stay. */
  readonly tombstones: number;
}

/** The compaction of one log, as its leader knows it. */
export interface CompactionStatus {
  readonly last?: CompactionRun;
  /** `waiting`: the server compacts another log first. The bytes are those of the phase. */
  readonly running?: {
    readonly phase: 'waiting' | 'scanning' | 'copying';
    readonly doneBytes: number;
    readonly totalBytes: number;
  };
  /** Why the last attempt has failed. */
  readonly problem?: string;
}

export interface CompactOptions {
  /** Ends the wait with `ABORTED`. Runs that have begun continue. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Called with each answer about the log or a partition. In its last one, `isDone` is true.
   * `blockedBy` is an open transaction for which the rest of the compaction waits.
   */
  readonly onProgress?: (
    log: string,
    status: CompactionStatus & { readonly isDone: boolean; readonly blockedBy?: BlockingTransaction },
  ) => void;
}

/** A log or a partition that was just compacted. */
export interface CompactedLog {
  readonly log: string;
  /** Absent if it has no records. If a transaction has divided the work, both runs count as one. */
  readonly run?: CompactionRun;
}

/** A log whose first records are those of another one. */
export interface LogFork {
  /** Id of the other log. */
  readonly source: string;
  /** Offset of the first record that the fork does not share. Its own records begin there. */
  readonly offset: number;
  /** What its creator requested: an offset, and the number of records or bytes to add to it. */
  readonly requested: { readonly offset: number; readonly subOffset: number };
}

/** Options of a call that gives a name to a log. */
export interface NameOptions {
  /**
   * Takes the name of a deleted log without a quorum, instead of failing with `DELETION_PENDING`.
   * If its servers return, it may acknowledge appends that are meant for the new log.
   * Default: false.
   */
  readonly force?: boolean;
}

/** Settings of a new log. */
export interface NewLogSettings extends LogSettings, NameOptions {
  /**
   * MIME type of the values, for HTTP clients. With `application/json`, the log accepts only JSON.
   * Default: `application/octet-stream`.
   */
  readonly contentType?: string;
  /**
   * Time to live, in whole seconds: the log is deleted when for this long nothing was appended to
   * it, and no HTTP client has read it. Default: it is kept.
   */
  readonly ttl?: Duration;
  /** Creates a partitioned log with this number of partitions: 1 to 1,024. It has no `ttl`. */
  readonly partitions?: number;
  /** Only for a partitioned log. Default: that of the existing log, or `crc32`. */
  readonly hash?: PartitionHash;
  /**
   * Uses the settings only if the log is missing. An existing log is returned unchanged, even with
   * other settings or partitions. Default: false.
   */
  readonly ifMissing?: boolean;
}

/** Settings of a partitioned log. Retention limits apply to each partition. */
export type PartitionedLogSettings = Omit<NewLogSettings, 'ttl' | 'partitions' | 'ifMissing'>;

/** How the producers of existing logs divide their records. */
export interface AdoptOptions {
  /** Exactly this number of logs must exist. */
  readonly partitions: number;
  /** Default: `crc32`. */
  readonly hash?: PartitionHash;
}

/** The place of a log in a partitioned log. `name` and `id` are those of the latter. */
export interface LogPartition {
  readonly name: string;
  readonly id: string;
  /** Number of this partition, from 0. */
  readonly index: number;
  readonly partitions: number;
  readonly hash: PartitionHash;
  /** Only after a growth: the former numbers of partitions, oldest first. */
  readonly earlierPartitions?: readonly number[];
  /**
   * Only after a growth. For each of `earlierPartitions`: the offset at which the records end that
   * this number has sent here. The last ones are missing until a quorum has confirmed the growth.
   */
  readonly generationEnds?: readonly number[];
}

export interface ForkOptions {
  /** Offset of the first record that the fork does not share. Default: the end of the source. */
  readonly before?: number;
  /** As in {@link NewLogSettings}. Default: that of the source. */
  readonly ttl?: Duration;
}

export interface LogChange extends LogSettings {
  /**
   * As in {@link NewLogSettings}. A change to `application/json` reads the log and its dead letters
   * within the call's deadline, and fails if a record is not JSON.
   */
  readonly contentType?: string | undefined;
  /** As in {@link NewLogSettings}, counted from now. With `false`, the log is kept. */
  readonly ttl?: Duration | false | undefined;
  /**
   * Adds partitions to a partitioned log: a multiple of the present number, up to 1,024.
   */
  readonly partitions?: number | undefined;
  /** Allows any higher number. Consumers can then get a key's new records before earlier ones. */
  readonly unordered?: boolean | undefined;
  /**
   * With `any`, a compacted partitioned log accepts each key in any partition, and its lookups
   * search all of them. `auto`, the default of a new log, undoes that.
   */
  readonly keyPlacement?: 'any' | 'auto' | undefined;
  /** @internal Only checks that the log can get these partitions. */
  readonly dryRun?: boolean | undefined;
}

/** Settings of a log. */
export interface LogSettings {
  /** Number of servers that store the log. Default 3, or 1 in a cluster with fewer servers. */
  readonly replicas?: 1 | 3 | 5;
  /**
   * `maxAge` is the same as `maxAgeMs`, as text. `{}` keeps all records. Default: the servers'
   * setting `new-log-retention`, or else no limits.
   */
  readonly retention?: Retention & { readonly maxAge?: Duration };
  /**
   * Whether the log removes records whose key has a newer one. `logs.change` turns that on with
   * `true` or `enable`, and never off. Default: false.
   */
  readonly compact?: boolean | CompactionSettings;
  /**
   * Moves older records to the bucket in the servers' settings, where they stay readable. `false`
   * stops that, and brings no records back. It excludes compaction for good. Default: false.
   */
  readonly archive?: false | ArchiveSettings;
}

/**
 * `created`: nothing was appended yet, and no server stores the log. `active`: it has its servers.
 * `deleted`: it can be undeleted for 24 hours.
 */
export type LogState = 'created' | 'active' | 'deleted';

/** A log of the cluster, or a partitioned log. */
export interface LogDescription {
  readonly name: string;
  /** Random and unique: a new log with an old name has another id. */
  readonly id: string;
  readonly state: LogState;
  readonly replicas: number;
  readonly retention: Retention;
  /** Only for a compacted log. */
  readonly compaction?: Compaction;
  /** Only for a log whose archive was ever turned on. */
  readonly archive?: Archive;
  /** Further settings that Kafka clients have given, by Kafka's names. */
  readonly kafka?: Readonly<Record<string, string>>;
  /** In milliseconds since 1970-01-01T00:00:00Z. */
  readonly createTimeMs: number;
  /** MIME type of the values, for HTTP clients. */
  readonly contentType: string;
  /** Time to live; see {@link NewLogSettings}. */
  readonly ttlMs?: number;
  /** The log is deleted at this time. In milliseconds since 1970-01-01T00:00:00Z. */
  readonly expireTimeMs?: number;
  /** Only for a fork. */
  readonly fork?: LogFork;
  /**
   * The forks of the log, and their forks, if it has any. Only for an administrator: up to 100 from
   * `describe` and `delete`, and up to 5 for a deleted log from `list` with `forkSources`.
   */
  readonly forks?: { readonly names: readonly string[]; readonly hasMore: boolean };
  /**
   * Size of one replica on its disk, without the archive. Only from `list` with `sizes`. Absent if
   * no node with the log answers.
   */
  readonly bytes?: number;
  /** Only for a deleted log. */
  readonly deleteTimeMs?: number;
  /**
   * Only for a log that `commitlog log restore` has not finished. It is listed as deleted, but
   * cannot be undeleted. `pointTimeMs` is the time of the backup's restore point.
   */
  readonly restore?: { readonly pointTimeMs?: number };
  /** Only for a dead-letter log: the id of the log that its records come from. */
  readonly deadLettersOf?: string;
  /** Only for a partitioned log: the number of its partitions. */
  readonly partitions?: number;
  /** Only for a partitioned log that has grown: its former numbers of partitions, oldest first. */
  readonly earlierPartitions?: readonly number[];
  /** Only for a partitioned log. */
  readonly hash?: PartitionHash;
  /**
   * Only for a partitioned log. `hash`: it refuses a key in another partition than that of its
   * hash. `any`: it never does. Absent: it accepts such keys, but may change to `hash` by itself.
   */
  readonly keyPlacement?: 'hash' | 'any';
  /** Only for a partition. */
  readonly partition?: LogPartition;
}

/** A log that was just created. */
export interface CreatedLog extends LogDescription {
  /** Present if the servers had the log already. */
  readonly existed?: true;
}

/** A log that was just deleted. */
export interface DeletedLog extends LogDescription {
  /**
   * Present if no quorum of its servers has confirmed the deletion yet. Until then, they may accept
   * appends, and the name is not free.
   */
  readonly isPending?: true;
}

/** A log, and the servers that store it. */
export interface LogDetails extends LogDescription {
  /** Ids of the servers; none until the first append, and none for a partitioned log. */
  readonly servers: readonly string[];
  /** Only for a partitioned log: the partitions that exist, in the order of their numbers. */
  readonly logs?: readonly LogDescription[];
  /** Only for a partitioned log: the numbers of partitions that were deleted by their own names. */
  readonly missing?: readonly number[];
  /** Only for a compacted log or partition whose leader has answered. */
  readonly compactionStatus?: CompactionStatus;
}

export interface ListOptions {
  /** Only logs whose names begin with this text. */
  readonly prefix?: string;
  /** List the deleted logs that can be undeleted, instead of the others. */
  readonly deleted?: boolean;
  /** List deleted logs whose records forks still read, too. */
  readonly forkSources?: boolean;
  /** List the partitioned logs, instead of plain logs and partitions. */
  readonly partitioned?: boolean;
  /** Add `bytes` to each plain log and partition. */
  readonly sizes?: boolean;
}

/**
 * The management of a cluster's logs. All calls but `list`, `close` and `createToken` need the
 * permission `admin` for the log. For `describe`, the permission of that name is enough.
 * Each call settles within `deadlineMs` and fails only with a `CommitlogError`.
 *
 * With the name of a partitioned log, a call affects all partitions or none, and needs the
 * permission for each. `trim`, `close` and `fork` take only the names of partitions.
 */
export interface Logs {
  /**
   * Creates a log. Succeeds if there is one with the same settings, or with `ifMissing` any.
   *
   * @throws CommitlogError `LOG_EXISTS` if there is one with other settings; `DELETION_PENDING`
   */
  create(name: string, settings?: NewLogSettings): Promise<CreatedLog>;
  /**
   * Creates the log `name`, which begins with the records of `source` without copying them. It
   * first waits for this client's appends to the source, for which it needs `consume`. Succeeds if
   * there is such a fork.
   *
   * @throws CommitlogError `LOG_EXISTS` if another log has the name
   */
  fork(source: string, name: string, options?: ForkOptions): Promise<CreatedLog>;
  /**
   * Ends a log, after the appends that this client has begun: reads with `untilClosed` finish, and
   * further appends fail with `LOG_CLOSED`. That cannot be undone. Needs the permission `produce`.
   *
   * @returns the offset after the last record
   */
  close(name: string): Promise<number>;
  /**
   * Makes the existing logs `<name>/0`, `<name>/1` and so on a partitioned log, so that its name
   * works in all calls. They keep their records and settings, and running programs continue.
   */
  adopt(name: string, options: AdoptOptions): Promise<LogDescription>;
  /** The logs that this client may append to, read or manage, ordered by name. */
  list(options?: ListOptions): AsyncIterable<LogDescription>;
  /**
   * @internal The logs and groups at one instant. With a name, only that log or partitioned log.
   * @returns `undefined` until the upgrade of the cluster is final
   */
  takeCut(options: {
    readonly name: string | undefined;
    readonly signal: AbortSignal;
  }): Promise<ClusterCut | undefined>;
  /** @internal Makes the compaction of these logs of a cut wait for another minute. */
  keepCut(id: string, logIds: readonly string[]): Promise<void>;
  /** @internal Whether `list` omits any log. */
  hasHidden(): Promise<boolean>;
  describe(name: string): Promise<LogDetails>;
  /**
   * Changes the given settings. A limit or a time that is left out stays, but `retention: {}` lifts
   * both limits. To lift one, pass a function, whose `retention` is the whole new one:
   * `({ retention: { maxBytes } }) => ({ retention: { maxBytes } })`. It is called again if the log
   * changes meanwhile, possibly with its own result. So it must not compute relative values, such
   * as half of a limit.
   *
   * @throws CommitlogError `INVALID_ARGUMENT` if it turns compaction on and neither lifts nor
   * repeats a retention limit, or if the retention would end before records are archived
   */
  change(name: string, settings: LogChange | ((log: LogDescription) => LogChange)): Promise<LogDescription>;
  /**
   * Removes the oldest records of a log, on all of its servers.
   *
   * @param options `before`: the offset of the first record to keep
   * @returns the offset of the first record that is left. It can be slightly lower, because records
   * that were appended together are removed together
   * @throws CommitlogError `OFFSET_OUT_OF_RANGE` if the log ends before this offset
   */
  trim(name: string, options: { readonly before: number }): Promise<number>;
  /**
   * Compacts a log now, and waits for that, which may take longer than `deadlineMs`. Afterwards,
   * the log no longer has the values that were replaced or deleted before the call, except those
   * that `minAgeMs` holds back.
   *
   * @returns the log, or each of its partitions
   * @throws CommitlogError `INVALID_ARGUMENT` if the log is not a compacted one; `COMPACTION_FAILED`
   */
  compact(name: string, options?: CompactOptions): Promise<readonly CompactedLog[]>;
  /**
   * Deletes a log. Its records are kept for 24 hours, during which `undelete` brings it back,
   * unless it is a fork, or its `expireTimeMs` has passed.
   */
  delete(name: string): Promise<DeletedLog>;
  /**
   * @param options `as`: a new name, for example because the old one is taken. It needs `admin` for
   * both names, and `consume` for the old names of the log and its dead-letter logs
   */
  undelete(name: string, options?: NameOptions & { readonly as?: string }): Promise<LogDescription>;
  /**
   * Erases the deleted logs with a name now, instead of after 24 hours. They cannot be undeleted
   * afterwards. A log that has the name at present is not affected. Forks of the erased logs keep
   * only their own records.
   *
   * @param options `id`: erase only the deleted log with this id
   * @returns the ids of the erased logs. Empty if there was none, or it was erased already
   * @throws CommitlogError `LOG_EXISTS` if the log with the id is not deleted, or had another name
   */
  purge(name: string, options?: { readonly id?: string }): Promise<readonly string[]>;
  /**
   * Creates a token for HTTP requests or a Kafka client. It allows the given actions as long
   * as this client has the permissions for them.
   *
   * @throws CommitlogError `PERMISSION_DENIED` if this client may not do what the token allows
   */
  createToken(settings: TokenSettings): Promise<Token>;
  /**
   * The `RestoreCalls` for `restoreLog` of `@commitlog/backup`. Their type would make these
   * declarations depend on the protobuf library.
   *
   * @internal
   */
  readonly restoreCalls?: unknown;
}

/** @internal A log at the instant of a cut. `log.v1.CutEnd` explains the fields. */
export interface CutEnd {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly stableEndOffset: number;
  readonly isClosed: boolean;
  readonly undecided: readonly { readonly producerId: number; readonly firstOffset: number }[];
  readonly version: string;
}

/** @internal What a client may see of a cluster at one instant. */
export interface ClusterCut {
  readonly id: string;
  readonly logs: readonly LogDescription[];
  /** By the id of the log. A log is absent if its end at that instant is unknown. */
  readonly ends: ReadonlyMap<string, CutEnd>;
  readonly partitioned: readonly LogDescription[];
  readonly groups: readonly GroupDetails[];
  /** Whether the cluster has logs or groups that the client may not see. */
  readonly hidden: { readonly logs: boolean; readonly groups: boolean };
}
