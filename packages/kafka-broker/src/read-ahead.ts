import type { Clock, Timer } from '@commitlog/runtime';
import type { PartitionReader, ReaderOwner } from './partition-reader.js';
import type { MemoryHolder, ReadMemory } from './read-memory.js';

export interface ReadAheadComponents {
  readonly memory: ReadMemory;
  readonly clock: Clock;
  /** Called when a Fetch that waits should look at its readers again. */
  readonly wake: () => void;
  readonly onDefect: (error: unknown) => void;
}

/** The size of the largest answer to a Fetch, apart from its first batch. */
export const answerBytesMax: number = 16 * 2 ** 20;
/** The records that a connection reads ahead. Those at the ends of logs may add as much again. */
const aheadBytes = { usual: 4 * 2 ** 20, max: answerBytesMax };
/** These records and the open reads together may use this many times as much. */
const usedFactor = 8;
/** The conversion of a slice must not hold up the event loop. */
const sliceBytes = { min: 16 * 2 ** 10, max: 2 ** 20 };
/** Number of partitions that load at the same time. */
const loadingMax = 32;
/** After this time, others no longer wait for a load. The node that it asks may hang. */
const turnMs = 1000;

/**
 * Decides which readers of a connection load records. They queue for one slice at a time, so all
 * partitions advance together, however little memory the connection has.
 */
export class ReadAhead implements ReaderOwner, MemoryHolder {
  readonly onDefect: ReaderOwner['onDefect'];
  usedBytes = 0;
  /** Whether a Fetch is about to take the records, so that they must not be dropped. */
  isAwaited = false;
  askedBytes = 0;
  readonly #with: ReadAheadComponents;
  #heldBytes = 0;
  /** The readers of the last Fetch. */
  #wanted: ReadonlySet<PartitionReader> = new Set();
  #queue = new Set<PartitionReader>();
  readonly #loading = new Set<PartitionReader>();
  /** The loads that count against the limits, with the ends of their turns, in that order. */
  readonly #turns = new Map<PartitionReader, number>();
  #turnTimer: Timer | undefined;
  /** Readers with a read that is not loading. The first has been unchanged for the longest time. */
  readonly #open = new Set<PartitionReader>();
  readonly #holding = new Set<PartitionReader>();
  /** From a drop until the next Fetch, or records would be read and dropped again and again. */
  #isSuspended = false;

  constructor(components: ReadAheadComponents) {
    this.#with = components;
    this.onDefect = components.onDefect;
  }

  get isFull(): boolean {
    return this.#heldBytes >= this.#heldBytesMax;
  }

  get isOverfull(): boolean {
    return this.#heldBytes >= 2 * this.#heldBytesMax;
  }

  get isLoading(): boolean {
    return this.#loading.size > 0;
  }

