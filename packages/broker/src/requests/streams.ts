import { ApiError, homesOf, isLogName } from '@commitlog/api';
import type { CatalogEntry, CatalogLog, LogStream, PartitionedLog } from '@commitlog/catalog';
import { contentTypeOf, isForksOnly, isSealed, mayLackSeal, startOf } from '@commitlog/catalog';
import type { LogRequest, RequestResult, ServedLog } from '@commitlog/replicated-log';
import { mediaTypeOf } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import { withCatalog } from '../calls/catalog-errors.js';
import { traitsOf } from '../calls/log-traits.js';
import type { Permissions } from '../calls/permissions.js';
import type { LogBounds } from '../calls/read-types.js';
import type { LogReader, LogReaderComponents } from '../reads/log-reader.js';
import { boundsOf } from '../reads/stable-end.js';
import type { LogRouter } from '../routing/log-router.js';
import { createdAgain } from '../routing/missing-log.js';
import { isPartitioned, NameResolver } from '../routing/name-resolver.js';
import type { Logs } from '../routing/routes.js';
import type { LocalLeader, LogRequests } from './log-requests.js';
import type { StreamUses } from './stream-uses.js';

export interface StreamsComponents extends Pick<LogReaderComponents, 'security'> {
  /** The id of this node. */
  readonly self: string;
  readonly logs: Logs;
  readonly router: LogRouter;
  readonly reader: LogReader;
  readonly requests: LogRequests;
  readonly uses: Pick<StreamUses, 'use' | 'hold'>;
}

export interface StreamRequest extends LogRequest {
  /** The type of the records. The front end has checked that they are of this type. */
  readonly contentType?: string | undefined;
  /** The key or producer id by which the front end has chosen this partition. */
  readonly routedBy?: Uint8Array | undefined;
  /** With `close`: another log with the name stays open. Default: any log. */
  readonly logId?: string | undefined;
}

/** A refused request is a result, too. `content-type` names the type of the log. */
export type StreamResult = RequestResult | { readonly outcome: 'content-type'; readonly contentType: string };

/** `LOG_NOT_FOUND` for a stream. */
export class MissingStream extends ApiError {
  /** Whether the stream was deleted, and keeps its name for its forks. */
  readonly hasForks: boolean;

  constructor(log: string, hasForks = false) {
    const message = hasForks ? `the stream "${log}" was deleted` : `there is no stream "${log}"`;
    super('LOG_NOT_FOUND', message, { metadata: { log } });
    this.hasForks = hasForks;
  }
}

/**
 * Logs for clients that keep no state between requests, as those of HTTP do. The leader of the
 * catalog confirms each name, and a log that is created with records exists only together with
 * them.
 */
export class Streams {
  readonly #with: StreamsComponents;
  readonly #caller: Caller;
  readonly #permissions: Permissions;

  constructor(caller: Caller, permissions: Permissions, components: StreamsComponents) {
    this.#caller = caller;
    this.#permissions = permissions;
    this.#with = components;
  }

