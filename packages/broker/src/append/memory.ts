import { ApiError } from '@commitlog/api';
import { Queue } from '@commitlog/runtime';
import type { AppendPolicy } from './policy.js';

const mib = 2 ** 20;
const nodeBytesMax = 512 * mib;
/** A blocked log with many clients leaves the rest to the other logs. */
const logBytesMax = 256 * mib;
const clientBytesMax = 128 * mib;
/** A front end that can slow its client down stops reading at this size. */
const pauseBytes = 16 * mib;
/** Logs that use little may exceed the limits, so that blocked logs cannot shut them out. */
const reserve = { logBytesMax: mib, factor: 1.25 };
/** What an append needs besides its records. */
const feeBytes = 1024;

/** An append, as the budget sees it. */
export interface MemoryUse {
  readonly log: string;
  readonly bytes: number;
  readonly policy: AppendPolicy;
}

/** The memory of one client's unanswered appends. */
export class ClientMemory {
  #usedBytes = 0;
  readonly #paused = new Queue<() => void>();

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Resolves when the client should send more; `undefined` if it may now. */
  ready(): Promise<void> | undefined {
    return this.#usedBytes < pauseBytes ? undefined : new Promise((resolve) => this.#paused.push(resolve));
  }

  /** A negative number frees memory. */
  add(bytes: number): void {
    this.#usedBytes += bytes;
    while (this.#usedBytes < pauseBytes && this.#paused.length > 0) this.#paused.shift()!();
  }
}

/** The budget for all appends of a node, from their arrival until their answer. */
export class AppendMemory {
  #usedBytes = 0;
  readonly #byLog = new Map<string, number>();
  readonly #byPolicy = new Map<AppendPolicy, number>();

  /** Counts an append until {@link free}. @returns the error if it does not fit */
  take(client: ClientMemory, use: MemoryUse): ApiError | undefined {
    const bytes = use.bytes + feeBytes;
    const logBytes = this.#byLog.get(use.log) ?? 0;
    const factor = logBytes < reserve.logBytesMax ? reserve.factor : 1;
    if (client.usedBytes + bytes > factor * clientBytesMax) return overloaded('stream');
    if (logBytes + bytes > logBytesMax) return overloaded('log');
    if (this.#usedBytes + bytes > factor * nodeBytesMax) return overloaded('node');
    this.#add(client, use, bytes);
    return undefined;
  }

  free(client: ClientMemory, use: MemoryUse): void {
    this.#add(client, use, -use.bytes - feeBytes);
  }

  /** Whether appends of this kind may stay in memory while their log takes none. */
  allowsWaiting(policy: AppendPolicy): boolean {
    return policy.waitingBytesMax === undefined || (this.#byPolicy.get(policy) ?? 0) <= policy.waitingBytesMax;
  }

  #add(client: ClientMemory, { log, policy }: MemoryUse, bytes: number): void {
    this.#usedBytes += bytes;
    this.#byPolicy.set(policy, (this.#byPolicy.get(policy) ?? 0) + bytes);
    const ofLog = (this.#byLog.get(log) ?? 0) + bytes;
    if (ofLog === 0) this.#byLog.delete(log);
    else this.#byLog.set(log, ofLog);
    client.add(bytes);
  }
}

function overloaded(owner: string): ApiError {
  return new ApiError('OVERLOADED', `too many appends of this ${owner} are unanswered`, { retryAfterMs: 100 });
}
