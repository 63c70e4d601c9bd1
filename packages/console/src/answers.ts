/*
 * What the console asks its server for. Each answer is the JSON of one response.
 */

/** Response to `console/logs`: one page of the logs that the visitor may use. */
export interface LogsAnswer {
  readonly logs: readonly ShownLog[];
  /** The next page begins after this name. Empty on the last page. */
  readonly next: string;
  /** Whether the visitor may create logs, at least with some names. */
  readonly mayCreate: boolean;
}

/** The offsets, size and lag of a partitioned log are the sums over its partitions. */
export interface ShownLog {
  readonly name: string;
  /** Offsets of the oldest record, and of the next one. Absent if the log cannot be reached. */
  readonly start?: number;
  readonly end?: number;
  /** Whether compaction removes records between these offsets. Default: false. */
  readonly isCompacted?: boolean;
  /** Whether it is a partition of a log that has grown. Default: false. */
  readonly hasGrown?: boolean;
  /** Whether it is a fork that still begins with the records of its source, before `start`. */
  readonly sharesRecords?: boolean;
  /** Size on one node. */
  readonly bytes?: number;
  /** Only for a log with an archive. */
  readonly archive?: {
    /** Size of the records in the bucket. */
    readonly bytes: number;
    /** Size of the records that are old enough, but still on the nodes. */
    readonly backlogBytes: number;
    /** Why the last request to the bucket has failed, or the backlog is unknown. */
    readonly problem?: string | undefined;
  };
  /** In ms since 1970. Absent for an empty log. */
  readonly lastAppendMs?: number;
  /** Lag of the consumer group that is furthest behind. Absent if no group reads the log. */
  readonly lag?: number;
  /**
   * `stopped`: it accepts no appends, because too few nodes are in sync. `fragile`: it stops if
   * one more node fails. Absent if it can bear a failure. `under-replicated`: it has fewer replicas
   * than it should have.
   */
  readonly risk?: 'stopped' | 'fragile' | 'under-replicated';
  /** The partitions of a partitioned log, in order, as far as the visitor may use them. */
  readonly partitions?: readonly ShownLog[];
  /** A partition that was deleted by its own name. Default: false. */
  readonly isMissing?: boolean;
  /** Its dead-letter logs, with the numbers of their records if they can be reached. */
  readonly deadLetters?: readonly { readonly log: string; readonly count?: number }[];
}

/** Response to `console/log`: a log with its settings. */
export interface LogAnswer extends ShownLog {
  /** The consumer groups that read it, as far as the visitor may use them. */
  readonly groups: readonly { readonly name: string; readonly lag?: number }[];
  /** Absent if the visitor may neither administer nor describe the log. */
  readonly settings?: ShownSettings;
  /** Only for a compacted log, together with `settings`. */
  readonly compaction?: ShownCompaction;
  /** As `log-id` of an append, it protects a new log with the same name. */
  readonly logId?: string;
  /** The partitioned log that this log is a partition of. */
  readonly partitionOf?: string;
  /** The name stands for the dead-letter logs of this partitioned log. `partitions` lists them. */
  readonly lettersOf?: string;
  /** The logs that read its records. Only for an administrator. */
  readonly forks?: { readonly names: readonly string[]; readonly hasMore: boolean };
  /** Partitions, dead letters and logs that expire cannot have a schedule. Default: false. */
  readonly canSchedule?: boolean;
  readonly mayAppend?: boolean;
  readonly mayRead?: boolean;
  /** The visitor sees the settings, but is not an administrator of the log. */
  readonly hasReadOnlySettings?: boolean;
}

/** Quantities have the form that the command line takes, such as `30d`. */
export interface ShownStorage {
  /** Number of nodes that should store the log. */
  readonly replicas: number;
  /** Maximum age of a record. Absent: unlimited. */
  readonly retention?: string;
  /** Maximum size of the log on a node. Absent: unlimited. */
  readonly maxBytes?: string;
  /** Age at which records are archived, or `off`. Absent if the log never had an archive. */
  readonly archiveAfter?: string;
}

export interface ShownSettings extends ShownStorage {
  /** As `log-id` of an action, it protects a new log with the same name. */
  readonly logId?: string;
  /** Whether they can be changed, and the log deleted: `default` belongs to the cluster. */
  readonly isFixed: boolean;
  /** The nodes that store it. Empty before the first append. */
  readonly nodes: readonly string[];
  /** The partitions that have other settings than their log. Absent if there are none. */
  readonly exceptions?: readonly (ShownStorage & { readonly log: string })[];
  readonly contentType: string;
  /** Absent: the log is not deleted by itself. */
  readonly ttl?: string;
  /** How a key chooses its partition. Absent unless the log is partitioned. */
  readonly hash?: string;
}

