import type { CommitlogError } from '../errors.js';
import type { ConsumeFrom } from './consumer.js';

/** A consumer group. */
export interface GroupSummary {
  readonly name: string;
  /** Number of members that are alive. */
  readonly memberCount: number;
  /** Number of logs with a cursor. `describe` counts all its `logs`. */
  readonly logCount: number;
  /** In milliseconds since 1970-01-01T00:00:00Z. */
  readonly createTimeMs: number;
  /** The sum of `failing` in all its logs. Absent if it is 0. */
  readonly failing?: number;
  /** The names and patterns that {@link Groups.pause} has paused. Absent if there are none. */
  readonly paused?: readonly string[];
}

/** A member of a group that is alive. */
export interface GroupMemberDescription {
  readonly id: string;
  /** Host and process, such as `worker-3:4711`. */
  readonly host: string;
  /** Subject of its certificate. */
  readonly subject: string;
  /** Names and patterns of the logs that it processes. */
  readonly logs: readonly string[];
  /** Number of logs that it has now. */
  readonly assigned: number;
  /** Time since its last call in ms, if its lease has ended: it is blocked or cut off. */
  readonly silentMs?: number;
}

/** A record that could not be processed. Times follow its worker's clock, in ms since 1970. */
export interface RecordFailure {
  readonly offset: number;
  /** Number of attempts that have failed. */
  readonly attempts: number;
  readonly timeMs: number;
  /** At most 500 characters. It may contain record data, so it needs `consume` for the log. */
  readonly error?: string;
  /** When the next attempt is due. Absent if there is none. */
  readonly retryAtMs?: number;
  readonly isDeadLetter: boolean;
}

/** Why the records of a log wait. */
export interface LogWait {
  /**
   * `retry`, `postponed`, `delay`, `paused`, `unfinished`, `unsaved-progress`, `max-handlers`,
   * `dead-letter`, `letter-search`, `crash-search`, `rate`, `handover`, `group-paused` or
   * `ancestor`. Later releases may add others.
   */
  readonly reason: string;
  /** With `retry` and `postponed`: when the first record is due, in ms since 1970. */
  readonly untilMs?: number;
  /** With `dead-letter`: why it was refused. Needs `consume` for the log. */
  readonly error?: string;
  /** With `ancestor`: the partition that has earlier records of this one's keys. */
  readonly ancestor?: string;
}

/** How far a group has processed a log. */
export interface GroupLogDescription {
  /** Name of the log. */
  readonly log: string;
  readonly logId: string;
  /** The member that has the log, or the first one of `sharedBy`; absent if none has it. */
  readonly memberId?: string;
  /** The ids of all members, if several share the log. `cursor` is then the lowest of theirs. */
  readonly sharedBy?: readonly string[];
  /** Offset of the next record to process. */
  readonly cursor: number;
  /**
   * Offset after the newest record. This value and the next two are absent if no server of the log
   * answered in time.
   */
  readonly end?: number;
  /** Number of records from the cursor to the end. */
  readonly lag?: number;
  /** Age of the oldest of these records in ms; 0 if there is none. Absent if it is unreadable. */
  readonly lagMs?: number;
  /**
   * `lag` without the finished records after the cursor, and those that are delayed or postponed.
   * It is an estimate while members that share the log have not read to its end. Absent without
   * `lag`.
   */
  readonly unfinished?: number;
  /**
   * Number of waiting records that have failed ten times. If the log waits at their limit, all of
   * them count. Absent if there are none.
   */
  readonly failing?: number;
  /** Number of records that retention removed before the group has processed them. */
  readonly skipped: number;
  /** Rises with each reset of the cursor. */
  readonly resetEpoch?: number;
  /** The log with the results, if the last member that got this log runs `transform`. */
  readonly outputLog?: string;
  /**
   * After a restore, for each partition of the output: the offset up to which it has its results.
   * Absent once the cursor has passed them all.
   */
  readonly restoredResults?: readonly number[];
  /** The same for an output that has grown, for each `count` of partitions that has results. */
  readonly restoredShares?: readonly {
    readonly partition: number;
    readonly count?: number | undefined;
    readonly nextOffset: number;
  }[];
  /** The last failure since the present member has got the log. */
  readonly lastFailure?: RecordFailure;
  readonly wait?: LogWait;
  /** Offset up to which the group has taken records. Only while earlier ones stay unfinished. */
  readonly front?: number;
  /** With `front`: the number of keys or records that wait for another attempt. */
  readonly waitingLanes?: number;
  /** This partition waits for earlier records of its keys in that one, which no member reads. */
  readonly unreadAncestor?: string;
  /** The oldest running handler, if it has run for longer than its consumer's `slowHandlerMs`. */
  readonly slowHandler?: { readonly offset: number; readonly runningMs: number };
  /** A record that is still to be processed, and how many processes died while it ran alone. */
  readonly deaths?: { readonly offset: number; readonly count: number };
  /** Name of the log with its dead letters, if it has one. */
  readonly deadLetterLog?: string;
  /** Number of this group's dead letters that no replay has finished. Absent if not counted. */
  readonly deadLetters?: number;
  /** Whether the last member that got this log can take a replay for this group alone. */
  readonly takesReplays?: boolean;
  /** Where the unfinished replays end, by the ids of the dead-letter logs. */
  readonly replayEnds?: Readonly<Record<string, number>>;
  /** Whether a reset has moved the group back, and it has not reached its former cursor yet. */
  readonly isRepeating?: boolean;
  /** Offsets of letters whose records were handled again, by the ids of the dead-letter logs. */
  readonly supersededLetters?: Readonly<Record<string, readonly (readonly [first: number, next: number])[]>>;
  /** What a Kafka client has committed together with the cursor. */
  readonly metadata?: string;
  /** @internal Only from `describeForBackup`. `data` is in base64. */
  readonly progress?: { readonly format: string; readonly data: string; readonly counts: number[] };
}