  /** Reads ahead for these readers from now on. Those in the queue keep their places. */
  want(readers: readonly PartitionReader[]): void {
    this.#wanted = new Set(readers);
    this.#isSuspended = false;
    for (const reader of this.#queue) if (!this.#wanted.has(reader)) this.#queue.delete(reader);
    this.refill();
  }

  /** Call this after records were taken. */
  refill(): void {
    for (const reader of this.#wanted) if (reader.needsLoad) this.#queue.add(reader);
    this.#loadNext();
  }

  onChange(reader: PartitionReader, heldBytes: number, usedBytes: number): void {
    const isLoading = reader.state === 'loading';
    if (!isLoading) this.#turns.delete(reader);
    else if (!this.#loading.has(reader)) this.#turns.set(reader, this.#with.clock.monotonicMs() + turnMs);
    if (this.#turns.size === 0) {
      this.#turnTimer?.cancel();
      this.#turnTimer = undefined;
    }
    include(this.#loading, reader, isLoading);
    this.#open.delete(reader);
    include(this.#open, reader, reader.hasRead && !isLoading);
    include(this.#holding, reader, reader.heldBytes > 0);
    this.#heldBytes += heldBytes;
    this.usedBytes += usedBytes;
    this.#with.memory.add(this, usedBytes);
  }

  onNews(reader: PartitionReader): void {
    if (reader.needsLoad && this.#wanted.has(reader)) this.#queue.add(reader);
    // Otherwise a Fetch that waits for other partitions would end early.
    if (this.isFull && !this.#wanted.has(reader) && reader.heldBytes > 0) reader.drop();
    this.#loadNext();
    if (reader.heldBytes > 0 || reader.isFull || !this.isLoading) this.#with.wake();
  }

  shrink(bytesMax: number): void {
    this.#closeReads(bytesMax);
    if (this.usedBytes <= bytesMax) return;
    if (this.isAwaited) this.#with.wake();
    else this.#dropRecords(bytesMax);
  }

  /** The latest go first, so that a reader which was dropped gets its records the next time. */
  #dropRecords(bytesMax: number): void {
    const dropped: PartitionReader[] = [];
    for (const reader of [...this.#holding, ...this.#loading].reverse()) {
      if (this.usedBytes <= bytesMax) break;
      reader.drop();
      dropped.unshift(reader);
    }
    // They have had their turn without a result.
    this.#queue = new Set([...dropped, ...this.#queue]);
    this.#isSuspended = true;
  }

  /** A distant client gets one answer for each round trip, so it asks for large ones. */
  get #wantedBytes(): number {
    return Math.min(Math.max(this.askedBytes, aheadBytes.usual), aheadBytes.max);
  }

  get #usedBytesMax(): number {
    return Math.min(this.#with.memory.limitOf(this), usedFactor * this.#wantedBytes);
  }

  /** Open reads need the rest. */
  get #heldBytesMax(): number {
    return Math.min(this.#usedBytesMax / 4, this.#wantedBytes);
  }

  #loadNext(): void {
    for (const reader of this.#queue) {
      if (reader.needsLoad && !this.#makeRoom()) break;
      this.#queue.delete(reader);
      const shareBytes = Math.floor(this.#heldBytesMax / this.#wanted.size);
      if (reader.needsLoad) reader.load(Math.min(Math.max(shareBytes, sliceBytes.min), sliceBytes.max));
    }
    this.#closeReads(this.#usedBytesMax);
    if (this.#queue.size > 0) this.#loadAfterTurn();
  }

  #loadAfterTurn(): void {
    const { clock } = this.#with;
    const [firstEndMs] = this.#turns.values();
    if (firstEndMs === undefined) return;
    this.#turnTimer ??= clock.after(Math.max(firstEndMs - clock.monotonicMs(), 0), () => {
      this.#turnTimer = undefined;
      for (const [reader, endMs] of this.#turns) if (endMs <= clock.monotonicMs()) this.#turns.delete(reader);
      this.#loadNext();
    });
  }

  /** @returns whether another reader may load */
  #makeRoom(): boolean {
    if (this.#isSuspended) return false;
    if (this.#turns.size < loadingMax && this.#hasRoom()) return true;
    // Partitions that the client has paused must keep neither their turns nor the memory.
    for (const reader of this.#loading) if (!this.#wanted.has(reader)) reader.drop();
    if (this.#turns.size >= loadingMax) return false;
    if (this.#hasRoom()) return true;
    for (const reader of this.#holding) if (!this.#wanted.has(reader)) reader.drop();
    return this.#hasRoom();
  }

  #hasRoom(): boolean {
    let bytes = this.#heldBytes;
    for (const { expectedBytes } of this.#turns.keys()) bytes += expectedBytes;
    return bytes < this.#heldBytesMax;
  }

  #closeReads(bytesMax: number): void {
    for (const reader of this.#open) {
      if (this.usedBytes <= bytesMax) return;
      reader.closeRead();
    }
  }
}

function include<T>(set: Set<T>, member: T, isMember: boolean): void {
  if (isMember) set.add(member);
  else set.delete(member);
}
