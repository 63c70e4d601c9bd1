/*
 * The calls of the transaction coordinator, which runs on the node that coordinates the groups.
 *
 * Kafka's front end finds them in `KafkaCoordinator.transactions`, so it routes them like the calls
 * about groups: `GroupCalls.coordinator()` returns the local coordinator, forwards to one that the
 * client cannot reach, or throws `NOT_COORDINATOR`. The front end checks all permissions, because
 * only it knows the client's token. The coordinator checks the ids and the limits.
 */
import { transactionPartsMax } from '@commitlog/api';
import type { Commit, MemberClaim } from '../state/kafka-protocol.js';

export const transactionLimits = {
  /** Size of a transactional id in UTF-8. */
  idBytes: 255,
  /** Number of transactional ids in a cluster. */
  ids: 100_000,
  /** Number of logs, groups and cursors in one transaction. */
  parts: transactionPartsMax as number,
  /** Size of one stored transaction: 256 KiB. */
  bytes: 262_144,
} as const;

export type TransactionErrorCode =
  /** The transactional id is empty or too long, or has control characters. */
  | 'invalid-id'
  /** The timeout is not positive, or above `transactions.max-timeout`. */
  | 'invalid-timeout'
  /** The id does not exist, or it has another producer id or subject. */
  | 'unknown-id'
  /** A later `init`, a timeout or an operator has raised the epoch. */
  | 'fenced'
  /** No transaction is open, it has the opposite outcome, or the group was not added to it. */
  | 'invalid-state'
  /** `end` names another transaction than the latest, whose number is in the error. */
  | 'other-transaction'
  /** The transaction would exceed {@link transactionLimits}. It stays as it was. */
  | 'too-large'
  /** The store has no room, because too many transactions are open. */
  | 'no-room'
  /** A log has not stored a marker of this id within 5 s. Repeat the call. */
  | 'busy'
  /** The outcome of the call is unknown. Find the coordinator, and repeat the call. */
  | 'not-coordinator';

/** The coordinator refuses a call about a transaction. */
export class TransactionError extends Error {
  override readonly name = 'TransactionError';
  readonly code: TransactionErrorCode;
  /** Only for `other-transaction`: the number of the id's latest transaction. */
  readonly number: number | undefined;
  /** Only for `fenced`: no other producer has taken the id, so `init` grants the current epoch. */
  readonly canRecover: boolean;

  constructor(
    code: TransactionErrorCode,
    message: string,
    { number, canRecover = false }: Partial<Pick<TransactionError, 'number' | 'canRecover'>> = {},
  ) {
    super(message);
    this.code = code;
    this.number = number;
    this.canRecover = canRecover;
  }
}

export interface ProducerEpoch {
  readonly producerId: number;
  /** From 0 to 32,766, so that it fits Kafka's field. */
  readonly epoch: number;
}

export interface InitRequest {
  /** The transactional id. */
  readonly id: string;
  /** The authenticated caller, as `subjectOf` names it. */
  readonly subject: string;
  /** Time from the first addition to a transaction until the coordinator aborts it. */
  readonly timeoutMs: number;
  /** Sent by a running producer that recovers from an error (KIP-360). */
  readonly current?: ProducerEpoch | undefined;
}

/** The sender of a call. */
export interface ProducerClaim extends ProducerEpoch, Pick<InitRequest, 'id' | 'subject'> {}

/** A plain log or a partition. The default log has the id `default`. */
export interface TransactionLog {
  readonly name: string;
  readonly id: string;
}

export interface Added {
  /** The number of the open transaction. The connection remembers it for `end`. */
  readonly number: number;
}

export interface AddedLogs extends Added {
  /** The logs that take no batches. The others were added. */
  readonly refused: readonly {
    readonly id: string;
    readonly code: 'LOG_NOT_FOUND' | 'LOG_CLOSED';
    readonly message: string;
  }[];
}

export interface PendingOffsets {
  readonly group: string;
  /** Not checked if it has a negative generation and no id, as with clients that send neither. */
  readonly member: MemberClaim;
  readonly commits: readonly Commit[];
}

export type Outcome = 'commit' | 'abort';

/** `empty`: the epoch has had no transaction. `committing`, `aborting`: markers are missing. */
export type TransactionState = 'empty' | 'open' | 'committing' | 'aborting' | 'committed' | 'aborted';

/** A transactional id and its latest transaction. */
export interface TransactionStatus extends ProducerClaim {
  readonly state: TransactionState;
  readonly timeoutMs: number;
  /** 0 before the first transaction. */
  readonly number: number;
  /** This field and the next are wall-clock times. They are absent once all markers are written. */
  readonly startedMs?: number | undefined;
  readonly deadlineMs?: number | undefined;
  /** Empty once all markers are written. */
  readonly logs: readonly TransactionLog[];
  /** Empty once the transaction is decided. */
  readonly groups: readonly string[];
}