/** Ages have the form that the command line takes. They are absent if they are the defaults. */
export interface ShownCompaction {
  readonly minAge?: string;
  readonly tombstoneAge?: string;
  /** Whether all leaders have answered. */
  readonly isKnown: boolean;
  readonly isRunning: boolean;
  /** The last run. Of partitions: the sums of their last runs, and the time of the oldest. */
  readonly last?: {
    readonly timeMs: number;
    readonly recordsBefore: number;
    readonly recordsAfter: number;
    readonly bytesBefore: number;
    readonly bytesAfter: number;
  };
  /** Why the last attempt has failed. */
  readonly problem?: string;
}

/** Response to `console/records`: some records of a log. */
export interface RecordsAnswer {
  readonly records: readonly ShownRecord[];
  /** Offset of the record after these. */
  readonly next: number;
  /** Offset of the next record that is appended. */
  readonly end: number;
  /** The id of an open transaction that holds back the records after `end`. */
  readonly blockedBy?: string | undefined;
  /** The `next` of each partition of a partitioned log. Then `next` and `end` are sums. */
  readonly offsets?: readonly number[];
  /** With this as `log-id`, a request fails if another log has taken the name. */
  readonly logId?: string;
  /** With this as `lineage`, the request that continues fails if the log went back. */
  readonly lineage?: string | undefined;
}

/**
 * Response to `console/search`: the records that match a filter, in as much of a log as the budget
 * of one request allows. `console/download` has whole records, as `consume` prints them in JSON.
 */
export interface SearchAnswer<Found = ShownRecord> extends Pick<RecordsAnswer, 'logId' | 'lineage'> {
  /** All matches within the ranges, in the order of each partition. */
  readonly records: readonly Found[];
  /** One for each partition, or one for a log without partitions. */
  readonly ranges: readonly SearchedRange[];
}

/** Of the requested offsets `[start, end)`, those in `[from, to)` were searched. */
export interface SearchedRange {
  readonly start: number;
  readonly from: number;
  readonly to: number;
  readonly end: number;
  /** The id of an open transaction that holds back the records after `end`. */
  readonly blockedBy?: string | undefined;
}

/** Response to `console/values`: the newest records of the keys that are not deleted. */
export interface ValuesAnswer {
  /** First the key that equals the search, then the others from the last changed one. */
  readonly records: readonly ShownRecord[];
  /** Whether a higher `limit` gives more. */
  readonly hasMore: boolean;
  /** Number of older offsets that were not read. */
  readonly unread: number;
  /** Whether the key that equals the search may be among them. Default: false. */
  readonly isKeyUnknown?: boolean;
}

/** Response to `console/schedule`: one page of the pending entries of a log, earliest first. */
export interface ScheduleAnswer {
  readonly entries: readonly ShownEntry[];
  /** With this as `after`, a request gets the next page. Empty on the last page. */
  readonly next: string;
  /** Number of entries in the whole schedule. */
  readonly pending: number;
  /** Why entries that are due cannot be delivered. */
  readonly problem?: string | undefined;
}

export interface ShownEntry {
  readonly id: string;
  /** In ms since 1970. For a cron, its next tick. */
  readonly dueMs: number;
  readonly cron?: string | undefined;
  readonly timeZone?: string | undefined;
  readonly key: ShownBytes;
  readonly value: ShownBytes;
}

export interface ShownRecord {
  /** Absent unless the request names a partitioned log. */
  readonly partition?: number;
  readonly offset: number;
  /** When it was appended, in ms since 1970. */
  readonly timeMs: number;
  readonly key?: ShownBytes;
  readonly value: ShownBytes;
  /** Whether it deletes its key. Default: false. */
  readonly isTombstone?: boolean;
  readonly headers: readonly { readonly name: string; readonly value?: ShownBytes }[];
}

/** The beginning of some bytes: as text if they are text, otherwise in hexadecimal. */
export interface ShownBytes {
  readonly text?: string;
  readonly hex?: string;
  /** Length of the whole. */
  readonly bytes: number;
  readonly isCut: boolean;
}

