import { ApiError, offsetOutOfRange, type Security } from '@commitlog/api';
import type { CatalogLog, LogFork } from '@commitlog/catalog';
import { startOf } from '@commitlog/catalog';
import type { ReadFrom, ServedLog } from '@commitlog/replicated-log';
import type { Call, Caller } from '../calls/call.js';
import { withCatalog } from '../calls/catalog-errors.js';
import { traitsOf } from '../calls/log-traits.js';
import { ReadScope } from '../calls/read-scope.js';
import type { LogBounds, ReadOptions, Slice, Slices } from '../calls/read-types.js';
import { deadLetterSourceOf, mayHaveDeadLetters, requireSource } from '../calls/source-denials.js';
import { gapsRefused, isNoAnswer, unstored } from '../routing/errors.js';
import type { LogPeer } from '../routing/log-peer.js';
import type { LogRouter } from '../routing/log-router.js';
import { type RepeatComponents, repeatUntilDeadline } from '../routing/repeat.js';
import type { LocatedLog, Logs, WantedLog } from '../routing/routes.js';
import { ForkRead } from './fork-reads.js';
import { confirmedBounds, readReplica } from './replica-reads.js';
import { isBlocked } from './stable-end.js';
import { type Replica, StallWatch } from './stall-watch.js';

export interface LogReaderComponents extends RepeatComponents {
  /** The id of this node. */
  readonly self: string;
  readonly router: LogRouter;
  readonly logs: Pick<Logs, 'catalog' | 'changes' | 'isFullFollower'>;
  /** This node's replica of the catalog. Called only after a log was found there. */
  readonly catalogReplica: () => Replica;
  /** For the denials that dead letters have from their source. Default: `insecure`. */
  readonly security?: Security;
}

/** Reads any log on any node, for all protocols. */
export class LogReader {
  readonly #with: LogReaderComponents;
  readonly #stalls: StallWatch;

  constructor(components: LogReaderComponents) {
    this.#with = components;
    this.#stalls = new StallWatch(components);
  }

  read(call: Call, options: ReadOptions, caller: Caller): Slices {
    const known = call.elsewhere === 'redirect' ? this.#with.router.known(call.log) : undefined;
    return known === undefined
      ? this.#read(call, { ...options, acceptsGaps: options.acceptsGaps ?? options.scope === 'stored' }, caller)
      : this.#here(known.replica, known.log, options, caller);
  }

  /** The first offset of a log, if an open replica on this node serves its reads. */
  localStartOf({ log, logId }: Call): number | undefined {
    const { router, logs } = this.#with;
    if (logs.isFullFollower) return undefined;
    return (router.known(log) ?? router.locateAtOnce(log, { logId }))?.replica?.firstOffset;
  }

