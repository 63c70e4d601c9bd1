import type { KeyValue } from '@commitlog/kv';
import * as z from 'zod';
import { assignors, type Profile, type Roster, type Share } from './kafka-protocol.js';
import type { SupersededLetters } from './superseded-letters.js';

/** Keys in the store of the system group. */
export const groupKeys = {
  /** The node that coordinates the groups. */
  coordinator: 'coordinator',
  /** Begins the keys of all groups. */
  prefix: 'groups/',
  group: (group: string): string => `groups/${escaped(group)}`,
  /** Begins all further keys of a group. */
  parts: (group: string): string => `groups/${escaped(group)}/`,
  /** The latest cursors of many logs. In order, it is before the cursors of single logs. */
  latest: (group: string): string => `groups/${escaped(group)}/latest`,
  /** Begins the keys of a group's cursors. */
  cursors: (group: string): string => `groups/${escaped(group)}/logs/`,
  cursor: (group: string, log: string): string => `groups/${escaped(group)}/logs/${log}`,
  /** The Kafka clients in a group. */
  roster: (group: string): string => `groups/${escaped(group)}/roster`,
} as const;

/** Percent-encodes the characters that only the names of Kafka's groups have, such as `/`. */
function escaped(group: string): string {
  return group.replace(/[^\w.-]+/g, (text) => Buffer.from(text).toString('hex').replace(/../g, '%$&'));
}

/** A consumer group. It exists as long as it has this record. */
export interface StoredGroup {
  readonly createdMs: number;
  /** Oldest first. */
  readonly subscriptions?: readonly Subscription[] | undefined;
  /** A restore has written this record. */
  readonly isRestored?: boolean | undefined;
  /** When a group that only Kafka clients have used was last in use: see `kafka-use.ts`. */
  readonly kafkaUsedMs?: number | undefined;
  /** Above the epochs of all cursors that were deleted while their logs existed. */
  readonly firstEpoch?: number | undefined;
  /** In which Kafka's clients have committed, oldest first: see `committed-topics.ts`. */
  readonly topics?: readonly string[] | undefined;
  /** Names and patterns of the logs that no member gets. */
  readonly paused?: readonly string[] | undefined;
}

/** What members of a group ask for. */
export interface Subscription {
  /** Only logs that this subject may consume count. */
  readonly subject: string;
  /** Names, and prefixes followed by `*`. */
  readonly patterns: readonly string[];
  readonly matchesDeadLetters: boolean;
  /** Whether logs that are older than the group are read from their start, too. */
  readonly isFromStart: boolean;
}

/** Some or all keys of a log: how far a group has processed them, and who continues. */
export interface StoredShare {
  /** One bit for each of its slots. Default: all. */
  readonly slots?: number | undefined;
  /** The member that has the log, as long as its lease lasts. Empty: it was released. */
  readonly owner: string;
  /** Rises with each new owner and each reset. */
  readonly epoch: number;
  /** The next offset to process. */
  readonly cursor: number;
  /** Records that retention removed before the group has processed them, in this epoch. */
  readonly skipped: number;
  /** Present from the loss of an owner until a later one has recovered: see `crashes.ts`. */
  readonly crashes?: StoredCrashes | undefined;
  /** Counts only in its epoch: see `progress.ts`. */
  readonly progress?: StoredProgress | undefined;
}

/** A group's state in a log. It is its own only share, unless it has `shares`. */
export interface StoredCursor extends StoredShare {
  /** The cursor then has no owner, their lowest cursor and their highest epoch: see `shares.ts`. */
  readonly shares?: readonly StoredShare[] | undefined;
  /** The progress format of their owners, which decides the slot of a record. */
  readonly sharedFormat?: string | undefined;
  /** These three are described in `jobs.ts`. */
  readonly kept?: readonly KeptJob[] | undefined;
  readonly notes?: readonly JobNote[] | undefined;
  readonly lastNoteId?: number | undefined;
  /** As `skipped`, for all epochs before. */
  readonly skippedBefore: number;
  /** The epoch of the last reset, or the first one. */
  readonly resetEpoch: number;
  /** The name of the log that the last owner writes its results to. */
  readonly outputLog?: string | undefined;
  /** How long after its append a record is due for the last owner. */
  readonly delayMs?: number | undefined;
  /**
   * After a restore, by partition of the output: the offset up to which it has its results. If they
   * name their count, the key is `<partition>/<count>`.
   */
  readonly restoredResults?: Readonly<Record<string, number>> | undefined;
  /** An owner has released the log while records before this offset had only some results. */
  readonly unfinishedOffset?: number | undefined;
  /** Whether the last owner can process dead letters that are replayed to this group alone. */
  readonly takesReplays?: boolean | undefined;
  /** Where the unfinished replays of this log end, by the ids of its dead-letter logs. */
  readonly replayEnds?: Readonly<Record<string, number>> | undefined;
  /** Counts only until the cursor has passed it: use {@link lettersAhead}. */
  readonly letters?: LetterMark | undefined;
  /** Resets have moved the cursor back from this offset: use {@link isRepeating}. */
  readonly repeatsUntil?: number | undefined;
  readonly superseded?: SupersededLetters | undefined;
  /** What a Kafka client has committed together with this offset. */
  readonly metadata?: string | undefined;
}