/** Response to `console/nodes`. */
export interface NodesAnswer {
  /** The state of the cluster in words, as `commitlog cluster status` prints it. */
  readonly sentence: string;
  /** Whether no node is missing, and none has a problem. */
  readonly isWell: boolean;
  /** Whether the sentence warns of a certificate or revocation list that expires. */
  readonly needsRenewal?: boolean;
  /** Whether it warns of a disk that is running out of space. */
  readonly needsSpace?: boolean;
  readonly nodes: readonly ShownNode[];
  /** Names of some logs that lack nodes, and the number of all of them. Absent if it is unknown. */
  readonly atRisk?: { readonly logs: readonly string[]; readonly count: number };
  /** The subjects that quotas have slowed down in the last 10 s. Absent if there are none. */
  readonly throttled?: readonly {
    readonly subject: string;
    /** `append` or `read`. */
    readonly kind: string;
    readonly nodeId: string;
    readonly pauseMs: number;
  }[];
  /** URL of the timeline of the node that answers. Absent if the visitor cannot open it. */
  readonly timeline?: string;
}

export interface ShownNode {
  readonly id: string;
  readonly address: string;
  readonly role: 'voter' | 'learner' | 'removed' | 'not a member';
  readonly health: 'alive' | 'suspect' | 'failed' | 'left' | 'unknown';
  readonly isLeader: boolean;
  /** The node runs with another data directory. The records and votes of this one are lost. */
  readonly isDataLost: boolean;
  /** Set if it runs, but some of its replicas are not in sync with their leaders. */
  readonly isOutOfSync?: boolean;
  /** Number of logs besides `default` that it stores. Absent if the catalog is unknown. */
  readonly replicas?: number;
  /** Number of those that it leads. Absent if the node does not report it. */
  readonly leaders?: number;
  /** Absent if the node does not answer, or does not vote. */
  readonly isDiskFull?: boolean;
  /** The file system of its data directory. Absent if the node does not report it. */
  readonly disk?: { readonly usedBytes: number; readonly freeBytes: number };
}

/** Response to `console/transactions`: one page of the unfinished ones that the visitor may see. */
export interface TransactionsAnswer {
  readonly transactions: readonly ShownTransaction[];
  /** The next page begins after this id. Empty on the last page. */
  readonly next: string;
}

export interface ShownTransaction {
  /** The transactional id. */
  readonly id: string;
  readonly subject: string;
  /** `open`, `committing` or `aborting`. */
  readonly state: string;
  readonly ageMs: number;
  /** In ms since 1970. */
  readonly deadlineMs: number;
  /** The first of its logs that the visitor may see, and their total number. */
  readonly logs: readonly string[];
  readonly logCount: number;
  /** Whether the visitor may abort it. */
  readonly isAdmin: boolean;
}

/** Response to `console/groups`: one page of the consumer groups that the visitor may use. */
export interface GroupsAnswer {
  readonly groups: readonly ShownGroup[];
  /** The next page begins after this name. Empty on the last page. */
  readonly next: string;
}

export interface ShownGroup {
  readonly name: string;
  /** Number of members that are alive. */
  readonly members: number;
  /** Number of logs that it reads. */
  readonly logs: number;
  /** Number of records after its cursors, at least. Absent if no log can be reached. */
  readonly lag?: number;
  /** Number of those that are not finished. */
  readonly unfinished?: number;
  /** Number of jobs that keep failing, in all logs. Absent if there are none. */
  readonly failing?: number;
  /** The names and patterns of its paused logs. Absent if there are none. */
  readonly paused?: readonly string[];
  /** Whether `lag` leaves out some logs. Default: false. */
  readonly isLagPartial?: boolean;
}

/** Response to `console/group`: a consumer group with one page of its logs. */
export interface GroupAnswer {
  readonly name: string;
  readonly members: readonly ShownMember[];
  readonly logs: readonly ShownCursor[];
  /** The first jobs that wait for another attempt. Default: none. */
  readonly jobs?: readonly ShownJob[];
  readonly hasMoreJobs?: boolean;
  /** Why the group does not advance, as sentences. Absent if nothing holds it up. */
  readonly obstacles?: readonly string[];
  /** The next page begins after this name. Empty on the last page. */
  readonly next: string;
  /** Whether the visitor may administer the group. */
  readonly isAdmin: boolean;
}

/** A record that waits for another attempt. */
export interface ShownJob {
  readonly log: string;
  readonly offset: number;
  /** Number of attempts that have failed. */
  readonly attempts: number;
  /** In ms since 1970; 0 if an operator has made it due. */
  readonly dueAtMs: number;
  readonly isPostponed: boolean;
  /** Whether a worker has yet to write its dead letter. */
  readonly isSkipped: boolean;
  /** These two are absent if the visitor may not read the log. */
  readonly key?: ShownBytes | undefined;
  readonly error?: string | undefined;
}

