import { archiveAfterMsMin, isLogName, logNameProblem } from '@commitlog/api';
import type { SystemStore } from '@commitlog/cluster';
import { byteUnits, mediaTypeOf, quantityText, timeUnits } from '@commitlog/runtime';
import { CatalogError } from '../records/catalog-error.js';
import { isForksOnly, keys, ownCopy } from '../records/catalog-records.js';
import type {
  CatalogLog,
  ChangeOptions,
  LogCompaction,
  LogPurpose,
  LogSettings,
  LogStream,
} from '../records/catalog-types.js';
import { partitionedNameOf } from '../records/partitioned-records.js';
import { contentTypeOf } from './deletion.js';

export const defaultSettings: LogSettings = { replicas: 3, retention: {} };

/** Maximum length of `kafka` as JSON. Each partition has a copy. */
const kafkaCharactersMax = 2048;
/** The Durable Streams protocol has its subscriptions at these paths. */
const reservedPrefix = '__ds/';

export interface SettingsComponents {
  /** The retention of a new log whose creator gives none. Default: no limits. */
  readonly newLogRetention?: LogSettings['retention'] | undefined;
  /** Rejects unless all running nodes can use the bucket of the archive. Default: no check. */
  readonly requireBucket?: () => Promise<void>;
}

/** Checks a name that a log is about to get. @throws CatalogError `invalid` */
export function requireName(name: string): void {
  if (!isLogName(name)) throw new CatalogError('invalid', logNameProblem(name), { field: 'name' });
  if (name.startsWith(reservedPrefix)) {
    const message = `HTTP reserves the names that begin with "${reservedPrefix}": use another name than "${name}"`;
    throw new CatalogError('invalid', message, { field: 'name' });
  }
}

/** @throws CatalogError `invalid` for the first setting that is out of range */
export function requireSettings({ replicas, retention, compaction, archive, kafka }: Partial<LogSettings>): void {
  if (replicas !== undefined && ![1, 3, 5].includes(replicas)) throw invalid('replicas', '1, 3 or 5', replicas);
  for (const field of ['maxAgeMs', 'maxBytes'] as const) {
    const value = retention?.[field];
    if (value !== undefined && !(Number.isSafeInteger(value) && value > 0)) {
      throw invalid(`retention.${field}`, 'a whole number from 1 up', value);
    }
  }
  for (const field of ['minAgeMs', 'tombstoneMs'] as const) {
    const value = compaction?.[field];
    if (value !== undefined && !(Number.isSafeInteger(value) && value >= 0)) {
      throw invalid(`compaction.${field}`, 'a whole number from 0 up', value);
    }
  }
  const afterMs = archive?.afterMs;
  if (afterMs !== undefined && !(Number.isSafeInteger(afterMs) && afterMs >= archiveAfterMsMin)) {
    throw invalid('archive.afterMs', `a whole number from ${archiveAfterMsMin} up, which is 1 s`, afterMs);
  }
  if (afterMs !== undefined && compaction !== undefined) {
    throw new CatalogError('invalid', 'a compacted log cannot have an archive: choose one of them', {
      field: 'archive',
    });
  }
  const { length } = JSON.stringify(kafka ?? {});
  if (length > kafkaCharactersMax) throw invalid('kafka', `at most ${kafkaCharactersMax} characters`, length);
}

/** The settings of a log after a change. @throws CatalogError `invalid` */
export function changedSettings(
  log: Pick<CatalogLog, 'name' | 'settings' | 'partition'>,
  change: Partial<LogSettings>,
  { enablesCompaction }: ChangeOptions = {},
): LogSettings {
  requireCompatible(log, change);
  const whole = partitionedNameOf(log);
  // All partitions could become compacted at the same time.
  if (whole !== undefined && log.settings.archive === undefined && startsArchiving(change)) {
    const message = `"${log.name}" is only one partition: use \`commitlog log change ${whole} --archive-after AGE\``;
    throw new CatalogError('invalid', message, { field: 'archive' });
  }
  if (becomesCompacted(log, change)) {
    const advice = `use \`commitlog log change ${whole ?? log.name} --compact\``;
    if (whole !== undefined) throw notCompactable(log, `it is only one partition: ${advice}`);
    if (!enablesCompaction) {
      const message = `"${log.name}" is not compacted. To turn that on, ${advice}, or \`compact: { enable: true }\` in the SDK`;
      throw new CatalogError('invalid', message, { field: 'compaction' });
    }
  }
  return mergedSettings(log.settings, change);
}

