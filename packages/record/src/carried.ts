import type { Buffer } from 'node:buffer';
import { batchTypes, headerBytes, recordCountOf, typeOf } from './header.js';

/** The first byte of the body of a batch of type `carried` that appends to the other log. */
export const carriedAppend = 1;
/** The same for a batch that keeps its position from a former cluster. */
export const carriedRestoration = 8;

/**
 * Number of records that a batch adds: its own, or those of the batch of another log that it
 * carries. That batch follows a byte for the kind, one for the length of the log's id, and the id.
 */
export function addedCountOf(buffer: Buffer, at = 0): number {
  const body = at + headerBytes;
  const isAdding = buffer[body] === carriedAppend || buffer[body] === carriedRestoration;
  if (typeOf(buffer, at) !== batchTypes.carried || !isAdding) return recordCountOf(buffer, at);
  const inner = body + 2 + (buffer[body + 1] ?? 0);
  return inner + headerBytes <= buffer.length ? recordCountOf(buffer, inner) : 0;
}
