/** Converts the settings and descriptions of logs to and from the messages of the API. */

import { inspect } from 'node:util';
import { isLogName, logNameProblem, logsV1, type PartitionHash } from '@commitlog/api/client';
import { CommitlogError } from '../errors.js';
import { invalid } from '../failures.js';
import { ageMsOf, type Duration } from '../public/duration.js';
import type {
  CompactionRun,
  CompactionStatus,
  LogChange,
  LogDescription,
  LogFork,
  LogPartition,
  LogSettings,
  LogState,
  Retention,
} from '../public/logs.js';
import { isPlain, requireAtMostOne } from '../public/options.js';
import { requireTimeToArchive } from './changed-settings.js';

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function named(name: string): string {
  if (typeof name === 'string' && isLogName(name)) return name;
  throw invalid(logNameProblem(String(name)));
}

/** Checks the result of a function. A duration replaces the number that was copied from the log. */
export function returnedSettings(settings: LogChange): LogChange {
  if (settings instanceof Promise) throw invalid('expected settings, got a promise: use a function that is not async');
  const changed: Record<string, unknown> = { ...settings };
  for (const [setting, text, ms] of durations) {
    const given = changed[setting];
    if (isPlain(given) && Reflect.get(given, text) !== undefined) changed[setting] = { ...given, [ms]: undefined };
  }
  return isPlain(settings) ? changed : settings;
}

/** The durations that have two forms. */
const durations = [
  ['retention', 'maxAge', 'maxAgeMs'],
  ['compact', 'minAge', 'minAgeMs'],
  ['compact', 'tombstoneAge', 'tombstoneMs'],
  ['archive', 'after', 'afterMs'],
] as const;

/** As {@link wireSettings}, for a new log, which any object as `compact` makes a compacted one. */
export function wireNewSettings(settings: LogSettings): ReturnType<typeof wireSettings> {
  if (isPlain(settings.compact) && settings.compact.enable === false)
    throw invalid('compact: expected no `enable: false`. For a log without compaction, pass compact: false');
  return wireSettings(settings);
}

export function wireSettings(
  settings: LogSettings,
): Pick<logsV1.CreateLogRequest, 'replicas' | 'retention' | 'compaction' | 'archive'> {
  const { replicas, retention, compact, archive } = settings;
  for (const [setting, text, ms] of durations) requireAtMostOne(Object(settings[setting]), text, ms);
  if (replicas !== undefined && ![1, 3, 5].includes(replicas)) {
    throw invalid(`replicas: expected 1, 3 or 5, got ${String(replicas)}`);
  }
  const wired = {
    replicas,
    retention: wireRetention(retention),
    compaction: wireCompaction(compact),
    archive: wireArchive(archive),
  };
  requireTimeToArchive(wired.retention, wired.archive);
  return wired;
}

function wireRetention(retention: LogSettings['retention']): logsV1.Retention | undefined {
  if (retention === undefined) return undefined;
  // Any other value would mean "no limits", and `change` would remove the limits of the log.
  if (!isPlain(retention)) {
    throw invalid(`retention: expected an object such as { maxAge: '30d' }, got ${inspect(retention)}`);
  }
  const {
    maxAge,
    maxAgeMs = maxAge === undefined ? undefined : ageMsOf('retention.maxAge', maxAge),
    maxBytes,
  } = retention;
  return {
    maxAgeMs: wireLimit('retention.maxAgeMs', maxAgeMs, 1),
    maxBytes: wireLimit('retention.maxBytes', maxBytes, 1),
  };
}

function wireCompaction(compact: LogSettings['compact']): logsV1.Compaction | undefined {
  if (compact === undefined || compact === false) return undefined;
  if (compact === true) return {};
  if (!isPlain(compact)) {
    throw invalid(`compact: expected true, or an object such as { minAge: '1h' }, got ${inspect(compact)}`);
  }
  const { minAge, minAgeMs, tombstoneAge, tombstoneMs } = compact;
  const timeOf = (name: string, text: string | undefined) => (text === undefined ? text : ageMsOf(name, text));
  return {
    minAgeMs: wireLimit('compact.minAgeMs', timeOf('compact.minAge', minAge) ?? minAgeMs, 0),
    tombstoneMs: wireLimit('compact.tombstoneMs', timeOf('compact.tombstoneAge', tombstoneAge) ?? tombstoneMs, 0),
  };
}

function wireArchive(archive: LogSettings['archive']): logsV1.Archive | undefined {
  if (archive === undefined) return undefined;
  if (archive === false) return {};
  if (!isPlain(archive)) {
    throw invalid(`archive: expected false, or an object such as { after: '2d' }, got ${inspect(archive)}`);
  }
  const { after, afterMs } = archive;
  return {
    afterMs: wireLimit('archive.afterMs', after === undefined ? afterMs : ageMsOf('archive.after', after), 1000),
  };
}

export function wireTtl(ttl: Duration | undefined): bigint | undefined {
  return ttl === undefined ? undefined : wireLimit('ttl', ageMsOf('ttl', ttl), 1);
}

/** @throws CommitlogError `INVALID_ARGUMENT` */
export function wireOffset(before: number): bigint {
  if (Number.isSafeInteger(before) && before >= 0) return BigInt(before);
  throw invalid(`before: expected a whole number from 0 to 2^53 − 1, got ${String(before)}`);
}

function wireLimit(name: string, value: number | undefined, min: number): bigint | undefined {
  if (value === undefined) return undefined;
  if (Number.isSafeInteger(value) && value >= min) return BigInt(value);
  throw invalid(`${name}: expected a whole number from ${min} up, got ${value}`);
}

