import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { StreamError } from './errors.js';
import { HttpError } from './http-error.js';
import type { Append, AppendResult, Partitions } from './stream-store.js';

/** A key rarely moves more than once during a request. */
const movesMax = 4;

/** Where a POST to a partitioned log goes. */
export interface Route {
  readonly partition: string;
  /** The streams that have had its key before. */
  readonly former: readonly string[];
}

export interface RoutedPost {
  readonly key: Uint8Array | undefined;
  readonly producerId: string | undefined;
  /** Counts the requests. Its hash spreads those with neither a key nor a producer. */
  readonly number: number;
}

/**
 * Without a key, a producer stays in the partition that it had before any growth. Only that one
 * recognizes its retries, and no fence would stop a node that knows an earlier count.
 */
export function routeOf(partitions: Partitions, { key, producerId, number }: RoutedPost): Route {
  if (key !== undefined) return { partition: partitions.of(key), former: partitions.formerOf?.(key) ?? [] };
  if (producerId === undefined) return { partition: partitions.of(Buffer.from(`${number}`)), former: [] };
  const id = Buffer.from(routedIdOf(producerId, undefined));
  return { partition: partitions.formerOf?.(id)[0] ?? partitions.of(id), former: [] };
}

/** Appends to the partition of a route, also if its key moves meanwhile. */
export async function appendByRoute(
  given: Append,
  { former, partition }: Route,
  appendTo: (partition: string, append: Append) => Promise<AppendResult>,
): Promise<AppendResult> {
  let append = routedAppend(given, partition);
  const way = wayOf(append, former, partition);
  for (let expected = 0, moves = 0; ;) {
    try {
      const result = await appendTo(way.shift()!, append);
      if (result.outcome === 'gap') expected = Math.max(expected, result.expected);
      // A later partition may know the producer's sequence or epoch.
      if (way.length > 0 && ['gap', 'epoch-start', 'closed'].includes(result.outcome)) continue;
      return result.outcome === 'gap' ? { ...result, expected } : result;
    } catch (error) {
      if (!(error instanceof StreamError)) throw error;
      if (error.code === 'not-found' && way.length > 0) continue;
      if (error.movedTo === undefined || moves === movesMax) throw error;
      if (append.producer !== undefined) append = { ...append, isContinued: true };
      if (way.length > 0) continue;
      way.push(error.movedTo);
      moves += 1;
    }
  }
}

/** Only a key's former partitions know whether a producer's first request after a move is new. */
function wayOf({ producer }: Append, former: readonly string[], partition: string): string[] {
  if (producer === undefined || former.length === 0) return [partition];
  // A partition takes sequence 0 from any producer. After the key's return, its sequence is old.
  const mayDecideAlone = producer.sequence > 0 && !former.includes(partition);
  return [...(mayDecideAlone ? [partition] : []), ...former.filter((each) => each !== partition), partition];
}

/**
 * A POST to the name of a partitioned log, as its partition gets it.
 *
 * Each partition checks sequences by itself, and the client does not know which keys share one. So
 * a producer counts for each key. Otherwise the first request of a key could pass for a duplicate.
 *
 * @throws HttpError 400 for a header that would affect other keys
 */
function routedAppend(append: Append, partition: string): Append {
  const { key, close, producer, streamSequence } = append;
  if (close || streamSequence !== undefined) {
    const header = close ? 'Stream-Closed' : 'Stream-Seq';
    throw new HttpError(400, `${header} applies to a whole partition: send it to one, such as "${partition}"`);
  }
  if (producer === undefined) return { ...append, isRouted: true };
  return { ...append, isRouted: true, producer: { ...producer, id: routedIdOf(producer.id, key) } };
}

function routedIdOf(producerId: string, key: Uint8Array | undefined): string {
  const hash = createHash('sha256').update(producerId);
  // The id comes from a header, so it contains no line feed.
  return (key === undefined ? hash : hash.update('\n').update(key)).digest('base64url');
}

/** For a request that names a partitioned log, but needs one stream. */
export function needsPartition(name: string, { first, last }: Partitions): HttpError {
  const names = first === last ? `"${first}"` : `"${first}" to "${last}"`;
  return new HttpError(
    400,
    `"${name}" is a partitioned log: POST to it, follow it at /events/${name}, or use one of its partitions, ${names}`,
  );
}
