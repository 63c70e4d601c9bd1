import type { Entry, EntryType, RaftStorage, SnapshotMeta, StorageOperation, StoredState } from '@commitlog/raft';
import { headerBytes, records } from '@commitlog/record';
import type { LogStorage } from '../src/index.js';
import { decodeProducers, encodeProducers } from '../src/producers/producer-codec.js';
import { ProducerTable } from '../src/producers/producer-table.js';
import { ProducerWindow } from '../src/producers/producer-window.js';
import { decodeState, encodeState, stateFrom } from '../src/state/derived-state.js';
import { batchAt, controlBatchAt } from './entries.js';

/**
 * A `LogStorage` that accepts any bytes, as the storage conformance suite requires. The bytes of an
 * entry become the only record of a batch, or the body of a control batch. Those of a snapshot are
 * stored in the derived state, as the subject of a producer. This class itself stores only offsets.
 */
export class PlainStorage implements RaftStorage {
  readonly storage: LogStorage;
  /** The offset after an entry, where it differs from the index. */
  readonly #nextOffsets: Map<number, number>;
  #staged: Buffer[] = [];

  /** @param before the storage of the same disk before it was reopened */
  constructor(storage: LogStorage, before?: PlainStorage) {
    this.storage = storage;
    this.#nextOffsets = before === undefined ? new Map() : before.#nextOffsets;
  }

  load(): Promise<StoredState> {
    return this.storage.load();
  }

  async write(operations: readonly StorageOperation[]): Promise<void> {
    await this.storage.write(operations.map((operation) => this.#formatted(operation)));
  }

  async read(first: number, last: number, bytesMax: number): Promise<readonly Entry[]> {
    const entries = await this.storage.read(first, last, bytesMax);
    return entries.map((entry) => ({ ...entry, data: plainOf(entry.type, entry.data as Buffer) }));
  }

  async readSnapshot(
    id: string,
    offset: number,
    bytesMax: number,
  ): Promise<{ data: Uint8Array; isLast: boolean } | null> {
    const parts: Uint8Array[] = [];
    for (let at = 0, isLast = false; !isLast; at += parts.at(-1)!.byteLength) {
      const part = await this.storage.readSnapshot(id, at, 50);
      if (part === null) return null;
      parts.push(part.data);
      isLast = part.isLast;
    }
    const [producer] = decodeProducers(decodeState(Buffer.concat(parts)).producers);
    const all = Buffer.from(producer!.subject, 'base64');
    const data = all.subarray(offset, offset + bytesMax);
    return { data, isLast: offset + data.length >= all.length };
  }

  hasSpace(): Promise<boolean> {
    return this.storage.hasSpace();
  }

  /** Each part of a snapshot is passed on together with all previous parts. */
  #formatted(operation: StorageOperation): StorageOperation {
    if (operation.kind === 'persist') {
      const entries = operation.entries.map((entry) => this.#batchOf(entry));
      return { ...operation, entries, repairs: operation.repairs.map((entry) => this.#batchOf(entry)) };
    }
    if (operation.kind === 'save-snapshot') {
      return { ...operation, data: this.#stateWith(operation.snapshot, operation.data) };
    }
    if (operation.offset === 0) this.#staged = [];
    this.#staged.push(Buffer.from(operation.data));
    return { ...operation, offset: 0, data: this.#stateWith(operation.snapshot, Buffer.concat(this.#staged)) };
  }

  #batchOf({ index, term, type, data }: Entry): Entry {
    const baseOffset = this.#nextOffset(index - 1);
    this.#nextOffsets.set(index, baseOffset + (type === 'data' ? 1 : 0));
    const batch =
      type === 'data' ? batchAt(index, term, baseOffset, data) : controlBatchAt(type, index, term, baseOffset, data);
    return { index, term, type, data: batch };
  }

  #stateWith({ index, term }: SnapshotMeta, plain: Uint8Array): Buffer {
    const start = { index, term, nextOffset: this.#nextOffset(index), appendTime: 0 };
    const subject = Buffer.from(plain).toString('base64');
    const producers = encodeProducers(
      new ProducerTable(1, [{ id: 1, epoch: 0, subject, name: '', batches: ProducerWindow.empty }]),
    );
    return encodeState({ ...stateFrom(start), producers });
  }

  #nextOffset(index: number): number {
    return this.#nextOffsets.get(index) ?? index;
  }
}

function plainOf(type: EntryType, batch: Buffer): Uint8Array {
  return new Uint8Array(type === 'data' ? [...records(batch)][0]!.value : batch.subarray(headerBytes));
}
