import { Buffer } from 'node:buffer';
import { type ApiError, growthIn, homesOf, isLogName, partitionName, partitionOf } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/broker';
import {
  type Broker,
  contentTypeOf,
  type LogBounds,
  MissingStream,
  type Session,
  startOf,
  traitsOf,
} from '@commitlog/broker';
import {
  type Append,
  type AppendResult,
  type Caller,
  type CreatedStream,
  type Follow,
  type NewStream,
  type Page,
  type Partitions,
  type Read,
  StreamError,
  type StreamSettings,
  type StreamState,
  type StreamStore,
} from '@commitlog/http';
import type { Clock } from '@commitlog/runtime';
import { httpCaller } from '../security/http-access.js';
import { lifetimeOf, requireSame, wantedStream } from './new-stream.js';
import { streamErrorOf, withStreamErrors } from './stream-errors.js';
import { followPages, lineageAt, readPage, requireReadable, type Values } from './stream-pages.js';

export interface ClusterStreamsComponents {
  readonly clusterId: string;
  readonly broker: Pick<Broker, 'session'>;
  readonly clock: Clock;
}

/** Time limit of a request. An election takes less. */
export const requestMsMax = 20_000;

/** The logs of the cluster, as streams of the HTTP gateway. */
export class ClusterStreams implements StreamStore {
  readonly #with: ClusterStreamsComponents;

  constructor(components: ClusterStreamsComponents) {
    this.#with = components;
  }

