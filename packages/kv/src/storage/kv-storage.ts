import type { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import {
  type Entry,
  type Index,
  NoSpaceError,
  RaftError,
  type RaftStorage,
  type SnapshotMeta,
  type StorageOperation,
  type StoredState,
  UnreadableError,
} from '@commitlog/raft';
import {
  type BatchFormat,
  DiskBudget,
  decodeState,
  encodeState,
  isNoSpace,
  LogStorage,
  type LogStorageComponents,
  type LogStorageSettings,
  stateFrom,
} from '@commitlog/replicated-log';
import type { Clock, OpenFile } from '@commitlog/runtime';
import { isEssentialBatch } from '../command-batch.js';
import { seriesReserveBytes } from '../essential-budget.js';
import { inSlices } from '../slices.js';
import { requireDir } from '../validation.js';
import { AppendClock } from './append-clock.js';
import { ReceivedState } from './received-state.js';
import { SnapshotSpace } from './snapshot-space.js';
import { StateFiles, StateFileWriter } from './state-files.js';

/** The log frees whole segments, and it is much shorter than a commit log. */
const segmentBytesDefault = 32 * 1024 * 1024;

/** Settings of a member's disk. By default, `segmentBytes` is 32 MiB, and no write is direct. */
export type KvStorageSettings = Omit<LogStorageSettings, 'producersMax' | 'isSnapshotDerivable'>;

/**
 * The disk of a member. Its log is a `LogStorage`. Large snapshots do not pass through Raft's
 * writes, which would wait for them: each is in a file of its own, and the snapshot that Raft
 * writes only names this file.
 */
export class KvStorage implements RaftStorage {
  /** The format of the log's entries, which `RaftHost.open` needs. */
  readonly format: BatchFormat;
  readonly #log: LogStorage;
  readonly #states: StateFiles;
  readonly #received: ReceivedState;
  readonly #space: SnapshotSpace;
  readonly #clock: Clock;
  #stateBytes = (): number => 0;
  #reservesForSeries = false;
  #reservedBytes = 0;
  /** The last file that `writeState` created, until a snapshot that is as new is saved. */
  #written: string | undefined;
  /** The state in this file contains the entries up to here. */
  #writtenIndex: Index = 0;
  /** Size of this file so far. */
  #writtenBytes = 0;
  /** The removal of old files, which no write waits for. */
  #removal: Promise<void> = Promise.resolve();
  /** The last write of the log. Never rejects. */
  #logWrite: Promise<void> = Promise.resolve();
  #isClosed = false;

  private constructor(log: LogStorage, states: StateFiles, space: SnapshotSpace, clock: Clock) {
    this.format = log.format;
    this.#log = log;
    this.#states = states;
    this.#received = new ReceivedState(states);
    this.#space = space;
    this.#clock = clock;
  }

  /**
   * Opens or creates a member's directory.
   *
   * @throws KvError `invalid` if `dir` is not a path
   * @throws LogError, RaftError, TypeError as `LogStorage.open` does
   */
  static async open(
    settings: KvStorageSettings,
    components: LogStorageComponents & { readonly diskBudget?: DiskBudget | undefined },
  ): Promise<KvStorage> {
    const { files, clock } = components;
    requireDir(settings.dir);
    const dir = `${settings.dir}/raft`;
    const ofLog = {
      segmentBytes: segmentBytesDefault,
      directBytesPerSecond: 0,
      ...settings,
      dir,
      isSnapshotDerivable: false,
    };
    const log = await LogStorage.open(ofLog, {
      ...components,
      isEssentialData: isEssentialBatch,
      newAppendClock: (tail) => new AppendClock(clock, tail),
    });
    const space = new SnapshotSpace(
      { dir, files },
      ofLog.segmentBytes,
      components.diskBudget ?? new DiskBudget({ clock }),
    );
    try {
      return new KvStorage(log, await StateFiles.open(`${settings.dir}/states`, files), space, clock);
    } catch (error) {
      await log.close();
      throw error;
    }
  }

  get storageId(): string {
    return this.#log.storageId;
  }

  async load(): Promise<StoredState> {
    const stored = await this.#log.load();
    if (stored.snapshot !== null && this.#newest === '') {
      const message = `the snapshot of entry ${stored.snapshot.index} is lost, and the log begins after it. Nothing was changed. Rebuild this replica from its peers under a new storage id`;
      throw new RaftError('ERR_RAFT_STORAGE', message);
    }
    await this.#received.close();
    await this.#states.clean((name) => name === this.#newest);
    return stored;
  }

  /**
   * If a snapshot of this member finds no space, Raft passes the operations after it again. So they
   * begin only once it is saved.
   */
  async write(operations: readonly StorageOperation[]): Promise<void> {
    const next = operations.findIndex(({ kind }) => kind === 'save-snapshot') + 1;
    if (next === 0 || next === operations.length) return await this.#write(operations);
    await this.#write(operations.slice(0, next));
    await this.write(operations.slice(next)).catch((error: unknown) => {
      throw error instanceof NoSpaceError ? new NoSpaceError(next + error.done, { cause: error }) : error;
    });
  }

  read(first: Index, last: Index, bytesMax: number): Promise<readonly Entry[]> {
    return this.#log.read(first, last, bytesMax);
  }

  /** Returns only undamaged parts. After an `UnreadableError`, Raft sends a new snapshot. */
  async readSnapshot(
    id: string,
    offset: number,
    bytesMax: number,
  ): Promise<{ readonly data: Buffer; readonly isLast: boolean } | null> {
    const { snapshot } = this.#log;
    if (snapshot?.meta.id !== id) return null;
    const { metadata: name, start } = decodeState(snapshot.data);
    try {
      const part = await this.#states.read(name, start, offset, bytesMax);
      if (part !== undefined) return part;
    } catch (error) {
      // A newer snapshot has replaced the file.
      if (this.#log.snapshot?.meta.id !== id) return null;
      throw new UnreadableError([], { cause: error });
    }
    throw new UnreadableError([]);
  }

  async hasSpace(): Promise<boolean> {
    const hasRoom = await this.#space.check(this.#stateBytes(), this.#writtenBytes);
    if (this.#reservesForSeries) {
      const wantedBytes = seriesReserveBytes(this.#stateBytes());
      // The reserve comes before data, which could otherwise become too large to delete.
      const fittingBytes = this.#reservedBytes + this.#space.bytes;
      this.#reservedBytes = await this.#log.reserveSurplus(Math.min(wantedBytes, fittingBytes));
    }
    return (await this.#log.hasSpace()) && hasRoom;
  }

  /** From now on, the reserve grows with the state. */
  reserveForSeries(): void {
    this.#reservesForSeries = true;
  }

  /** What was left of the reserve for series at the last check of the space. */
  get reservedBytes(): number {
    return this.#reservedBytes;
  }

  /** From now on, data leaves space for a state of this size. */
  keepRoomFor(stateBytes: () => number): void {
    this.#stateBytes = stateBytes;
  }

  /**
   * Writes a state to a file, without delaying the log's writes.
   *
   * @param position the state contains everything up to here
   * @param blocks the encoded state
   * @returns the snapshot for Raft, which names the file
   */
  async writeState(position: LogPosition, blocks: Iterable<Buffer>): Promise<Buffer> {
    // Raft writes one snapshot at a time, so it will not save the previous one any more.
    if (this.#written !== undefined) await this.#states.remove(this.#written);
    this.#writtenBytes = 0;
    const name = this.#states.newName();
    this.#written = name;
    this.#writtenIndex = position.index;
    const file = await this.#states.create(name);
    try {
      const writer = new StateFileWriter(file, position);
      await inSlices(written(blocks, writer), this.#clock, () => {
        this.#writtenBytes = writer.bytes;
        return this.#sync(file);
      });
      await writer.finish();
      this.#writtenBytes = writer.bytes;
    } catch (error) {
      this.#writtenBytes = 0;
      await this.#states.remove(name);
      throw error;
    } finally {
      await file.close();
    }
    return encodeState({ ...stateFrom(position), metadata: name });
  }

  /** Closes the log, and releases the directory. Stop the member first. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#received.close();
    await this.#removal;
    await this.#log.close();
  }

  async #write(operations: readonly StorageOperation[]): Promise<void> {
    // The same write may already receive the next snapshot. Then no name protects the file of the
    // one that it installs.
    if (operations.some((operation) => installedBy(operation) !== undefined)) await this.#removal;
    const passed: StorageOperation[] = [];
    let full: unknown;
    for (const operation of operations) {
      try {
        this.#space.take(operation);
        const installed = installedBy(operation);
        if (installed !== undefined) this.#received.requireWhole(installed.id);
        passed.push(operation.kind === 'stage-chunk' ? await this.#received.add(operation) : operation);
      } catch (error) {
        if (!isNoSpace(error)) throw error;
        full = error;
        break;
      }
    }
    try {
      const writing = this.#log.write(passed);
      this.#logWrite = writing.catch(() => {});
      await writing;
      if (full !== undefined) throw new NoSpaceError(passed.length, { cause: full });
    } catch (error) {
      const done = error instanceof NoSpaceError ? error.done : 0;
      await this.#completed(operations.slice(0, done));
      // Raft requests the snapshot from its start again.
      if (operations.slice(done).some(({ kind }) => kind === 'stage-chunk')) await this.#received.clear();
      if (error instanceof NoSpaceError) this.#removeOld();
      throw error;
    }
    await this.#completed(operations);
    if (operations.some(isReplacing)) this.#removeOld();
  }

  /** These operations are on the disk. */
  async #completed(operations: readonly StorageOperation[]): Promise<void> {
    for (const operation of operations) {
      const installed = installedBy(operation);
      if (installed !== undefined) await this.#received.installed(installed.id);
    }
    // It is saved, or it never will be, because there is a newer one.
    const isSettled = this.#written === this.#newest || this.#writtenIndex < (this.#log.snapshot?.meta.index ?? 0);
    if (isSettled) [this.#written, this.#writtenBytes] = [undefined, 0];
  }

  /**
   * Frequent syncs of little data delay the log's syncs less than one sync of everything. Between
   * them, the log has the disk for as long as a sync took, and until its present write has ended:
   * one that begins a segment has several syncs, each of which a slice would delay.
   */
  async #sync(file: OpenFile): Promise<number> {
    const startedMs = this.#clock.monotonicMs();
    await file.sync();
    const tookMs = this.#clock.monotonicMs() - startedMs;
    await this.#logWrite;
    if (this.#isClosed) {
      throw new RaftError('ERR_RAFT_STOPPED', 'the store was closed before its snapshot was written');
    }
    return tookMs;
  }

  /** If it fails, the next snapshot or start removes the files. */
  #removeOld(): void {
    const isNeeded = (name: string): boolean => [this.#newest, this.#received.name, this.#written].includes(name);
    this.#removal = this.#removal.then(() => this.#states.clean(isNeeded)).catch(() => {});
  }

  /** The file of the newest snapshot; empty if it is not known. */
  get #newest(): string {
    const { snapshot } = this.#log;
    return snapshot === null ? '' : decodeState(snapshot.data).metadata;
  }
}

/** Whether files may be unused after this operation: old states, or an interrupted transfer. */
function isReplacing(operation: StorageOperation): boolean {
  if (operation.kind === 'stage-chunk') return operation.offset === 0;
  return operation.kind === 'save-snapshot' || installedBy(operation) !== undefined;
}

function installedBy(operation: StorageOperation): SnapshotMeta | undefined {
  return operation.kind === 'persist' ? operation.install : undefined;
}

function* written(blocks: Iterable<Buffer>, writer: StateFileWriter): Generator<void, void, undefined> {
  for (const block of blocks) {
    writer.write(block);
    yield;
  }
}
