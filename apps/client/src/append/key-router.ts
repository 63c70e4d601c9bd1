import { countsOf, hasMoved, type Partitioning, partitioningOf, partitionOf } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import { CommitlogError } from '../errors.js';
import { invalidCall, rejected } from '../failures.js';
import type { InPartition } from '../public/reading.js';
import type { Appended, AppendedBatch } from '../public/record.js';
import { haveOneKey, sizeOf } from './batch-records.js';
import type { AppendLimits, PendingAppend } from './pending-batch.js';
import type { Sender, SenderRouter } from './sender.js';
import type { NewAppend } from './unsent.js';

export type Placed = Appended & InPartition;

/** A burst of records without a key moves on after this size, so that it reaches all workers. */
const keylessBytesMax = 16 * 1024;

/**
 * Gives each record to the sender of its key's partition, and keeps each key in order while the log
 * grows. After a growth, a sender keeps getting its former keys until its batches in flight are
 * settled. Then its waiting records are routed again, oldest first.
 *
 * Records without a key go to one partition per batch, and stay there for all retries.
 */
export class KeyRouter implements SenderRouter {
  onFailed: ((error: CommitlogError) => void) | undefined;
  /** Chooses the partition for the next batch of records without a key. Default: the first. */
  nextPartition: (() => number) | undefined;
  readonly #open: (partition: number, partitioning: Partitioning) => Sender;
  readonly #senders: Map<number, Sender> = new Map();
  /** The senders that still have records of an earlier count, with that count. */
  readonly #behind: Map<number, number> = new Map();
  #partitioning: Partitioning;
  #end: CommitlogError | undefined;
  /** The newest batch of records without a key. */
  #keyless: { readonly partition: number; bytes: number } | undefined;

  /** @param open is called at the first use of a partition, and again after {@link forget} */
  constructor(partitioning: Partitioning, open: (partition: number, partitioning: Partitioning) => Sender) {
    this.#partitioning = partitioning;
    this.#open = open;
  }

  get partitioning(): Partitioning {
    return this.#partitioning;
  }

  /** Those that were used so far. */
  get senders(): readonly Sender[] {
    return [...this.#senders.values()];
  }

  /** The error that new records get. */
  get end(): CommitlogError | undefined {
    return this.#end;
  }

  get isIdle(): boolean {
    return this.senders.every(({ pending }) => pending === 0);
  }

  senderOf(partition: number): Sender {
    let sender = this.#senders.get(partition);
    if (sender === undefined) {
      sender = this.#open(partition, this.#partitioning);
      sender.router = this;
      this.#senders.set(partition, sender);
    }
    return sender;
  }

  /** @param key that of the record. Short text is faster to hash than its bytes */
  append(
    key: Uint8Array | string | undefined,
    record: RecordInput,
    expectedOffset?: number,
    limits?: AppendLimits,
  ): Promise<Placed> {
    if (this.#end !== undefined) return rejected(this.#end);
    const partition = key === undefined ? this.#keylessPartition(record) : this.#partitionOf(key);
    return this.senderOf(partition).append(record, expectedOffset, limits, partition) as Promise<Placed>;
  }

  /** See {@link Sender.enqueue}. The router must have no {@link end}. */
  enqueue(method: 'append' | 'write', record: RecordInput): PendingAppend {
    const partition = record.key === undefined ? this.#keylessPartition(record) : this.#partitionOf(record.key);
    return this.senderOf(partition).enqueue(method, record, partition);
  }

  /** Appends one batch to each partition that has any of the keys. @returns each record's place */
  appendBatch(records: readonly RecordInput[], limits?: AppendLimits): Promise<readonly Placed[]> {
    return this.#end === undefined ? this.#appendParts(records, limits) : rejected(this.#end);
  }

  /**
   * Appends all records to one partition, or none. Different keys are refused even if they share
   * one of several partitions, so that a program does not work only by chance.
   *
   * @param expectedOffset only for a log with one partition
   * @throws CommitlogError `INVALID_ARGUMENT`
   */
  appendAtomically(
    records: readonly RecordInput[],
    expectedOffset?: number,
    limits?: AppendLimits,
  ): Promise<AppendedBatch> {
    if (this.#end !== undefined) return rejected(this.#end);
    if (expectedOffset === undefined && haveOneKey(records)) {
      return this.#appendParts(records, limits).then((places) => ({
        ...places.at(-1)!,
        firstOffset: places[0]!.offset,
      }));
    }
    const { count } = this.#partitioning;
    if (count > 1) {
      throw invalidCall(
        `appendBatch is atomic, and the log has ${count} partitions: expected the same key in all records, or none, got different keys. Call append for each record, or use appendBatch of client.partitioned(name), which is not atomic`,
      );
    }
    // Without the number of its partition, a growth fails the batch instead of dividing it.
    return this.senderOf(0)
      .appendBatch(records, expectedOffset, limits)
      .then((batch) => ({ ...batch, partition: 0 }));
  }

