import type { RecordInput } from '@commitlog/record';
import type { CommitlogError } from '../errors.js';
import type { Appended, AppendedBatch } from '../public/record.js';
import type { SenderObserver } from './pending-batch.js';
import type { NewAppend } from './unsent.js';

/*
 * A handle treats its name as a plain log, so that a plain log needs no further request or
 * permission. If the name has partitions, its sender cannot open a producer, and so has sent
 * nothing. It then hands its appends over to the partitions, in one turn and oldest first.
 */

/** The sender of a plain log, or what takes its place. The methods may throw. */
export interface Appender {
  append(record: RecordInput, expectedOffset?: number, signal?: AbortSignal): Promise<Appended>;
  appendBatch(records: readonly RecordInput[], expectedOffset?: number, signal?: AbortSignal): Promise<AppendedBatch>;
}

/** Calls `repeatIn` with the sender's successor, and directs later appends there. May throw. */
export type Handover = (repeatIn: (successor: Appender) => void) => void;

/** Gives each append the outcome of its repetition. */
export function repeatAppends(appends: readonly NewAppend[], successor: Appender, observer?: SenderObserver): void {
  for (const append of appends) {
    if (observer?.inTrace === undefined) repeat(append, successor);
    else observer.inTrace(append.entry.trace, () => repeat(append, successor));
  }
}

function repeat({ entry, records: views, expectedOffset }: NewAppend, successor: Appender): void {
  // The records of a batch have getters, which a later copy would lose.
  const records = views.map(({ key, value, headers, time }) => ({ key, value, headers, time }) as RecordInput);
  try {
    entry.follow(
      entry.method === 'appendBatch'
        ? successor.appendBatch(records, expectedOffset, entry.signal)
        : successor.append(records[0]!, expectedOffset, entry.signal),
    );
  } catch (error) {
    entry.reject(error as CommitlogError);
  }
}
