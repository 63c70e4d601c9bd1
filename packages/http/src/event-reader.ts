import type { Clock } from '@commitlog/runtime';
import type { FastifyReply } from 'fastify';
import type { Visitor } from './access.js';
import {
  expired,
  keepAlive,
  keepAliveMs,
  type PageEvents,
  pageEvents,
  reconnectAfter,
  reconnectMs,
} from './event-stream.js';
import type { LiveRead, LiveReads } from './live-reads.js';
import type { Throttle } from './settings.js';
import { type Caller, firstOffsetOf, type Page, type StreamStore } from './stream-store.js';
import type { TailPage, TailReader, Tails } from './tails.js';

export interface EventReaderSettings {
  /** The response ends after this time. Proxies often limit the duration of a response. */
  readonly eventsMs: number;
  readonly readBytesMax: number;
}

export interface EventReaderComponents {
  readonly store: StreamStore;
  readonly tails: Tails;
  readonly liveReads: LiveReads;
  readonly clock: Clock;
  readonly nextCursor: (sent: number | undefined) => number;
  readonly throttle?: Throttle | undefined;
}

export interface EventRequest {
  readonly name: string;
  /** The id of the stream. */
  readonly id: string;
  /** The offset of the first page. */
  readonly from: number;
  readonly cursor: number | undefined;
  readonly visitor: Visitor;
  readonly caller: Caller;
}

/**
 * Sends a stream as server-sent events. A reader that takes its data slowly, or is over its quota,
 * leaves the tail, and reads from the store once it may go on. So it keeps at most one page in
 * memory, and delays no other reader.
 */
export class EventReader implements TailReader, LiveRead {
  readonly #settings: EventReaderSettings;
  readonly #with: EventReaderComponents;
  readonly #request: EventRequest;
  readonly #response: FastifyReply['raw'];
  readonly #endsAtMs: number;
  #sentAtMs: number;
  /** The offset after the last event. */
  #position: number;
  #lineage: string | undefined;
  /** Whether the last event has said that no record follows. */
  #isUpToDate = false;
  /** Whether the text that was sent ends with a carriage return. */
  #isAfterReturn = false;
  #isFull = false;
  /** Set while the reader is over its quota. */
  #pause: Promise<void> | undefined;
  #isReading = false;
  #isOver = false;
  /** Set while the reader waits at the end of the stream. */
  #leaveTail: (() => void) | undefined;

  /** @param response its headers were written */
  constructor(
    settings: EventReaderSettings,
    components: EventReaderComponents,
    request: EventRequest,
    response: FastifyReply['raw'],
  ) {
    this.#settings = settings;
    this.#with = components;
    this.#request = request;
    this.#response = response;
    this.#position = request.from;
    this.#sentAtMs = components.clock.monotonicMs();
    this.#endsAtMs = this.#sentAtMs + settings.eventsMs;
    response.once('close', () => this.end());
  }

