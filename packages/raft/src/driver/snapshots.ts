import { types } from 'node:util';
import type { Random } from '@commitlog/runtime';
import type { Effect, Index, Input, MemberId, RaftCore, SnapshotMeta } from '../core/index.js';
import type { Applier } from './applier.js';
import { RaftError, UnreadableError } from './errors.js';
import type { MachineSnapshot, StateMachine } from './machine.js';
import type { RaftStorage } from './storage.js';
import type { Writer } from './writer.js';

/**
 * A newer snapshot would restart a transfer to another member, endlessly if snapshots are written
 * faster than they are sent. So the next one is delayed until this many times the usual number of
 * entries have been applied. It is not delayed longer, because the log would grow without limit.
 */
const putOffFactor = 10;

export interface SnapshotsInit {
  readonly self: MemberId;
  /** Number of entries between two automatic snapshots; 0 for none. */
  readonly every: number;
  /** Number of entries that stay in the log before a snapshot. */
  readonly trailing: number;
}

export interface SnapshotsComponents {
  readonly core: RaftCore;
  readonly applier: Applier;
  readonly writer: Writer;
  readonly storage: RaftStorage;
  readonly machine: StateMachine;
  readonly random: Random;
  readonly events: {
    /** Called when it is on disk, and the log may be trimmed up to `logStart`. */
    written(snapshot: SnapshotMeta, logStart: Index): void;
    /** Called when an automatic snapshot failed. */
    failed(error: unknown): void;
    /** Called when the snapshot on disk cannot be read. Another one replaces it. */
    unreadable(error: unknown): void;
  };
}

interface Taking {
  readonly promise: Promise<SnapshotMeta>;
  /** The index of its state; null until the state machine has been asked. */
  index: Index | null;
}

/**
 * Snapshots of this member's state machine: written one at a time, and read in parts for other
 * members.
 */
export class Snapshots {
  readonly #init: SnapshotsInit;
  readonly #with: SnapshotsComponents;
  /** The highest index at which a snapshot was attempted. */
  #tried: Index;
  #taking: Taking | null = null;
  #next: Promise<SnapshotMeta> | null = null;
  /** Rejects the snapshot that the state machine is still encoding. */
  #abandon: ((error: RaftError) => void) | null = null;
  #ended: RaftError | null = null;

  constructor(init: SnapshotsInit, components: SnapshotsComponents) {
    this.#init = init;
    this.#with = components;
    this.#tried = components.core.snapshot?.index ?? 0;
  }

