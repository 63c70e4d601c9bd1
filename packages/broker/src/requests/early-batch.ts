import { ApiError } from '@commitlog/api';
import { baseSequenceOf, producerIdOf } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Clock, hasErrorCode } from '@commitlog/runtime';
import type { Obstacle } from '../append/wait.js';
import type { Logs } from '../routing/routes.js';

export interface EarlyBatchInit {
  readonly log: string;
  /** Has a producer. */
  readonly batch: Buffer;
  /** The batch directly before it came in this session, so no earlier one is on its way. */
  readonly isAfterOwn: boolean;
  /** For each log, the batch of this session that may have to wait. */
  readonly waiting: Map<string, EarlyBatch>;
}

export interface EarlyBatchComponents {
  readonly logs: Logs;
  readonly clock: Clock;
}

/** How long a batch waits for earlier ones. They may be in the queue of a busy node. */
const waitMs = 8000;
/** The same if the earlier ones have probably gone to a deleted log. Each partition waits once. */
const afterDeletionMs = 1000;

/**
 * A batch of a Kafka producer, which may arrive before earlier ones: a client turns to a new leader
 * while another node still passes its batches on. So a batch after a gap waits for them.
 *
 * If the log has seen no batch of the producer after that wait, it accepts this one, as Kafka does.
 * The topic may have been created again or restored, or may have forgotten the producer.
 */
export class EarlyBatch {
  readonly #init: EarlyBatchInit;
  readonly #with: EarlyBatchComponents;
  #waitsUntilMs: number | undefined;
  /** Whether the wait was over when the last attempt began. */
  #hasWaited = false;
  /** An earlier batch is behind this one in the session's queue, so this one must fail. */
  #isInTheWay = false;

  /** Call this in the order in which the batches arrive, and `end` after the answer. */
  constructor(init: EarlyBatchInit, components: EarlyBatchComponents) {
    this.#init = init;
    this.#with = components;
    const ahead = init.waiting.get(init.log);
    if (ahead !== undefined && isBefore(init.batch, ahead.#init.batch)) ahead.#isInTheWay = true;
    if (ahead === undefined || ahead.#isInTheWay) init.waiting.set(init.log, this);
  }

  /** @returns whether the log may take this batch as the first of its producer */
  beginAttempt(): boolean {
    const { clock } = this.#with;
    this.#hasWaited = this.#init.isAfterOwn || clock.monotonicMs() >= (this.#waitsUntilMs ?? Number.POSITIVE_INFINITY);
    return this.#hasWaited && !this.#isInTheWay;
  }

  /** `undefined` unless the replica has found a gap that an earlier batch may still close. */
  async obstacleAfter(cause: unknown, replica: ServedLog): Promise<Obstacle | undefined> {
    if (this.#hasWaited || this.#isInTheWay || !(cause instanceof ApiError)) return undefined;
    const isUnknown = cause.code === 'UNKNOWN_PRODUCER';
    if (!isUnknown && cause.code !== 'SEQUENCE_GAP') return undefined;
    const { clock } = this.#with;
    this.#waitsUntilMs ??= clock.monotonicMs() + (isUnknown && (await this.#wasDeleted()) ? afterDeletionMs : waitMs);
    let { endOffset } = replica;
    const when = (): boolean => {
      const hasGrown = replica.endOffset !== endOffset;
      endOffset = replica.endOffset;
      return hasGrown || !replica.member.isLeader || replica.isMoving;
    };
    const error = new ApiError('OVERLOADED', 'the batch waits for earlier ones of its producer', { cause });
    return { reason: 'sequence', error, replica, when, endsMs: this.#waitsUntilMs };
  }

  /**
   * The error for the producer. A batch in the way has come after a gap, also if the log does not
   * know its producer yet. Java retries after a gap, but fails its transaction if it is unknown.
   */
  refusalFor(cause: unknown): unknown {
    if (!this.#isInTheWay || !hasErrorCode(cause, 'UNKNOWN_PRODUCER')) return cause;
    const message = 'an earlier batch of this producer has come later; nothing was appended: send this one again';
    return new ApiError('SEQUENCE_GAP', message, { cause });
  }

  end(): void {
    const { log, waiting } = this.#init;
    if (waiting.get(log) === this) waiting.delete(log);
  }

  /** Whether a deleted log has the same name. */
  async #wasDeleted(): Promise<boolean> {
    const { log } = this.#init;
    const listed = this.#with.logs.catalog.list({ prefix: log, isDeleted: true, limit: 1 });
    // Without the catalog, the longer wait is the safe one.
    const page = await listed.catch(() => undefined);
    return page?.logs[0]?.name === log;
  }
}

/** Sequences count modulo 2^31. */
function isBefore(batch: Buffer, other: Buffer): boolean {
  return producerIdOf(batch) === producerIdOf(other) && (baseSequenceOf(batch) - baseSequenceOf(other)) << 1 < 0;
}