/** As `Progress` in `groups.proto`. */
export interface StoredProgress {
  readonly epoch: number;
  readonly format: string;
  readonly sequence: number;
  /** In base64. */
  readonly data: string;
  readonly front: number;
  readonly waiting: number;
  readonly counts?: number[] | undefined;
  readonly isFull?: boolean | undefined;
}

/** An unfinished record, and the hash of its lane. */
export interface Job {
  readonly offset: number;
  readonly lane: number;
}

/** A job whose handler still runs in a member that has released its log. */
export interface KeptJob extends Job {
  readonly member: string;
  readonly epoch: number;
  /** The progress format of that member. */
  readonly format: string;
}

/** As in `groups.proto`. */
export interface JobOutcome {
  readonly kind: string;
  readonly attempts: number;
  readonly dueAtMs?: number | undefined;
  readonly isPostponed?: boolean | undefined;
  readonly error?: string | undefined;
}

export interface JobNote extends Job, JobOutcome {
  readonly id: number;
}

/** Where the dead letters of records after a cursor are: see `letter-writer.ts`. */
export interface LetterMark {
  /** The id of the dead-letter log. */
  readonly log: string;
  /** These letters are at this offset of the dead-letter log, or after it. */
  readonly firstOffset: number;
  /** Their records are before this offset of the cursor's log. */
  readonly untilOffset: number;
}

/** What is known about owners of a log that were lost without releasing it. */
export interface StoredCrashes {
  readonly losses: number;
  /** The last record that ran alone when an owner was lost, and how often that has happened. */
  readonly deaths?: { readonly offset: number; readonly count: number } | undefined;
  /** The last report of the owner, with the record that runs alone, if one does. */
  readonly attempt?:
    | { readonly epoch: number; readonly sequence: number; readonly offset?: number | undefined }
    | undefined;
}

/**
 * How far the owner of a log has come since the cursor of that log was written. Owners move their
 * cursors every second, so these are stored together, in one value for each group.
 */
export type LatestCursor = Pick<StoredCursor, 'epoch' | 'cursor' | 'skipped'>;

/** By the ids of the logs. */
export type LatestCursors = ReadonlyMap<string, LatestCursor>;

/**
 * The present cursor of a log.
 *
 * @returns `stored` itself if it is the newest
 */
export function latestOf(stored: StoredCursor, latest: LatestCursor | undefined): StoredCursor {
  // With each new epoch, the cursor of the log is written again.
  if (latest === undefined || latest.epoch !== stored.epoch) return stored;
  if (latest.cursor <= stored.cursor && latest.skipped <= stored.skipped) return stored;
  return {
    ...stored,
    cursor: Math.max(latest.cursor, stored.cursor),
    skipped: Math.max(latest.skipped, stored.skipped),
  };
}

/**
 * The cursor of a log that the group has not read yet. Epochs count from the group's creation in
 * seconds since 1970. So a group that is deleted and created again has higher epochs than before:
 * output logs remember the epochs of a group's producers.
 */
export function firstCursor({ createdMs, firstEpoch = 0 }: StoredGroup): StoredCursor {
  const epoch = Math.max(Math.floor(createdMs / 1000), firstEpoch);
  return { owner: '', epoch, cursor: 0, skipped: 0, skippedBefore: 0, resetEpoch: epoch };
}

/** A cursor after a reset. It has a new epoch, so its owners start again from there. */
export function resetCursor(stored: StoredCursor, cursor: number, letters?: LetterMark): StoredCursor {
  const epoch = stored.epoch + 1;
  const skippedBefore = stored.skippedBefore + stored.skipped;
  return {
    ...stored,
    shares: stored.shares?.map(({ slots, owner }) => ({ slots, owner, epoch, cursor, skipped: 0 })),
    notes: undefined,
    cursor,
    epoch,
    resetEpoch: epoch,
    skipped: 0,
    skippedBefore,
    crashes: undefined,
    letters,
    restoredResults: undefined,
    unfinishedOffset: undefined,
    progress: undefined,
    metadata: undefined,
  };
}

