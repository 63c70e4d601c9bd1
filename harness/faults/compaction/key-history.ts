import { bufferOf } from '@commitlog/runtime';

/** The label of each key's value. */
export type Keys = ReadonlyMap<string, string>;

export interface KeyedRecord {
  readonly offset: number;
  readonly key: string;
  /** Unique. `undefined` for a tombstone. */
  readonly label: string | undefined;
}

/** A key that is missing or has another value than its last one, or a deleted one that is there. */
export interface KeyFault {
  readonly kind: 'lost' | 'revived' | 'misread';
  readonly text: string;
}

/** A value is its label, a space, and padding. */
export function labelOf(value: Uint8Array): string {
  const bytes = bufferOf(value);
  return bytes.toString('latin1', 0, bytes.indexOf(' '));
}

/** The acknowledged records of a compacted log with one writer, as the judge of what is read. */
export class KeyHistory {
  readonly #records = new Map<number, KeyedRecord>();
  readonly #keys = new Map<string, string>();

  get size(): number {
    return this.#records.size;
  }

  /** Call this in the order of the offsets. */
  add(record: KeyedRecord): void {
    this.#records.set(record.offset, record);
    apply(record, this.#keys);
  }

  /** Judges all records that a node serves. */
  faultsOfLog(records: readonly KeyedRecord[]): readonly KeyFault[] {
    const keys = new Map<string, string>();
    const faults: KeyFault[] = [];
    for (const [at, record] of records.entries()) {
      const { offset, key, label } = record;
      const original = this.#records.get(offset);
      const isInOrder = offset > (records[at - 1]?.offset ?? -1);
      if (!isInOrder || original?.key !== key || original.label !== label) {
        faults.push({ kind: 'misread', text: `found ${JSON.stringify(record)}, expected ${JSON.stringify(original)}` });
      }
      apply(record, keys);
    }
    return [...faults, ...this.faultsOfKeys(keys)];
  }

  faultsOfKeys(found: Keys): readonly KeyFault[] {
    const faults: KeyFault[] = [];
    for (const [key, label] of this.#keys) {
      if (found.get(key) === label) continue;
      faults.push({ kind: 'lost', text: `${key} has ${found.get(key) ?? 'no value'}, expected ${label}` });
    }
    for (const [key, label] of found) {
      if (!this.#keys.has(key)) faults.push({ kind: 'revived', text: `${key} was deleted, but has ${label}` });
    }
    return faults;
  }
}

function apply({ key, label }: KeyedRecord, keys: Map<string, string>): void {
  if (label === undefined) keys.delete(key);
  else keys.set(key, label);
}
