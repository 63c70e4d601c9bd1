import type { Clock, Timer } from '@commitlog/runtime';
import { type PageEvents, pageEvents } from './event-stream.js';
import { type Caller, firstOffsetOf, type Page, type StreamStore } from './stream-store.js';

/** New records at the end of a stream, for all of its live readers. */
export class TailPage {
  readonly from: number;
  readonly page: Page;
  readonly #cursor: () => number;
  #encoded: { readonly events: PageEvents | undefined; readonly cursor: number } | undefined;

  constructor(from: number, page: Page, cursor: () => number) {
    this.from = from;
    this.page = page;
    this.#cursor = cursor;
  }

  /** The page as server-sent events, encoded once for all readers with the current cursor. */
  events(cursor: number, isAfterReturn: boolean): PageEvents | undefined {
    if (isAfterReturn || cursor !== this.#cursor()) return pageEvents(this.page, cursor, isAfterReturn);
    if (this.#encoded?.cursor !== cursor) this.#encoded = { events: pageEvents(this.page, cursor, false), cursor };
    return this.#encoded.events;
  }
}

/** A reader that has everything up to the end of its stream. */
export interface TailReader {
  /** Records have arrived, or the stream was closed. */
  onPage(page: TailPage): void;
  /** The tail has ended, for example because the stream was deleted: read to find out. */
  onEnd(): void;
}

/** A page with `isAtEnd`, after which a reader waits. */
export interface TailStart {
  readonly name: string;
  readonly id: string;
  readonly from: number;
  readonly lineage?: string | undefined;
  readonly caller: Caller;
  readonly isPrivate?: boolean | undefined;
}

export interface TailsComponents {
  readonly store: StreamStore;
  readonly clock: Clock;
  /** The cursor of most readers. */
  readonly cursor: () => number;
}

/** Clients that poll are away for a moment after each response. */
const lingerMs = 1000;

/** Waits for new records: once for each stream, and not once for each of its readers. */
export class Tails {
  readonly #with: TailsComponents;
  readonly #bytesMax: number;
  /** By {@link keyOf}. */
  readonly #tails = new Map<string, Tail>();
  /** Also those that take no more readers. */
  readonly #running = new Set<Tail>();

  constructor(bytesMax: number, components: TailsComponents) {
    this.#bytesMax = bytesMax;
    this.#with = components;
  }

  /**
   * Adds a reader. Pages may begin before or after the end that the reader knows: then it has to
   * read from the store.
   *
   * @returns a function that removes the reader, or undefined if the stream has already grown
   */
  join(start: TailStart, reader: TailReader): (() => void) | undefined {
    const shared = this.#tails.get(keyOf(start));
    // A tail may wait at an offset that an open transaction holds back, after the end for readers.
    const mayBeAhead = shared !== undefined && !shared.hasPages && shared.position > start.from;
    const tail = shared === undefined || mayBeAhead ? this.#open(start) : shared;
    return tail.position > start.from ? undefined : tail.join(reader);
  }

  #open(start: TailStart): Tail {
    const tail: Tail = new Tail(start, this.#bytesMax, this.#with, () => {
      this.#running.delete(tail);
      if (this.#tails.get(keyOf(start)) === tail) this.#tails.delete(keyOf(start));
    });
    this.#tails.set(keyOf(start), tail);
    this.#running.add(tail);
    return tail;
  }

  stop(): void {
    for (const tail of this.#running) tail.stop();
  }
}

/** The store checks only the subject that opens a tail, so no other may join a private one. */
function keyOf({ id, isPrivate, caller }: TailStart): string {
  return isPrivate ? `${id} ${caller.subject}` : id;
}

class Tail {
  /** The offset of the next page. */
  position: number;
  /** Whether the stream is known to have reached `position`. */
  hasPages = false;
  readonly #readers = new Set<TailReader>();
  readonly #stopping = new AbortController();
  readonly #clock: Clock;
  readonly #remove: () => void;
  #linger: Timer | undefined;

  /** @param remove called when no reader may join any more */
  constructor(start: TailStart, bytesMax: number, components: TailsComponents, remove: () => void) {
    this.position = start.from;
    this.#clock = components.clock;
    this.#remove = remove;
    void this.#follow(start, bytesMax, components).finally(() => {
      this.stop();
      for (const reader of this.#readers) reader.onEnd();
    });
  }

  join(reader: TailReader): () => void {
    this.#linger?.cancel();
    this.#readers.add(reader);
    return () => {
      if (!this.#readers.delete(reader) || this.#readers.size > 0) return;
      this.#linger?.cancel();
      this.#linger = this.#clock.after(lingerMs, () => this.stop());
    };
  }

  stop(): void {
    this.#remove();
    this.#linger?.cancel();
    this.#stopping.abort(stopped);
  }

  async #follow(start: TailStart, bytesMax: number, { store, cursor }: TailsComponents): Promise<void> {
    const { name, id, from, lineage, caller } = start;
    const follow = { from, bytesMax, after: { id, lineage } };
    const { signal } = this.#stopping;
    try {
      for await (const page of store.follow(name, follow, { ...caller, signal })) {
        // The stream may have been deleted and created again since the reader has seen its end.
        if (page.id !== id) return;
        // For offset 0, a store begins with the first record that is left.
        const tailPage = new TailPage(firstOffsetOf(page), page, cursor);
        this.position = page.next;
        this.hasPages = true;
        for (const reader of this.#readers) reader.onPage(tailPage);
        if (page.isClosed) return;
      }
    } catch {
      // Each reader reads again, and gets the error itself.
    }
  }
}

/** An error made in advance: a stack trace for each stream costs time. */
const stopped = new Error('no reader waits for the stream any more');
