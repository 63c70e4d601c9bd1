import type { Partitioning } from '@commitlog/api';
import type { MemberId } from '@commitlog/raft';

/** What the creator of a log chooses, and an administrator can change. */
export interface LogSettings {
  /** Number of nodes that store the log: 1, 3 or 5. */
  readonly replicas: 1 | 3 | 5;
  readonly retention: { readonly maxAgeMs?: number; readonly maxBytes?: number };
  /** Present if the log is compacted by key. That cannot be turned off. */
  readonly compaction?: LogCompaction;
  /** Present once the archive has been turned on, because the bucket may then have objects. */
  readonly archive?: LogArchive;
  /** The settings of a Kafka topic that have no field here, by Kafka's names. */
  readonly kafka?: Readonly<Record<string, string>>;
}

/** A compacted log keeps at least the newest record of each key. New records need a key. */
export interface LogCompaction {
  /** Minimum age of a record before a newer one replaces it. Default: 0. */
  readonly minAgeMs?: number;
  /** How long a record that deletes its key is kept at least. Default: 24 hours. */
  readonly tombstoneMs?: number;
}

/** Older records move from the disks to a bucket, and stay readable. */
export interface LogArchive {
  /** The age at which records move: at least 1 s. Absent: no further ones move. */
  readonly afterMs?: number;
}

/** The records that a log has in common with another one. */
export interface LogFork {
  /** The id of the log that has them. It is kept for its forks, unless it is purged. */
  readonly source: string;
  /** The offset of the first record that the fork does not share. Its own records begin here. */
  readonly offset: number;
  /** What its creator asked for, to recognise a repeated request. */
  readonly asked: { readonly offset: number; readonly subOffset: number };
}

/** What a log has as a stream of HTTP clients. */
export interface LogStream {
  /** The MIME type of all records, as the client wrote it. */
  readonly contentType: string;
  /** The number of times that the type has changed. Default: 0. */
  readonly typeEpoch?: number;
  /** The log is deleted when no client has used it for this time. */
  readonly ttlSeconds?: number;
  /** When a change has set `ttlSeconds`, in ms since 1970. Earlier idle time does not count. */
  readonly ttlSinceMs?: number;
  /** The log is deleted then, in ms since 1970. */
  readonly expiresAtMs?: number;
  /** Created together with records, or closed. Without them, the stream does not exist yet. */
  readonly hasContent?: boolean;
  readonly fork?: LogFork;
  /** Deleted, but still read by forks: the name stays taken, in ms since 1970. */
  readonly forksOnlyMs?: number;
}

/** What the creator of a log can choose besides its settings. */
export type LogPurpose = Pick<CatalogLog, 'deadLettersOf'> & Partial<Pick<LogStream, 'contentType' | 'ttlSeconds'>>;

/** A change of a {@link LogStream}. What is absent stays. */
export interface StreamChange {
  /** The log's dead-letter logs follow. The catalog does not know whether the records fit. */
  readonly contentType?: string | undefined;
  /** Also replaces `expiresAtMs`. `null`: the log is kept. A partitioned log has none. */
  readonly ttlSeconds?: number | null | undefined;
}

/** Whether a compacted log refuses a key in another partition than that of its hash. */
export interface KeyPlacement {
  /**
   * `auto`: not yet. `closing`: it does, and is searched for such keys. `hash`: it does, and holds
   * none. `any`: an operator has ruled it out.
   */
  readonly state: 'auto' | 'closing' | 'hash' | 'any';
  /** The number of changes so far. */
  readonly epoch: number;
}

/** The place of a log in a partitioned log, whose name is the log's without the last part. */
export interface LogPartition extends Partitioning {
  /** The id of the partitioned log. */
  readonly of: string;
  readonly index: number;
  /**
   * For each of `earlierCounts`: the records that this count has sent here are before this offset.
   * The last ones are missing until the partition is fenced (`generation-ends.ts`).
   */
  readonly generationEnds?: readonly number[];
  /** It was deleted with the partitioned log, and comes back with it. */
  readonly isDeletedWithAll?: boolean;
  /** That of the partitioned log. */
  readonly keyPlacement?: KeyPlacement;
}

