import type { Buffer } from 'node:buffer';
import type { Entry, EntryType } from '@commitlog/raft';
import { batches, batchTypes, indexOf, keptHeaderOf, termOf, typeOf } from '@commitlog/record';
import { bufferOf } from '@commitlog/runtime';
import { isShared } from '../producers/producer.js';
import { decodeMarker } from '../transactions/marker.js';
import { decodeCarried, isPlainAppend } from './carried-batch.js';
import { controlRecordOf } from './control-batches.js';

/** Type of a batch for Raft. All types that Raft does not create itself are data. */
export function entryTypeOf(batch: Buffer): EntryType {
  switch (typeOf(batch)) {
    case batchTypes.noop:
      return 'noop';
    case batchTypes.configuration:
      return 'configuration';
    default:
      return 'data';
  }
}

/**
 * Batches that a full disk must accept. With them a leader begins, members change, and the oldest
 * or the replaced records are removed.
 */
const essential: readonly number[] = [
  batchTypes.noop,
  batchTypes.configuration,
  batchTypes.trim,
  batchTypes.metadata,
  batchTypes.switch,
];
/** Those of a log that shares the group. A log is closed before it is removed. */
const essentialCarried: readonly number[] = [batchTypes.trim, batchTypes.closing, batchTypes.metadata];

export function isEssential(batch: Buffer): boolean {
  if (typeOf(batch) !== batchTypes.carried) return essential.includes(typeOf(batch)) || endsTransaction(batch);
  const record = decodeCarried(batch);
  if (record.kind === 'append') return essentialCarried.includes(typeOf(record.batch)) || endsTransaction(record.batch);
  return record.kind !== 'copy' && record.kind !== 'restoration';
}

/** Readers wait for such a marker, and so does a trim that would free the disk. */
function endsTransaction(batch: Buffer): boolean {
  return typeOf(batch) === batchTypes.marker && decodeMarker(batch).kind !== 'begin';
}

/**
 * When an entry and those before it must be synced in their segment, because older records depend
 * on them and the journal may be damaged. `undefined` for most entries.
 *
 * `now`: after a change of members, a former one deletes its replica. A frozen log continues in its
 * own group. Restored records with gaps are readable only after their switch. And if a producer's
 * epoch were given out twice, a new batch could pass for a retry.
 *
 * `soon`: without its last marker, a committed transaction counts as aborted. One fsync for each
 * would undo the gain of the journal, and a segment does not protect its last second either.
 */
export function segmentSyncOf(batch: Buffer): 'now' | 'soon' | undefined {
  const type = typeOf(batch);
  if (type === batchTypes.configuration || type === batchTypes.switch) return 'now';
  if (type === batchTypes.marker) return 'soon';
  if (type === batchTypes.carried && !isPlainAppend(batch)) {
    const record = decodeCarried(batch);
    if (record.kind === 'append') return segmentSyncOf(record.batch);
    return record.kind === 'freezing' ? 'now' : undefined;
  }
  const record = type === batchTypes.producer ? controlRecordOf(batch) : undefined;
  return record?.kind === 'registration' && isShared(record.registration) ? 'now' : undefined;
}

export function isKept(batch: Buffer): boolean {
  return typeOf(batch) === batchTypes.kept;
}

/** Whether an entry repeats a batch of a log that shares the group. */
function isCarriedCopy(batch: Buffer): boolean {
  return typeOf(batch) === batchTypes.carried && decodeCarried(batch).kind === 'copy';
}

/** Such an entry may borrow from a full disk's reserve, because a trim then frees its original. */
export function isCopy(batch: Buffer): boolean {
  return isKept(batch) || isCarriedCopy(batch);
}

/** Whether an entry is the first one that a step of a compaction copies. */
export function beginsCopy({ data }: Entry): boolean {
  const batch = bufferOf(data);
  return isKept(batch) && keptHeaderOf(batch).ordinal === 0;
}

/** The index to which an entry moves the log's logical start; `undefined` for other entries. */
export function trimmedThrough({ data }: Entry): number | undefined {
  const batch = bufferOf(data);
  const type = typeOf(batch);
  const record = type === batchTypes.trim || type === batchTypes.switch ? controlRecordOf(batch) : undefined;
  if (record?.kind === 'switch') return record.fields.boundary.index;
  return record?.kind === 'trim' ? record.start.index : undefined;
}

/** Converts a stamped batch to an entry of Raft with the same bytes. */
export function entryOf(batch: Buffer): Entry {
  return { index: indexOf(batch), term: termOf(batch), type: entryTypeOf(batch), data: batch };
}

/**
 * Converts batches that were read from a log to entries with the same memory. The log has checked
 * them.
 */
export function entriesOf(bytes: Buffer): Entry[] {
  return Array.from(batches(bytes, { isChecked: true, batchBytesMax: Math.max(bytes.length, 64) }), entryOf);
}