  /** The bounds of a log, as its leader confirms them after the call. */
  async bounds(log: string, caller: Caller, options: WantedLog = {}): Promise<LogBounds> {
    const { router } = this.#with;
    let { entry } = options;
    return await repeatUntilDeadline(caller, this.#with, (limited) => {
      const wanted = { ...options, entry };
      // The log may have moved before the next attempt.
      entry = undefined;
      return router.read<LogBounds>(log, limited, {
        ...wanted,
        here: confirmedBounds,
        there: (peer) => peer.bounds({ log, logId: options.logId }),
        empty: (found) => ({ startOffset: startOf(found), endOffset: startOf(found), isClosed: false }),
      });
    });
  }

  /**
   * Finds the log, and decides what the caller may see of it. Every read passes here, on each node:
   * also that of a fork's source, or one that was passed on.
   */
  async *#read(call: Call, options: ReadOptions, caller: Caller): Slices {
    const { router, logs, security = 'insecure' } = this.#with;
    const { hasForksOnly = false } = options;
    const found = await router.locateForRead(call.log, caller, { ...call, hasForksOnly });
    const { log } = found;
    const mayBeDenied = security !== 'insecure' && mayHaveDeadLetters(log);
    const deadLetterSource = mayBeDenied ? await deadLetterSourceOf(log, logs.catalog) : undefined;
    const requireVisible = (slice?: Slice): void => {
      if (deadLetterSource !== undefined) requireSource(security, caller.principal, log.name, deadLetterSource);
      // A client that does not expect gaps would report one as damage, perhaps days later.
      const isCompacted = (log.settings.compaction ?? slice?.compaction) !== undefined;
      if (isCompacted && !options.acceptsGaps) throw gapsRefused(log.name);
    };
    requireVisible();
    for await (const slice of this.#slicesOf(found, call, options, caller)) {
      // The policy may have changed, or the log may have become compacted.
      requireVisible(slice);
      yield deadLetterSource === undefined ? slice : { ...slice, deadLetterSource };
      // The read may have continued by offset, in a fork or on another node. Then it would wait.
      if (isBlocked(slice) && !waitsAt(slice.nextOffset, options)) return;
    }
  }

  #slicesOf(found: LocatedLog, call: Call, options: ReadOptions, caller: Caller): Slices {
    const { log } = found;
    const fork = options.scope === 'stored' ? undefined : log.stream?.fork;
    if (fork !== undefined) return this.#readFork(log, fork, options, caller);
    if (log.state === 'created') return this.#readEmpty(log, options, caller);
    return this.#readReplicas(found, call, options, caller);
  }

  /** Asks the replicas in turn. Each continues after the last slice. */
  async *#readReplicas(found: LocatedLog, call: Call, options: ReadOptions, caller: Caller): Slices {
    const { self, router } = this.#with;
    const { log, replica } = found;
    const resumes = options.failover === 'node';
    let { from } = options;
    let { logId } = call;
    let failure: ApiError | undefined;
    /** The nodes that have failed since the last records. */
    let failed: string[] = [];
    for (;;) {
      const node = router.readersOf(found, caller).find((each) => !failed.includes(each));
      if (node === undefined) throw failure ?? unstored(log.name);
      const rest = { ...options, from };
      const slices =
        node === self
          ? this.#here(replica!, log, rest, caller)
          : this.#there(node, othersThan([node, ...(resumes ? [] : failed)], found), { log, logId }, rest, caller);
      let hasBegun = false;
      try {
        for await (const slice of slices) {
          hasBegun = true;
          if (failed.length > 0 && slice.bytes.length > 0) failed = [];
          from = continuation(from, slice);
          logId ??= slice.logId;
          yield slice;
        }
        return;
      } catch (error) {
        const mayContinue = resumes || (!hasBegun && node !== self);
        if (!mayContinue || !isNoAnswer(error) || caller.signal.aborted) throw error;
        failure = error;
        failed.push(node);
      }
    }
  }

  #here(replica: ServedLog, log: CatalogLog, options: ReadOptions, { signal, deadlineMs }: Caller): Slices {
    const named = traitsOf(log.name).fixed ? undefined : { log, names: this.#with.router.names };
    const deadline = { deadlineMs, clock: this.#with.clock };
    return readReplica(replica, options, { signal, stalls: this.#stalls, deadline, named });
  }

  /** @param others the read leaves a silent node if one of these responds */
  async *#there(
    node: string,
    others: readonly string[],
    { log, logId }: { readonly log: CatalogLog; readonly logId: string | undefined },
    options: ReadOptions,
    caller: Caller,
  ): Slices {
    const { router } = this.#with;
    // A node that gets a resumed read after the deletion would take it for the read of a fork.
    const name =
      options.failover === 'node' && options.follow ? router.names.watch(log, options.hasForksOnly) : undefined;
    const scope = new ReadScope(caller.signal, name);
    let peer: LogPeer | undefined;
    try {
      peer = router.openRead(node, others, { ...caller, signal: scope.signal });
      yield* peer.read({ log: log.name, logId }, options);
    } catch (error) {
      throw scope.interruption ?? router.translated(error);
    } finally {
      peer?.release();
      scope.close();
    }
  }

  /** Reads the records that a fork has from its sources, and then its own. */
  async *#readFork(log: CatalogLog, fork: LogFork, options: ReadOptions, caller: Caller): Slices {
    const { router, logs } = this.#with;
    // The slices of a fork cannot tell of gaps in its source.
    const own: ReadOptions = { ...options, scope: 'stored', acceptsGaps: false };
    const scope = new ReadScope(caller.signal, router.names.watch(log));
    const forkRead = new ForkRead(log, own, {
      logOf: async (id) => (await withCatalog(() => logs.catalog.findById(id)))?.log,
      readOwn: (call, part) => this.#read(call, part, { ...caller, signal: scope.signal }),
    });
    let from: ReadFrom;
    try {
      from = yield* forkRead.inherited(fork);
      scope.signal.throwIfAborted();
    } catch (error) {
      throw scope.interruption ?? error;
    } finally {
      scope.close();
    }
    yield* this.#read({ log: log.name, logId: log.id }, { ...own, from }, caller);
  }

  /** No node stores a log before its first append. The catalog tells when that happens. */
  async *#readEmpty(log: CatalogLog, options: ReadOptions, caller: Caller): Slices {
    const { router, catalogReplica } = this.#with;
    const { from, follow, stallTimeoutMs, failover } = options;
    const { id: logId, name } = log;
    const start = startOf(log);
    if (typeof from === 'object' && 'offset' in from && from.offset !== start) {
      throw offsetOutOfRange(from.offset, { start, end: start });
    }
    const slice = { bytes: Buffer.alloc(0), nextOffset: start, startOffset: start, endOffset: start, logId };
    // Readers learn from this that the log is compacted, also before its first record.
    const compaction = { generation: 0, firstOffset: start, historyEnd: 0, purgedOffset: 0 };
    yield log.settings.compaction === undefined ? slice : { ...slice, compaction };
    if (!follow) return;
    const scope = new ReadScope(caller.signal, this.#stalls.watch(catalogReplica, stallTimeoutMs));
    await router.names.untilAppended(log, scope).finally(() => scope.close());
    if (failover === 'client' && (await router.locate(name, caller)).replica === undefined) {
      throw new ApiError('UNAVAILABLE', `log "${name}" has its first record, on other nodes: read it there`);
    }
    yield* this.#read({ log: name, logId }, { ...options, from: continuation(from, slice) }, caller);
  }
}

/** Where a read continues after a slice. One from a time has no offset until it finds a record. */
function continuation(from: ReadFrom, { bytes, nextOffset, lineage }: Slice): ReadOptions['from'] {
  return bytes.length === 0 && typeof from === 'object' && 'time' in from ? from : { offset: nextOffset, lineage };
}

/** Whether a read waits for a transaction that holds back this offset. */
function waitsAt(offset: number, { from, follow = false, linearizable = false }: ReadOptions): boolean {
  return follow || linearizable || (typeof from === 'object' && 'offset' in from && from.offset >= offset);
}

function othersThan(tried: readonly string[], { nodes }: LocatedLog): readonly string[] {
  return nodes.filter((node) => !tried.includes(node));
}
