import {
  ApiError,
  anyGroupNameProblem,
  cutErrorText,
  type groupsV1,
  isAnyGroupName,
  isLogName,
  isNativeGroupName,
  keptJobsMax,
  requireInteger,
  requireOffset,
  retryErrorsMax,
} from '@commitlog/api';
import { logsMax } from '@commitlog/catalog';
import { isPrefix, type Wish } from './logs/patterns.js';
import type { EndedJob } from './state/jobs.js';
import type { From, HeldReport } from './state/member.js';
import type { SupersededLetters } from './state/superseded-letters.js';

/** Limits of one request. A member may have all logs, and `default`. */
const limits = { members: 1000, patterns: 100, held: logsMax + 1, hostCharacters: 256, idCharacters: 128 } as const;

/** The progress of joined shares may have the lanes of them all. */
const progressBytesMax = { whole: 32 * 1024, joined: 336 * 1024 };
const outcomeKinds = ['handled', 'retry', 'dead-letter'];
/** The highest `maxAttempts` of the SDK. */
const attemptsMax = 1_000_000;
/** Later than any retry, and early enough for a `Date`. */
const timeMsMax = 2n ** 47n;
const memberIdPattern = /^[A-Za-z0-9_-]{16,64}$/;
/** Maximum length of a text in an error. */
const shownCharactersMax = 64;

/** For administration, which includes Kafka's groups. @throws ApiError `INVALID_REQUEST` */
export function requireAnyGroupName(group: string): string {
  if (isAnyGroupName(group)) return group;
  throw invalid('group', anyGroupNameProblem(group));
}

/** @throws ApiError `INVALID_REQUEST` */
export function requireGroupName(group: string): string {
  if (isNativeGroupName(group)) return group;
  throw invalid(
    'group',
    `expected the name of a group, such as "billing", got ${shown(group)}: it has 1 to 128 letters, digits, "-", "_" and ".", begins with a letter or a digit, and has no ".."`,
  );
}

/** @throws ApiError `INVALID_REQUEST` */
export function requireMembers(members: readonly groupsV1.GroupMember[]): readonly groupsV1.GroupMember[] {
  if (members.length <= limits.members) return members;
  throw invalid('members', `expected at most ${limits.members} members, got ${members.length}: use several calls`);
}

/** @throws ApiError `INVALID_REQUEST` */
export function requireMemberId(memberId: string): string {
  if (memberIdPattern.test(memberId)) return memberId;
  throw invalid(
    'member_id',
    `expected 16 to 64 random letters, digits, "-" and "_" for the member's id, got ${shown(memberId)}`,
  );
}

/** @throws ApiError `INVALID_REQUEST` */
export function requireHost(host: string): string {
  if (host.length <= limits.hostCharacters) return host;
  throw invalid('host', `expected at most ${limits.hostCharacters} characters, got ${host.length}`);
}

/** @throws ApiError `INVALID_REQUEST` */
export function requireWish(logs: readonly string[], matchesDeadLetters: boolean): Wish {
  if (logs.length > limits.patterns) {
    throw invalid('logs', `expected at most ${limits.patterns} names and patterns, got ${logs.length}`);
  }
  for (const pattern of logs) requirePattern(pattern);
  return { patterns: logs, matchesDeadLetters };
}

/** @throws ApiError `INVALID_REQUEST` */
export function requireFrom(from: groupsV1.GroupMember['from']): From {
  switch (from?.$case) {
    case undefined:
      return 'start';
    case 'offset':
      return { offset: requireOffset(from.value) };
    case 'timeMs':
      return { time: requireInteger('time_ms', from.value, Number.MIN_SAFE_INTEGER) };
    case 'start':
    case 'end':
      if (from.value) return from.$case;
      throw invalid(from.$case, `${from.$case} must be true, or unset`);
  }
}

/** @throws ApiError `INVALID_REQUEST`, `INVALID_OFFSET` */
export function requireHeld({ held, takesNotes }: groupsV1.GroupMember): readonly HeldReport[] {
  if (held.length > limits.held) {
    throw invalid('held', `expected at most ${limits.held} logs of a member, got ${held.length}`);
  }
  return held.map(({ logId, epoch, cursor, skipped, isReleased, recovery, unfinishedOffset, ...more }) => ({
    log: logId,
    epoch,
    cursor: cursor === undefined ? undefined : requireOffset(cursor),
    skipped: requireInteger('skipped', skipped),
    isReleased,
    unfinishedOffset: unfinishedOffset === undefined ? undefined : requireOffset(unfinishedOffset),
    slowHandler: more.slowHandler,
    lastFailure: more.lastFailure && limitedFailure(more.lastFailure),
    wait: more.wait && limitedWait(more.wait),
    retryErrors: more.retryErrors
      ?.slice(0, retryErrorsMax)
      .map(({ offset, error }) => ({ offset, error: cutErrorText(error) })),
    superseded: more.superseded && requireSuperseded(more.superseded),
    progress: more.progress && requireProgress(more.progress, progressBytesMax[takesNotes ? 'joined' : 'whole']),
    keptJobs: more.keptJobs?.map(({ offset, lane }) => ({
      offset: requireOffset(offset),
      lane: requireInteger('lane', lane),
    })),
    settledNotes: more.settledNotes,
    hasBegun: more.hasBegun,
    recovery: recovery && {
      ...recovery,
      aloneOffset: recovery.aloneOffset === undefined ? undefined : requireOffset(recovery.aloneOffset),
    },
  }));
}