/** What members of a group have asked for. The group remembers it after they have stopped. */
export interface GroupSubscription {
  /** Subject of their certificate. Only logs that it may consume count. */
  readonly subject: string;
  /** Names and patterns of logs. */
  readonly patterns: readonly string[];
  readonly matchesDeadLetters: boolean;
  /** Whether logs that are older than the group are read from their start, too. */
  readonly isFromStart: boolean;
}

/** A group with its members and logs. */
export interface GroupDetails extends GroupSummary {
  readonly members: readonly GroupMemberDescription[];
  /** Absent if there are none. */
  readonly subscriptions?: readonly GroupSubscription[];
  /** The logs with a cursor, and those that wait for their first member, ordered by name. */
  readonly logs: readonly GroupLogDescription[];
  /** Only Kafka clients have used the group. Once idle, it may be deleted to make room. */
  readonly expires?: boolean;
}

export interface ResetOptions {
  /** Where the group continues. */
  readonly to: ConsumeFrom;
  /**
   * Names of logs, and patterns such as `orders/*`. A log that is named in full gets a cursor if it
   * has none, which also creates the group. At least one. Default: all logs of the group.
   */
  readonly logs?: readonly string[];
  /** Change nothing, and return what would change. */
  readonly dryRun?: boolean;
}

export interface ReplayOptions {
  /** Names and patterns of the logs that the dead letters come from. Default: all of the group. */
  readonly logs?: readonly string[];
  /** Append the letters to these logs, where all groups get them again. Default: false. */
  readonly toSource?: boolean;
  /**
   * Called when an outage or another replay has held up a step until the client's deadline. The
   * replay keeps trying, unless this function throws. Default: the replay fails.
   */
  readonly onWaiting?: (reason: CommitlogError) => void;
}

/** A part of a replay. A log with many dead letters may take several. */
export interface ReplayStep {
  /** Name of the log that the letters come from. */
  readonly log: string;
  /** Name of its dead-letter log, if the server has said it. */
  readonly deadLetterLog?: string;
  /** Number of letters that were given to the group, or appended. */
  readonly replayed: number;
  /** Number of letters of earlier replays that the group has yet to process. */
  readonly waiting: number;
  /** Number of letters, of any group, that were trimmed before their replay. */
  readonly skipped: number;
  /** Whether they were appended to the log: on request, or for members that take no replays. */
  readonly toSource: boolean;
  /** Whether the log has no further step. */
  readonly isLast: boolean;
  /** For example, which other groups get the records again. */
  readonly warnings: readonly string[];
}

/** A cursor that was moved. */
export interface MovedCursor {
  readonly log: string;
  /** Absent if there was none. */
  readonly oldCursor?: number;
  readonly newCursor: number;
  /**
   * Number of finished records that the group gets again. All records before `oldCursor` count as
   * finished. Absent if there are none.
   */
  readonly repeated?: number;
  /** Number of unfinished records that the group no longer gets. Absent if there are none. */
  readonly skipped?: number;
}