/** An archive that is turned off stays in the settings, unless the log has never had one. */
export function mergedSettings(settings: LogSettings, change: Partial<LogSettings> = {}): LogSettings {
  const { archive = settings.archive, ...others } = change;
  const hasArchive = archive !== undefined && (archive.afterMs ?? settings.archive) !== undefined;
  return hasArchive ? { ...settings, ...others, archive } : { ...settings, ...others };
}

/** Whether a change turns the archive on. @param before default: those of a new log */
export function startsArchiving(change: Partial<LogSettings>, before: LogSettings = defaultSettings): boolean {
  return change.archive?.afterMs !== undefined && before.archive?.afterMs === undefined;
}

/** Compaction rewrites old records, and archived ones are immutable. @throws CatalogError */
export function requireCompatible(log: Pick<CatalogLog, 'name' | 'settings'>, change: Partial<LogSettings>): void {
  if (change.compaction !== undefined && log.settings.archive !== undefined) {
    throw notCompactable(log, `it has an archive: ${copyAdvice(log.name)}`);
  }
  if (startsArchiving(change) && log.settings.compaction !== undefined) {
    const message = `"${log.name}" is compacted, so it cannot have an archive: use a retention to limit its size`;
    throw new CatalogError('invalid', message, { field: 'archive' });
  }
}

export function becomesCompacted(log: Pick<CatalogLog, 'settings'>, change: Partial<LogSettings>): boolean {
  return change.compaction !== undefined && log.settings.compaction === undefined;
}

/**
 * Checks a log or a partition that becomes compacted. A new fork changes the revision of its
 * source, so the result holds for that revision.
 *
 * @throws CatalogError `invalid`
 */
export async function requireCompactable(log: CatalogLog, store: SystemStore): Promise<void> {
  const { fork, ttlSeconds, expiresAtMs } = log.stream ?? {};
  if (log.deadLettersOf !== undefined) {
    throw notCompactable(log, 'a dead letter would replace others with its key: trim it, or give it a retention');
  }
  if (log.partition?.earlierCounts !== undefined) {
    const [name, { count, hash }] = [partitionedNameOf(log)!, log.partition];
    const advice = copyAdvice(name, `--compact --partitions ${count} --hash ${hash}`);
    throw notCompactable({ name }, `it has grown, so old values would stay in former partitions: ${advice}`);
  }
  if (fork !== undefined) throw notCompactable(log, `it is a fork: ${copyAdvice(log.name)}`);
  if ((ttlSeconds ?? expiresAtMs) !== undefined) {
    throw notCompactable(log, `it expires, and would lose all keys: ${copyAdvice(log.name)}`);
  }
  const { entries: forks } = await store.range({ prefix: keys.fork(log.id, ''), limit: 1, ...ownCopy });
  if (forks.length === 0) return;
  throw notCompactable(log, `its forks would lose records: delete them, or ${copyAdvice(log.name)}`);
}

/** How to get the records of a log into a new one, which is created with these flags. */
export function copyAdvice(name: string, flags = '--compact'): string {
  return `copy it with \`commitlog log create NEW ${flags}\` and \`commitlog consume --log ${name} --output ndjson | commitlog produce --log NEW --format ndjson\``;
}

function notCompactable({ name }: Pick<CatalogLog, 'name'>, why: string): CatalogError {
  return new CatalogError('invalid', `"${name}" cannot become compacted, because ${why}`, { field: 'compaction' });
}

/** Whether a log has all settings that are given. */
export function hasSettings(log: LogSettings, given: Partial<LogSettings>): boolean {
  const { replicas = log.replicas, retention = log.retention, compaction, archive, kafka } = given;
  if (replicas !== log.replicas) return false;
  if (compaction !== undefined && !(log.compaction && hasSameFields(compaction, log.compaction))) return false;
  if (archive !== undefined && archive.afterMs !== log.archive?.afterMs) return false;
  if (kafka !== undefined && !hasSameFields(kafka, log.kafka ?? {})) return false;
  return retention.maxAgeMs === log.retention.maxAgeMs && retention.maxBytes === log.retention.maxBytes;
}

function hasSameFields<Fields extends object>(one: Fields, other: Fields): boolean {
  return (Object.keys({ ...one, ...other }) as (keyof Fields)[]).every((field) => one[field] === other[field]);
}

/** Settings as a person reads them in an error message. */
function settingsText({ replicas, retention, compaction, archive }: LogSettings): string {
  const { maxAgeMs, maxBytes } = retention;
  const limits = [
    maxAgeMs && `records of the last ${quantityText(maxAgeMs, timeUnits)}`,
    maxBytes && `at most ${quantityText(maxBytes, byteUnits)}`,
  ];
  const text = `${replicas} replicas, retention: ${limits.filter(Boolean).join(', ') || 'all records'}`;
  if (archive?.afterMs !== undefined) return `${text}, archived after ${quantityText(archive.afterMs, timeUnits)}`;
  return compaction === undefined ? text : `${text}, ${compactionText(compaction)}`;
}

