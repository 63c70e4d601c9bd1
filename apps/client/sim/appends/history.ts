import { records } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import { Violation } from '@commitlog/simulation/cluster';

/** The offset of an acknowledged record, or what its error says about it. */
export type Outcome = number | 'not-applied' | 'unknown';

/** A record that a client is about to append. */
export interface Attempt {
  readonly value: Buffer;
  readonly settle: (outcome: Outcome, error?: string) => void;
}

/** Each value begins with a label of this size, which names its history and its number. */
const labelBytes = 32;

/** The records that one client appends to one log, in their order, and the answers that it gets. */
export class History {
  readonly log: string;
  unansweredBytes = 0;
  firstError: string | undefined;
  readonly #client: string;
  readonly #clock: Clock;
  readonly #outcomes: Outcome[] = [];
  /** When each unanswered record was appended, the oldest first. */
  readonly #sinceMs = new Map<number, number>();

  /** @param client unique among the histories of the log */
  constructor(client: string, log: string, clock: Clock) {
    this.#client = client;
    this.log = log;
    this.#clock = clock;
  }

  get acknowledged(): number {
    return this.#outcomes.filter((outcome) => typeof outcome === 'number').length;
  }

  /** How long the oldest unanswered record has waited. */
  get waitedMs(): number {
    const [sinceMs] = this.#sinceMs.values();
    return sinceMs === undefined ? 0 : this.#clock.monotonicMs() - sinceMs;
  }

  /** @param bytes at least 32 */
  next(bytes: number): Attempt {
    const number = this.#outcomes.push('unknown') - 1;
    const value = Buffer.alloc(bytes);
    value.write(this.#labelOf(number));
    this.unansweredBytes += bytes;
    this.#sinceMs.set(number, this.#clock.monotonicMs());
    const settle: Attempt['settle'] = (outcome, error) => {
      this.#outcomes[number] = outcome;
      this.unansweredBytes -= bytes;
      this.#sinceMs.delete(number);
      if (error !== undefined) this.firstError ??= `${this.#describe(number)}: ${error}`;
    };
    return { value, settle };
  }

  /** @param stored see {@link offsetsByLabel} @throws Violation */
  check(stored: ReadonlyMap<string, readonly number[]>): void {
    let previous = -1;
    for (const [number, outcome] of this.#outcomes.entries()) {
      const offsets = stored.get(this.#labelOf(number)) ?? [];
      const found = `${this.#describe(number)} was answered with ${outcome}, and is at [${offsets.join(', ')}]`;
      if (offsets.length > 1) throw new Violation('nothing doubled', found);
      if (outcome === 'not-applied' && offsets.length > 0) throw new Violation('a refused record is not stored', found);
      if (typeof outcome !== 'number') continue;
      if (offsets[0] !== outcome) throw new Violation('nothing lost', found);
      if (outcome < previous) throw new Violation('nothing reordered', `${found}; an earlier one is at ${previous}`);
      previous = outcome;
    }
  }

  #labelOf(number: number): string {
    return `${this.#client} ${number}`.padEnd(labelBytes);
  }

  #describe(number: number): string {
    return `record ${number} of ${this.#client} in "${this.log}"`;
  }
}

/** Where the batches of a log have each record. */
export function offsetsByLabel(batches: readonly Buffer[]): ReadonlyMap<string, readonly number[]> {
  const stored = new Map<string, number[]>();
  for (const { offset, value } of batches.flatMap((batch) => [...records(batch)])) {
    const label = Buffer.from(value!.subarray(0, labelBytes)).toString();
    stored.set(label, [...(stored.get(label) ?? []), offset]);
  }
  return stored;
}