/** As {@link resetCursor}, if the group also repeats the records that have dead letters. */
export function repeatingCursor(stored: StoredCursor, cursor: number): StoredCursor {
  const reached = Math.max(stored.cursor, stored.letters?.untilOffset ?? 0, stored.repeatsUntil ?? 0);
  return { ...resetCursor(stored, cursor), repeatsUntil: cursor < reached ? reached : undefined };
}

/** The restored results of a cursor, until it has passed them all. */
export function resultsAhead({ restoredResults, cursor }: StoredCursor): StoredCursor['restoredResults'] {
  return restoredResults && Object.values(restoredResults).some((offset) => offset > cursor)
    ? restoredResults
    : undefined;
}

/** The mark of a cursor, while records after it may have dead letters. */
export function lettersAhead({ letters, cursor }: StoredCursor): LetterMark | undefined {
  return letters !== undefined && letters.untilOffset > cursor ? letters : undefined;
}

/** Whether the group gets records again, which may have pending letters. */
export function isRepeating({ repeatsUntil = 0, cursor }: StoredCursor): boolean {
  return cursor < repeatsUntil;
}

// Unknown fields are kept, because a later release may have written them.
const subscriptionRecord = z.looseObject({
  subject: z.string(),
  patterns: z.array(z.string()),
  matchesDeadLetters: z.boolean(),
  isFromStart: z.boolean(),
});
const groupRecord = z.looseObject({
  createdMs: z.number(),
  subscriptions: z.array(subscriptionRecord).optional(),
  isRestored: z.boolean().optional(),
  kafkaUsedMs: z.number().optional(),
  firstEpoch: z.number().optional(),
  topics: z.array(z.string()).optional(),
  paused: z.array(z.string()).optional(),
});
const crashesRecord = z.looseObject({
  losses: z.number(),
  deaths: z.object({ offset: z.number(), count: z.number() }).optional(),
  attempt: z.object({ epoch: z.number(), sequence: z.number(), offset: z.number().optional() }).optional(),
});
const progressRecord = z.looseObject({
  epoch: z.number(),
  format: z.string(),
  sequence: z.number(),
  data: z.string(),
  front: z.number(),
  waiting: z.number(),
  counts: z.array(z.number()).optional(),
  isFull: z.boolean().optional(),
});
const jobRecord = z.looseObject({ offset: z.number(), lane: z.number() });
const noteRecord = jobRecord.extend({
  id: z.number(),
  kind: z.string(),
  attempts: z.number(),
  dueAtMs: z.number().optional(),
  isPostponed: z.boolean().optional(),
  error: z.string().optional(),
});
const keysRecord = z.looseObject({
  slots: z.number().optional(),
  owner: z.string().default(''),
  epoch: z.number(),
  cursor: z.number(),
  skipped: z.number().default(0),
  crashes: crashesRecord.optional(),
  progress: progressRecord.optional(),
});
const cursorRecord = keysRecord.extend({
  shares: z.array(keysRecord).optional(),
  sharedFormat: z.string().optional(),
  kept: z.array(jobRecord.extend({ member: z.string(), epoch: z.number(), format: z.string() })).optional(),
  notes: z.array(noteRecord).optional(),
  lastNoteId: z.number().optional(),
  skippedBefore: z.number().default(0),
  resetEpoch: z.number().default(0),
  outputLog: z.string().optional(),
  delayMs: z.number().optional(),
  restoredResults: z.record(z.string(), z.number()).optional(),
  unfinishedOffset: z.number().optional(),
  takesReplays: z.boolean().optional(),
  replayEnds: z.record(z.string(), z.number()).optional(),
  letters: z.object({ log: z.string(), firstOffset: z.number(), untilOffset: z.number() }).optional(),
  repeatsUntil: z.number().optional(),
  superseded: z
    .object({
      id: z.string(),
      recovery: z.string().optional(),
      ranges: z.array(z.tuple([z.number(), z.number()])),
      droppedUntil: z.number().optional(),
    })
    .optional(),
  metadata: z.string().optional(),
});
export const profileRecord: z.ZodType<Profile> = z.looseObject({
  instanceId: z.string().optional(),
  sessionTimeoutMs: z.number(),
  rebalanceTimeoutMs: z.number(),
  protocolType: z.string(),
  protocols: z.array(z.object({ name: z.string(), metadata: z.string() })),
  topics: z.array(z.string()),
  clientId: z.string(),
  host: z.string(),
  subject: z.string(),
  assignor: z.enum(assignors).optional(),
  pattern: z.string().optional(),
  matched: z.array(z.string()).optional(),
});
export const shareRecord: z.ZodType<Share> = z.looseObject({
  assignment: z.string(),
  partitions: z.array(z.object({ topic: z.string(), partitions: z.array(z.number()) })),
});
const holdingRecord = z.object({
  topic: z.string(),
  topicId: z.string(),
  partitions: z.array(z.number()),
  revoked: z.array(z.number()),
});
const memberRecord = z.object({
  id: z.string(),
  profile: profileRecord,
  share: shareRecord.optional(),
  epoch: z.number().optional(),
  previousEpoch: z.number().optional(),
  holdings: z.array(holdingRecord).optional(),
});
const rosterRecord = z.object({
  phase: z.enum(['empty', 'joining', 'assigning', 'stable']),
  generation: z.number(),
  assignor: z.enum(assignors).optional(),
  protocolType: z.string(),
  protocol: z.string(),
  leader: z.string(),
  isLeaderWatching: z.boolean().optional(),
  members: z.array(memberRecord),
});
/** For each log its epoch, its cursor, and the number of skipped records. */
const latestRecord = z.record(z.string(), z.tuple([z.number(), z.number(), z.number()]));

