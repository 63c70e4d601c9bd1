import type { Buffer } from 'node:buffer';
import type { LogHandle } from '@commitlog/client';

/** An acknowledged append. */
export interface Acknowledged {
  readonly value: Buffer;
  readonly offset: number;
}

export interface Count {
  /**
   * Number of acknowledged records that are not in the log, unchanged, at their acknowledged
   * offset.
   */
  readonly lost: number;
  /** Number of records in the log that do not belong to an acknowledged append. */
  readonly duplicated: number;
}

/**
 * Reads the whole log, and counts missing and additional records. Expects that every append was
 * acknowledged and that no other client appended.
 */
export async function countIn(log: LogHandle, acknowledged: readonly Acknowledged[]): Promise<Count> {
  const expected = new Map(acknowledged.map(({ offset, value }) => [offset, value]));
  let [found, duplicated] = [0, 0];
  for await (const { offset, value } of log.read({ consistency: 'linearizable' })) {
    const wanted = expected.get(offset);
    if (wanted === undefined) duplicated += 1;
    else if (wanted.equals(value)) found += 1;
  }
  return { lost: acknowledged.length - found, duplicated };
}