/** Marks a log that is being filled from a backup. Until it is complete, it counts as deleted. */
export interface UnfinishedRestore {
  /** Identifies the records, so that only a restore of the same ones continues this one. */
  readonly source: string;
  /** The time of the backup's restore point, in ms since 1970. */
  readonly pointMs?: number;
}

/** Where a restored log begins. A founder may create its replica long after the restore. */
export interface RestoredStart {
  readonly firstOffset: number;
  /** Only for a compacted log with records: the end and the append time of the last one. */
  readonly historyEnd?: { readonly nextOffset: number; readonly appendTime: number };
}

/** A log as the catalog describes it. */
export interface CatalogLog {
  /** Random, and never used again: a new log with an old name has another id. */
  readonly id: string;
  readonly name: string;
  /** The Raft group of the log's own replicas. Do not derive it from the id. */
  readonly group: string;
  /**
   * The id of the carrier whose Raft group stores this log while it is small. If the log has
   * founders too, it is about to move to them. They serve it once this field is gone.
   */
  readonly carrier?: string;
  /** The id of the carrier that the log has left. Its files may still contain the first records. */
  readonly formerCarrier?: string;
  /** The log was purged on request, so its carrier erases the records at once, not within a day. */
  readonly isUrgent?: boolean;
  /** A hidden log without records, whose Raft group stores small logs. Clients cannot name it. */
  readonly isCarrier?: boolean;
  /** This carrier has reached its limit of logs or bytes, and takes no new logs. */
  readonly isFull?: boolean;
  readonly settings: LogSettings;
  /**
   * `created`: it exists in the catalog alone. `active`: since the first append it has replicas.
   * `deleted`: the name is free, and the replicas are kept until `deletedMs` plus 24 hours.
   * `purged`: it cannot come back, and the nodes delete its data. Only `watch` shows such logs.
   */
  readonly state: 'created' | 'active' | 'deleted' | 'purged';
  /** 0 for `default`, whose creation time is unknown. */
  readonly createdMs: number;
  readonly deletedMs?: number;
  /**
   * Identifies the last deletion that has sealed the log: a revision of the catalog above that of
   * all earlier records. It stays after `undelete`, and lets requests pass the seal (`seal.ts`).
   */
  readonly sealRevision?: number;
  /**
   * Chosen when the log becomes active, and again only if the nodes of most founders fail before
   * they create their replicas. Only these members may found the log's group. Empty after a move
   * out of a carrier's group: a replica that is created later learns the log from others.
   */
  readonly founders?: readonly MemberId[];
  /** The id of the replica that should lead. Absent, or if it has left: the first founder. */
  readonly leader?: string;
  /** The id of the plan by which the log was last recovered. That gave it a new Raft group. */
  readonly recovery?: string;
  /** The ids of the last replicas that recoveries have given up. Only a restore reads them. */
  readonly fenced?: readonly string[];
  /**
   * The id of the replica that the log continues from, until its node has completed the recovery.
   */
  readonly survivor?: string;
  /** What a replica costs its node, roughly, in logs without records or appends. Absent: 1. */
  readonly load?: number;
  /** Absent for logs that the SDK or an administrator has created. */
  readonly stream?: LogStream;
  /**
   * The id of the log whose dead letters this one contains: records that consumer groups could not
   * process.
   */
  readonly deadLettersOf?: string;
  /** The ids of the dead-letter logs of this log. There are several if a user has deleted one. */
  readonly deadLetterLogs?: readonly string[];
  /** A dead-letter log that comes back when its source is undeleted. */
  readonly isDeletedWithSource?: boolean;
  /** The id of the log or partitioned log whose schedule this one contains. */
  readonly scheduleOf?: string;
  readonly partition?: LogPartition;
  /** The log is complete when it reaches `endOffset`, and is closed then if the former one was. */
  readonly restore?: UnfinishedRestore & { readonly endOffset: number; readonly isClosed: boolean };
  readonly restoredStart?: RestoredStart;
}

