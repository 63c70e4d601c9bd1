import type { Random } from '@commitlog/runtime';
import type { AbortedRange, Transaction } from './marker.js';

/**
 * Which transactions a read returns although they have not committed: all, none, or only those of
 * Kafka's producers. The last is Kafka's `read_uncommitted`. It is the default of Java's consumer,
 * so it must not show records that the SDK reports as not applied.
 */
export type Uncommitted = boolean | 'kafka';

/** A new transactional id of the SDK. Logs recognise its transactions by this form. */
export function randomSdkId(random: Pick<Random, 'uint32'>): string {
  return `sdk-${Array.from({ length: 4 }, () => random.uint32().toString(16).padStart(8, '0')).join('')}`;
}

export function isOfKafka({ id }: Pick<Transaction, 'id'>): boolean {
  return !/^sdk-[0-9a-f]{32}$/.test(id);
}

/** Whether a read stops before an open transaction. */
export function stopsAt(open: Pick<Transaction, 'id'>, uncommitted: Uncommitted): boolean {
  return uncommitted === 'kafka' ? !isOfKafka(open) : !uncommitted;
}

/** Whether a read gets blanks for an aborted range. */
export function skips({ isKafka }: AbortedRange, uncommitted: Uncommitted): boolean {
  return uncommitted === 'kafka' ? !isKafka : !uncommitted;
}
