import type { CatalogEntry, CatalogLog, LogFork, LogStream } from '@commitlog/broker';
import { contentTypeOf, isForksOnly, MissingStream, type Session, traitsOf } from '@commitlog/broker';
import { type Fork, type NewStream, StreamError } from '@commitlog/http';
import { defaultContentType, isJson, mediaTypeOf } from '@commitlog/runtime';
import { readPage, requireReadable } from './stream-pages.js';

/** What a request to create a stream asks for. */
export interface WantedStream {
  readonly stream: LogStream;
  /** Its first own records. */
  readonly values: readonly Uint8Array[];
}

/** Completes the settings of a new stream. A fork takes those that are missing from its source. */
export async function wantedStream(given: NewStream, session: Session): Promise<WantedStream> {
  const { contentType, values = [], isClosed = false, fork } = given;
  const lifetime = lifetimeOf(given);
  const hasContent = values.length > 0 || isClosed;
  if (fork === undefined) {
    const stream = { contentType: contentType ?? defaultContentType, ...lifetime };
    return { stream: hasContent ? { hasContent, ...stream } : stream, values };
  }
  const entry = await ofSource(session.streams.find(fork.source, { isCurrent: true }));
  const source = entry.log;
  if (traitsOf(source.name).fixed) {
    throw new StreamError('invalid', `"${source.name}" belongs to the cluster: fork another one`);
  }
  requireReadable(source);
  const sourceType = contentTypeOf(source);
  if (contentType !== undefined && !isSameType(contentType, sourceType)) {
    throw new StreamError('content-type', `a fork of "${fork.source}" has its type, ${sourceType}`);
  }
  const { copied, ...forked } = await divergence(fork, entry, session);
  const inherited = Object.keys(lifetime).length > 0 ? lifetime : lifetimeOf(source.stream);
  const own = [...copied, ...values];
  const stream = { contentType: contentType ?? sourceType, ...inherited, fork: forked };
  return { stream: { ...stream, ...((own.length > 0 || isClosed) && { hasContent: true }) }, values: own };
}

/** @throws StreamError `exists` if a log has other settings than a request asks for */
export function requireSame(log: CatalogLog, wanted: LogStream, { fork }: NewStream): void {
  const found: LogStream = log.stream ?? { contentType: contentTypeOf(log) };
  const isSame =
    !isForksOnly(log) &&
    isSameType(found.contentType, wanted.contentType) &&
    found.ttlSeconds === wanted.ttlSeconds &&
    found.expiresAtMs === wanted.expiresAtMs &&
    found.fork?.source === wanted.fork?.source &&
    (fork?.offset === undefined || found.fork?.asked.offset === fork.offset) &&
    (found.fork?.asked.subOffset ?? 0) === (fork?.subOffset ?? 0);
  if (isSame) return;
  const why = isForksOnly(log) ? 'that was deleted and still has forks' : 'with other settings';
  throw new StreamError('exists', `there is a stream "${log.name}" ${why}: use another name`);
}

/** Compares MIME types without their parameters. */
function isSameType(one: string, other: string): boolean {
  return mediaTypeOf(one) === mediaTypeOf(other);
}

export function lifetimeOf(stream: NewStream | LogStream | undefined): Pick<LogStream, 'ttlSeconds' | 'expiresAtMs'> {
  return {
    ...(stream?.ttlSeconds !== undefined && { ttlSeconds: stream.ttlSeconds }),
    ...(stream?.expiresAtMs !== undefined && { expiresAtMs: stream.expiresAtMs }),
  };
}

/** Converts the errors of a call that concerns the source of a fork. */
async function ofSource<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (!(error instanceof MissingStream)) throw error;
    if (error.hasForks) throw new StreamError('source-deleted', error.message);
    throw new StreamError('source-not-found', `${error.message} to fork`);
  }
}

/** Finds out where a fork diverges, and which part of a record it copies. */
async function divergence(
  { offset: wanted, subOffset = 0 }: Fork,
  entry: CatalogEntry,
  session: Session,
): Promise<LogFork & { readonly copied: readonly Uint8Array[] }> {
  const source = entry.log;
  const { endOffset: end, stableEndOffset: stableEnd = end } = await ofSource(session.streams.bounds(entry));
  const offset = wanted ?? stableEnd;
  const fork = { source: source.id, asked: { offset, subOffset } };
  const countsRecords = isJson(contentTypeOf(source));
  const last = countsRecords ? offset + subOffset : offset;
  if (last > end) throw new StreamError('invalid', `the stream "${source.name}" ends at offset ${end}, before ${last}`);
  const sharedEnd = countsRecords || subOffset === 0 ? last : Math.min(offset + 1, end);
  if (sharedEnd > stableEnd) {
    const message = `an open transaction holds back the records of "${source.name}" from offset ${stableEnd} on: try again when it has ended, or fork at that offset or an earlier one`;
    throw new StreamError('unavailable', message);
  }
  if (countsRecords || subOffset === 0) return { ...fork, offset: last, copied: [] };
  const slice =
    offset < end ? await readPage(session, entry, { from: offset, bytesMax: 1 }, { linearizable: true }) : undefined;
  // A read from offset 0 begins at the first record that is left.
  if (slice !== undefined && (slice.sparse?.from ?? slice.next - slice.values.length) !== offset) {
    const message = `the record at offset ${offset} of "${source.name}" was removed: fork at a later offset`;
    throw new StreamError('trimmed', message);
  }
  const value = slice?.values[0];
  if (value === undefined || subOffset > value.length) {
    const found = value === undefined ? 'no record' : `a record of ${value.length} bytes`;
    throw new StreamError('invalid', `expected at least ${subOffset} bytes at offset ${offset}, found ${found}`);
  }
  if (subOffset === value.length) return { ...fork, offset: offset + 1, copied: [] };
  return { ...fork, offset, copied: [value.subarray(0, subOffset)] };
}
