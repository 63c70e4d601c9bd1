import { ApiError } from './errors.js';
import type * as logV1 from './generated/log/v1/log.js';

/**
 * The open transaction with the earliest record in a log. Readers get neither that record nor a
 * later one until the transaction ends.
 */
export interface BlockingTransaction {
  /** Its transactional id. */
  readonly id: string;
  /** Offset of its first record: the stable end of the log. */
  readonly firstOffset: number;
  /** When it times out, in ms since 1970. */
  readonly deadlineMs: number;
}

export function encodeBlocking({ id, firstOffset, deadlineMs }: BlockingTransaction): logV1.BlockingTransaction {
  return { id, firstOffset: BigInt(firstOffset), deadlineMs: BigInt(Math.ceil(deadlineMs)) };
}

export function decodeBlocking({ id, firstOffset, deadlineMs }: logV1.BlockingTransaction): BlockingTransaction {
  return { id, firstOffset: Number(firstOffset), deadlineMs: Number(deadlineMs) };
}

/** A clause that names the transaction, for errors and commands. */
export function blockingText({ id, firstOffset, deadlineMs }: BlockingTransaction): string {
  const deadline = new Date(deadlineMs).toJSON();
  return `the open transaction ${JSON.stringify(id)} holds back the records from offset ${firstOffset} on, and times out at ${deadline}`;
}

const advice = 'try again when it has ended, or end it with `commitlog transaction abort ID`';

/** The error for a read whose deadline has passed behind an open transaction. */
export function readBlocked(transaction: BlockingTransaction): ApiError {
  const metadata = { problem: 'open-transaction', transaction: transaction.id };
  return new ApiError('DEADLINE_EXCEEDED', `${blockingText(transaction)}: ${advice}`, { metadata });
}

/** The error for a trim beyond the stable end. */
export function trimBlocked(offset: number, start: number, transaction: BlockingTransaction): ApiError {
  const { id, firstOffset: end } = transaction;
  const message = `cannot trim before offset ${offset}, because ${blockingText(transaction)}: ${advice}`;
  const metadata = { offset, start, end, problem: 'open-transaction', transaction: id };
  return new ApiError('OFFSET_OUT_OF_RANGE', message, { metadata });
}
