import { Buffer } from 'node:buffer';
import {
  type BatchLimits,
  batchTypes,
  encodeControlBatch,
  encodeRequestBatch,
  headerBytes,
  type RecordInput,
  requestOf,
  typeOf,
} from '@commitlog/record';
import { ReplicatedLogError } from '../errors.js';

/** The change of a log's state that an HTTP request makes, besides its records. */
export interface RequestChange {
  /** Recognises the request when it is repeated. */
  readonly producer?: RequestProducer | undefined;
  /** Another log has the producer's previous request, so this one may have any later sequence. */
  readonly isContinued?: boolean | undefined;
  /** Must be above that of the previous request, compared by bytes. At most 255 bytes. */
  readonly streamSequence?: string | undefined;
  /** The log accepts no more records. */
  readonly close?: boolean | undefined;
}

/** A producer as its client counts it. */
export interface RequestProducer {
  /** Chosen by the client, 1 to 255 bytes. */
  readonly id: string;
  /**
   * The owner of the producer, at most 512 bytes. Another owner has another producer with the
   * same id. Absent from requests stored by earlier releases.
   */
  readonly owner?: string;
  /** 0 to 2^53 − 1. A higher epoch fences the lower ones. */
  readonly epoch: number;
  /** Number of the request in its epoch: 0 to 2^53 − 1. */
  readonly sequence: number;
}

export interface LogRequest extends RequestChange {
  /** May only be missing if the request closes the log. */
  readonly records?: readonly RecordInput[] | undefined;
}

const textBytesMax = 255;
const ownerBytesMax = 512;

/**
 * Encodes a request as one batch: its records, or a control batch if it has none.
 *
 * @throws ReplicatedLogError `invalid`; BatchError if the records cannot be encoded
 */
export function encodeRequest(request: LogRequest, limits?: BatchLimits): Buffer {
  const { records = [], producer, isContinued, streamSequence, close } = request;
  const text = JSON.stringify({
    producer: producer && encodedProducer(producer),
    streamSequence,
    close: close || undefined,
    isContinued: isContinued || undefined,
  });
  const problem = problemOf(request);
  if (problem !== undefined) throw new ReplicatedLogError('invalid', `invalid request: ${problem}`);
  if (records.length > 0) return encodeRequestBatch(records, text, limits);
  if (close) return encodeControlBatch(batchTypes.closing, Buffer.from(text), limits);
  throw new ReplicatedLogError('invalid', 'invalid request: expected records, or `close`');
}

/** The request in a batch, if it has one. Other batches cost a comparison. */
export function changeOf(batch: Buffer): RequestChange | undefined {
  const text = typeOf(batch) === batchTypes.closing ? batch.toString('utf8', headerBytes) : requestOf(batch);
  if (text === undefined) return undefined;
  try {
    const { producer, isContinued, streamSequence, close } = JSON.parse(text) as EncodedChange;
    const change = {
      producer: producer ? decodedProducer(producer) : undefined,
      streamSequence,
      close,
      ...(isContinued && { isContinued }),
    };
    return problemOf(change) === undefined ? change : undefined;
  } catch {
    // The header of a record that looks like a request.
    return undefined;
  }
}

type EncodedChange = Omit<RequestChange, 'producer'> & { readonly producer?: EncodedProducer };
type EncodedProducer = readonly [id: string, epoch: number, sequence: number, owner?: string];

function encodedProducer({ id, epoch, sequence, owner }: RequestProducer): EncodedProducer {
  return owner === undefined ? [id, epoch, sequence] : [id, epoch, sequence, owner];
}

function decodedProducer([id, epoch, sequence, owner]: EncodedProducer): RequestProducer {
  return owner === undefined ? { id, epoch, sequence } : { id, epoch, sequence, owner };
}

function problemOf({ producer, streamSequence, close = false }: RequestChange): string | undefined {
  if (producer !== undefined) {
    if (!isShort(producer.id) || producer.id === '') return `expected a producer id of 1 to ${textBytesMax} bytes`;
    const { owner = '' } = producer;
    if (!isShort(owner, ownerBytesMax)) return `expected an owner of at most ${ownerBytesMax} bytes`;
    if (!isCount(producer.epoch)) return `expected an epoch from 0 to 2^53−1, got ${producer.epoch}`;
    if (!isCount(producer.sequence)) return `expected a sequence from 0 to 2^53−1, got ${producer.sequence}`;
  }
  if (streamSequence !== undefined && !isShort(streamSequence)) {
    return `expected a stream sequence of at most ${textBytesMax} bytes`;
  }
  return typeof close === 'boolean' ? undefined : 'expected `close` to be true or false';
}

function isShort(text: unknown, bytesMax = textBytesMax): boolean {
  return typeof text === 'string' && Buffer.byteLength(text) <= bytesMax;
}

function isCount(number: unknown): boolean {
  return Number.isSafeInteger(number) && (number as number) >= 0;
}
