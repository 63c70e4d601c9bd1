import { ApiError } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import type { Appender, Handover } from '../append/handover.js';
import type { LogScope } from '../connection/log-scope.js';
import type { CommitlogError } from '../errors.js';
import type { Appended, AppendedBatch } from '../public/record.js';
import { Changes } from '../waiting/changes.js';
import type { Partitions } from './partitioned-log.js';

type Target = Pick<Partitions<unknown>, 'appendRecord' | 'appendAtomically'>;

/** The partitions that each name had at its last handover. */
const lastFound = new WeakMap<LogScope, Target>();

/** Lets the appends of a handle go to the partitions of its name. */
export async function routeAppends(scope: LogScope, found: Promise<Target>): Promise<Handover> {
  const partitions = await found.catch((error: CommitlogError) => {
    const last = lastFound.get(scope);
    // One missing partition must not stop the keys of the others.
    if (error.partition === undefined || last === undefined) throw error;
    return last;
  });
  return (repeatIn) => {
    lastFound.set(scope, partitions);
    scope.routedAppends = new RoutedAppends(scope, partitions);
    repeatIn(scope.routedAppends);
  };
}

/** Takes the place of a handle's sender, until a failure suggests that the log has changed. */
class RoutedAppends implements Appender {
  readonly #scope: LogScope;
  readonly #partitions: Target;
  readonly #drained = new Changes();
  #pending = 0;
  #removeDrain: (() => void) | undefined;

  constructor(scope: LogScope, partitions: Target) {
    this.#scope = scope;
    this.#partitions = partitions;
  }

  append(record: RecordInput, expectedOffset?: number, signal?: AbortSignal): Promise<Appended> {
    return this.#watched(this.#partitions.appendRecord(record, { expectedOffset, signal }));
  }

  appendBatch(records: readonly RecordInput[], expectedOffset?: number, signal?: AbortSignal): Promise<AppendedBatch> {
    return this.#watched(this.#partitions.appendAtomically(records, { expectedOffset, signal }));
  }

  #watched<R>(appended: Promise<R>): Promise<R> {
    if (this.#pending === 0) this.#removeDrain = this.#scope.addDrain(() => this.#drained.next());
    this.#pending += 1;
    appended.then(this.#settled, this.#failed);
    return appended;
  }

  readonly #settled = (): void => {
    this.#pending -= 1;
    if (this.#pending > 0) return;
    this.#removeDrain!();
    this.#drained.notify();
  };

  /** The next append finds out what the name stands for now, and opens closed partitions again. */
  readonly #failed = ({ code, cause }: CommitlogError): void => {
    const hasShrunk = cause instanceof ApiError && cause.metadata.problem === 'fewer-partitions';
    const mayHaveChanged = code === 'LOG_NOT_FOUND' || code === 'CLOSED' || hasShrunk;
    if (mayHaveChanged && this.#scope.routedAppends === this) this.#scope.routedAppends = undefined;
    this.#settled();
  };
}
