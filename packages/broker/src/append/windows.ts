/** The pacer's limits on the bytes in flight. Like TCP's window, they follow the latency. */
import type { Clock } from '@commitlog/runtime';

const kib = 1024;
/** With less than the minimum, small batches would no longer share their writes. */
const windowBytes = { min: 1024 * kib, max: 32 * 1024 * kib };
/** A client may always have this much in flight to each group. */
export const grantedBytes: number = 64 * kib;
/** An append that takes this much longer than the fastest one has waited behind others. */
const slowMs = 200;
/** Distant nodes and slow disks explain this much. The first appends may have waited, too. */
const fastestMsMax = 300;
/**
 * A group may have lost its quorum if it is silent for twice as long as the client's last append
 * took. With a fixed time, all groups behind a slow link would leave the window.
 */
const stallMs = { min: 500, max: 5000 };
/** The batches ahead in the line may all be for blocked logs, and the SDK's timeout is 10 s. */
const lineMsMax = 4000;

/** What one client has in flight to one group. */
export interface Flow {
  batches: number;
  bytes: number;
  /** When it began, or the group last stored one of its batches. */
  progressMs: number;
  /** Until the group stores one of its batches, it is outside the window and does not grow. */
  isStalled: boolean;
}

/** The answers to a full window halve it if they are slow, and otherwise double it. */
class Window {
  bytes: number = windowBytes.min;

  /**
   * @param isNeeded a window that grew while it was not needed would admit a whole burst later
   * @param sharers number of windows that share the minimum
   */
  resize(answeredBytes: number, isSlow: boolean, isNeeded: boolean, sharers: number): void {
    if (isSlow) this.bytes -= answeredBytes / 2;
    else if (isNeeded) this.bytes += answeredBytes;
    this.bytes = Math.min(Math.max(this.bytes, windowBytes.min / sharers, grantedBytes), windowBytes.max);
  }
}

/** Limits one client, however many logs it writes. */
export class ClientWindow extends Window {
  stallMs: number = stallMs.min;
  #usedBytes = 0;
  #fastestMs = fastestMsMax;
  /** Number of flows in the window that exceed the granted bytes. */
  #largeFlows = 0;

  /** Small flows never wait for the window, so they alone must not keep it full. */
  get hasRoom(): boolean {
    return this.#usedBytes < this.bytes || this.#largeFlows === 0;
  }

  get isHalfFull(): boolean {
    return 2 * this.#usedBytes > this.bytes;
  }

  isSlow(tookMs: number): boolean {
    return tookMs > this.#fastestMs + slowMs;
  }

  stored(tookMs: number): void {
    this.#fastestMs = Math.min(this.#fastestMs, tookMs);
    this.stallMs = Math.min(Math.max(2 * tookMs, stallMs.min), stallMs.max);
  }

  forgetFastest(): void {
    this.#fastestMs = fastestMsMax;
  }

  /** Changes a flow, and its part of the window. */
  update(flow: Flow, addedBytes: number, isStalled: boolean): void {
    this.#count(flow, -1);
    flow.bytes += addedBytes;
    flow.isStalled = isStalled;
    this.#count(flow, 1);
  }

  #count({ bytes, isStalled }: Flow, sign: 1 | -1): void {
    if (isStalled) return;
    this.#usedBytes += sign * bytes;
    if (bytes > grantedBytes) this.#largeFlows += sign;
  }
}

/**
 * Limits the batches of all clients that are larger than their client's window. If each connection
 * could send one, the latency would grow with the number of greedy clients. That starves a client
 * with little in flight, such as Java's with its five batches of 16 KiB.
 */
export class SharedWindow<Waiter> extends Window {
  readonly #clock: Clock;
  readonly #line = new Set<Waiter>();
  /** The batches in flight, and the time from which each counts as stalled. */
  readonly #batches = new Map<{ readonly bytes: number }, number>();

  constructor(clock: Clock) {
    super();
    this.#clock = clock;
  }

  get firstInLine(): Waiter | undefined {
    return this.#line.size === 0 ? undefined : this.#line.values().next().value;
  }

  /** Whether a batch may be sent now. In either case, the waiter is in line until it leaves. */
  admits(waiter: Waiter, bytes: number, waitingSinceMs: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#line.add(waiter);
    if (nowMs - waitingSinceMs >= lineMsMax) return true;
    if (waiter !== this.firstInLine) return false;
    let usedBytes = 0;
    for (const [batch, stalledMs] of this.#batches) if (nowMs < stalledMs) usedBytes += batch.bytes;
    return usedBytes === 0 || usedBytes + bytes <= this.bytes;
  }

  leave(waiter: Waiter): void {
    this.#line.delete(waiter);
  }

  add(batch: { readonly bytes: number }, stalledMs: number): void {
    this.#batches.set(batch, stalledMs);
  }

  /** @returns whether the batch was in this window */
  remove(batch: { readonly bytes: number }): boolean {
    return this.#batches.size > 0 && this.#batches.delete(batch);
  }
}