/**
 * A replica of a log. `wanted`: it belongs to the log's group, or is about to join it. `leaving`:
 * the log's leader removes it from the group. `lost`: the same, because its node has lost the data.
 * `left`: a configuration without it is committed, so its node deletes the data.
 */
export interface CatalogReplica {
  readonly log: string;
  /** Random, and the storage id of its Raft member. A lost replica is replaced under a new id. */
  readonly id: string;
  readonly node: string;
  readonly state: 'wanted' | 'leaving' | 'lost' | 'left';
  /**
   * Storage id of the data directory in which the replica was created; absent before that; `none`
   * if the data was deleted there. A replica is created once.
   */
  readonly disk?: string;
  /** The group has other members, which this replica learns the log from. It does not vote yet. */
  readonly isJoining?: boolean;
  /** This founder has copied nearly all of a log that leaves its carrier. Absent once created. */
  readonly isCaughtUp?: boolean;
}

/** A log together with its replicas. */
export interface CatalogEntry {
  readonly log: CatalogLog;
  /** If it is present, the replicas are those of this carrier. */
  readonly carrier?: CatalogLog;
  readonly replicas: readonly CatalogReplica[];
}

export interface Cancellation {
  /** Nothing is written if it is aborted before the change is passed to the store. */
  readonly signal?: AbortSignal;
}

/** Options of a call that gives a name to a log. */
export interface NameOptions extends Cancellation {
  /** Takes the name even if a deleted log with it is not sealed yet. Default: false. */
  readonly isForced?: boolean | undefined;
  /** The log's restore is complete, so an undeletion may show it. */
  readonly isRestored?: boolean | undefined;
}

export interface CreateOptions extends NameOptions {
  /** Lets the new log take the place of a deleted partition. Default: false. */
  readonly mayReplacePartition?: boolean;
  /** Called if the log is a new one. */
  readonly onCreate?: () => void;
}

export interface FindOptions {
  /**
   * Contains every change that was answered before the call. Default: reads this node's copy, which
   * may be a little older.
   */
  readonly isCurrent?: boolean;
  /**
   * With `isCurrent`, for a node whose disk is too full to follow the catalog: the leader tells
   * which log has the name. The replicas are from this node's copy, which stays old.
   */
  readonly asksLeader?: boolean;
  /** Also finds a deleted log that forks still read. Default: false. */
  readonly hasForksOnly?: boolean;
  /** Also finds an expired log, which forks may still read. Default: as `hasForksOnly`. */
  readonly hasExpired?: boolean;
}

export interface OpenOptions extends NameOptions {
  /** The node that should lead a log with content at first, if it stores the log. Default: any. */
  readonly first?: string;
}

/** A log that was created or found. */
export interface OpenedLog {
  readonly entry: CatalogEntry;
  readonly isNew: boolean;
}

/** A log that was just deleted. */
export interface DeletedLog extends CatalogLog {
  /** Its Raft group has not confirmed the seal in time, and may still accept appends. */
  readonly isSealPending?: boolean;
}

/** Keeps a delayed request from undoing later ones. */
export interface ChangeOptions extends Cancellation, StreamChange {
  /**
   * Fails with `changed` if the log was created or changed after this revision. `change` still
   * succeeds if the log has the requested settings.
   */
  readonly unchangedSince?: bigint | undefined;
  /** Whether `change` may give `compaction` to a log without it. Default: false. */
  readonly enablesCompaction?: boolean | undefined;
  /** For `change` of a partitioned log: see {@link KeyPlacement}. Default: unchanged. */
  readonly keyPlacement?: 'any' | 'auto' | undefined;
}

