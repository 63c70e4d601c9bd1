import { ApiError } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import type { CommitlogError } from '../errors.js';
import type { Appended, AppendedBatch } from '../public/record.js';
import type { AppendLimits } from './pending-batch.js';
import type { Sender } from './sender.js';
import type { Recall } from './unsent.js';

/** The partitions of a name. The methods may throw. */
export interface FoundPartitions {
  append(record: RecordInput, expectedOffset?: number, limits?: AppendLimits): Promise<Appended>;
  appendAtomically(
    records: readonly RecordInput[],
    expectedOffset?: number,
    limits?: AppendLimits,
  ): Promise<AppendedBatch>;
  /** Refuses an `expectedOffset` if there are several. */
  requireOneOrder(): void;
}

/**
 * Sends the appends of a handle to its log, or to the partitions of its name.
 *
 * The name counts as a plain log at first, so that a plain log needs no further request or
 * permission. If it has partitions, the sender cannot open a producer, and so has sent nothing. Its
 * appends are then recalled, as they are when a log grows.
 */
export class LogRouter {
  readonly #plain: { readonly appends: Sender };
  readonly #find: () => Promise<FoundPartitions>;
  /** Absent while the name counts as a plain log. */
  #partitions: FoundPartitions | undefined;
  #lastFound: FoundPartitions | undefined;
  /** Number of open appends to partitions. */
  #pending = 0;
  #onIdle: (() => void) | undefined;

  /** @param plain its sender may change while it is idle */
  constructor(plain: { readonly appends: Sender }, find: () => Promise<FoundPartitions>) {
    this.#plain = plain;
    this.#find = find;
  }

  /** Whether the name has always been that of a plain log. */
  get isPlain(): boolean {
    return this.#lastFound === undefined;
  }

  append(record: RecordInput, expectedOffset?: number, limits?: AppendLimits): Promise<Appended> {
    const partitions = this.#partitions;
    if (partitions === undefined) return this.#plainSender().append(record, expectedOffset, limits);
    if (expectedOffset !== undefined) partitions.requireOneOrder();
    return this.#watched(partitions.append(record, expectedOffset, limits));
  }

  appendBatch(records: readonly RecordInput[], expectedOffset?: number, limits?: AppendLimits): Promise<AppendedBatch> {
    const partitions = this.#partitions;
    if (partitions === undefined) return this.#plainSender().appendBatch(records, expectedOffset, limits);
    if (expectedOffset !== undefined) partitions.requireOneOrder();
    return this.#watched(partitions.appendAtomically(records, expectedOffset, limits));
  }

  /** Resolves when the appends to partitions have settled. Call it once, after the last append. */
  drain(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#pending === 0) resolve();
      else this.#onIdle = resolve;
    });
  }

  #plainSender(): Sender {
    const sender = this.#plain.appends;
    sender.findPartitions ??= this.#findPartitions;
    return sender;
  }

  readonly #findPartitions = async (): Promise<Recall> => {
    const partitions = await this.#find().catch((error: CommitlogError) => {
      // One missing partition must not stop the keys of the others.
      if (error.partition === undefined || this.#lastFound === undefined) throw error;
      return this.#lastFound;
    });
    return (passOn) => {
      this.#partitions = partitions;
      this.#lastFound = partitions;
      passOn(({ entry, records, expectedOffset }) =>
        entry.method === 'appendBatch'
          ? this.appendBatch(records, expectedOffset, entry)
          : this.append(records[0]!, expectedOffset, entry),
      );
    };
  };

  #watched<R>(appended: Promise<R>): Promise<R> {
    this.#pending += 1;
    appended.then(this.#settled, this.#failed);
    return appended;
  }

  readonly #settled = (): void => {
    this.#pending -= 1;
    if (this.#pending === 0) this.#onIdle?.();
  };

  /** The next append finds out what the name stands for now, and opens closed partitions again. */
  readonly #failed = ({ code, cause }: CommitlogError): void => {
    const hasShrunk = cause instanceof ApiError && cause.metadata.problem === 'fewer-partitions';
    if (code === 'LOG_NOT_FOUND' || code === 'CLOSED' || hasShrunk) this.#partitions = undefined;
    this.#settled();
  };
}
