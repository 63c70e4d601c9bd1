import { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import { batchTypes, encodeControlBatch, headerBytes, typeOf } from '@commitlog/record';
import type { Archiving } from '../archive/archive-types.js';
import type { Expiry } from '../producers/expiry.js';
import { changeOf, type RequestChange } from '../producers/log-request.js';
import type { Registration } from '../producers/producer.js';
import { decodeMarker, type StoredMarker } from '../transactions/marker.js';
import { type CarriedRecord, decodeCarried } from './carried-batch.js';
import type { SwitchFields } from './switch-batch.js';

/*
 * Control batches of the replicated log: registrations and expiries of producers, moves of the
 * logical start, metadata, and requests without records. They are rare, and so encoded as JSON.
 */

/** Moves the log's logical start to a point, unless it is later already. */
export interface Trim {
  readonly start: LogPosition;
  /** Inside the next batch, whose earlier records are not served either. */
  readonly cutOffset?: number | undefined;
  /** Where the records before the new start are, if they stay readable. */
  readonly archive?: Archiving | undefined;
}

/** The content of a control batch of this package. */
export type ControlRecord =
  | { readonly kind: 'registration'; readonly registration: Registration }
  | { readonly kind: 'expiry'; readonly expiry: Expiry }
  | ({ readonly kind: 'trim' } & Trim)
  /** Replaces the metadata of the log's users. */
  | { readonly kind: 'metadata'; readonly metadata: string }
  /** Closes the log. */
  | { readonly kind: 'closing'; readonly change: RequestChange }
  /** Changes a log that shares the Raft group. */
  | { readonly kind: 'carried'; readonly record: CarriedRecord }
  /** Has records that a compaction by key keeps. */
  | { readonly kind: 'kept' }
  /** Ends a compaction by key. */
  | { readonly kind: 'switch'; readonly fields: SwitchFields }
  | { readonly kind: 'marker'; readonly marker: StoredMarker };

export function encodeRegistration({
  id,
  epoch,
  subject,
  name,
  groupEpoch,
  isTemporary,
  isDated,
}: Registration): Buffer {
  const body = JSON.stringify({ id, epoch, subject, name, groupEpoch, isTemporary, isDated });
  return encodeControlBatch(batchTypes.producer, Buffer.from(body));
}

export function encodeExpiry(expiry: Expiry): Buffer {
  return encodeControlBatch(batchTypes.producer, Buffer.from(JSON.stringify({ expiry })));
}

export function encodeTrim(start: LogPosition, cutOffset?: number, archive?: Archiving): Buffer {
  const { index, term, nextOffset, appendTime } = start;
  const body = JSON.stringify({ index, term, nextOffset, appendTime, cutOffset, archive });
  return encodeControlBatch(batchTypes.trim, Buffer.from(body));
}

export function encodeMetadata(metadata: string): Buffer {
  return encodeControlBatch(batchTypes.metadata, Buffer.from(JSON.stringify({ metadata })));
}

/**
 * Decodes a control batch. Returns `undefined` for batches that this package does not create
 * itself.
 */
export function controlRecordOf(batch: Buffer): ControlRecord | undefined {
  switch (typeOf(batch)) {
    case batchTypes.producer: {
      const body = bodyOf(batch) as Registration | { readonly expiry: Expiry };
      return 'expiry' in body ? { kind: 'expiry', expiry: body.expiry } : { kind: 'registration', registration: body };
    }
    case batchTypes.trim: {
      const { cutOffset, archive, ...start } = bodyOf(batch) as LogPosition & Omit<Trim, 'start'>;
      return { kind: 'trim', start, ...(cutOffset !== undefined && { cutOffset }), ...(archive && { archive }) };
    }
    case batchTypes.metadata:
      return { kind: 'metadata', metadata: (bodyOf(batch) as { metadata: string }).metadata };
    case batchTypes.closing:
      return { kind: 'closing', change: changeOf(batch) ?? { close: true } };
    case batchTypes.carried:
      return { kind: 'carried', record: decodeCarried(batch) };
    case batchTypes.kept:
      return { kind: 'kept' };
    case batchTypes.switch:
      return { kind: 'switch', fields: bodyOf(batch) as SwitchFields };
    case batchTypes.marker:
      return { kind: 'marker', marker: decodeMarker(batch) };
    default:
      return undefined;
  }
}

function bodyOf(batch: Buffer): unknown {
  return JSON.parse(batch.toString('utf8', headerBytes));
}