function compactionText({ minAgeMs, tombstoneMs }: LogCompaction): string {
  const ages = [
    minAgeMs !== undefined && `records kept for at least ${quantityText(minAgeMs, timeUnits)}`,
    tombstoneMs !== undefined && `tombstones kept for ${quantityText(tombstoneMs, timeUnits)}`,
  ];
  return ['compacted', ...ages].filter(Boolean).join(', ');
}

/** A media type by RFC 9110, section 8.3.1. It becomes a header: one byte for each character. */
const typePattern = /^[\w!#$%&'*+.^`|~-]+\/[\w!#$%&'*+.^`|~-]+([\t ]*;[\t -~\x80-\xff]*)?$/;
const typeCharactersMax = 255;

/** @throws CatalogError `invalid` */
export function requireStream({ contentType, ttlSeconds, fork }: LogStream, settings: Partial<LogSettings>): void {
  // Readers of a table do not keep a log alive, so a quiet one would lose all its keys.
  if (ttlSeconds !== undefined && settings.compaction !== undefined) {
    const message =
      'a compacted log keeps its keys, so it cannot have a time to live: use a retention to remove old records';
    throw new CatalogError('invalid', message, { field: 'ttl_ms' });
  }
  // The type of a fork is checked when its source is known.
  if (fork === undefined) requireType(contentType);
  // The Durable Streams protocol allows 0.
  if (ttlSeconds !== 0) requireTtl(ttlSeconds);
}

/** @throws CatalogError `invalid` */
export function requireForkable({ name, settings }: Pick<CatalogLog, 'name' | 'settings'>): void {
  if (settings.compaction === undefined) return;
  const message = `"${name}" is compacted, so a fork would lose the records that later ones replace: fork another log`;
  throw new CatalogError('invalid', message, { field: 'fork' });
}

/** @throws CatalogError `invalid` */
export function requireType(type: string): void {
  if (type.length > typeCharactersMax) {
    throw invalid('content_type', `a MIME type of at most ${typeCharactersMax} characters`, type.length);
  }
  if (!typePattern.test(type)) throw invalid('content_type', 'a MIME type, such as application/json', type);
}

/** @throws CatalogError `invalid` */
export function requireTtl(ttlSeconds: number | undefined): void {
  if (ttlSeconds !== undefined && !(Number.isSafeInteger(ttlSeconds) && ttlSeconds > 0)) {
    throw invalid('ttl_ms', 'whole seconds, from 1 up', ttlSeconds * 1000);
  }
}

/** Whether a log has the type and the time to live that are given. */
export function hasPurpose(log: Pick<CatalogLog, 'stream'>, { contentType, ttlSeconds }: LogPurpose): boolean {
  if (contentType !== undefined && mediaTypeOf(contentType) !== mediaTypeOf(contentTypeOf(log))) return false;
  return ttlSeconds === undefined || ttlSeconds === log.stream?.ttlSeconds;
}

/** Type and time to live as a person reads them in an error message. */
function purposeText(log: CatalogLog): string {
  const ttlSeconds = log.stream?.ttlSeconds;
  const ttl =
    ttlSeconds === undefined ? 'no time to live' : `the time to live ${quantityText(ttlSeconds * 1000, timeUnits)}`;
  return `the type ${mediaTypeOf(contentTypeOf(log))} and ${ttl}`;
}

/** @throws CatalogError `exists` if the log has other settings than the given ones */
export function existing(log: CatalogLog, settings: Partial<LogSettings>, purpose: LogPurpose): CatalogLog {
  if (isForksOnly(log)) {
    const message = `"${log.name}" was deleted, and keeps its name as long as it has forks: use another name, or erase it with \`commitlog log purge ${log.name}\``;
    throw new CatalogError('exists', message);
  }
  if (!hasSettings(log.settings, settings)) {
    const message = `there is a log "${log.name}" with other settings (${settingsText(log.settings)}): change it, or use another name`;
    throw new CatalogError('exists', message);
  }
  if (hasPurpose(log, purpose)) return log;
  throw new CatalogError('exists', `there is a log "${log.name}" with ${purposeText(log)}: use another name`);
}

function invalid(field: string, expected: string, got: unknown): CatalogError {
  return new CatalogError('invalid', `${field}: expected ${expected}, got ${JSON.stringify(got)}`, { field });
}