  /** Writes a snapshot that contains at least what is applied now. */
  take(): Promise<SnapshotMeta> {
    const { applied } = this.#with.applier;
    // A waiting snapshot will begin later than now, and contain as much.
    if (this.#next !== null) return this.#next;
    if (this.#taking === null) return this.#start();
    if (this.#taking.index === null || this.#taking.index >= applied) return this.#taking.promise;
    this.#next = this.#taking.promise
      .catch(() => {})
      .then(() => {
        this.#next = null;
        return this.#start();
      });
    return this.#next;
  }

  /** More entries were applied, so a snapshot may be due. */
  maybeTake(): void {
    const { every } = this.#init;
    if (every === 0 || this.#with.machine.snapshot === undefined) return;
    if (this.#taking !== null || this.#next !== null) return;
    const since = this.#with.applier.applied - this.#tried;
    if (since < every || (since < putOffFactor * every && this.#with.core.isSendingSnapshot)) return;
    this.take().catch((error: unknown) => this.#automaticFailed(error));
  }

  /** Reads a part for another member. The answer goes to the core. */
  async read({ read, snapshot, offset, bytesMax }: Extract<Effect, { kind: 'read-snapshot' }>): Promise<Input> {
    const { events, machine, storage } = this.#with;
    try {
      const part = await storage.readSnapshot(snapshot.id, offset, bytesMax);
      if (part === null) return { kind: 'snapshot-read', read, data: null, isLast: false };
      return { kind: 'snapshot-read', read, data: part.data, isLast: part.isLast };
    } catch (error) {
      if (!(error instanceof UnreadableError)) throw error;
      // The state machine contains the state of that snapshot. Until a new one is on disk, the core
      // asks again with each heartbeat.
      if (this.#taking === null) {
        events.unreadable(error);
        if (machine.snapshot !== undefined) this.take().catch((failure: unknown) => this.#automaticFailed(failure));
      }
      return { kind: 'read-failed', read, unreadable: [] };
    }
  }

  /** Stops encoding. The result of a snapshot that is being written comes with its write. */
  end(error: RaftError): void {
    this.#ended = error;
    this.#abandon?.(error);
  }

  #automaticFailed(error: unknown): void {
    const isSuperseded = error instanceof RaftError && error.code === 'ERR_RAFT_SUPERSEDED';
    if (!isSuperseded && this.#ended === null) this.#with.events.failed(error);
  }

  #start(): Promise<SnapshotMeta> {
    // In a later turn, because the state machine may answer at once, and `#taking` must be set
    // before.
    const promise = Promise.resolve()
      .then(() => this.#take())
      .finally(() => {
        this.#taking = null;
      });
    this.#taking = { promise, index: null };
    return promise;
  }

  async #take(): Promise<SnapshotMeta> {
    const { core, random, writer, events } = this.#with;
    const { index, data } = await this.#encode();
    if (this.#ended !== null) throw this.#ended;
    const term = core.termAt(index);
    if (term === undefined) {
      throw new RaftError('ERR_RAFT_SUPERSEDED', 'a newer snapshot came in before this one was written');
    }
    const placed = core.configurationAt(index);
    const snapshot: SnapshotMeta = {
      id: `${this.#init.self}.${index}.${random.uint32().toString(16)}`,
      index,
      term,
      configuration: placed.configuration,
      configurationIndex: placed.index,
    };
    // On a full disk, applied entries may be only in memory.
    const logStart = Math.max(core.status.firstIndex - 1, Math.min(index - this.#init.trailing, core.durableIndex));
    return new Promise((resolve, reject) => {
      writer.add({ kind: 'save-snapshot', snapshot, data, logStart }, 0, [], (error) => {
        if (error !== null) {
          reject(error);
          return;
        }
        events.written(snapshot, logStart);
        resolve(snapshot);
      });
      writer.start();
    });
  }

  /**
   * Encodes exactly the state after `index`: both are determined in one turn, though the bytes may
   * follow later.
   */
  #encode(): Promise<{ readonly index: Index; readonly data: Uint8Array }> {
    const { applier, machine } = this.#with;
    const encoded = new Promise<{ readonly index: Index; readonly data: Uint8Array }>((resolve, reject) => {
      if (this.#ended !== null) throw this.#ended;
      if (machine.snapshot === undefined) {
        throw new TypeError('this state machine cannot write snapshots: it has no snapshot()');
      }
      this.#abandon = reject;
      const ask = async (): Promise<void> => {
        const index = applier.applied;
        if (index === 0) {
          throw new RaftError('ERR_RAFT_NOTHING_APPLIED', 'nothing has been applied yet that a snapshot could hold');
        }
        if (this.#taking !== null) this.#taking.index = index;
        this.#tried = Math.max(this.#tried, index);
        resolve(checked(await machine.snapshot!(index), index));
      };
      applier.whenBetween(() => void ask().catch(reject));
    });
    return encoded.finally(() => {
      this.#abandon = null;
    });
  }
}

/** Checks the state machine's snapshot and returns it with its index. */
function checked(snapshot: MachineSnapshot, applied: Index): { readonly index: Index; readonly data: Uint8Array } {
  const { index, data } = types.isUint8Array(snapshot) ? { index: applied, data: snapshot } : snapshot;
  if (!types.isUint8Array(data)) throw new TypeError(`snapshot() must return a Uint8Array, got ${typeof data}`);
  if (Number.isSafeInteger(index) && index > 0 && index <= applied) return { index, data };
  throw new TypeError(`snapshot() must return the state after an index from 1 to ${applied}, got ${index}`);
}