  grown(found: Partitioning): void {
    const before = this.#partitioning;
    const added = countsOf(found).filter((count) => count > before.count);
    if (added.length === 0 || !hasGrownFrom(before, found)) return;
    this.#partitioning = partitioningOf([...countsOf(before), ...added], before.hash);
    const current = [...this.#senders].filter(([partition]) => !this.#behind.has(partition));
    for (const [partition] of current) this.#behind.set(partition, before.count);
    for (const [partition, sender] of current) {
      sender.recall((passOn) => {
        this.#behind.delete(partition);
        passOn((append) => this.#appendAgain(append, sender, partition));
      });
    }
  }

  forget(idle: object): void {
    for (const [partition, sender] of this.#senders) if (sender === idle) this.#senders.delete(partition);
  }

  /** Opens the partitions again that the program has closed. */
  forgetClosed(): void {
    for (const [partition, { end }] of this.#senders) if (end !== undefined) this.#senders.delete(partition);
  }

  /** Refuses new records. Earlier ones may still need other partitions, until {@link idle}. */
  close(error: CommitlogError): void {
    this.#end ??= error;
  }

  async idle(): Promise<void> {
    while (!this.isIdle) for (const sender of this.senders) await sender.idle();
  }

  #partitionOf(key: Uint8Array | string): number {
    if (this.#behind.size > 0) {
      for (const count of countsOf(this.#partitioning)) {
        const former = partitionOf(key, { count, hash: this.#partitioning.hash });
        if ((this.#behind.get(former) ?? Number.POSITIVE_INFINITY) <= count) return former;
      }
    }
    return partitionOf(key, this.#partitioning);
  }

  /** A batch ends with its turn, sent or not. Otherwise a stalled partition would get most. */
  #keylessPartition(record: RecordInput): number {
    let batch = this.#keyless;
    if (batch === undefined || batch.bytes >= keylessBytesMax || !this.#senders.get(batch.partition)?.isGathering) {
      batch = { partition: this.nextPartition?.() ?? 0, bytes: 0 };
      this.#keyless = batch;
    }
    batch.bytes += sizeOf(record);
    return batch.partition;
  }

  /** @param chosen the partition of the records without a key, if they have one already */
  #appendParts(records: readonly RecordInput[], limits?: AppendLimits, chosen?: number): Promise<readonly Placed[]> {
    const keyless = chosen ?? (records.some(({ key }) => key === undefined) ? this.nextPartition?.() : undefined);
    const parts = new Map<number, number[]>();
    for (const [at, { key }] of records.entries()) {
      const partition = key === undefined ? (keyless ?? 0) : this.#partitionOf(key);
      if (parts.get(partition)?.push(at) === undefined) parts.set(partition, [at]);
    }
    const places = new Array<Placed>(records.length);
    const appendPart = async ([partition, positions]: [number, number[]]): Promise<void> => {
      const part = positions.map((at) => records[at]!);
      const last: Appended | Placed[] = await this.senderOf(partition).appendBatch(part, undefined, limits, partition);
      for (const [number, at] of positions.entries()) {
        // A part that was routed again has a place for each record.
        places[at] = Array.isArray(last)
          ? last[number]!
          : { ...last, partition, offset: last.offset + number + 1 - part.length };
      }
    };
    return allWritten([...parts].map(appendPart), () => places);
  }

  /** Hands the records to their senders before it returns. */
  async #appendAgain(
    { entry, records, expectedOffset }: NewAppend,
    former: Sender,
    formerPartition: number,
  ): Promise<Appended | readonly Placed[]> {
    const isBatch = entry.method === 'appendBatch';
    const [record] = records as [RecordInput];
    // The program has chosen the partition itself.
    if (entry.partition === undefined) {
      this.#requireUnmoved(records, formerPartition);
      return await (isBatch
        ? former.appendBatch(records, expectedOffset, entry)
        : former.append(record, expectedOffset, entry));
    }
    if (isBatch) return await this.#appendParts(records, entry, entry.partition);
    const partition = record.key === undefined ? entry.partition : this.#partitionOf(record.key);
    if (expectedOffset !== undefined && partition !== entry.partition) {
      const message = `expectedOffset is for partition ${entry.partition}, but the log has grown, and the key has moved to partition ${partition}: read that one, and try again`;
      throw new CommitlogError('LOG_NOT_FOUND', message, { outcome: 'not-applied', partition });
    }
    return await this.senderOf(partition).append(record, expectedOffset, entry, partition);
  }

  /**
   * A partition refuses moved keys only from its fence on. Until then, it would store these records
   * ahead of earlier ones with the same key, which have just gone to the new partition.
   */
  #requireUnmoved(records: readonly RecordInput[], partition: number): void {
    if (!records.some(({ key }) => key instanceof Uint8Array && hasMoved(key, partition, this.#partitioning))) return;
    const message = `the log has grown to ${this.#partitioning.count} partitions, and a key has moved out of partition ${partition}: nothing was appended. Append each record to the partition of its key`;
    throw new CommitlogError('LOG_NOT_FOUND', message, { outcome: 'not-applied' });
  }
}

/** Waits for all writes of one call. Its error is `not-applied` only if that is true of each. */
export function allWritten<W, R>(writes: readonly Promise<W>[], resultOf: (results: W[]) => R): Promise<R> {
  const written = Promise.allSettled(writes).then(async (results) => {
    const errors = results.flatMap((each) => (each.status === 'rejected' ? [each.reason as CommitlogError] : []));
    const [cause] = errors;
    if (cause === undefined) return resultOf(await Promise.all(writes));
    if (errors.length === writes.length && errors.every(({ outcome }) => outcome === cause.outcome)) throw cause;
    const message = `${cause.message}; other records of this call may be in their partitions`;
    throw new CommitlogError(cause.code, message, { outcome: 'unknown', cause });
  });
  // Avoid an unhandled rejection when no caller awaits this promise.
  written.catch(() => {});
  return written;
}

/** Whether a log may have grown from one partitioning to another, or has both. */
export function hasGrownFrom({ count, hash }: Partitioning, later: Partitioning): boolean {
  return hash === later.hash && countsOf(later).includes(count);
}
