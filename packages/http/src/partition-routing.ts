import { createHash } from 'node:crypto';
import { HttpError } from './http-error.js';
import type { Append, Partitions } from './stream-store.js';

/**
 * A POST to the name of a partitioned log, as its partition gets it.
 *
 * Each partition checks sequences by itself, and the client does not know which keys share one. So
 * a producer counts for each key. Otherwise the first request of a key could pass for a duplicate.
 *
 * @throws HttpError 400 for a header that would affect other keys
 */
export function routedAppend(append: Append, partition: string): Append {
  const { key, close, producer, streamSequence } = append;
  if (close || streamSequence !== undefined) {
    const header = close ? 'Stream-Closed' : 'Stream-Seq';
    throw new HttpError(400, `${header} applies to a whole partition: send it to one, such as "${partition}"`);
  }
  if (producer === undefined) return { ...append, isRouted: true };
  // The id comes from a header, so it contains no line feed.
  const id = createHash('sha256').update(`${producer.id}\n`).update(key!).digest('base64url');
  return { ...append, isRouted: true, producer: { ...producer, id } };
}

/** For a request that names a partitioned log, but needs one stream. */
export function needsPartition(name: string, { first, last }: Partitions): HttpError {
  const names = first === last ? `"${first}"` : `"${first}" to "${last}"`;
  return new HttpError(
    400,
    `"${name}" is a partitioned log: POST to it with the header Record-Key, follow it at /events/${name}, or use one of its partitions, ${names}`,
  );
}
