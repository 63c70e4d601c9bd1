import { inspect } from 'node:util';
import { appendTimeOf, baseOffsetOf, termOf } from '@commitlog/record';
import type { ArchivedObject } from '../archive/archive-types.js';
import { ReplicatedLogError } from '../errors.js';
import { laterTerms } from '../storage/beginning.js';
import type { DataSlice } from './data-slices.js';
import type { ReadOptions } from './read.js';

/*
 * After a recovery or a restore, new records get the offsets of lost ones. So an offset alone does
 * not say what a reader has read. Its lineage does: no record before the offset had a higher term
 * or a later append time. Neither decreases along a log, so the last of these records decides.
 * Kafka's consumers use leader epochs in the same way (KIP-320).
 */

interface Log {
  readonly lineage: string;
  readonly firstOffset: number;
  readonly endOffset: number;
  readonly lastArchived: ArchivedObject | undefined;
  read(options: ReadOptions): AsyncIterable<DataSlice>;
}

/** The time is needed because two restores of one backup continue in the same term. */
export function lineageOf(term: number, appendTimeMs: number): string {
  return `${term}-${Math.max(0, appendTimeMs)}`;
}

/** See `ServedLog.hasLost`. */
export async function hasLost(log: Log, offset: number, lineage: string, signal?: AbortSignal): Promise<boolean> {
  const { term, appendTimeMs } = parseLineage(lineage);
  if (offset <= log.firstOffset || (lineage === log.lineage && offset <= log.endOffset)) return false;
  const { lastArchived: last } = log;
  // A reader of local records must not depend on the bucket.
  if (offset === last?.nextOffset) return last.term > term || last.appendTime > appendTimeMs;
  // Without the record, any recovery counts as a loss. The lost members may have had more terms.
  const isOfLaterGroup = (found: number): boolean => found > term + laterTerms / 2;
  const options = {
    from: { offset: offset - 1 },
    maxBytes: 1,
    withStubs: true,
    uncommitted: true,
    ...(signal && { signal }),
  };
  try {
    for await (const { bytes } of log.read(options)) {
      const isCompactedAway = baseOffsetOf(bytes) >= offset;
      if (isCompactedAway) return isOfLaterGroup(termOf(bytes));
      return termOf(bytes) > term || appendTimeOf(bytes) > appendTimeMs;
    }
    return true;
  } catch (error) {
    if (!(error instanceof ReplicatedLogError)) throw error;
    if (error.code === 'out-of-range') return offset > error.end!;
    // Damage before the offset must not stop a reader.
    if (error.code === 'damaged' && !isOfLaterGroup(parseLineage(log.lineage).term)) return false;
    throw error;
  }
}

/** The reverse of {@link lineageOf}. @throws ReplicatedLogError `invalid` */
export function parseLineage(lineage: string): { readonly term: number; readonly appendTimeMs: number } {
  const [, term, time] = /^(\d{1,16})-(\d{1,16})$/.exec(lineage) ?? [];
  if (term !== undefined) return { term: Number(term), appendTimeMs: Number(time) };
  const message = `lineage: expected that of an earlier read, got ${inspect(lineage, { maxStringLength: 40 })}`;
  throw new ReplicatedLogError('invalid', message, { field: 'lineage' });
}