export function encodeGroup(group: StoredGroup): Uint8Array {
  return Buffer.from(JSON.stringify(group));
}

export function encodeCursor(cursor: StoredCursor): Uint8Array {
  return Buffer.from(JSON.stringify(cursor));
}

export function encodeRoster(roster: Roster): Uint8Array {
  return Buffer.from(JSON.stringify(roster));
}

export function decodeRoster({ value }: Pick<KeyValue, 'value'>): Roster {
  return rosterRecord.parse(JSON.parse(Buffer.from(value).toString()));
}

export function encodeLatest(latest: Iterable<readonly [log: string, cursor: LatestCursor]>): Uint8Array {
  const record: Record<string, readonly number[]> = {};
  for (const [log, { epoch, cursor, skipped }] of latest) record[log] = [epoch, cursor, skipped];
  return Buffer.from(JSON.stringify(record));
}

export function decodeLatest({ value }: Pick<KeyValue, 'value'>): LatestCursors {
  const record = latestRecord.parse(JSON.parse(Buffer.from(value).toString()));
  return new Map(Object.entries(record).map(([log, [epoch, cursor, skipped]]) => [log, { epoch, cursor, skipped }]));
}

export function decodeGroup({ value }: Pick<KeyValue, 'value'>): StoredGroup {
  return groupRecord.parse(JSON.parse(Buffer.from(value).toString()));
}

export function decodeCursor({ value }: Pick<KeyValue, 'value'>): StoredCursor {
  return cursorRecord.parse(JSON.parse(Buffer.from(value).toString()));
}

/** What a key of a group contains: its record, latest cursors, roster, or cursor in one log. */
export type GroupKey =
  | { readonly kind: 'group' | 'latest' | 'roster'; readonly group: string }
  | { readonly kind: 'cursor'; readonly group: string; readonly log: string };

export function parseGroupKey(key: string): GroupKey {
  const [, name = '', part, log] = key.split('/');
  const group = name.includes('%') ? decodeURIComponent(name) : name;
  if (part === 'roster') return { kind: part, group };
  if (log !== undefined) return { kind: 'cursor', group, log };
  return { kind: part === undefined ? 'group' : 'latest', group };
}

/** The present cursor of a group in one log. */
export interface FoundCursor {
  readonly group: string;
  /** The id of the log. */
  readonly log: string;
  readonly stored: StoredCursor;
}

/** Finds the present cursors of groups. It must get their entries in the order of the keys. */
export class CursorScan {
  #group = '';
  #latest: LatestCursors = new Map();

  /**
   * @param isWanted tells which logs to decode. Default: all
   * @returns `undefined` if the entry is not the cursor of a wanted log
   */
  next(entry: KeyValue, isWanted: (log: string) => boolean = () => true): FoundCursor | undefined {
    const key = parseGroupKey(entry.key);
    if (key.kind === 'latest') [this.#group, this.#latest] = [key.group, decodeLatest(entry)];
    if (key.kind !== 'cursor' || !isWanted(key.log)) return undefined;
    const { group, log } = key;
    const latest = group === this.#group ? this.#latest.get(log) : undefined;
    return { group, log, stored: latestOf(decodeCursor(entry), latest) };
  }
}
