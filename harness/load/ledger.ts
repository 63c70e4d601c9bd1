/** A record of a load. The records of each key are numbered in the order in which they are sent. */
export interface Numbered {
  readonly key: string;
  readonly number: number;
}

/**
 * What a writer knows of its record. An acknowledged one must be in the log, and a refused one must
 * not. An optional one may be there or not, because its outcome is unknown or it may have been
 * removed.
 */
export type Outcome = 'acknowledged' | 'refused' | 'optional';

/** The records that were sent to a log, with their outcomes. */
export class Ledger {
  /** Number of records, including those that have become optional since. */
  acknowledged = 0;
  readonly #states: Map<string, (Outcome | 'sent')[]> = new Map();

  /** Numbers the next records of a key. */
  take(key: string, count = 1): Numbered[] {
    const states = this.#statesOf(key);
    return Array.from({ length: count }, () => ({ key, number: states.push('sent') - 1 }));
  }

  /** An optional record stays so, because it may have been removed before its acknowledgement. */
  note({ key, number }: Numbered, outcome: Outcome): void {
    const states = this.#statesOf(key);
    if (outcome === 'acknowledged') this.acknowledged += 1;
    if (states[number] !== 'optional') states[number] = outcome;
  }

  /** `undefined` for a record that was never sent. */
  stateOf({ key, number }: Numbered): Outcome | 'sent' | undefined {
    return this.#states.get(key)?.[number];
  }

  /** The records that now have one of these states. */
  records(...wanted: readonly (Outcome | 'sent')[]): Numbered[] {
    return [...this.#states].flatMap(([key, states]) =>
      states.flatMap((state, number) => (wanted.includes(state) ? [{ key, number }] : [])),
    );
  }

  #statesOf(key: string): (Outcome | 'sent')[] {
    if (!this.#states.has(key)) this.#states.set(key, []);
    return this.#states.get(key)!;
  }
}
