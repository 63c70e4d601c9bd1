import type { Buffer } from 'node:buffer';
import type { Log, ReadRequest } from '@commitlog/log';
import { batchTypes, countOf, keptBatchesOf, lengthOf, nextOffsetOf, plainLengthOf, typeOf } from '@commitlog/record';
import { type Clock, sleep } from '@commitlog/runtime';
import { Blanking } from '../read/blanking.js';
import { endOffsetOf } from '../read/data-slices.js';
import type { LogState } from '../state/log-state.js';
import type { Piece } from './pieces.js';

export interface PassesComponents {
  readonly log: Pick<Log, 'read'>;
  readonly state: Pick<LogState, 'applied' | 'transactions'>;
  readonly clock: Clock;
  /** Throws if the run must end. Called before each read. */
  readonly requireCurrent: () => void;
}

const readBytes = 256 * 1024;
/**
 * Work between two pauses, in bytes without compression. An append may wait for one slice at each
 * of its steps, so a busy log has short ones.
 */
const sliceBytes = { busy: 128 * 1024, idle: 512 * 1024 } as const;
/** A log counts as busy for this long after an append, because the next one is not seen coming. */
const busyMs = 1000;
/** The work for a record in addition to its bytes. */
const recordFeeBytes = 128;

/** Reads the pieces of a run, as often as needed, and leaves time for the log's appends. */
export class Passes {
  /** Size of the kept entries and data batches that were read. Reset it for each pass. */
  doneBytes = 0;
  readonly #firstOffset: number;
  readonly #with: PassesComponents;
  readonly #blanking: Blanking;
  #sliceBeganMs = 0;
  #endOffsetSeen: number;
  #busyUntilMs = Number.NEGATIVE_INFINITY;
  #sliceBytes: number = sliceBytes.busy;

  constructor(firstOffset: number, components: PassesComponents) {
    this.#firstOffset = firstOffset;
    this.#with = components;
    this.#blanking = new Blanking(components);
    this.#endOffsetSeen = components.state.applied.nextOffset;
  }

  /**
   * Visits each data batch of a piece with records from the first offset on, in their order. An
   * aborted one is a blank, so that it replaces no record.
   *
   * @param visit may return a promise, for which the pass waits
   * @throws LogError for damage. A skipped batch would lose its keys on all members
   */
  async each(piece: Piece, visit: (batch: Buffer) => Promise<void> | void): Promise<void> {
    if (piece.kind === 'kept') {
      const { index } = piece;
      const { bytes } = await this.#read({ from: { index }, maxBytes: 1, throughIndex: index });
      await this.#visitAll(keptBatchesOf(bytes), visit);
      this.doneBytes += bytes.length;
      return;
    }
    const { after, end } = piece;
    let from: ReadRequest['from'] = { offset: after.nextOffset };
    for (let offset = after.nextOffset; offset < end.nextOffset;) {
      const { bytes, next } = await this.#read({ from, maxBytes: readBytes, throughIndex: end.index });
      if (bytes.length === 0) {
        throw new Error(`expected the records up to offset ${end.nextOffset}, found those up to ${offset}`);
      }
      // A trim during the read would have dropped the aborted ranges.
      this.#with.requireCurrent();
      const dataBytes = await this.#visitAll(await this.#blanking.blank(bytes), visit);
      this.doneBytes += dataBytes;
      offset = endOffsetOf(bytes);
      // The kept entries of the previous run are among these batches.
      from = dataBytes > 0 ? next : { offset };
    }
  }

  async #read(request: ReadRequest): ReturnType<Log['read']> {
    const { log, clock, requireCurrent } = this.#with;
    requireCurrent();
    const slice = await log.read({ ...request, isBackground: true });
    this.#sliceBeganMs = clock.monotonicMs();
    return slice;
  }

  /** @returns the size of the visited batches */
  async #visitAll(bytes: Buffer, visit: (batch: Buffer) => Promise<void> | void): Promise<number> {
    let [visitedBytes, workBytes] = [0, 0];
    for (let at = 0; at < bytes.length; at += lengthOf(bytes, at)) {
      if (typeOf(bytes, at) !== batchTypes.data || nextOffsetOf(bytes, at) <= this.#firstOffset) continue;
      if (workBytes >= this.#sliceBytes) {
        await this.#pause(true);
        workBytes = 0;
      }
      const batch = bytes.subarray(at, at + lengthOf(bytes, at));
      const waiting = visit(batch);
      if (waiting !== undefined) await waiting;
      visitedBytes += batch.length;
      workBytes += plainLengthOf(batch) + recordFeeBytes * countOf(batch);
    }
    // The next read lets other work run.
    await this.#pause(false);
    return visitedBytes;
  }

  /** While records are appended, a run takes at most half of the time. */
  async #pause(isNeeded: boolean): Promise<void> {
    const { state, clock } = this.#with;
    const nowMs = clock.monotonicMs();
    if (state.applied.nextOffset > this.#endOffsetSeen) this.#busyUntilMs = nowMs + busyMs;
    this.#endOffsetSeen = state.applied.nextOffset;
    const isBusy = nowMs < this.#busyUntilMs;
    this.#sliceBytes = isBusy ? sliceBytes.busy : sliceBytes.idle;
    if (isBusy) await sleep(Math.min(Math.max(1, nowMs - this.#sliceBeganMs), busyMs), clock);
    else if (isNeeded) await sleep(0, clock);
    this.#sliceBeganMs = clock.monotonicMs();
  }
}