export interface ShownMember {
  readonly host: string;
  readonly subject: string;
  /** Number of logs that it has now. */
  readonly logs: number;
}

/** How far a group has processed a log. */
export interface ShownCursor {
  readonly log: string;
  /** The partitioned log that this log is a partition of. */
  readonly partitionOf?: string;
  /** Host of the member that has the log. Absent if none has it. */
  readonly host?: string;
  /** The hosts of all members, if several share the log. */
  readonly hosts?: readonly string[];
  /** The next offset to process. */
  readonly cursor: number;
  /** Number of records from there to the end. Absent if the log cannot be reached. */
  readonly lag?: number;
  /** Number of those that are not finished. */
  readonly unfinished?: number;
  /** The pending dead letters of this group, and their log. Absent if there are none. */
  readonly deadLetters?: { readonly log: string; readonly count: number };
  /** Why its records wait. Times are in ms since 1970. */
  readonly wait?: { readonly explanation: string; readonly untilMs?: number | undefined };
  readonly lastFailure?: {
    readonly offset: number;
    readonly attempts: number;
    readonly timeMs: number;
    /** Absent if the visitor may not read the log. */
    readonly error?: string | undefined;
    readonly retryAtMs?: number | undefined;
    readonly isDeadLetter: boolean;
  };
  /** How far the group has taken records, and how many keys or records wait for another attempt. */
  readonly progress?: { readonly front: number; readonly waitingLanes: number };
}

/**
 * Results of the actions, by their names. An action is a POST to `console/<name>`. Its parameters
 * are those of the command that does the same.
 */
export interface ActionResults {
  readonly 'create-log': { readonly existed?: boolean | undefined };
  readonly 'change-log': { readonly isUnchanged?: boolean };
  readonly 'grow-log': object;
  readonly 'compact-log': object;
  readonly 'trim-log': {
    /** Offset of the oldest record that is left. */
    readonly start: number;
  };
  readonly 'delete-log': { readonly isPending?: boolean };
  /** `log` is the partition, if the request names a partitioned log. */
  readonly 'append-log': { readonly log: string; readonly offset: number };
  /** `commitlog schedule set`. */
  readonly 'schedule-log': Pick<ShownEntry, 'id' | 'dueMs'>;
  /** `commitlog schedule cancel`. */
  readonly 'unschedule-log': object;
  readonly 'delete-group': object;
  readonly 'pause-group': { readonly paused: readonly string[]; readonly isRunning: boolean };
  readonly 'resume-group': { readonly paused: readonly string[] };
  readonly 'reset-group': { readonly logs: readonly MovedCursor[] };
  readonly 'retry-job': object;
  readonly 'skip-job': object;
  /** `isPending`: a log has yet to store the outcome. */
  readonly 'abort-transaction': { readonly isPending: boolean };
  readonly 'replay-group': {
    /** Number of dead letters that this request has replayed. */
    readonly replayed: number;
    /** Number of dead letters of earlier replays that the group has yet to process. Default: 0. */
    readonly waiting?: number;
    /** For example, which other groups get the records again. */
    readonly warnings?: readonly string[];
    /** Number of dead letters, of any group, that were trimmed before their replay. Default: 0. */
    readonly skipped?: number;
    /** Repeat the action with this value as `after` for the rest. Absent: there is none. */
    readonly next?: string;
  };
}

/** Response to `console/trim-losses` and `retention-losses`, which check an action's parameters. */
export interface LossesAnswer {
  /** Absent if the log does not answer. */
  readonly losses?: Losses;
}

/** The records that an action would remove now. */
export interface Losses {
  readonly records: number;
  /** The number comes from a size, or includes offsets whose records compaction has removed. */
  readonly isEstimate: boolean;
  /** The groups that have not finished some of them, with the number of those. */
  readonly groups: readonly { readonly name: string; readonly records: number }[];
  /** Number of such groups that the visitor may not see. */
  readonly otherGroups: number;
  /** The first forks of the log, which lose the records that they share. */
  readonly forks?: LogAnswer['forks'] | undefined;
}

export interface MovedCursor {
  readonly log: string;
  /** Absent if the group had no cursor in the log. */
  readonly from?: number;
  readonly to: number;
  /** Number of finished records that the group gets again. Default: 0. */
  readonly repeated?: number;
  /** Number of unfinished records that it no longer gets. Default: 0. */
  readonly skipped?: number;
}
