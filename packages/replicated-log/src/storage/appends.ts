import type { Buffer } from 'node:buffer';
import { isNoSpace, type Log, LogError } from '@commitlog/log';
import type { Entry, Index } from '@commitlog/raft';
import { indexOf, termOf } from '@commitlog/record';
import { bufferOf } from '@commitlog/runtime';
import { isCopy } from '../entries/entries.js';
import type { Reserve } from './reserve.js';

interface Append {
  readonly first: Index;
  readonly last: Index;
  readonly batches: readonly Buffer[];
}

/**
 * Collects the entries of successive operations for one append to the log, and counts the
 * operations that are on disk.
 */
export class Appends {
  /** Number of operations that are on disk, even if there was no space for the rest. */
  done = 0;
  readonly #log: Log;
  readonly #reserve: Reserve;
  readonly #isSmall: (append: Append) => boolean;
  #waiting: Append[] = [];

  constructor(log: Log, reserve: Reserve, isEssential: (batch: Buffer) => boolean) {
    this.#log = log;
    this.#reserve = reserve;
    this.#isSmall = (append) => isSmall(append, isEssential);
  }

  /**
   * Adds the entries of one operation. An operation without entries must be complete, after a flush
   * of everything before it.
   */
  add(entries: readonly Entry[]): void {
    const [first, last] = [entries[0], entries.at(-1)];
    if (first === undefined || last === undefined) this.done += 1;
    else this.#waiting.push({ first: first.index, last: last.index, batches: entries.map(batchOf) });
  }

  /**
   * Appends the collected entries durably: all of them, or the first complete operations. On a full
   * disk, operations with only essential batches use the reserve.
   *
   * @throws LogError `no-space` if not all of them fit
   */
  async flush(): Promise<void> {
    const appends = this.#waiting;
    if (appends.length === 0) return;
    this.#waiting = [];
    const areSmall = appends.every(this.#isSmall);
    // Copies are many, so they share a write, as long as there is space.
    if (areSmall && !appends.some(({ batches }) => batches.some(isCopy))) return await this.#appendSmall(appends);
    try {
      if (!this.#reserve.isWhole) await this.#requireReserve();
      await this.#append(appends);
    } catch (error) {
      if (isNoSpace(error)) await this.#appendSmall(await this.#withoutWhole(appends));
      if (!isNoSpace(error) || !areSmall) throw error;
    }
  }

  async #append(appends: readonly Append[]): Promise<void> {
    const batches = appends.length === 1 ? appends[0]!.batches : appends.flatMap((append) => append.batches);
    await this.#log.appendStamped(batches);
    this.done += appends.length;
  }

  /** Appends the small operations at the start. */
  async #appendSmall(appends: readonly Append[]): Promise<void> {
    const firstBig = appends.findIndex((append) => !this.#isSmall(append));
    const small = firstBig < 0 ? appends : appends.slice(0, firstBig);
    for (const append of small) {
      try {
        await this.#appendFromReserve(append.batches);
      } catch (error) {
        if (isNoSpace(error)) await this.#withoutWhole([append]);
        throw error;
      }
      this.done += 1;
    }
  }

  async #appendFromReserve(batches: readonly Buffer[]): Promise<void> {
    for (let from = 0, to = 1; from < batches.length; from = to, to += 1) {
      const areCopies = isCopy(batches[from]!);
      while (areCopies && to < batches.length && isCopy(batches[to]!)) to += 1;
      const some = batches.slice(from, to);
      const bytes = some.reduce((sum, { length }) => sum + length, 0);
      let isRetry = false;
      const write = (): Promise<unknown> => {
        // The log may have written some of them before the disk was full.
        const rest = isRetry ? some.filter((batch) => indexOf(batch) > this.#log.durable.index) : some;
        isRetry = true;
        return this.#log.appendStamped(rest);
      };
      await (areCopies ? this.#reserve.lend(bytes, write) : this.#reserve.spend(write, this.#reserve.urgentBytes));
    }
  }

  async #requireReserve(): Promise<void> {
    if (await this.#reserve.fill()) return;
    throw new LogError('no-space', 'the disk has no room for the reserve that the log needs: free some space');
  }

  /**
   * Truncates a part of an operation that the log has written before the disk was full. Returns the
   * entries that are not on disk.
   */
  async #withoutWhole(appends: readonly Append[]): Promise<readonly Append[]> {
    const { index: durable } = this.#log.durable;
    const kept = appends.filter(({ last }) => last <= durable);
    this.done += kept.length;
    const upTo = kept.at(-1)?.last ?? appends[0]!.first - 1;
    if (durable > upTo) await this.#reserve.spend(() => this.#log.truncateAfter(upTo));
    return appends.slice(kept.length);
  }
}

function isSmall({ batches }: Append, isEssential: (batch: Buffer) => boolean): boolean {
  return batches.every(isEssential);
}

function batchOf({ index, term, data }: Entry): Buffer {
  const batch = bufferOf(data);
  if (indexOf(batch) === index && termOf(batch) === term) return batch;
  throw new TypeError(
    `entry ${index} of term ${term} must be a batch with that index and term, found ${indexOf(batch)} of term ${termOf(batch)}`,
  );
}