  create(name: string, given: NewStream, caller: Caller): Promise<CreatedStream> {
    return withStreamErrors(async () => {
      const session = this.#sessionOf(caller);
      const { stream, values } = await wantedStream(given, session);
      const content = { records: values.map((value) => ({ value, key: given.key })), close: given.isClosed === true };
      const { log, bounds, isNew } = await session.streams.create(name, stream, content, (found) =>
        requireSame(found, stream, given),
      );
      if (bounds.isClosed !== content.close) {
        const message = `there is a stream "${name}" that is ${bounds.isClosed ? 'closed' : 'open'}: use another name`;
        throw new StreamError('exists', message);
      }
      return { isNew, ...stateOf(log, bounds, this.#with.clusterId) };
    });
  }

  describe(name: string, caller: Caller): Promise<StreamState> {
    return withStreamErrors(async () => {
      const { streams } = this.#sessionOf(caller);
      const entry = await streams.find(name, { isCurrent: true });
      return stateOf(entry.log, await streams.bounds(entry), this.#with.clusterId);
    });
  }

  append(name: string, append: Append, caller: Caller): Promise<AppendResult> {
    const { values, key, isRouted, isContinued, close, producer, streamSequence, contentType } = append;
    const records = values.map((value) => ({ value, key }));
    const request = {
      records,
      close,
      producer,
      isContinued,
      streamSequence,
      contentType,
      routedBy: isRouted ? (key ?? (producer && Buffer.from(producer.id))) : undefined,
    };
    return withStreamErrors(async () => {
      try {
        return await this.#sessionOf(caller).streams.append(name, request);
      } catch (error) {
        const grown = growthIn(error);
        if (grown !== undefined) {
          const { message, metadata } = error as ApiError;
          const movedTo = partitionName(metadata.partitioned!, partitionOf(key!, grown));
          throw isRouted ? new StreamError('unavailable', message, { movedTo }) : new StreamError('invalid', message);
        }
        if (!(isRouted && error instanceof MissingStream)) throw error;
        throw new StreamError('not-found', `the partition "${name}" is missing: see \`commitlog log list --deleted\``);
      }
    });
  }

  partitionsOf(
    name: string,
    { isCurrent }: { readonly isCurrent: boolean },
    caller: Caller,
  ): Promise<Partitions | undefined> {
    return withStreamErrors(async () => {
      if (!isLogName(name)) return undefined;
      const log = await this.#sessionOf(caller).streams.findPartitioned(name, { isCurrent });
      return (
        log && {
          first: partitionName(name, 0),
          last: partitionName(name, log.count - 1),
          of: (key) => partitionName(name, partitionOf(key, log)),
          formerOf: (key) =>
            homesOf(key, log)
              .filter((home, at, homes) => home !== (homes[at + 1] ?? home))
              .map((home) => partitionName(name, home)),
        }
      );
    });
  }

  delete(name: string, caller: Caller): Promise<void> {
    return withStreamErrors(async () => {
      const { streams, logs } = this.#sessionOf(caller);
      await streams.find(name, { isCurrent: true });
      await logs.delete(name);
    });
  }

  read(name: string, request: Read, caller: Caller): Promise<Page> {
    return withStreamErrors(async () => {
      const { from, bytesMax } = request;
      const session = this.#sessionOf(caller);
      const { streams } = session;
      const known = await streams.find(name, { isCurrent: false });
      streams.use(known.log);
      const pageOf = await pagesOf(known.log, session, this.#with);
      const lineage = this.#lineageIn(known.log, request);
      // Records that this node has never change, so no leader is asked for them.
      const knownBounds = await streams.knownBounds(known);
      const local = knownBounds && readable(knownBounds);
      const isOld = local !== undefined && from !== 'end' && from >= startOf(known.log) && from < local.endOffset;
      const old = isOld
        ? await readPage(session, known, { from, bytesMax, lineage }, { linearizable: false })
        : undefined;
      if (old !== undefined && old.next < local!.endOffset) return pageOf(old, local!);
      const askedBounds = streams.bounds(known);
      // If another log has the name now, this request fails, and the read below begins again.
      askedBounds.catch(() => {});
      const entry = await streams.find(name, { isCurrent: true });
      const { log } = entry;
      // It was deleted and created again, or got its first record.
      if (log.id !== known.log.id || log.state !== known.log.state) return await this.read(name, request, caller);
      const confirmed = await askedBounds;
      const bounds = readable(confirmed);
      const { endOffset: end } = bounds;
      if (from === 'end' || from >= end) {
        const offset = from === 'end' ? end : from;
        // The response to an append may have named an offset after the stable end.
        const isInLog = offset <= confirmed.endOffset;
        const needsLineage = isInLog ? request.after !== undefined : lineage !== undefined;
        const current = needsLineage ? await lineageAt(session, entry, { offset, lineage }) : undefined;
        if (isInLog) return pageOf({ values: [], next: offset, lineage: current }, bounds);
        throw new StreamError('invalid', `offset ${from} is after the end of the stream, ${confirmed.endOffset}`);
      }
      if (old?.next === end) return pageOf(old, bounds);
      // Another node may be behind the one that has confirmed the end.
      const linearizable = local === undefined;
      return pageOf(await readPage(session, entry, { from, bytesMax, lineage }, { linearizable }), bounds);
    });
  }

  async *follow(name: string, request: Follow, caller: Caller): AsyncGenerator<Page, void, undefined> {
    const session = this.#sessionOf(caller, Number.POSITIVE_INFINITY);
    const entry = await withStreamErrors(() => session.streams.find(name, { isCurrent: false }));
    const release = session.streams.hold(entry.log);
    try {
      const pageOf = await pagesOf(entry.log, session, this.#with);
      const lineage = this.#lineageIn(entry.log, request);
      for await (const page of followPages(session, entry, { ...request, lineage })) yield pageOf(page, page);
    } catch (error) {
      caller.signal.throwIfAborted();
      throw streamErrorOf(error);
    } finally {
      release();
    }
  }

  /** The gateway itself refuses a reader that comes from another stream. */
  #lineageIn(log: CatalogLog, { after }: Pick<Read, 'after'>): string | undefined {
    return after !== undefined && after.id === settingsOf(log, this.#with.clusterId).id ? after.lineage : undefined;
  }

  #sessionOf(caller: Caller, timeoutMs: number = requestMsMax): Session {
    const { broker, clock } = this.#with;
    return broker.session(httpCaller(caller, clock.wallMs() + timeoutMs));
  }
}

function settingsOf(log: CatalogLog, clusterId: string): StreamSettings & { readonly id: string } {
  return {
    // `default` has the same id in every cluster, and a new cluster may get this address.
    id: traitsOf(log.name).fixed ? clusterId : log.id,
    contentType: contentTypeOf(log),
    ...lifetimeOf(log.stream),
  };
}

/** For readers, a stream ends before an open transaction, and is open until that has ended. */
function readable(bounds: LogBounds): LogBounds {
  const { startOffset, stableEndOffset } = bounds;
  return stableEndOffset === undefined ? bounds : { startOffset, endOffset: stableEndOffset, isClosed: false };
}

function stateOf(log: CatalogLog, { endOffset, isClosed }: LogBounds, clusterId: string): StreamState {
  return { end: endOffset, isClosed, ...settingsOf(log, clusterId) };
}

/** Returns a function that makes the pages of a log. */
async function pagesOf(
  log: CatalogLog,
  { streams }: Session,
  { clusterId }: ClusterStreamsComponents,
): Promise<(values: Values, bounds: Omit<LogBounds, 'startOffset'>) => Page> {
  requireReadable(log);
  const settings = { ...settingsOf(log, clusterId), ...((await streams.hasDeadLetters(log)) && { isPrivate: true }) };
  return ({ values, next, sparse, lineage }, { endOffset, isClosed }) => {
    // Records that were appended since the end was confirmed may follow it.
    const isAtEnd = next >= endOffset;
    return {
      values,
      next,
      lineage,
      isAtEnd,
      isClosed: isAtEnd && isClosed,
      ...(sparse && { sparse }),
      ...settings,
    };
  };
}
