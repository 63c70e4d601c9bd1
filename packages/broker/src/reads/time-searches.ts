import { batchBytesMaxLargest, batches } from '@commitlog/record';
import { defaultTimeOf, plainOf, RecordWalk } from '@commitlog/record/format';
import { type ServedLog, type TimeRange, TimeRanges } from '@commitlog/replicated-log';
import { type Clock, hasErrorCode, sleep, untilAborted } from '@commitlog/runtime';
import type { Call, Caller } from '../calls/call.js';
import type { Slice, TimedOffset, TimeSearchOptions, WantedTime } from '../calls/read-types.js';
import { withApiErrors } from '../routing/errors.js';
import type { LogRouter } from '../routing/log-router.js';
import { scanWhileLocal } from './local-scan.js';
import type { LogReader } from './log-reader.js';
import { ScanTurns } from './scan-turns.js';

export interface TimeSearchesComponents {
  readonly router: Pick<LogRouter, 'read'>;
  readonly reader: Pick<LogReader, 'read'>;
  readonly clock: Clock;
}

/** A log of 100 GB has ranges of 32 MiB, which need about 300 kB of memory together. */
const rangeLimits = { rangesMax: 4096, rangeBytesMin: 1024 * 1024 } as const;
const sliceBytes = 256 * 1024;
/** A scan lets other work run after this time. Slices may come from memory, or be compressed. */
const workMsMax = 5;
/** Number of archived objects that a node scans at a time. */
const archiveScansMax = 4;

/** The records to scan, and where to end early. */
interface Scan {
  readonly firstOffset: number;
  readonly nextOffset: number;
  /** Ends at the first record with this time or a later one. Default: none. */
  readonly time?: number;
  /** Ends after the batch that reaches this size. Default: none. */
  readonly bytesMax?: number;
}

/** The records that a scan has passed, and the first of them with their highest time. */
interface Scanned extends TimeRange {
  readonly highest: TimedOffset | undefined;
}

interface Search extends TimeSearchOptions {
  readonly log: string;
  readonly replica: ServedLog;
  readonly time: WantedTime;
  readonly signal: AbortSignal;
}

/**
 * Finds records by their own times. A search skips the ranges whose highest time is too early. It
 * takes them from the replica, reads those that the replica lacks, and keeps both for later ones.
 */
export class TimeSearches {
  readonly #with: TimeSearchesComponents;
  /** Records before the stable end never change. A recovered log has a new replica. */
  readonly #ranges = new WeakMap<ServedLog, TimeRanges>();
  /** The replicas of which one search continues without its caller. */
  readonly #continued = new Set<ServedLog>();
  /** All searches of the node take turns. That limits their load, and protects the ranges. */
  readonly #turns = new ScanTurns(1);
  /** A bucket that hangs must not stop the searches in local records. */
  readonly #archiveTurns = new ScanTurns(archiveScansMax);

  constructor(components: TimeSearchesComponents) {
    this.#with = components;
  }

  async find(
    call: Call,
    time: WantedTime,
    caller: Caller,
    options: TimeSearchOptions = {},
  ): Promise<TimedOffset | undefined> {
    const { router, reader } = this.#with;
    let { logId } = call;
    // The reader decides whether the caller may see this log.
    for await (const slice of reader.read(call, { from: 'end', scope: 'stored' }, caller)) {
      logId ??= slice.logId;
      break;
    }
    const found = { log: call.log, logId };
    return await router.read<TimedOffset | undefined>(call.log, caller, {
      logId,
      here: (replica) =>
        untilAborted(
          withApiErrors(this.#search({ ...options, log: call.log, replica, time, signal: caller.signal })),
          caller.signal,
        ),
      there: (peer) => peer.findTime(found, time, options),
      empty: () => undefined,
    });
  }

  /** The records after the stable end may still be aborted, so no range remembers them. */
  async #search(search: Search): Promise<TimedOffset | undefined> {
    const { replica, time, uncommitted = false, signal } = search;
    await replica.confirm();
    const { stableEndOffset } = replica;
    const nextOffset = replica.blockerOf(uncommitted)?.firstOffset ?? replica.endOffset;
    const stable = await this.#searchStable(search);
    const firstOffset = Math.max(stableEndOffset, replica.firstOffset);
    if (!uncommitted || firstOffset >= nextOffset || (stable !== undefined && time !== 'highest')) return stable;
    const slices = replica.read({ from: { offset: firstOffset }, uncommitted, maxBytes: sliceBytes, signal });
    const { highest } = await this.#scan(slices, { firstOffset, nextOffset, ...(time !== 'highest' && { time }) });
    const isBetter = highest !== undefined && (time === 'highest' ? isHigher(highest, stable) : highest.time >= time);
    return isBetter ? highest : stable;
  }

