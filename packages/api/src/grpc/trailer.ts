import { Metadata } from '@grpc/grpc-js';
import type { ApiError } from '../errors.js';
import { decodeStatus, encodeStatus, fromStatus, toStatus } from '../status.js';

/** The key of gRPC's `google.rpc.Status`. */
const detailsKey = 'grpc-status-details-bin';

/** The end of a call in grpc-js. */
export interface Trailer {
  readonly code: number;
  readonly details: string;
  readonly metadata?: Metadata | null;
}

/** An error that a server sends. */
export interface ErrorTrailer extends Trailer {
  readonly metadata: Metadata;
}

/** @throws Error if details from another source cannot be encoded */
export function toTrailer(error: ApiError): ErrorTrailer {
  const status = toStatus(error);
  const metadata = new Metadata();
  metadata.set(detailsKey, encodeStatus(status));
  return { code: status.code, details: status.message, metadata };
}

/** The encoded `google.rpc.Status` of an error. */
export function statusBytesOf({ metadata }: ErrorTrailer): Buffer {
  return metadata.get(detailsKey)[0] as Buffer;
}

/**
 * Converts a received error: from its details if they exist and have the same code, otherwise from
 * the status.
 */
export function fromTrailer(received: Trailer): ApiError {
  const { code, details, metadata } = received;
  const bytes = metadata?.get(detailsKey)[0];
  const status = bytes instanceof Buffer ? decodeStatus(bytes) : undefined;
  if (status !== undefined && status.code === code) return fromStatus(status);
  return fromStatus({ code, message: details, details: [] });
}

/** Adds details to an error status without any. */
export function withDetails(trailer: Trailer, explain: (trailer: Trailer) => ApiError): Trailer {
  if (trailer.code === 0 || (trailer.metadata?.get(detailsKey) ?? []).length > 0) return trailer;
  const explained = toTrailer(explain(trailer));
  const metadata = trailer.metadata?.clone() ?? new Metadata();
  metadata.merge(explained.metadata);
  return { ...explained, metadata };
}
