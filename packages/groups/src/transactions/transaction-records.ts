import type { KeyValue } from '@commitlog/kv';
import * as z from 'zod';
import type { Commit } from '../state/kafka-protocol.js';
import type { CursorOwner } from '../state/member.js';
import type { Outcome, ProducerEpoch, RequestResult, TransactionLog } from './transaction-calls.js';

/** Keys in the store of the system group. */
export const transactionKeys = {
  prefix: 'transactions/',
  id: (id: string): string => `transactions/${id}`,
  /** Never stored. A write that deletes it may use the reserve of full disks. */
  essential: 'aborted-transaction',
} as const;

/** A transactional id. */
export interface StoredId extends ProducerEpoch {
  readonly subject: string;
  /** The producer that may still ask for the current epoch, after a lost answer or a timeout. */
  readonly previous?: ProducerEpoch | undefined;
  readonly timeoutMs: number;
  /** The number of the latest transaction; 0 before the first one. */
  readonly number: number;
  /** When the id was last initialized, or has last begun a transaction. */
  readonly usedMs: number;
  /** That of the latest transaction, for a repeated `end`. A new producer begins without one. */
  readonly outcome?: Outcome | undefined;
  /** The latest transaction, until all its final markers are committed. */
  readonly unfinished?: StoredTransaction | undefined;
  /** Only for an id of the SDK. */
  readonly request?: StoredRequest | undefined;
}

/** The latest attempt of an id whose transactions are single requests. */
export interface StoredRequest {
  readonly number: number;
  readonly attempt: number;
  /** The number of its logs. It reserves room for the results. */
  readonly logs: number;
  /** Present once it is committed. */
  readonly results?: readonly RequestResult[] | undefined;
}

/** Has its own producer, epoch and subject, because `init` replaces those of the id at once. */
export interface StoredTransaction extends ProducerEpoch {
  readonly subject: string;
  readonly startedMs: number;
  readonly deadlineMs: number;
  readonly logs: readonly TransactionLog[];
  /** With their pending cursors. Empty once a decision has moved or dropped these. */
  readonly groups: readonly GroupOffsets[];
  /** Absent while the transaction is open. */
  readonly outcome?: Outcome | undefined;
  /** Whether its timeout has aborted it. Only for the metrics. */
  readonly isTimedOut?: boolean | undefined;
}

export interface GroupOffsets {
  readonly name: string;
  readonly commits: readonly PendingCommit[];
  /** Only for the SDK. Its cursors are never pending, because they come with the decision. */
  readonly owner?: CursorOwner | undefined;
}

export interface PendingCommit extends Commit {
  /** Above those that other transactions have sent earlier for the same cursor. Default: 0. */
  readonly order?: number | undefined;
}

/** Fields of later releases are kept. */
const producer = z.looseObject({ producerId: z.number(), epoch: z.number() });
const outcome = z.enum(['commit', 'abort']).optional();
const owner = z.object({ memberId: z.string(), epoch: z.number() });
const commit = z.object({ log: z.string(), offset: z.number(), metadata: z.string(), order: z.number().optional() });
export const resultsRecord: z.ZodType<readonly RequestResult[]> = z.array(
  z.object({ baseOffset: z.number(), term: z.number(), appendTime: z.number() }),
);
const idRecord: z.ZodType<StoredId> = producer.extend({
  subject: z.string(),
  previous: producer.optional(),
  timeoutMs: z.number(),
  number: z.number(),
  usedMs: z.number(),
  request: z
    .object({ number: z.number(), attempt: z.number(), logs: z.number(), results: resultsRecord.optional() })
    .optional(),
  outcome,
  unfinished: producer
    .extend({
      subject: z.string(),
      startedMs: z.number(),
      deadlineMs: z.number(),
      logs: z.array(z.object({ name: z.string(), id: z.string() })),
      groups: z.array(z.object({ name: z.string(), commits: z.array(commit), owner: owner.optional() })),
      outcome,
      isTimedOut: z.boolean().optional(),
    })
    .optional(),
});

export function encodeId(stored: StoredId): Buffer {
  return Buffer.from(JSON.stringify(stored));
}

export function decodeId({ value }: Pick<KeyValue, 'value'>): StoredId {
  return idRecord.parse(JSON.parse(Buffer.from(value).toString()));
}
