import { defaultLog } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import { isJson } from '@commitlog/runtime';
import { CatalogError, needsUpgrade } from '../records/catalog-error.js';
import type { CatalogLog, LogStream, StreamChange } from '../records/catalog-types.js';
import { partitionedNameOf } from '../records/partitioned-records.js';
import { contentTypeOf } from './deletion.js';
import { requireStream, requireTtl, requireType } from './log-settings.js';

/*
 * Changes of a log's content type and time to live. A log that becomes one of JSON gets a fence in
 * its metadata. Like a seal, it also binds a leader whose copy of the catalog is old.
 */

interface Metadata {
  /** `of` is the id of the log: a restored replica may belong to another one. */
  readonly jsonFence?: { readonly of: string; readonly epoch: number };
}

/** @throws CatalogError `invalid`, `needs-upgrade` */
export function requireStreamChange({ contentType, ttlSeconds }: StreamChange, features: Features | undefined): void {
  if (contentType === undefined && ttlSeconds === undefined) return;
  if (contentType !== undefined) requireType(contentType);
  requireTtl(ttlSeconds ?? undefined);
  if (features?.has('streamChanges') === false) throw needsUpgrade('to change a content type or a time to live');
}

/** Whether a log has the type and the time to live that a change asks for. */
export function hasStream(log: Pick<CatalogLog, 'stream'>, { contentType, ttlSeconds }: StreamChange): boolean {
  if (contentType !== undefined && contentType !== contentTypeOf(log)) return false;
  if (ttlSeconds === undefined) return true;
  return log.stream?.expiresAtMs === undefined && ttlSeconds === (log.stream?.ttlSeconds ?? null);
}

/**
 * A plain log after a change.
 *
 * @throws CatalogError `invalid`
 */
export function withStreamChange(
  log: CatalogLog,
  { contentType, ttlSeconds }: StreamChange,
  { hasSchedule, nowMs }: { readonly hasSchedule: boolean; readonly nowMs: number },
): CatalogLog {
  let changed = log;
  if (contentType !== undefined && !hasStream(log, { contentType })) {
    requireIndependent(log, 'content_type', 'it has the type of');
    requireUnscheduled({ name: log.name, contentType: contentTypeOf(log) }, contentType, hasSchedule);
    changed = withType(log, contentType);
  }
  if (ttlSeconds === undefined || hasStream(log, { ttlSeconds })) return changed;
  const { ttlSeconds: _ttl, ttlSinceMs: _since, expiresAtMs: _expiry, ...lasting } = streamOf(changed);
  if (ttlSeconds === null) return { ...changed, stream: lasting };
  requireIndependent(log, 'ttl_ms', 'it lives as long as');
  if (hasSchedule) throw refusal('ttl_ms', `"${log.name}" has a schedule, whose entries would be lost when it expires`);
  const stream = { ...lasting, ttlSeconds, ttlSinceMs: nowMs };
  requireStream(stream, log.settings);
  return { ...changed, stream };
}

/** The log with this type. It is the same object if the type is. */
export function withType(log: CatalogLog, contentType: string): CatalogLog {
  if (contentType === contentTypeOf(log)) return log;
  return { ...log, stream: { ...log.stream, contentType, typeEpoch: typeEpochOf(log) + 1 } };
}

/** A log of JSON would refuse an entry that its schedule has accepted before. */
export function requireUnscheduled(
  { name, contentType: before = '' }: { readonly name: string; readonly contentType?: string },
  after: string,
  hasSchedule: boolean,
): void {
  if (!hasSchedule || isJson(before) || !isJson(after)) return;
  throw refusal('content_type', `"${name}" has a schedule, whose entries may not be JSON: use a new log`);
}

/** The metadata with the fence of the log's type. It does not replace a later one. */
export function withJsonFence(metadata: string, log: CatalogLog): string {
  const epoch = Math.max(typeEpochOf(log), fencedEpoch(metadata, log));
  return JSON.stringify({ ...JSON.parse(metadata || '{}'), jsonFence: { of: log.id, epoch } });
}

/** Any later change of the type lifts a fence, so no replica has to remove it. */
export function isFencedForJson(metadata: string, log: CatalogLog): boolean {
  // The metadata of `default` is the state of the cluster.
  return log.name !== defaultLog && fencedEpoch(metadata, log) > typeEpochOf(log);
}

function fencedEpoch(metadata: string, { id }: CatalogLog): number {
  const { jsonFence } = metadata === '' ? {} : (JSON.parse(metadata) as Metadata);
  return jsonFence?.of === id ? jsonFence.epoch : 0;
}

function typeEpochOf({ stream }: CatalogLog): number {
  return stream?.typeEpoch ?? 0;
}

function streamOf(log: CatalogLog): LogStream {
  return log.stream ?? { contentType: contentTypeOf(log) };
}

/** Refuses a partition and a dead-letter log. */
function requireIndependent(log: CatalogLog, field: string, relation: string): void {
  const whole = partitionedNameOf(log);
  if (whole !== undefined) throw refusal(field, `"${log.name}" is only one partition: ${relation} "${whole}"`);
  if (log.deadLettersOf !== undefined) throw refusal(field, `"${log.name}" has dead letters: ${relation} their log`);
}

function refusal(field: string, message: string): CatalogError {
  return new CatalogError('invalid', message, { field });
}
