import type { DurableMessage, WriteNumber } from '../core/index.js';
import type { DiskWatch } from './disk-watch.js';
import { NoSpaceError, RaftError } from './errors.js';
import type { RaftStorage, StorageOperation } from './storage.js';

interface Queued {
  readonly operation: StorageOperation;
  /** 0 for operations that the core does not number. */
  readonly write: WriteNumber;
  readonly thenSend: readonly DurableMessage[];
  /** Called with null when it is on disk, or with the error. */
  readonly done: ((error: unknown) => void) | undefined;
}

export interface WriterEvents {
  send(message: DurableMessage): void;
  persisted(write: WriteNumber): void;
  /** @param from the first numbered write that failed, or null if none did */
  failed(from: WriteNumber | null, error: unknown): void;
}

/**
 * Group commit: one group of writes is synced at a time, and the next one is collected meanwhile.
 * Messages that wait for a write are sent when its group is on disk.
 *
 * Writes are gathered here because a `RaftStorage` gets one call at a time, so it cannot gather
 * them itself.
 */
export class Writer {
  readonly #storage: RaftStorage;
  readonly #events: WriterEvents;
  readonly #disk: DiskWatch | undefined;
  #queue: Queued[] = [];
  #isWriting = false;
  #isStopped = false;
  #idle: (() => void)[] = [];

  constructor(storage: RaftStorage, events: WriterEvents, disk?: DiskWatch) {
    this.#storage = storage;
    this.#events = events;
    this.#disk = disk;
  }

  add(
    operation: StorageOperation,
    write: WriteNumber,
    thenSend: readonly DurableMessage[],
    done?: (error: unknown) => void,
  ): void {
    this.#queue.push({ operation, write, thenSend, done });
  }

  /** Starts the added writes, or leaves them to the group after the one in progress. */
  start(): void {
    if (!this.#isWriting && this.#queue.length > 0) void this.#run();
  }

  /**
   * Accepts no more writes, and resolves when the write in progress has ended. Writes that were
   * only collected are dropped.
   */
  async stop(): Promise<void> {
    this.#isStopped = true;
    if (this.#isWriting) await new Promise<void>((resolve) => this.#idle.push(resolve));
    for (const { done } of this.#queue.splice(0))
      done?.(new RaftError('ERR_RAFT_STOPPED', 'stopped before it was written'));
  }

  async #run(): Promise<void> {
    this.#isWriting = true;
    while (this.#queue.length > 0 && !this.#isStopped) {
      const group = this.#queue;
      this.#queue = [];
      let done = group.length;
      let error: unknown = null;
      // Empty operations only have messages that wait for earlier writes, which are on disk by now.
      const operations = group.filter(hasWork).map((queued) => queued.operation);
      if (operations.length > 0) this.#disk?.began();
      try {
        if (operations.length > 0) await this.#storage.write(operations);
      } catch (thrown) {
        error = judged(thrown, operations);
        done = error instanceof NoSpaceError ? placeOf(group, error.done) : 0;
      }
      if (operations.length > 0) this.#disk?.ended();
      this.#complete(group.slice(0, done));
      if (error !== null) this.#fail(group.slice(done), error);
    }
    this.#isWriting = false;
    for (const resolve of this.#idle.splice(0)) resolve();
  }

  #complete(group: readonly Queued[]): void {
    let last = 0;
    for (const { write, thenSend } of group) {
      if (!this.#isStopped) for (const message of thenSend) this.#events.send(message);
      last = Math.max(last, write);
    }
    if (last > 0 && !this.#isStopped) this.#events.persisted(last);
    // A snapshot may contain entries that were written together with it.
    for (const { done } of group) done?.(null);
  }

  #fail(failed: readonly Queued[], error: unknown): void {
    const [first, ...rest] = failed;
    if (error instanceof NoSpaceError && first?.operation.kind === 'save-snapshot') {
      // No message depends on this operation, so the following ones are written without it.
      this.#queue = [...rest, ...this.#queue];
      first.done?.(error);
      return;
    }
    const dropped = [...failed, ...this.#queue];
    this.#queue = [];
    for (const { done } of dropped) done?.(error);
    this.#events.failed(dropped.find((queued) => queued.write > 0)?.write ?? null, error);
  }
}

function hasWork({ operation }: Queued): boolean {
  if (operation.kind !== 'persist') return true;
  const { hardState, install, truncateFrom, entries, repairs } = operation;
  const isHead = hardState !== undefined || install !== undefined || truncateFrom !== undefined;
  return isHead || entries.length > 0 || repairs.length > 0;
}

/**
 * Returns the storage's error, or another one if the storage violated its contract: such a disk
 * cannot be trusted.
 */
function judged(thrown: unknown, operations: readonly StorageOperation[]): unknown {
  if (!(thrown instanceof NoSpaceError)) return thrown;
  const failed = operations[thrown.done];
  if (failed === undefined) {
    const claim = `the storage reported no space for operation ${thrown.done} of a write that has only ${operations.length}`;
    return new RaftError('ERR_RAFT_STORAGE', claim, { cause: thrown });
  }
  if (!mustFit(failed)) return thrown;
  // Repeating it would fail again, endlessly.
  const promise =
    'the storage has no space for a hard state, a truncation or the installation of a snapshot: it must reserve space for these';
  return new RaftError('ERR_RAFT_STORAGE', promise, { cause: thrown });
}

function mustFit(operation: StorageOperation): boolean {
  if (operation.kind !== 'persist') return false;
  return operation.entries.length === 0 && operation.repairs.length === 0;
}

/**
 * The position in the group of the storage's operation `done`. Entries without an operation were
 * not passed to the storage.
 */
function placeOf(group: readonly Queued[], done: number): number {
  let given = 0;
  for (let at = 0; at < group.length; at++) {
    if (!hasWork(group[at]!)) continue;
    if (given === done) return at;
    given += 1;
  }
  return group.length;
}