/** @throws ApiError `INVALID_REQUEST`, `INVALID_OFFSET` */
export function requireEndedJobs({ endedJobs }: groupsV1.GroupMember): readonly EndedJob[] {
  if (endedJobs.length > keptJobsMax) {
    throw invalid('ended_jobs', `expected at most ${keptJobsMax} jobs, got ${endedJobs.length}: use several calls`);
  }
  return endedJobs.map(({ logId: log, epoch, offset, outcome }) => ({
    log,
    epoch,
    offset: requireOffset(offset),
    outcome: outcome && requireOutcome(outcome),
  }));
}

function requireOutcome({ kind, attempts, dueAtMs, isPostponed, error }: groupsV1.JobOutcome): EndedJob['outcome'] {
  if (!outcomeKinds.includes(kind)) {
    throw invalid('kind', `expected one of ${outcomeKinds.join(', ')}, got ${shown(kind)}`);
  }
  return {
    kind,
    attempts: Math.min(attempts, attemptsMax),
    dueAtMs: dueAtMs === undefined ? undefined : Number(limitedTime(dueAtMs)),
    isPostponed,
    error: error && cutErrorText(error),
  };
}

/** @throws ApiError `INVALID_REQUEST` */
export function requireProgressFormat(format: string | undefined): string | undefined {
  if (format === undefined || format.length <= limits.idCharacters) return format;
  throw invalid('progress_format', `expected at most ${limits.idCharacters} characters, got ${format.length}`);
}

function requireProgress(
  { sequence, data, front, waiting, counts, format, isFull }: groupsV1.Progress,
  bytesMax: number,
): HeldReport['progress'] {
  if (data.length > bytesMax) {
    throw invalid('progress', `expected at most ${bytesMax} bytes, got ${data.length}`);
  }
  return {
    sequence,
    data: Buffer.from(data).toString('base64'),
    front: requireOffset(front),
    waiting,
    format: requireProgressFormat(format),
    ...(counts?.length && { counts }),
    ...(isFull && { isFull }),
  };
}

/** A member must not lose its logs over a field that is only for display, so none is refused. */
function limitedFailure({ error, timeMs, retryAtMs, ...failure }: groupsV1.RecordFailure): groupsV1.RecordFailure {
  return {
    ...failure,
    error: error && cutErrorText(error),
    timeMs: limitedTime(timeMs),
    retryAtMs: retryAtMs && limitedTime(retryAtMs),
  };
}

function limitedWait({ reason, untilMs, error }: groupsV1.LogWait): groupsV1.LogWait {
  return {
    reason: reason.slice(0, shownCharactersMax),
    untilMs: untilMs && limitedTime(untilMs),
    error: error && cutErrorText(error),
  };
}

function limitedTime(timeMs: bigint): bigint {
  return timeMs < timeMsMax ? timeMs : timeMsMax;
}

function requireSuperseded({ lettersId, recovery, ranges }: groupsV1.SupersededLetters): SupersededLetters {
  if (Math.max(lettersId.length, recovery.length) > limits.idCharacters) {
    throw invalid('superseded', 'expected the letters_id and the recovery from FindDeadLetters, got longer ones');
  }
  return {
    ...{ id: lettersId, recovery: recovery || undefined },
    ranges: ranges.map(({ firstOffset, nextOffset }) => [requireOffset(firstOffset), requireOffset(nextOffset)]),
  };
}

/** A log's name, or the beginning of one and `*`. It may end after a slash: `orders/*`. */
function requirePattern(pattern: string): void {
  const name = isPrefix(pattern) ? pattern.slice(0, -1) : pattern;
  if (pattern === '*' || isLogName(isPrefix(pattern) && name.endsWith('/') ? name.slice(0, -1) : name)) return;
  throw invalid(
    'logs',
    `expected names of logs, or prefixes followed by "*", such as "orders" and "shops/*", got ${shown(pattern)}`,
  );
}

export function invalid(field: string, message: string): ApiError {
  return new ApiError('INVALID_REQUEST', message, { metadata: { field } });
}

/** A caller's text for an error: quoted, and cut. */
export function shown(text: string): string {
  return JSON.stringify(text.length <= shownCharactersMax ? text : `${text.slice(0, shownCharactersMax - 1)}…`);
}
