import { Buffer } from 'node:buffer';
import {
  type BatchLimits,
  batchTypes,
  carriedAppend,
  carriedRestoration,
  encodeControlBatch,
  headerBytes,
  lengthOf,
  typeOf,
} from '@commitlog/record';

/*
 * Batches of logs that share the Raft group of another log. Each is the body of a batch of type
 * `carried` in the group's log:
 *
 * | bytes | meaning |
 * |---|---|
 * | 1 | kind: 1 append, 2 copy, 3 removal, 4 freezing, 5 release, 8 restoration |
 * | 1 | length of the carried log's id |
 * | … | the id, in ASCII |
 * | … | the batch of an append, a copy or a restoration |
 *
 * The batch of an append is unstamped. Its position follows from the order of the group's log, so
 * that no leader can assign a position twice or leave a gap. The other batches are stamped.
 */

/** What a batch of type `carried` does to a carried log. */
export type CarriedRecord =
  /** Appends a batch. */
  | { readonly kind: 'append'; readonly log: string; readonly batch: Buffer }
  /** Repeats a batch that is in the log, so that the earlier entry can be trimmed. */
  | { readonly kind: 'copy'; readonly log: string; readonly batch: Buffer }
  /** Appends a batch of a former cluster, which keeps its offset, term and append time. */
  | { readonly kind: 'restoration'; readonly log: string; readonly batch: Buffer }
  /** Removes the log with all of its batches. */
  | { readonly kind: CarriedStep; readonly log: string };

/**
 * `freezing`: nothing is appended to the log any more. `release`: its batches are removed, and it
 * stays frozen. `removal`: the log is removed with all of its batches.
 */
export type CarriedStep = 'freezing' | 'release' | 'removal';

const kinds = {
  append: carriedAppend,
  copy: 2,
  removal: 3,
  freezing: 4,
  release: 5,
  restoration: carriedRestoration,
} as const;
const idBytesMax = 255;

/** Maximum number of bytes that an entry has in addition to the batch of the carried log. */
export const carriedOverheadBytes: number = headerBytes + 2 + idBytesMax;

/** Number of these bytes for one log. */
export function overheadBytesOf(id: string): number {
  return headerBytes + 2 + id.length;
}

/** @throws TypeError if the id of a carried log does not have 1 to 255 ASCII characters */
export function requireCarriedId(id: string): void {
  const isAscii = Buffer.from(id, 'ascii').toString('ascii') === id;
  if (isAscii && id.length > 0 && id.length <= idBytesMax) return;
  throw new TypeError(`the id of a carried log must have 1 to ${idBytesMax} ASCII characters, got "${id}"`);
}

/**
 * Encodes an entry of the group's log.
 *
 * @throws BatchError `too-large`; TypeError as {@link requireCarriedId} does
 */
export function encodeCarried(record: CarriedRecord, limits?: BatchLimits): Buffer {
  requireCarriedId(record.log);
  const id = Buffer.from(record.log, 'ascii');
  const parts: Buffer[] = [Buffer.from([kinds[record.kind], id.length]), id];
  if ('batch' in record) parts.push(record.batch);
  return encodeControlBatch(batchTypes.carried, Buffer.concat(parts), limits);
}

/** Whether a batch of type `carried` appends records. Much cheaper than decoding it. */
export function isPlainAppend(batch: Buffer): boolean {
  return (
    batch[headerBytes] === kinds.append && typeOf(batch, headerBytes + 2 + batch[headerBytes + 1]!) === batchTypes.data
  );
}

/**
 * Decodes a batch of type `carried`. The inner batch shares its memory. More bytes may follow.
 *
 * @throws TypeError for a kind that this release does not know
 */
export function decodeCarried(batch: Buffer): CarriedRecord {
  const [kind, idLength] = [batch[headerBytes], batch[headerBytes + 1] ?? 0];
  const idAt = headerBytes + 2;
  const end = idAt + idLength;
  const length = lengthOf(batch);
  const log = batch.toString('ascii', idAt, end);
  switch (kind) {
    case kinds.append:
      return { kind: 'append', log, batch: batch.subarray(end, length) };
    case kinds.copy:
      return { kind: 'copy', log, batch: batch.subarray(end, length) };
    case kinds.restoration:
      return { kind: 'restoration', log, batch: batch.subarray(end, length) };
    case kinds.removal:
      return { kind: 'removal', log };
    case kinds.freezing:
      return { kind: 'freezing', log };
    case kinds.release:
      return { kind: 'release', log };
    default:
      throw new TypeError(
        `expected a carried batch of kind 1 to 5 or 8, found ${kind}: a later release wrote it. Upgrade`,
      );
  }
}