/**
 * Calls take effect in the order of their arrival, except that an addition waits for the markers of
 * the id's former transaction. Each call may be repeated.
 *
 * All throw {@link TransactionError}. A forwarded call also throws the errors of its connection.
 */
export interface TransactionCalls {
  /** Ends the id's transaction, and fences its earlier producers. */
  init(request: InitRequest): Promise<ProducerEpoch>;
  /** Opens a transaction if none is open. Resolves when the logs accept its batches. */
  addLogs(claim: ProducerClaim, logs: readonly TransactionLog[]): Promise<AddedLogs>;
  /** Opens a transaction if none is open, and allows {@link addOffsets} for a group. */
  addGroup(claim: ProducerClaim, group: string): Promise<Added>;
  /**
   * Stores offsets that become the group's cursors if the transaction commits, all or none.
   * Until then, `KafkaGroups.committed` with `requiresStable` reports them as `isPending`.
   *
   * @throws also GroupRefusal and ApiError, as `KafkaGroups.commit` does
   */
  addOffsets(claim: ProducerClaim, offsets: PendingOffsets): Promise<void>;
  /**
   * Decides the open transaction. Resolves when its markers are committed, but waits at most 5 s
   * for them once the decision is stored. Repeating it with the same outcome succeeds. So does
   * the abort of one that its timeout or an operator has aborted, and the producer may go on.
   *
   * @param number from the last addition on this connection, or from `other-transaction`, so that a
   *   late request cannot end the next transaction (KAFKA-17754). Without it, the latest one ends
   */
  end(claim: ProducerClaim, outcome: Outcome, number?: number): Promise<void>;
  /** All ids in these states, without regard to permissions. Default: all states. */
  list(states?: readonly TransactionState[]): Promise<readonly TransactionStatus[]>;
  /** @returns `undefined` for an unknown id */
  describe(id: string): Promise<TransactionStatus | undefined>;
  /**
   * For an operator: aborts the open transaction as its timeout would, also on full disks.
   *
   * @throws TransactionError `unknown-id`; `invalid-state` if none is open, or it is decided
   */
  abort(id: string): Promise<TransactionStatus>;
}

/** An attempt at a transaction that is one request. */
export interface RequestAttempt extends Pick<InitRequest, 'id' | 'subject'> {
  /** Rises with each request of the id. */
  readonly number: number;
  /** Rises each time that the request is repeated. */
  readonly attempt: number;
  /** Empty if the caller only wants to end the earlier attempts. */
  readonly logs: readonly TransactionLog[];
}

/** Where a request has appended its batch in one log. */
export interface RequestResult {
  readonly baseOffset: number;
  readonly term: number;
  readonly appendTime: number;
}

/** A cursor that the owner of a log moves in a transaction. */
export interface MovedCursor {
  readonly group: string;
  readonly memberId: string;
  readonly logId: string;
  readonly epoch: number;
  readonly nextOffset: number;
}

export interface StartedAttempt extends ProducerEpoch {
  /**
   * Present if the logs were added. It lacks `refused` if a log has not stored its marker in time.
   * Absent while an earlier transaction of the id lacks markers: call `addLogs` then.
   */
  readonly added?: { readonly refused?: AddedLogs['refused'] | undefined };
}

/** The calls for the SDK's transactions, which a node runs for one request of a client. */
export interface RequestCalls extends Pick<TransactionCalls, 'addLogs' | 'end'> {
  /** A new id for requests. It belongs to the subject, and Kafka's clients cannot use it. */
  createId(subject: string): Promise<string>;
  /**
   * Returns the results of a committed request. Otherwise it fences all earlier attempts, aborts
   * the open one, and returns the producer for this one. If it can, it also adds the logs.
   *
   * @throws TransactionError `fenced` if a later attempt has started
   */
  start(attempt: RequestAttempt): Promise<StartedAttempt | { readonly results: readonly RequestResult[] }>;
  /**
   * As `end`, and stores the results and a cursor with the decision.
   *
   * @throws also ApiError `PRODUCER_FENCED` if the cursor has another owner. Then nothing is decided
   */
  commit(claim: ProducerClaim, results: readonly RequestResult[], cursor?: MovedCursor): Promise<void>;
}

export function busy(id: string): TransactionError {
  const message = `a log has not stored a marker of the transactional id ${JSON.stringify(id)} yet: try again`;
  return new TransactionError('busy', message);
}