/**
 * Checks the log that a creation has returned. The servers compare only settings that they get.
 *
 * @throws CommitlogError `LOG_EXISTS`
 */
export function requireCreated(name: string, { compact }: LogSettings, log: logsV1.LogDescription | undefined): void {
  if (compact !== false || log?.compaction === undefined) return;
  throw new CommitlogError('LOG_EXISTS', `the log "${name}" exists, and is compacted`);
}

export function compactionStatusOf({ last, running, problem }: logsV1.CompactionStatus = {}): CompactionStatus {
  const progress = running && {
    phase: running.phase as NonNullable<CompactionStatus['running']>['phase'],
    doneBytes: Number(running.doneBytes),
    totalBytes: Number(running.totalBytes),
  };
  return { ...(last && { last: runOf(last) }), ...(progress && { running: progress }), ...(problem && { problem }) };
}

function runOf(run: logsV1.CompactionRun): CompactionRun {
  return {
    timeMs: Number(run.timeMs),
    durationMs: Number(run.durationMs),
    recordsBefore: Number(run.recordsBefore),
    recordsAfter: Number(run.recordsAfter),
    bytesBefore: Number(run.bytesBefore),
    bytesAfter: Number(run.bytesAfter),
    heldBack: Number(run.heldBack),
    tombstones: Number(run.tombstones),
  };
}

const states: Readonly<Partial<Record<logsV1.LogState, LogState>>> = {
  [logsV1.LogState.CREATED]: 'created',
  [logsV1.LogState.DELETED]: 'deleted',
};

export function described(log: logsV1.LogDescription | undefined): LogDescription {
  if (log === undefined) throw new CommitlogError('INTERNAL', 'the server sent a response without a log');
  const { log: name, id, state, replicas, retention, createTimeMs, deleteTimeMs, deadLettersOf } = log;
  const { contentType = 'application/octet-stream', ttlMs, expireTimeMs, fork, partition } = log;
  const description: LogDescription = {
    ...{ name, id, replicas },
    state: states[state] ?? 'active',
    retention: retentionOf(retention),
    ...topicSettingsOf(log),
    createTimeMs: Number(createTimeMs),
    contentType,
    ...(ttlMs !== undefined && { ttlMs: Number(ttlMs) }),
    ...(expireTimeMs !== undefined && { expireTimeMs: Number(expireTimeMs) }),
    ...(fork !== undefined && { fork: forkOf(fork) }),
    ...(log.forks && { forks: log.forks }),
    ...(deleteTimeMs !== undefined && { deleteTimeMs: Number(deleteTimeMs) }),
    ...restoreOf(log),
    ...(deadLettersOf !== undefined && { deadLettersOf }),
    ...(partition !== undefined && { partition: placeOf(partition) }),
  };
  return log.bytes === undefined ? description : { ...description, bytes: Number(log.bytes) };
}

function placeOf({ hash, growth, ...place }: logsV1.LogPartition): LogPartition {
  return {
    ...place,
    hash: hash as PartitionHash,
    ...(growth && { earlierPartitions: growth.earlierCounts, generationEnds: growth.generationEnds.map(Number) }),
  };
}

export function describedPartitioned(log: logsV1.PartitionedLogDescription | undefined): LogDescription {
  if (log === undefined) throw new CommitlogError('INTERNAL', 'the server sent a response without a log');
  const { name, id, partitions, hash, replicas, retention, contentType, createTimeMs, deleteTimeMs } = log;
  return {
    ...{ name, id, replicas, contentType, partitions, hash: hash as PartitionHash },
    ...(log.growth && { earlierPartitions: log.growth.earlierCounts }),
    ...(log.keyPlacement && { keyPlacement: log.keyPlacement as 'hash' | 'any' }),
    state: deleteTimeMs === undefined ? 'active' : 'deleted',
    ...(log.forks && { forks: log.forks }),
    retention: retentionOf(retention),
    ...topicSettingsOf(log),
    createTimeMs: Number(createTimeMs),
    ...(deleteTimeMs !== undefined && { deleteTimeMs: Number(deleteTimeMs) }),
    ...restoreOf(log),
  };
}

function restoreOf({ restore }: Pick<logsV1.LogDescription, 'restore'>): Pick<LogDescription, 'restore'> {
  if (restore === undefined) return {};
  return { restore: restore.pointTimeMs === undefined ? {} : { pointTimeMs: Number(restore.pointTimeMs) } };
}

function forkOf({ sourceId, offset, requestedOffset, requestedSubOffset }: logsV1.LogFork): LogFork {
  const requested = { offset: Number(requestedOffset), subOffset: Number(requestedSubOffset) };
  return { source: sourceId, offset: Number(offset), requested };
}

function retentionOf({ maxAgeMs, maxBytes }: logsV1.Retention = {}): Retention {
  return {
    ...(maxAgeMs !== undefined && { maxAgeMs: Number(maxAgeMs) }),
    ...(maxBytes !== undefined && { maxBytes: Number(maxBytes) }),
  };
}

type TopicSetting = 'compaction' | 'archive' | 'kafka';

function topicSettingsOf({
  compaction,
  archive,
  kafka,
}: Pick<logsV1.LogDescription, TopicSetting>): Pick<LogDescription, TopicSetting> {
  const { minAgeMs, tombstoneMs } = compaction ?? {};
  const times = {
    ...(minAgeMs !== undefined && { minAgeMs: Number(minAgeMs) }),
    ...(tombstoneMs !== undefined && { tombstoneMs: Number(tombstoneMs) }),
  };
  return {
    ...(compaction && { compaction: times }),
    ...(archive && { archive: archive.afterMs === undefined ? {} : { afterMs: Number(archive.afterMs) } }),
    ...(kafka && { kafka: kafka.values }),
  };
}
