/** What each producer writes to each of its topics. */
export interface TopicShape {
  readonly partitions: number;
  /** Record `n` goes to partition `n % partitions`. Its value is `n`, padded with dots. */
  readonly records: number;
  readonly valueBytes: number;
}

export interface Counts {
  readonly acknowledged: number;
  /** Acknowledged records that are not stored. */
  readonly lost: number;
  /** Stored copies after the first. */
  readonly duplicated: number;
  /** Records whose first copy is stored behind a later record. */
  readonly reordered: number;
}

/** Judges one topic, with one byte of memory for each record. */
export class Tally {
  readonly #shape: TopicShape;
  readonly #isStored: Uint8Array;
  /** By partition. */
  readonly #highest: number[];
  readonly #failed = new Set<number>();
  #duplicated = 0;
  #reordered = 0;

  constructor(shape: TopicShape) {
    this.#shape = shape;
    this.#isStored = new Uint8Array(shape.records);
    this.#highest = Array.from({ length: shape.partitions }, () => -1);
  }

  /** Notes a record that was not acknowledged. It may be stored or not. */
  failed(number: number): void {
    this.#failed.add(number);
  }

  /**
   * Call this for the records of a partition, in the order of their offsets.
   *
   * @param value without its padding
   * @throws Error for a record that was not sent to this partition
   */
  stored(partition: number, value: string): void {
    const { partitions, records } = this.#shape;
    const number = /^\d+$/.test(value) ? Number(value) : Number.NaN;
    if (!(number < records && number % partitions === partition)) {
      throw new Error(`expected a record that was sent to partition ${partition}, found "${value}"`);
    }
    if (this.#isStored[number] === 1) this.#duplicated += 1;
    else if (number < this.#highest[partition]!) this.#reordered += 1;
    else this.#highest[partition] = number;
    this.#isStored[number] = 1;
  }

  /** Valid once all records have an outcome, and the partitions were read to their ends. */
  get counts(): Counts {
    const isLost = (isStored: number, number: number): boolean => isStored === 0 && !this.#failed.has(number);
    return {
      acknowledged: this.#shape.records - this.#failed.size,
      lost: this.#isStored.filter(isLost).length,
      duplicated: this.#duplicated,
      reordered: this.#reordered,
    };
  }
}

export function sumOf(all: readonly Counts[]): Counts {
  const sum = (name: keyof Counts): number => all.reduce((total, counts) => total + counts[name], 0);
  return {
    acknowledged: sum('acknowledged'),
    lost: sum('lost'),
    duplicated: sum('duplicated'),
    reordered: sum('reordered'),
  };
}