/** Logs that divide records by key: `orders/0`, `orders/1` and so on for the name `orders`. */
export interface PartitionedLog extends Partitioning {
  /** Random, and never used again. */
  readonly id: string;
  readonly name: string;
  /** A change of one partition can give it other settings. */
  readonly settings: LogSettings;
  readonly contentType?: string;
  readonly createdMs: number;
  readonly deletedMs?: number;
  /** The log was deleted before the partitions from this number on were created. */
  readonly missingFrom?: number;
  /** Default: `auto`, in epoch 0. */
  readonly keyPlacement?: KeyPlacement;
  /** `logCount` is the number of partitions that the backup has. */
  readonly restore?: UnfinishedRestore & { readonly logCount: number };
}

/** A partitioned log together with its partitions. */
export interface PartitionedEntry {
  readonly partitioned: PartitionedLog;
  /** By their numbers. `undefined` if deleted by its own name, or not created for lack of space. */
  readonly logs: readonly (CatalogLog | undefined)[];
}

/** What the creator of a partitioned log chooses. The catalog checks the values. */
export interface WantedPartitions {
  readonly count: number;
  /** Default: that of the existing log, or `crc32`. */
  readonly hash?: string | undefined;
  readonly settings?: Partial<LogSettings>;
  readonly contentType?: string | undefined;
  /** Fail, and create nothing, if the partitions would be ordinary logs. */
  readonly refusesOrdinaryLogs?: boolean | undefined;
  /** Fail with `exists` unless this call creates the log. It also refuses ordinary logs. */
  readonly isExclusive?: boolean | undefined;
}

/** More partitions for a log. */
export interface WantedGrowth {
  readonly count: number;
  /** Allows a count that is no multiple of the present one. Keys then lose their order. */
  readonly isUnordered?: boolean | undefined;
  /** Makes all checks, and changes nothing. */
  readonly isDryRun?: boolean | undefined;
}

export interface OpenedPartitions {
  /** Absent for ordinary logs stored by earlier releases as partitions. Their hash is `crc32`. */
  readonly partitioned?: PartitionedLog;
  readonly logs: readonly CatalogLog[];
}

/**
 * The partitioned logs. A change affects all partitions or none: if its caller fails halfway, the
 * leader of the system group completes it. Methods without a comment are like those of `Catalog`.
 */
export interface PartitionedCatalog {
  /**
   * Reads no partition, so it is cheap enough for each request.
   *
   * @param options with `hasDeleted`, a deleted log is found if no other has the name
   */
  find(
    name: string,
    options?: Pick<FindOptions, 'isCurrent'> & { readonly hasDeleted?: boolean },
  ): Promise<PartitionedLog | undefined>;
  /** As {@link find}, by the id of a log that is not deleted. */
  findById(id: string, options?: Pick<FindOptions, 'isCurrent'>): Promise<PartitionedLog | undefined>;
  /** A log with its partitions, and with every change that was answered before the call. */
  resolve(name: string, options?: Cancellation): Promise<PartitionedEntry | undefined>;
  /** Ordered by name. Deleted logs may share a name: for them, `after` has a space and the id. */
  list(options?: {
    readonly prefix?: string;
    readonly after?: string;
    readonly isDeleted?: boolean;
  }): AsyncIterable<PartitionedLog>;
  /**
   * Opens the partitions, or creates them if there are none. Fails with `exists` if they are not as
   * wanted, or if one is missing.
   *
   * @param options `onCreate` is called before a creation, and throws if that is not allowed
   */
  open(
    name: string,
    wanted: WantedPartitions,
    options?: NameOptions & { readonly onCreate?: () => void },
  ): Promise<OpenedPartitions>;
  /** Makes existing logs the partitions of a partitioned log. */
  adopt(
    name: string,
    wanted: Pick<WantedPartitions, 'count' | 'hash'>,
    options?: Cancellation,
  ): Promise<PartitionedLog>;
  change(id: string, settings: Partial<LogSettings>, options?: ChangeOptions): Promise<PartitionedLog>;
  /** Changes nothing unless this is the log's next epoch. All partitions then have the result. */
  placeKeys(id: string, placement: KeyPlacement, options?: Cancellation): Promise<PartitionedLog>;
  /** Adds partitions, unless the log has this count already. Does not wait for the fences. */
  grow(id: string, wanted: WantedGrowth, options?: Cancellation): Promise<PartitionedLog>;
  delete(id: string, options?: ChangeOptions): Promise<PartitionedLog & Pick<DeletedLog, 'isSealPending'>>;
  undelete(id: string, as?: string, options?: NameOptions): Promise<PartitionedLog>;
  purge(id: string, options?: Cancellation): Promise<PartitionedLog>;
}