  /**
   * Finds a log. Only the current catalog can tell that a log does not exist, or is still empty.
   *
   * @param isCurrent whether the result has every deletion that was answered before the call
   * @throws MissingStream
   */
  async find(name: string, { isCurrent }: { readonly isCurrent: boolean }): Promise<CatalogEntry> {
    if (!isLogName(name)) throw new MissingStream(name);
    this.#permissions.requireAny(name);
    const { catalog, isFullFollower } = this.#with.logs;
    const entry = await withCatalog(async () => {
      const known = isCurrent && !isFullFollower ? undefined : await catalog.find(name);
      if (known?.log.state === 'active' && (!isCurrent || (await this.#isUnsealed(known)))) return known;
      return await catalog.find(name, { isCurrent: true, hasForksOnly: true, hasExpired: false });
    });
    if (entry === undefined || isForksOnly(entry.log)) throw new MissingStream(name, entry !== undefined);
    return entry;
  }

  /**
   * Finds a partitioned log, without a permission. The result may be outdated: see `routedBy`.
   *
   * @param isCurrent whether to ask the leader of the catalog about a name that is unknown here
   */
  async findPartitioned(
    name: string,
    { isCurrent }: { readonly isCurrent: boolean },
  ): Promise<PartitionedLog | undefined> {
    const names = new NameResolver(this.#permissions, this.#with.logs.catalog);
    const owner = await names.ownerOf(name, isCurrent ? 'confirmed' : 'known');
    return isPartitioned(owner) ? owner : undefined;
  }

  /** The bounds of a stream, which its leader confirms. @throws MissingStream */
  async bounds(entry: CatalogEntry): Promise<LogBounds> {
    const bounds = await this.#bounds(entry.log, entry);
    if (!isVisible(entry.log, bounds)) throw new MissingStream(entry.log.name);
    return bounds;
  }

  /** The bounds of this node's replica, which may be behind. `undefined` if it serves none. */
  async knownBounds(entry: CatalogEntry): Promise<LogBounds | undefined> {
    const { replica } = await this.#with.router.locate(entry.log.name, this.#caller, { entry });
    return replica && boundsOf(replica);
  }

  /**
   * Whether the access rules of another log apply to a stream, too: it has its dead letters.
   *
   * @throws ApiError `PERMISSION_DENIED` if they keep the caller from reading it
   */
  async hasDeadLetters(log: CatalogLog): Promise<boolean> {
    return await this.#permissions.requireSourceOf(log, this.#with.logs.catalog);
  }

  /** Starts the time to live of a stream again. An append does that itself. */
  use(log: CatalogLog): void {
    this.#with.uses.use(log);
  }

  /** Keeps a stream from expiring for lack of use, until the returned function is called. */
  hold(log: CatalogLog): () => void {
    return this.#with.uses.hold(log);
  }

  /**
   * Creates a stream with its first records, or completes an earlier attempt to do so. A fork
   * also needs `consume` for its source.
   *
   * @param requireSame gets the log that has the name already, and throws if it is another one
   */
  async create(
    name: string,
    stream: LogStream,
    content: Pick<LogRequest, 'records' | 'close'>,
    requireSame: (log: CatalogLog) => void,
  ): Promise<{ readonly log: CatalogLog; readonly bounds: LogBounds; readonly isNew: boolean }> {
    this.#permissions.require('admin', name);
    const { self: first, requests } = this.#with;
    const { catalog } = this.#with.logs;
    const { signal } = this.#caller;
    if (stream.fork !== undefined) await this.#requireForkable(stream.fork.source);
    const { entry, isNew } = await withCatalog(() => catalog.openStream(name, stream, { first, signal }));
    const { log } = entry;
    // Otherwise the time to live would begin with the next check, up to a second later.
    if (isNew) this.use(log);
    else requireSame(log);
    const start = startOf(log);
    const bounds = isNew ? { startOffset: start, endOffset: start, isClosed: false } : await this.#bounds(log, entry);
    if (isVisible(log, bounds)) return { log, bounds, isNew };
    if (!stream.hasContent) {
      await withCatalog(() => catalog.showStream(log.id));
      return { log, bounds, isNew: true };
    }
    // Of two requests that create the stream, only the first gets past this sequence.
    const { outcome } = await requests.append(log, { ...content, streamSequence: '' }, this.#caller);
    const placed = log.state === 'active' ? entry : undefined;
    return { log, bounds: await this.#bounds(log, placed), isNew: outcome === 'appended' };
  }

  /**
   * Appends records as one batch, closes the stream, or both. Waits while a leader is elected.
   *
   * @throws MissingStream; ApiError. The request may have been appended unless `error.retry` is
   * `yes` or `no`
   */
  async append(name: string, request: StreamRequest): Promise<StreamResult> {
    if (!isLogName(name)) throw new MissingStream(name);
    this.#permissions.require('produce', name);
    // It cannot be deleted and created again, so it would never take a record again.
    if (request.close && traitsOf(name).fixed) {
      throw new ApiError(
        'INVALID_REQUEST',
        `"${name}" belongs to the cluster and cannot be closed: use another stream`,
      );
    }
    const { catalog } = this.#with.logs;
    const recent = catalog.recent(name);
    const replica = recent && this.#leaderOf(recent, request);
    let appended: Promise<RequestResult> | undefined;
    if (recent !== undefined && replica !== undefined) {
      // The leader of the catalog confirms the name while the record is written. A deleted log
      // without a seal may get one more record, but its clients get an error, as on all nodes.
      const isNamed = withCatalog(() => catalog.isNamed(recent)).catch(throwInDoubt);
      const leader = { log: recent, replica, expectedMetadata: replica.metadata, isNamed: isNamed.catch(() => false) };
      appended = this.#append(recent, request, leader);
      appended.catch(() => {});
      if (await isNamed) return await appended;
    }
    // From then on, this node's copy of the catalog has the same log under the name.
    const found = this.find(name, { isCurrent: true });
    const entry = await (appended === undefined ? found : found.catch(throwInDoubt));
    const { log } = entry;
    if ((request.logId ?? log.id) !== log.id) throw createdAgain(name);
    // The log was undeleted meanwhile, and may have the record already.
    if (appended !== undefined && log.id === recent?.id) return await appended;
    const isOther = isOtherType(request, log);
    if (isOther || !(await this.#isKnownVisible(entry))) {
      const { endOffset: end, isClosed } = await this.bounds(entry);
      if (isOther && isClosed) return { outcome: 'closed', end };
      if (isOther) return { outcome: 'content-type', contentType: contentTypeOf(log) };
    }
    return await this.#append(log, request);
  }

  /** A fork shows the records of its source to everyone who may read the fork. */
  async #requireForkable(id: string): Promise<void> {
    const source = await withCatalog(() => this.#with.logs.catalog.findById(id));
    if (source === undefined) throw new MissingStream(id);
    this.#permissions.require('consume', source.log.name);
  }

  #bounds({ name, id }: CatalogLog, entry: CatalogEntry | undefined): Promise<LogBounds> {
    return this.#with.reader.bounds(name, this.#caller, { logId: id, entry, hasForksOnly: true });
  }

  /**
   * Asks a log whether it was deleted, by a linearizable read. With a full disk, this node's copy
   * of the catalog cannot catch up.
   */
  async #isUnsealed(entry: CatalogEntry): Promise<boolean> {
    const { reader } = this.#with;
    const call = { log: entry.log.name, logId: entry.log.id, entry };
    const options = { from: 'end', linearizable: true, uncommitted: true, scope: 'stored' } as const;
    try {
      for await (const _ of reader.read(call, options, this.#caller)) return true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
    }
    return false;
  }

  async #isKnownVisible(entry: CatalogEntry): Promise<boolean> {
    if (entry.log.stream?.hasContent !== true) return true;
    const known = await this.knownBounds(entry);
    return known !== undefined && isVisible(entry.log, known);
  }

  /** The replica on this node, if it leads the log and can take the request at once. */
  #leaderOf(log: CatalogLog, request: StreamRequest): ServedLog | undefined {
    // Closing cannot be undone, so it waits until the name is confirmed.
    if (request.close || isOtherType(request, log)) return undefined;
    const replica = this.#with.logs.replicas.leaderOf(log);
    if (replica === undefined || isSealed(log, replica.metadata) || mayLackSeal(log, replica)) return undefined;
    return !replica.isMoving && isVisible(log, replica) ? replica : undefined;
  }

  async #append(log: CatalogLog, request: StreamRequest, leader?: LocalLeader): Promise<RequestResult> {
    if (request.routedBy !== undefined) requirePartitionOf(request.routedBy, log);
    const { self, requests } = this.#with;
    // The first append to a log may take a moment.
    const release = this.hold(log);
    try {
      // Clients of a stream often stay with one node, so it leads the log if it can.
      if (log.state === 'created') await withCatalog(() => this.#with.logs.catalog.activate(log.id, self));
      return await requests.append(log, request, this.#caller, leader);
    } finally {
      release();
    }
  }
}

/** A partitioned log may have been created again, with another count or hash, since the lookup. */
function requirePartitionOf(key: Uint8Array, { name, partition }: CatalogLog): void {
  if (partition !== undefined && homesOf(key, partition).includes(partition.index)) return;
  throw new ApiError('UNAVAILABLE', `the partition "${name}" has changed during the request: try again`);
}

/** For an error of the catalog after an append has begun. It must not invite a plain retry. */
function throwInDoubt(cause: unknown): never {
  if (!(cause instanceof ApiError) || cause.retry !== 'yes') throw cause;
  throw new ApiError('OUTCOME_UNKNOWN', `${cause.message}; the records may be in the log`, { cause });
}

/** Whether a stream exists for its clients: one with content needs it first. */
function isVisible(log: CatalogLog, { endOffset, isClosed }: Omit<LogBounds, 'startOffset'>): boolean {
  return log.stream?.hasContent !== true || isClosed || endOffset > startOf(log);
}

/** Whether the records have another type than those of the log. */
function isOtherType({ records = [], contentType = '' }: StreamRequest, log: CatalogLog): boolean {
  return records.length > 0 && mediaTypeOf(contentType) !== mediaTypeOf(contentTypeOf(log));
}
