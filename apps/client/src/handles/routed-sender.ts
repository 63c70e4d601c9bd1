import type { RecordInput } from '@commitlog/record';
import type { Handover } from '../append/handover.js';
import type { ProducerSender } from '../append/log-producer.js';
import type { PartitionSenders } from '../append/partition-senders.js';
import type { Sender } from '../append/sender.js';
import type { LogScope } from '../connection/log-scope.js';
import type { CommitlogError } from '../errors.js';
import { closed } from '../failures.js';
import type { ProducerSettings } from '../public/producer.js';
import type { Appended, AppendedBatch } from '../public/record.js';
import { senderSettingsOf } from './call-options.js';
import type { OpenSenders } from './partitioned-log.js';

export interface RoutedSenderComponents {
  readonly scope: LogScope;
  readonly findPartitions: () => Promise<{ openSenders(settings: ProducerSettings): OpenSenders }>;
}

/** The sender of a handle's producer: that of a plain log, until the name shows partitions. */
export class RoutedSender implements ProducerSender<Appended, AppendedBatch> {
  readonly #scope: LogScope;
  readonly #plain: Sender;
  readonly #releases: (() => void)[];
  /** A field, because a private getter makes each `write` measurably slower. */
  #current: Sender | PartitionSenders;
  #partitions: PartitionSenders | undefined;
  /** Resolves when the appends that were handed over have settled. */
  #handedOver: Promise<void> | undefined;

  constructor(settings: ProducerSettings, { scope, findPartitions }: RoutedSenderComponents) {
    const how = senderSettingsOf(settings, scope);
    if (scope.isClosedToHandles) throw closed('the log', { outcome: 'not-applied' });
    const { sender, release } = scope.openSender(settings.name, how);
    this.#scope = scope;
    this.#plain = sender;
    this.#current = sender;
    this.#releases = [release];
    const own = { ...settings };
    sender.findPartitions = async () => {
      const partitions = await findPartitions();
      return (repeatIn) => this.#continueWith(partitions.openSenders(own), repeatIn);
    };
  }

  get pendingBytes(): number {
    return this.#current.pendingBytes;
  }

  get hasRoom(): boolean {
    return this.#current.hasRoom;
  }

  get end(): CommitlogError | undefined {
    // Closing the handle closes the plain sender first.
    return this.#partitions?.end ?? this.#plain.end;
  }

  get failure(): CommitlogError | undefined {
    return this.#current.failure;
  }

  async open(): Promise<void> {
    if (this.#partitions === undefined) await this.#plain.open();
    await this.#partitions?.open();
  }

  append(record: RecordInput): Promise<Appended> {
    return this.#current.append(record);
  }

  write(record: RecordInput, onFailed: (error: CommitlogError) => void): Promise<Appended> {
    return this.#current.write(record, onFailed);
  }

  appendBatch(records: readonly RecordInput[]): Promise<AppendedBatch> {
    return this.#partitions?.appendAtomically(records) ?? this.#plain.appendBatch(records);
  }

  seal(): void {
    this.#current.seal();
  }

  async flushed(last: Promise<unknown>): Promise<void> {
    if (this.#partitions !== undefined) return await this.#partitions.flushed();
    await last;
    await this.#handedOver;
  }

  async idle(): Promise<void> {
    await this.#plain.idle();
    await this.#partitions?.idle();
  }

  onProgress(watcher: () => void): void {
    this.#current.onProgress(watcher);
  }

  failed(error: CommitlogError): void {
    this.#current.failed(error);
  }

  close(what: string): void {
    this.#current.close(what);
  }

  abandon(error: CommitlogError): void {
    this.#current.abandon(error);
  }

  /** Closes the connections. */
  release(): void {
    for (const release of this.#releases.splice(0)) release();
  }

  #continueWith({ sender, release }: OpenSenders, repeatIn: Parameters<Handover>[0]): void {
    this.#partitions = sender;
    this.#current = sender;
    const drain = async (): Promise<void> => {
      await sender.idle();
      sender.abandon(closed('the log', { outcome: 'not-applied' }));
      this.release();
    };
    this.#releases.push(release, this.#scope.addDrain(drain));
    repeatIn(this);
    this.#handedOver = sender.flushed();
  }
}
