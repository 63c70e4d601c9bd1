import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { batchTypes, encodeControlBatch, headerBytes } from '@commitlog/record';
import { isSelfChosen } from '@commitlog/record/format';
import { ReplicatedLogError, requireInteger } from '../errors.js';

/*
 * A marker is a control batch that begins or ends a transaction in one log. Data batches have no
 * flag: they belong to a transaction if their producer has an open one.
 */

/** A transaction, as its coordinator describes it to each of its logs. */
export interface Transaction {
  /** The name that its client has chosen. All transactions of that client have it. */
  readonly id: string;
  /** From `randomProducerId`. */
  readonly producerId: number;
  readonly epoch: number;
  /** From 1. It rises with each transaction of the producer, also across epochs. */
  readonly number: number;
  /** Only this subject can append to it. */
  readonly subject: string;
  /** When its coordinator aborts it, in ms since 1970. */
  readonly deadlineMs: number;
}

export interface Marker extends Transaction {
  readonly kind: 'begin' | 'commit' | 'abort';
}

export interface OpenTransaction extends Transaction {
  /** The offset of its first record in this log; `undefined` while it has none. */
  readonly firstOffset: number | undefined;
}

/** The batches of this producer between two offsets are aborted. Others may lie between them. */
export interface AbortedRange {
  readonly producerId: number;
  readonly firstOffset: number;
  readonly endOffset: number;
  /** Absent for the SDK, and in all ranges stored by release 0.5.0 or earlier, which ignore it. */
  readonly isKafka?: true;
}

/** The body of a marker's batch. */
export interface StoredMarker extends Marker {
  /** Earlier ranges, which leave the memory of all members. Readers load them from this batch. */
  readonly page?: readonly AbortedRange[] | undefined;
}

const kinds: readonly string[] = ['begin', 'commit', 'abort'];
const textBytesMax = 4096;

export function encodeMarker(marker: StoredMarker): Buffer {
  const stored: StoredMarker = { kind: marker.kind, ...transactionOf(marker), page: marker.page };
  return encodeControlBatch(batchTypes.marker, Buffer.from(JSON.stringify(stored)));
}

export function decodeMarker(batch: Buffer): StoredMarker {
  return JSON.parse(batch.toString('utf8', headerBytes)) as StoredMarker;
}

/** A copy without further members. */
export function transactionOf({ id, producerId, epoch, number, subject, deadlineMs }: Transaction): Transaction {
  return { id, producerId, epoch, number, subject, deadlineMs };
}

/** @throws ReplicatedLogError `invalid` */
export function requireMarker({ kind, id, producerId, epoch, number, subject, deadlineMs }: Marker): void {
  if (!kinds.includes(kind)) throw invalid('kind', 'begin, commit or abort', kind);
  for (const [field, value] of Object.entries({ producerId, epoch, number, deadlineMs })) requireInteger(field, value);
  if (!isSelfChosen(producerId)) throw invalid('producerId', 'one from randomProducerId', producerId);
  if (number === 0) throw invalid('number', 'at least 1', number);
  for (const [field, value] of Object.entries({ id, subject })) {
    if (typeof value === 'string' && Buffer.byteLength(value) <= textBytesMax) continue;
    throw invalid(field, `text of at most ${textBytesMax} bytes`, value);
  }
}

function invalid(field: string, expected: string, found: unknown): ReplicatedLogError {
  const message = `${field} of a marker: expected ${expected}, got ${inspect(found, { maxStringLength: 100 })}`;
  return new ReplicatedLogError('invalid', message, { field });
}

/** The final outcome of an overdue transaction; `undefined` while its coordinator may decide. */
export type OutcomeOfOverdue = (transaction: Transaction) => Promise<'commit' | 'abort' | undefined>;
