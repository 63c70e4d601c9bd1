/** Record number `n` has key number `n % keyCount`. */
export const keyCount = 10_007;

/**
 * The number of a client's next record. Client `c` begins with record `c`, and has every
 * `clients`-th key to itself, because records of different clients have no order.
 */
export function numberAfter(number: number, clients: number): number {
  const key = number % keyCount;
  return key + clients < keyCount ? number + clients : number - key + keyCount + (key % clients);
}

/** Checks that the records of each key arrive in order, without a gap. */
export class Arrivals {
  /** Different records that have arrived. */
  count = 0;
  /** A group delivers at least once, so a repeated record is no error. */
  repeated = 0;
  readonly #nextOfKey = Float64Array.from({ length: keyCount }, (_, key) => key);

  /**
   * @returns whether the record is new
   * @throws Error if an earlier record of its key is missing
   */
  add(number: number): boolean {
    const expected = this.#nextOfKey[number % keyCount]!;
    if (number < expected) {
      this.repeated += 1;
      return false;
    }
    if (number !== expected) throw new Error(`expected record ${expected} next for its key, got ${number}`);
    this.#nextOfKey[number % keyCount] = number + keyCount;
    this.count += 1;
    return true;
  }
}