/** What a backup has of a log, or of one partition. */
export interface LogInBackup extends Pick<CatalogLog, 'settings' | 'stream'> {
  readonly partition?: Pick<LogPartition, 'index' | 'generationEnds'>;
  readonly firstOffset: number;
  readonly endOffset: number;
  /** The append time of the last record, in ms since 1970. Only a compacted log needs it. */
  readonly lastAppendTimeMs: number;
  readonly isClosed: boolean;
  readonly deadLetters?: readonly LogInBackup[];
}

/** A log to restore: one of `logs`, or with `partitioned` its partitions. */
export interface WantedRestore extends UnfinishedRestore, Pick<NameOptions, 'isForced'> {
  readonly name: string;
  readonly partitioned?: Pick<PartitionedLog, keyof Partitioning | 'settings' | 'contentType' | 'keyPlacement'>;
  readonly logs: readonly LogInBackup[];
  /** The range of its schedule log. */
  readonly schedule?: Pick<LogInBackup, 'firstOffset' | 'endOffset'>;
  /** Only checks the settings and the name, and returns no logs. */
  readonly isDryRun?: boolean;
}

/** Keeps logs hidden while they are filled from a backup. See docs/internals/log-restore.md. */
export interface RestoreCatalog {
  /**
   * Creates the hidden logs, or finds those of an earlier call with the same source.
   *
   * @returns the id of the log or the partitioned log, and the logs and their dead-letter logs in
   *   the wanted order. The latter are left out until all nodes can restore them
   */
  begin(
    wanted: WantedRestore,
    options?: Cancellation,
  ): Promise<{
    readonly id: string;
    readonly logs: readonly CatalogLog[];
    readonly deadLetters?: readonly CatalogLog[];
    readonly schedule?: CatalogLog;
  }>;
  /**
   * Gives a restored log its name. Succeeds if it has the name already.
   *
   * @param options `requireComplete` throws unless all these logs have their records. They include
   *   the dead-letter logs and the schedule. `beforeNaming` is called after it, if the name is free
   */
  finish(
    log: Pick<CatalogLog, 'id' | 'name'>,
    options: NameOptions & {
      readonly requireComplete: (logs: readonly CatalogLog[]) => Promise<void>;
      readonly beforeNaming?: (logs: readonly CatalogLog[]) => Promise<void>;
    },
  ): Promise<void>;
}

/**
 * Which logs exist, and where their replicas are. Works on every node. Calls fail with a
 * `CatalogError`, or with a `KvError` if the system group cannot answer.
 */
