import type { Clock, Timer } from '@commitlog/runtime';
import { sizeOf } from '../append/batch-records.js';
import { CommitlogError } from '../errors.js';
import type { Appended } from '../public/record.js';
import type { Target } from './routed-parts.js';

/** The state of one transaction, or of one request for several. */
export interface CallState {
  /** By the monotonic clock. */
  endMs: number;
  /** Whether an attempt without an answer may have committed, or may still commit. */
  isInDoubt: boolean;
}

export interface SharedRequestsComponents {
  readonly clock: Clock;
  /** Commits one request. @returns the place of the first record of each target */
  readonly send: (targets: readonly Target[], call: CallState) => Promise<Appended[]>;
}

interface Transaction extends PromiseWithResolvers<Appended[]> {
  readonly targets: readonly Target[];
  readonly call: CallState;
}

/** The requests for one set of logs. */
interface Queue {
  readonly key: string;
  running: number;
  /** The transactions of the next request. */
  waiting: Transaction[];
  waitingBytes: number;
  timer: Timer | undefined;
}

/** With this many requests in flight for the same logs, transactions wait for one to end. */
const runningMax = 2;
/** They wait no longer than this, in ms, because those requests may hang. */
const waitMsMax = 50;
const requestBytesMax = 256 * 1024;
/**
 * The share of its remaining time that a transaction may lose by waiting, or because its request
 * ends at the earliest of several deadlines.
 */
const lostShareMax = 1 / 20;

/**
 * Commits concurrent transactions together, because a commit of any size costs the cluster five
 * synced writes. Only those with the same logs and partitions share a request, so none depends
 * on a log that it does not use.
 */
export class SharedRequests {
  readonly #with: SharedRequestsComponents;
  readonly #queues: Map<string, Queue> = new Map();

  constructor(components: SharedRequestsComponents) {
    this.#with = components;
  }

  /**
   * @param targets without conditions
   * @returns the place of the first record of each target
   */
  send(targets: readonly Target[], call: CallState): Promise<Appended[]> {
    const key = JSON.stringify(targets.map(({ log, logId }) => [log, logId]));
    const queue = this.#queues.getOrInsert(key, { key, running: 0, waiting: [], waitingBytes: 0, timer: undefined });
    const bytes = targets.flatMap(({ records }) => records).reduce((sum, record) => sum + sizeOf(record), 0);
    const spareMs = lostShareMax * Math.max(0, call.endMs - this.#with.clock.monotonicMs());
    const isApart = queue.waiting.some((other) => Math.abs(call.endMs - other.call.endMs) > spareMs);
    if (isApart || queue.waitingBytes + bytes > requestBytesMax) this.#flush(queue);
    const transaction = { targets, call, ...Promise.withResolvers<Appended[]>() };
    queue.waitingBytes += bytes;
    const mayWait = queue.running >= runningMax && bytes < requestBytesMax;
    if (queue.waiting.push(transaction) === 1) this.#flushAfter(queue, mayWait ? Math.min(waitMsMax, spareMs) : 0);
    return transaction.promise;
  }

  #flushAfter(queue: Queue, delayMs: number): void {
    queue.timer?.cancel();
    queue.timer = this.#with.clock.after(delayMs, () => this.#flush(queue));
  }

  #flush(queue: Queue): void {
    const { waiting } = queue;
    if (waiting.length === 0) return;
    queue.timer?.cancel();
    queue.waiting = [];
    queue.waitingBytes = 0;
    queue.running += 1;
    void this.#commit(waiting).then(() => {
      queue.running -= 1;
      // The callers that this request has answered can still join the next one.
      if (queue.waiting.length > 0) this.#flushAfter(queue, 0);
      else if (queue.running === 0) this.#queues.delete(queue.key);
    });
  }

  /** Settles each of the transactions, and never rejects. */
  async #commit(transactions: readonly Transaction[]): Promise<void> {
    const shared = { endMs: Math.min(...transactions.map(({ call }) => call.endMs)), isInDoubt: false };
    const joined = transactions[0]!.targets.map((target, at) => ({
      ...target,
      records: transactions.flatMap(({ targets }) => targets[at]!.records),
    }));
    try {
      let firsts = await this.#with.send(joined, shared);
      for (const { targets, resolve } of transactions) {
        resolve(firsts);
        firsts = firsts.map((first, at) => ({ ...first, offset: first.offset + targets[at]!.records.length }));
      }
    } catch (error) {
      const isCommon = shared.isInDoubt || (error instanceof CommitlogError && error.retryable);
      // Nothing is committed, and one transaction may be the cause. Each gets its own answer.
      if (!isCommon && transactions.length > 1) {
        await Promise.all(transactions.map((transaction) => this.#commit([transaction])));
        return;
      }
      for (const { call, reject } of transactions) {
        call.isInDoubt = shared.isInDoubt;
        reject(error);
      }
    }
  }
}