  /** The archive comes second, so it includes the records that have left the disk meanwhile. */
  async #searchStable(search: Search): Promise<TimedOffset | undefined> {
    const { replica } = search;
    for (;;) {
      const local = await this.#searchLocal(search);
      if (replica.lastArchived === undefined) return local;
      const { firstOffset } = replica;
      try {
        return await this.#searchArchive(search, local);
      } catch (error) {
        const isOvertaken = hasErrorCode(error, 'out-of-range') && replica.firstOffset > firstOffset;
        if (!isOvertaken) throw error;
      }
    }
  }

  /** Scans the objects that may have a better record. The bounds of their times may be too high. */
  async #searchArchive(search: Search, local: TimedOffset | undefined): Promise<TimedOffset | undefined> {
    const { replica, time, signal } = search;
    if (time !== 'highest') {
      for await (const range of replica.archivedRanges({ time, order: 'offset', signal })) {
        const found = await this.#scanArchived(search, range, time);
        if (found !== undefined && found.time >= time) return found;
      }
      return local;
    }
    let best = local;
    const lowest = local?.time ?? Number.NEGATIVE_INFINITY;
    for await (const range of replica.archivedRanges({ time: lowest, order: 'highest', signal })) {
      if (!isHigher({ time: range.highestTime, offset: range.firstOffset }, best)) break;
      const found = await this.#scanArchived(search, range, range.highestTime);
      if (found !== undefined && isHigher(found, best)) best = found;
    }
    return best;
  }

  #scanArchived({ log, replica, signal }: Search, range: TimeRange, time: number): Promise<TimedOffset | undefined> {
    return this.#archiveTurns.run(log, async () => {
      const firstOffset = Math.max(range.firstOffset, replica.firstOffset);
      const slices = replica.read({ from: { offset: firstOffset }, maxBytes: sliceBytes, signal });
      return (await this.#scan(slices, { firstOffset, nextOffset: range.nextOffset, time })).highest;
    });
  }

  async #searchLocal({ log, replica, time, signal }: Search): Promise<TimedOffset | undefined> {
    const { stableEndOffset: endOffset } = replica;
    let isContinued = false;
    try {
      for (;;) {
        const result = await this.#turns.run(log, () => this.#step(replica, time, endOffset));
        if (result !== 'again') return result;
        if (isContinued || !signal.aborted) continue;
        if (this.#continued.has(replica)) return undefined;
        this.#continued.add(replica);
        isContinued = true;
      }
    } finally {
      if (isContinued) this.#continued.delete(replica);
    }
  }

  /** Searches the first range that may have the record, or else reads on towards `endOffset`. */
  async #step(replica: ServedLog, wanted: WantedTime, endOffset: number): Promise<TimedOffset | undefined | 'again'> {
    const ranges = this.#ranges.getOrInsertComputed(replica, () => new TimeRanges(rangeLimits));
    const start = replica.firstLocalOffset;
    ranges.dropBefore(start);
    addIndexed(ranges, replica, endOffset);
    const isComplete = ranges.nextOffset >= endOffset;
    const highestTime = isComplete ? Math.max(ranges.highestTime, Number.MIN_SAFE_INTEGER) : Number.POSITIVE_INFINITY;
    const time = wanted === 'highest' ? highestTime : wanted;
    const range = ranges.firstReaching(time);
    if (range === undefined && isComplete) return undefined;
    const scan: Scan = range
      ? { firstOffset: Math.max(range.firstOffset, start), nextOffset: range.nextOffset, time }
      : { firstOffset: ranges.nextOffset, nextOffset: endOffset, bytesMax: rangeLimits.rangeBytesMin };
    const from = { offset: scan.firstOffset };
    try {
      const result = await scanWhileLocal(
        (signal) => this.#scan(replica.read({ from, maxBytes: sliceBytes, signal }), scan),
        { isLocal: () => from.offset >= replica.firstLocalOffset, replica },
      );
      if (result === undefined) return 'again';
      const { highest, ...scanned } = result;
      if (range === undefined) ranges.add(scanned);
      else if (scanned.highestTime >= time) return highest;
      else range.highestTime = scanned.highestTime;
    } catch (error) {
      const isOvertaken = hasErrorCode(error, 'out-of-range') && replica.firstOffset > scan.firstOffset;
      if (!isOvertaken) throw error;
    }
    return 'again';
  }

  async #scan(slices: AsyncIterable<Pick<Slice, 'bytes'>>, scan: Scan): Promise<Scanned> {
    const { firstOffset, nextOffset, time = Number.POSITIVE_INFINITY, bytesMax = Number.POSITIVE_INFINITY } = scan;
    const { clock } = this.#with;
    let [highestTime, highestOffset, bytes] = [Number.NEGATIVE_INFINITY, -1, 0];
    const scannedTo = (end: number): Scanned => {
      const highest = highestOffset < 0 ? undefined : { offset: highestOffset, time: highestTime };
      return { firstOffset, nextOffset: Math.min(end, nextOffset), bytes, highestTime, highest };
    };
    let restedMs = clock.monotonicMs();
    for await (const slice of slices) {
      for (const batch of batches(slice.bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) {
        const plain = plainOf(batch);
        const walk = new RecordWalk(plain);
        const defaultTime = defaultTimeOf(plain);
        bytes += plain.length;
        while (highestTime < time && walk.next() && walk.offset < nextOffset) {
          const found = walk.time || defaultTime;
          if (walk.offset < firstOffset || found <= highestTime) continue;
          highestTime = found;
          highestOffset = walk.offset;
        }
        if (highestTime >= time || walk.offset + 1 >= nextOffset || bytes >= bytesMax)
          return scannedTo(walk.offset + 1);
        if (clock.monotonicMs() - restedMs < workMsMax) continue;
        await sleep(0, clock);
        restedMs = clock.monotonicMs();
      }
    }
    return scannedTo(nextOffset);
  }
}

/** Among records with the same time, the first counts as the highest. */
function isHigher(one: TimedOffset, other: TimedOffset | undefined): boolean {
  return other === undefined || one.time > other.time || (one.time === other.time && one.offset < other.offset);
}

/** Adds the next ranges, as far as the replica knows them without a read. */
function addIndexed(ranges: TimeRanges, replica: ServedLog, endOffset: number): void {
  while (ranges.nextOffset < endOffset) {
    const { nextOffset: firstOffset } = ranges;
    const indexed = replica.timeRangeAt(firstOffset);
    if (indexed === undefined) return;
    const nextOffset = Math.min(indexed.nextOffset, endOffset);
    const share = (nextOffset - firstOffset) / (indexed.nextOffset - indexed.firstOffset);
    ranges.add({ firstOffset, nextOffset, bytes: share * indexed.bytes, highestTime: indexed.highestTime });
  }
}