export interface Catalog {
  readonly partitioned: PartitionedCatalog;
  readonly restores: RestoreCatalog;
  /** A log by its name. */
  find(name: string, options?: FindOptions): Promise<CatalogEntry | undefined>;
  /** A log in any state, except `default`, as this node's copy has it. */
  findById(id: string): Promise<CatalogEntry | undefined>;
  /** What {@link find} returns by default, if that needs no read of this node's copy. */
  cached?(name: string): CatalogEntry | undefined;
  /** The forks of some logs in this node's copy, and then the forks of these forks. */
  findForks(sourceIds: readonly string[], limit: number): Promise<readonly CatalogLog[]>;
  /**
   * An active log that a current {@link find} has returned for this name, without a read of the
   * store. It may have changed since: ask {@link isNamed}. `undefined` if the leader of the catalog
   * may be out of reach.
   */
  recent(name: string): CatalogLog | undefined;
  /** Whether an active log has its name, with every change that was answered before the call. */
  isNamed(log: CatalogLog): Promise<boolean>;
  /** @returns the logs whose names begin with `prefix`, ordered by name, `default` included */
  list(options?: {
    readonly prefix?: string;
    /**
     * Continue after this log: the name of the last one. Deleted logs may share a name: for them,
     * add a space and the id.
     */
    readonly after?: string;
    /** 1 to 1,000. Default: 100. */
    readonly limit?: number;
    /** Lists the deleted logs that can still be undeleted, instead of the others. */
    readonly isDeleted?: boolean;
    /** For backups: lists schedule logs too, and the deleted logs that forks still read. */
    readonly hasForksOnly?: boolean;
  }): Promise<{ readonly logs: readonly CatalogLog[]; readonly hasMore: boolean }>;
  /** Succeeds if the log exists and has the given settings, type and time to live. */
  create(
    name: string,
    settings: Partial<LogSettings>,
    purpose?: LogPurpose,
    options?: CreateOptions,
  ): Promise<CatalogLog>;
  /**
   * Creates a log with the default settings, or returns the log that has the name, for the caller
   * to compare. A log with content also gets its replicas, because it is appended to at once. Fails
   * with `not-found` if the source of a fork is gone.
   */
  openStream(name: string, stream: LogStream, options?: OpenOptions): Promise<OpenedLog>;
  /**
   * Returns the dead-letter log of a log, and creates it if needed: as `<name>.dead`, or under
   * another name if that one is taken or too long. It has the source's replicas, retention and
   * content type, and is deleted, undeleted and purged together with it.
   */
  openDeadLetters(sourceId: string): Promise<CatalogLog>;
  /** The dead-letter logs of a log in this node's copy, without deleted ones. */
  findDeadLetters(sourceId: string): Promise<readonly CatalogLog[]>;
  /**
   * Returns the schedule log of a log or a partitioned log, and creates it if needed. It has the
   * target's number of replicas, and is deleted, undeleted and purged together with it.
   */
  openSchedule(targetId: string): Promise<CatalogLog>;
  /** A stream that was created with content, and did not get it, exists without it from now on. */
  showStream(id: string): Promise<void>;
  /** The current revision, for {@link ChangeOptions}. */
  revision(): Promise<number>;
  /** Replaces the given settings, each as a whole. Dead letters follow a raised retention. */
  change(name: string, settings: Partial<LogSettings>, options?: ChangeOptions): Promise<CatalogLog>;
  /** Records the deletion, and then waits a few seconds for the seal. */
  delete(name: string, options?: ChangeOptions): Promise<DeletedLog>;
  /** @param as another name, if the old one is taken */
  undelete(id: string, as?: string, options?: NameOptions): Promise<CatalogLog>;
  /**
   * Makes the nodes erase a deleted log now. Fails with `not-found` if it is purged already, and
   * with `exists` if it is not deleted under this name. Its forks keep only their own records.
   */
  purge(log: Pick<CatalogLog, 'id' | 'name'>, options?: Cancellation): Promise<CatalogLog>;
  /**
   * Chooses the replicas of a log, if it has none yet. Called by the first append.
   *
   * @param first the node that should lead at first, if it stores the log. Default: any
   */
  activate(id: string, first?: string): Promise<CatalogEntry>;
  /**
   * Every log except `default`, and every carrier, with the replicas that serve it, as this node's
   * copy has them. Deleted logs are included only if they have replicas of their own.
   */
  entries(): AsyncIterable<CatalogEntry>;
  /**
   * Yields each log that changes, together with all of its own replicas; first every log that
   * exists. Carriers count as logs.
   */
  watch(options?: { readonly signal?: AbortSignal }): AsyncIterable<CatalogEntry>;
}
