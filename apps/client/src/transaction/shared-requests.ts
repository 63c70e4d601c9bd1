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
 * Commits concurrent transactions together, because a commit of any size costs the cluster five
 * synced writes. Only those with the same logs and partitions share a request, so none depends
 * on a log that it does not use.
 */
export class SharedRequests {
  readonly #with: SharedRequestsComponents;
  /** A request ends at the earliest of its deadlines, so they may differ only by this time. */
  readonly #spreadMsMax: number;
  readonly #queues: Map<string, Queue> = new Map();

  constructor({ deadlineMs }: { readonly deadlineMs: number }, components: SharedRequestsComponents) {
    this.#with = components;
    this.#spreadMsMax = deadlineMs / 20;
  }

  /**
   * @param targets without conditions
   * @returns the place of the first record of each target
   */
  send(targets: readonly Target[], call: CallState): Promise<Appended[]> {
    const key = JSON.stringify(targets.map(({ log, logId }) => [log, logId]));
    const queue = this.#queues.getOrInsert(key, { key, running: 0, waiting: [], waitingBytes: 0, timer: undefined });
    const bytes = targets.flatMap(({ records }) => records).reduce((sum, record) => sum + sizeOf(record), 0);
    const [first] = queue.waiting;
    const isApart = first !== undefined && Math.abs(call.endMs - first.call.endMs) > this.#spreadMsMax;
    if (isApart || queue.waitingBytes + bytes > requestBytesMax) this.#flush(queue);
    const transaction = { targets, call, ...Promise.withResolvers<Appended[]>() };
    queue.waitingBytes += bytes;
    if (queue.waiting.push(transaction) === 1) this.#flushAfter(queue, queue.running < runningMax ? 0 : waitMsMax);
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
