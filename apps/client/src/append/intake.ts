import type { RecordInput } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import type { CommitlogError } from '../errors.js';
import type { PendingAppends } from './pending-appends.js';
import { type AppendLimits, type AppendMethod, PendingAppend, type SenderObserver } from './pending-batch.js';
import type { Unsent } from './unsent.js';

export interface IntakeComponents {
  readonly appends: PendingAppends;
  readonly unsent: Unsent;
  readonly clock: Clock;
  readonly observer: SenderObserver | undefined;
  /** There is a new append to send. It is passed if it repeats one that began earlier. */
  readonly onAdded: (repeated: PendingAppend | undefined) => void;
  /** A call fails at once with this error. */
  readonly onRefused: (error: CommitlogError) => void;
}

/** Turns a program's calls into a sender's appends. Like calls of one turn share an append. */
export class Intake {
  readonly #with: IntakeComponents;
  /** The newest append, while further calls of this turn may join it. */
  #joinable: PendingAppend | undefined;

  constructor(components: IntakeComponents) {
    this.#with = components;
  }

  /** Adds a record to the newest append if their calls are alike, and otherwise to a new one. */
  join(method: 'append' | 'write', record: RecordInput, partition: number | undefined): PendingAppend {
    const { appends, observer } = this.#with;
    const newest = this.#joinable;
    const isAlike =
      newest?.method === method && newest.partition === partition && newest.trace === observer?.activeTrace?.();
    if (isAlike && appends.join(newest, this.#traced(record, newest))) return newest;
    const entry = this.add(method, [record], partition);
    if (entry.batch !== undefined) this.#joinable = entry;
    return entry;
  }

  /** Lets no later record join the newest append. */
  seal(): void {
    const entry = this.#joinable;
    this.#joinable = undefined;
    // The calls that have joined did not read the clock, and must not time out early.
    if (entry !== undefined && entry.count > 1) entry.sinceMs = this.#with.clock.monotonicMs();
  }

  /** Gives records an append of their own. */
  add(
    method: AppendMethod,
    records: readonly RecordInput[],
    partition: number | undefined,
    expectedOffset?: number,
    { signal, sinceMs }: Partial<AppendLimits> = {},
  ): PendingAppend {
    const { appends, unsent, clock, observer, onAdded, onRefused } = this.#with;
    this.seal();
    const entry = new PendingAppend(method, records.length, partition, sinceMs ?? clock.monotonicMs());
    const refusal = appends.refusalOf(signal);
    if (refusal !== undefined) {
      onRefused(refusal);
      entry.isOver = true;
      entry.reject(refusal);
      return entry;
    }
    entry.trace = observer?.activeTrace?.();
    appends.add(entry, signal);
    unsent.add({ entry, records: records.map((record) => this.#traced(record, entry)), expectedOffset });
    onAdded(sinceMs === undefined ? undefined : entry);
    return entry;
  }

  #traced(record: RecordInput, { trace }: PendingAppend): RecordInput {
    return (trace && this.#with.observer?.traced?.(record, trace)) ?? record;
  }
}
