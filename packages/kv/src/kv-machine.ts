import { type LogPosition, origin } from '@commitlog/log';
import { type Entry, type Index, type MachineSnapshot, RaftError, type StateMachine } from '@commitlog/raft';
import { appendTimeOf, indexOf, nextOffsetOf, termOf } from '@commitlog/record';
import { bufferOf, type Clock } from '@commitlog/runtime';
import { applyBatch, isEssentialBatch } from './command-batch.js';
import { inSlices } from './slices.js';
import type { Answer } from './state/command.js';
import type { HistoryLimits } from './state/history.js';
import { KvState } from './state/kv-state.js';
import { decodeSnapshot, encodeSnapshot } from './state/snapshot-codec.js';
import type { KvStorage } from './storage/kv-storage.js';
import { stateIn } from './storage/state-files.js';

export interface KvMachineEvents {
  /** Called for each entry with the answers to its commands. */
  answered(entry: LogPosition, answers: readonly Answer[]): void;
  /** The state has changed: by some entries, or by a snapshot. */
  changed(bytes: number): void;
  /** A snapshot has replaced the entries up to this index. */
  restored(index: Index): void;
}

export interface KvMachineComponents {
  readonly storage: KvStorage;
  readonly clock: Clock;
  readonly events: KvMachineEvents;
}

/** Connects Raft with the state. */
export class KvMachine implements StateMachine {
  readonly isInMemory = true;
  readonly #limits: HistoryLimits;
  readonly #with: KvMachineComponents;
  #state: KvState;
  /** The state contains everything up to here. */
  #applied: LogPosition = origin;
  #essentialBytes = 0;
  #stateBytesBefore = 0;

  constructor(limits: HistoryLimits, components: KvMachineComponents) {
    this.#limits = limits;
    this.#with = components;
    this.#state = new KvState(limits);
    components.storage.keepRoomFor(() => this.#state.snapshotBytes);
  }

  /** The present state. A snapshot replaces it by another object. */
  get state(): KvState {
    return this.#state;
  }

  /** Size of the entries that full disks have accepted since the last other entry. */
  get essentialBytes(): number {
    return this.#essentialBytes;
  }

  /** The size of the state before those entries. */
  get stateBytesBeforeEssential(): number {
    return this.#essentialBytes === 0 ? this.#state.snapshotBytes : this.#stateBytesBefore;
  }

  apply(entries: readonly Entry[]): void {
    let bytes = 0;
    for (const { data } of entries) {
      const batch = bufferOf(data);
      this.#stateBytesBefore = this.stateBytesBeforeEssential;
      const answers = applyBatch(this.#state, batch);
      this.#applied = {
        index: indexOf(batch),
        term: termOf(batch),
        nextOffset: nextOffsetOf(batch),
        appendTime: appendTimeOf(batch),
      };
      bytes += batch.length;
      this.#essentialBytes = isEssentialBatch(batch) ? this.#essentialBytes + batch.length : 0;
      this.#with.events.answered(this.#applied, answers);
    }
    this.#with.events.changed(bytes);
  }

  async snapshot(): Promise<MachineSnapshot> {
    const position = this.#applied;
    if (position.index === 0) throw new RaftError('ERR_RAFT_NOTHING_APPLIED', 'nothing was written to this store yet');
    const data = await this.#with.storage.writeState(position, encodeSnapshot(this.#state.copy()));
    return { index: position.index, data };
  }

  /** Reads show the old state until the new one is complete. */
  async restore(snapshot: Uint8Array): Promise<void> {
    const file = bufferOf(snapshot);
    const { position, encoded } = stateIn(file);
    this.#state = await inSlices(decodeSnapshot(encoded, this.#limits), this.#with.clock);
    this.#applied = position;
    this.#with.events.restored(position.index);
    this.#with.events.changed(0);
  }
}
