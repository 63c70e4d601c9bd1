import type { RecordInput } from '@commitlog/record';
import type { CommitlogError } from '../errors.js';
import { closed, rejected } from '../failures.js';
import { type AppendedBatch, copyOfRecord } from '../public/record.js';
import { isDeletion, optionalKey, requireValidKeys, sizeOf } from './batch-records.js';
import type { KeyRouter, Placed } from './key-router.js';
import type { ProducerSender } from './log-producer.js';
import { entriesMax, producerFailed } from './pending-appends.js';
import type { PendingAppend } from './pending-batch.js';

export interface PartitionSendersInit {
  /** For all partitions together. */
  readonly pendingBytesMax: number;
  readonly isNamed: boolean;
}

export interface PartitionSendersComponents {
  readonly router: KeyRouter;
  /** Only for a compacted log: deletes the key of a tombstone from the other partitions. */
  readonly deleteStrays?: ((records: readonly RecordInput[]) => Promise<unknown>) | undefined;
}

/** What the calls with one outcome take of the producer's limits. */
interface Usage {
  bytes: number;
  calls: number;
  /** Resolves when they have settled. */
  readonly released: Promise<void>;
}

/** Makes the senders of all partitions one producer: they share a limit, and fail together. */
export class PartitionSenders implements ProducerSender<Placed, readonly Placed[]> {
  pendingBytes = 0;
  failure: CommitlogError | undefined;
  readonly #init: PartitionSendersInit;
  readonly #with: PartitionSendersComponents;
  readonly #pending: Map<Promise<unknown>, Usage> = new Map();
  #pendingCalls = 0;
  readonly #watchers: (() => void)[] = [];
  /** The number of partitions at the last `open`. */
  #openedCount = 0;

  constructor(init: PartitionSendersInit, components: PartitionSendersComponents) {
    this.#init = init;
    this.#with = components;
    components.router.onFailed = (error) => this.failed(error);
  }

  get hasRoom(): boolean {
    return this.pendingBytes < this.#init.pendingBytesMax && this.#pendingCalls < entriesMax;
  }

  get end(): CommitlogError | undefined {
    return this.#with.router.end;
  }

  async open(): Promise<void> {
    if (this.end !== undefined) throw this.end;
    const { router } = this.#with;
    const { count } = router.partitioning;
    this.#openedCount = count;
    await Promise.all(Array.from({ length: count }, (_, partition) => router.senderOf(partition).open()));
    // The answers have told of more partitions.
    if (router.partitioning.count > count) await this.open();
  }

  append(record: RecordInput): Promise<Placed> {
    const key = optionalKey(record.key);
    if (this.end !== undefined || isDeletion(record))
      return this.#counted([record], (router) => router.append(key, record));
    return this.#enqueue('append', record).nextPromise() as Promise<Placed>;
  }

  write(record: RecordInput, onFailed: (error: CommitlogError) => void): Promise<Placed> {
    optionalKey(record.key);
    // A deletion has further steps, so it needs a promise of its own.
    const entry = isDeletion(record) ? undefined : this.#enqueue('write', record);
    const acknowledged = entry?.acknowledged ?? this.append(record);
    if (entry === undefined || entry.count === 1) acknowledged.catch(onFailed);
    return acknowledged as Promise<Placed>;
  }

  seal(): void {
    for (const sender of this.#with.router.senders) sender.seal();
  }

  appendBatch(records: readonly RecordInput[]): Promise<readonly Placed[]> {
    requireValidKeys(records);
    return this.#counted(records, (router) => router.appendBatch(records));
  }

  /** See {@link KeyRouter.appendAtomically}. A refusal ends the producer. */
  appendAtomically(records: readonly RecordInput[]): Promise<AppendedBatch> {
    try {
      requireValidKeys(records);
      return this.#counted(records, (router) => router.appendAtomically(records));
    } catch (error) {
      this.failed(error as CommitlogError);
      return rejected(error);
    }
  }

  appendTo(partition: number, record: RecordInput): Promise<unknown> {
    return this.#counted([record], (router) => router.senderOf(partition).append(record));
  }

  async flushed(): Promise<void> {
    await Promise.all(Array.from(this.#pending.values(), ({ released }) => released));
  }

  idle(): Promise<void> {
    return this.flushed();
  }

  onProgress(watcher: () => void): void {
    this.#watchers.push(watcher);
  }

  failed(error: CommitlogError): void {
    if (this.failure !== undefined) return;
    const { router } = this.#with;
    this.failure = router.senders.find(({ failure }) => failure !== undefined)?.failure ?? error;
    this.#close(producerFailed(this.failure));
    for (const sender of router.senders) sender.failed(this.failure);
  }

  close(what: string): void {
    this.#close(closed(what, { outcome: 'not-applied' }));
  }

  abandon(error: CommitlogError): void {
    this.#close(error);
    const { senders } = this.#with.router;
    // Each cancelled request makes room in a sink, which then pulls from the next partition.
    for (const sender of senders) sender.stopSending();
    for (const sender of senders) sender.abandon(error);
  }

  #close(error: CommitlogError): void {
    this.#with.router.close(error);
    this.#progressed();
  }

  #counted<Result>(records: readonly RecordInput[], append: (router: KeyRouter) => Promise<Result>): Promise<Result> {
    if (this.end !== undefined) return rejected(this.end);
    const { router, deleteStrays } = this.#with;
    this.#claimName();
    const stored = append(router);
    // The program may change the bytes meanwhile.
    const tombstones = deleteStrays === undefined ? [] : records.filter(isDeletion).map(copyOfRecord);
    const appended = tombstones.length === 0 ? stored : stored.then(() => deleteStrays!(tombstones)).then(() => stored);
    const bytes = records.reduce((sum, record) => sum + sizeOf(record), 0);
    this.#count(appended, bytes);
    return appended;
  }

  #enqueue(method: 'append' | 'write', record: RecordInput): PendingAppend {
    this.#claimName();
    const entry = this.#with.router.enqueue(method, record);
    this.#count(entry.acknowledged, sizeOf(record));
    return entry;
  }

  /** Counts a call until its outcome is known. */
  #count(outcome: Promise<unknown>, bytes: number): void {
    const usage = this.#pending.get(outcome) ?? this.#watch(outcome);
    usage.bytes += bytes;
    usage.calls += 1;
    this.pendingBytes += bytes;
    this.#pendingCalls += 1;
  }

  #watch(outcome: Promise<unknown>): Usage {
    const release = (): void => {
      this.pendingBytes -= usage.bytes;
      this.#pendingCalls -= usage.calls;
      this.#pending.delete(outcome);
      this.#claimName();
      this.#progressed();
    };
    const released = outcome.then(release, (error: CommitlogError) => {
      this.failed(error);
      release();
    });
    const usage: Usage = { bytes: 0, calls: 0, released };
    this.#pending.set(outcome, usage);
    return usage;
  }

  /** A name that was opened in a partition much later could fence the producer's successor. */
  #claimName(): void {
    if (!this.#init.isNamed || this.#openedCount === this.#with.router.partitioning.count) return;
    // An append to such a partition reports the failure.
    this.open().catch(() => {});
  }

  #progressed(): void {
    for (const watcher of this.#watchers.splice(0)) watcher();
  }
}
