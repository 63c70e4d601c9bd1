import { inspect } from 'node:util';
import { LogError } from './errors.js';
import type { SealedSegment } from './format/manifest.js';

/** Limits of a log. A segment is removed if either limit is exceeded. Without limits, none is. */
export interface RetentionPolicy {
  /** Maximum age of records in ms, 0 or more. */
  readonly ageMsMax?: number;
  /** Maximum size of the log in bytes, 0 or more. The oldest segments are removed first. */
  readonly bytesMax?: number;
}

/** A part of a log that is removed as a whole. */
export type LogPart = Pick<SealedSegment, 'base' | 'end' | 'bytes'>;

/**
 * Calculates the first index to keep under a policy. Only whole segments are removed, and never the
 * last one.
 *
 * @param segments in log order, the last one active; see `Log.segments`
 * @param nowMs wall clock of the deciding node, in ms since 1970. Ages are based on append times,
 * which come from the leader's clock, not from producers
 * @returns the first index to keep, for `Log.trimBefore`
 * @throws LogError `settings` for an invalid number of ms or bytes, or without a log: a mistake
 * must not delete data
 */
export function retentionStart(segments: readonly LogPart[], policy: RetentionPolicy, nowMs: number): number {
  checkRetention(policy, nowMs);
  if (segments.length === 0) throw new LogError('settings', "segments: expected a log's segments, got none");
  const sealed = segments.slice(0, -1);
  const dropped = Math.max(expired(sealed, policy, nowMs), excess(segments, policy));
  return segments[Math.min(dropped, sealed.length)]!.base.index + 1;
}

/**
 * Checks a policy, and the time at which it is applied.
 *
 * @throws LogError `settings` for an invalid number of ms or bytes
 */
export function checkRetention({ ageMsMax, bytesMax }: RetentionPolicy, nowMs: number): void {
  requireAmount('nowMs', nowMs);
  if (ageMsMax !== undefined) requireAmount('ageMsMax', ageMsMax);
  if (bytesMax !== undefined) requireAmount('bytesMax', bytesMax);
}

function requireAmount(name: string, value: number): void {
  // `Infinity` is a valid limit that nothing reaches.
  if (typeof value === 'number' && value >= 0) return;
  throw new LogError('settings', `${name}: expected a number from 0 up, got ${inspect(value)}`);
}

/** Number of oldest segments in which all records are too old. */
function expired(sealed: readonly LogPart[], { ageMsMax }: RetentionPolicy, nowMs: number): number {
  if (ageMsMax === undefined) return 0;
  const firstYoung = sealed.findIndex(({ end }) => end.appendTime >= nowMs - ageMsMax);
  return firstYoung === -1 ? sealed.length : firstYoung;
}

/** Number of oldest segments that must be removed for the rest to fit. */
function excess(segments: readonly LogPart[], { bytesMax }: RetentionPolicy): number {
  if (bytesMax === undefined) return 0;
  let [bytes, kept] = [0, segments.length];
  while (kept > 0 && bytes + segments[kept - 1]!.bytes <= bytesMax) {
    kept -= 1;
    bytes += segments[kept]!.bytes;
  }
  return kept;
}