  /** Sends a page that begins at the reader's position, and then everything that follows. */
  start(first: Page): void {
    // Send the offset first, because `add` ends the response if the gateway has stopped.
    void this.#read(first);
    if (!this.#isOver) this.#with.liveReads.add(this);
    // Without an event, the client does not get the headers either.
    this.#response.flushHeaders();
  }

  onPage(tailPage: TailPage): void {
    const { from, page } = tailPage;
    if (page.next <= this.#position && !page.isClosed) return;
    const isNext = from === this.#position;
    const events = isNext ? tailPage.events(this.#cursor(), this.#isAfterReturn) : undefined;
    if (events !== undefined) this.#send(events, page);
    // After a page that ends within a character, the next one does not begin at the position.
    if (this.#mustWait || !isNext) void this.#read();
  }

  onEnd(): void {
    // `onTick` reads from the store. An immediate attempt could fail as quickly, without end.
    this.#leaveTail = undefined;
  }

  onTick(): void {
    const nowMs = this.#with.clock.monotonicMs();
    if (this.#mayContinue() && nowMs >= this.#endsAtMs) {
      this.#write(reconnectAfter(reconnectMs));
      this.end();
    }
    if (this.#isOver || this.#isFull || this.#isReading) return;
    if (this.#leaveTail === undefined) void this.#read();
    else if (nowMs - this.#sentAtMs >= keepAliveMs) this.#write(keepAlive);
    if (this.#isFull) void this.#read();
  }

  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#leaveTail?.();
    this.#with.liveReads.delete(this);
    this.#response.end();
  }

  get #mustWait(): boolean {
    return this.#isFull || this.#pause !== undefined;
  }

  /** Reads from the store up to the end of the stream, and waits there. */
  async #read(first?: Page): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    this.#leaveTail?.();
    this.#leaveTail = undefined;
    const { store } = this.#with;
    const { name, id, caller } = this.#request;
    const { readBytesMax } = this.#settings;
    try {
      let page = first;
      let bytesMax = readBytesMax;
      while (!this.#isOver && this.#leaveTail === undefined) {
        if (this.#isFull) await this.#drained();
        if (this.#pause !== undefined) await this.#pause;
        this.#pause = undefined;
        const after = { id, lineage: this.#lineage };
        page ??= await store.read(name, { from: this.#position, bytesMax, after }, caller);
        if (page.next === this.#position) this.#lineage = page.lineage;
        // The stream was created again, or trimmed.
        if (page.id !== id || firstOffsetOf(page) !== this.#position) return this.end();
        const events = pageEvents(page, this.#cursor(), this.#isAfterReturn);
        if (events !== undefined) this.#send(events, page);
        if (page.isAtEnd && !this.#mustWait) this.#wait(page);
        bytesMax = events === undefined ? bytesMax * 2 : readBytesMax;
        page = undefined;
      }
    } catch {
      // The client continues where it was, and its next request gets the error.
      this.end();
    } finally {
      this.#isReading = false;
    }
  }

  /** Waits for more, unless the stream has grown. */
  #wait({ id, next, lineage, isPrivate }: Page): void {
    const { name, caller } = this.#request;
    if (this.#isOver) return;
    this.#leaveTail = this.#with.tails.join({ name, id, from: next, lineage, caller, isPrivate }, this);
  }

  #send({ bytes, next, lineage, isAfterReturn }: PageEvents, { isAtEnd, isClosed }: Page): void {
    if (!this.#mayContinue()) return;
    // The client knows already.
    if (next === this.#position && this.#isUpToDate && !isClosed) return;
    this.#write(bytes);
    this.#with.throttle?.charge(bytes.length);
    this.#pause = this.#with.throttle?.pass(0);
    this.#position = next;
    this.#lineage = lineage;
    this.#isAfterReturn = isAfterReturn;
    this.#isUpToDate = isAtEnd;
    if (isClosed) this.end();
  }

  /** Ends the response if the client may not read the stream any more. */
  #mayContinue(): boolean {
    // The store may answer after the end, and a late write would end the process.
    if (this.#isOver) return false;
    const { name, visitor } = this.#request;
    const isExpired = (visitor.expiresAtMs ?? Number.POSITIVE_INFINITY) <= this.#with.clock.wallMs();
    if (!isExpired && visitor.may('consume', name)) return true;
    this.#response.write(expired(isExpired ? 'the token has expired' : 'the permission to read was removed'));
    this.end();
    return false;
  }

  #write(bytes: Uint8Array): void {
    this.#sentAtMs = this.#with.clock.monotonicMs();
    this.#isFull = !this.#response.write(bytes);
  }

  /** Waits until the client has taken everything, or is gone. */
  async #drained(): Promise<void> {
    const response = this.#response;
    await new Promise<void>((resolve) => {
      const settle = () => {
        response.off('drain', settle).off('close', settle);
        resolve();
      };
      response.on('drain', settle).on('close', settle);
    });
    this.#isFull = false;
  }

  #cursor(): number {
    return this.#with.nextCursor(this.#request.cursor);
  }
}