export interface PauseOptions {
  /** Names of logs, and patterns such as `orders/*`. At least one. Default: all logs. */
  readonly logs?: readonly string[];
}

export interface JobsOptions {
  /** Names of logs, and patterns such as `orders/*`. Default: all logs of the group. */
  readonly logs?: readonly string[];
}

/** Where the record of a job is. */
export interface JobPosition {
  /** Name of the log or partition. In a replay, that is the dead-letter log. */
  readonly log: string;
  readonly offset: number;
}

/** A record that has failed or was postponed. It stays listed while its next attempt runs. */
export interface WaitingJob extends JobPosition {
  /** In a replay: the log that the dead letter comes from. */
  readonly replayOf?: string;
  /** The first 1,024 bytes of its key, if the log answers in time. Needs `consume` for the log. */
  readonly key?: Uint8Array;
  /** Number of attempts that have failed. */
  readonly attempts: number;
  /**
   * At most 500 characters of its last error. Needs `consume` for the log. Only the worker in which
   * it has failed knows it, and reports it for its first 100 jobs in each log.
   */
  readonly error?: string;
  /** When its next attempt is due, in ms since 1970; 0 after `retry` and `skip`. */
  readonly dueAtMs: number;
  /** Whether its handler has chosen that time with `retryLater`. */
  readonly isPostponed: boolean;
  /** Whether it was skipped, and a worker has yet to write its dead letter. */
  readonly isSkipped: boolean;
}

/**
 * The consumer groups of a cluster. Each call settles within `deadlineMs` and fails only with a
 * `CommitlogError`.
 */
export interface Groups {
  /** The groups that this client has any permission for, ordered by name. */
  list(options?: { readonly prefix?: string }): AsyncIterable<GroupSummary>;
  /** @internal Whether `list` omits any group. */
  hasHidden(): Promise<boolean>;
  /** @internal As `describe` without the lag, but with the progress of the members. */
  describeForBackup(name: string): Promise<GroupDetails>;
  /**
   * Needs the permission `describe`, `join` or `admin` for `group:NAME`.
   *
   * @param options `lag: false` lets the server omit `end`, `lag`, `lagMs`, `unfinished` and
   * `deadLetters`, for which it must read each log
   */
  describe(name: string, options?: { readonly lag?: boolean }): Promise<GroupDetails>;
  /**
   * Moves cursors, also backwards. Members continue from there, but Kafka clients must be stopped
   * first. Needs `admin` for `group:NAME`, and `consume` for the logs.
   *
   * All finished records after the new cursor run again. To get past one job, use {@link skip}.
   */
  reset(name: string, options: ResetOptions): Promise<readonly MovedCursor[]>;
  /**
   * Takes logs from the group's workers, also from those that start later. Resolves when their
   * handlers have ended, however long that takes. Needs `admin` for `group:NAME`.
   *
   * @returns all names and patterns that are paused
   * @throws CommitlogError `UNSUPPORTED` for a group of Kafka clients
   */
  pause(name: string, options?: PauseOptions): Promise<readonly string[]>;
  /**
   * Ends the pauses whose names and patterns match `logs`. One log cannot leave a paused pattern.
   *
   * @returns the names and patterns that stay paused
   */
  resume(name: string, options?: PauseOptions): Promise<readonly string[]>;
  /**
   * The jobs that wait for another attempt, ordered by log and offset. Needs the permissions of
   * {@link describe}.
   */
  jobs(name: string, options?: JobsOptions): AsyncIterable<WaitingJob>;
  /**
   * Makes a waiting job due now. Resolves when the cluster has stored that, also if no worker is
   * running. Needs the permissions of {@link reset}.
   *
   * @throws CommitlogError `INVALID_ARGUMENT` if the job does not wait; `UNSUPPORTED` for a group
   * of Kafka clients
   */
  retry(name: string, job: JobPosition): Promise<void>;
  /** As {@link retry}, but the job becomes a dead letter without another attempt. */
  skip(name: string, job: JobPosition): Promise<void>;
  /**
   * Lets a group process its pending dead letters again. Iterate to the end: each step is a call.
   * Needs `admin` for `group:NAME`, and `consume` for the logs.
   */
  replay(name: string, options?: ReplayOptions): AsyncIterable<ReplayStep>;
  /**
   * Deletes a group with its cursors. Needs `admin` for `group:NAME`, and `consume` for its logs.
   *
   * @throws CommitlogError if the group has members: stop them first
   */
  delete(name: string): Promise<void>;
}
