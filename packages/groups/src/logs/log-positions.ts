import { ApiError, type Principal } from '@commitlog/api';
import type { Broker, LogBounds, Session, Slice } from '@commitlog/broker';
import { appendTimeOf, baseOffsetOf } from '@commitlog/record';
import { type Clock, TaskLimit, withTimeout } from '@commitlog/runtime';
import type { From } from '../state/member.js';
import type { IndexedLog } from './log-index.js';

/** A position in a log, confirmed by the log's leader. */
export interface LogPosition {
  readonly offset: number;
  /** Offset after the newest record. */
  readonly endOffset: number;
  /** Only for `end`, while an open transaction holds records back: the offset of its first one. */
  readonly stableEndOffset?: number | undefined;
}

type AskedLog = Pick<IndexedLog, 'id' | 'name'>;

/**
 * Finds positions in logs that any node stores. The node that answers may know an earlier log under
 * the name, so `logId` decides.
 */
export interface LogPositions {
  /**
   * The first offset that a reader gets from here. An offset outside the log becomes the nearest
   * one that it has.
   *
   * @throws ApiError, for example if the log does not answer in time
   */
  find(log: string, from: From, logId?: string): Promise<LogPosition>;
  /**
   * When the record at an offset was appended, in milliseconds since 1970-01-01T00:00:00Z.
   *
   * @throws ApiError
   */
  appendTimeAt(log: string, offset: number, logId?: string): Promise<number>;
}

export interface RoutedPositionsComponents {
  readonly broker: Pick<Broker, 'session'>;
  /** This node. */
  readonly principal: Principal;
  readonly clock: Clock;
}

/** How long a log may take to answer. */
const timeoutMs = 5000;
/** Number of logs that are asked for their bounds at the same time. */
const askingMax = 64;

/** Gets positions from the nodes that store the logs. */
export class RoutedPositions implements LogPositions {
  readonly #with: RoutedPositionsComponents;
  readonly #asking: TaskLimit = new TaskLimit(askingMax);
  /** The questions for bounds that were not sent yet, by the ids of the logs. */
  readonly #due: Map<string, Promise<LogBounds>> = new Map();

  constructor(components: RoutedPositionsComponents) {
    this.#with = components;
  }

  async find(name: string, from: From, id: string): Promise<LogPosition> {
    const log = { id, name };
    if (typeof from === 'object' && 'time' in from) {
      const { bytes, nextOffset, endOffset } = await this.#first(log, from, () => true);
      return { offset: bytes.length > 0 ? baseOffsetOf(bytes) : nextOffset, endOffset };
    }
    const { startOffset, endOffset, stableEndOffset } = await this.#boundsOf(log);
    if (from === 'start') return { offset: startOffset, endOffset };
    if (from === 'end') return { offset: endOffset, endOffset, stableEndOffset };
    return { offset: Math.min(Math.max(from.offset, startOffset), endOffset), endOffset };
  }

  async appendTimeAt(name: string, offset: number, id: string): Promise<number> {
    const { bytes } = await this.#first({ id, name }, { offset }, (slice) => slice.bytes.length > 0);
    return appendTimeOf(bytes);
  }

  /** Callers share a question that was not sent yet: many groups may begin with the same logs. */
  #boundsOf(log: AskedLog): Promise<LogBounds> {
    const due = this.#due.get(log.id);
    if (due !== undefined) return due;
    const { clock } = this.#with;
    const bounds = this.#asking.run(async () => {
      // The callers of this turn share it, too.
      await Promise.resolve();
      this.#due.delete(log.id);
      const { signal } = new AbortController();
      return await this.#session(signal, clock.wallMs() + timeoutMs).bounds({ log: log.name, logId: log.id });
    });
    this.#due.set(log.id, bounds);
    return bounds;
  }

  #session(signal: AbortSignal, deadlineMs: number = Number.POSITIVE_INFINITY): Session {
    const { broker, principal } = this.#with;
    return broker.session({ principal, timesForwarded: 0, mayUse: () => true, signal, deadlineMs });
  }

  /** The first part of a read that is accepted. */
  async #first(asked: AskedLog, from: From, accept: (slice: Slice) => boolean): Promise<Slice> {
    const { id: logId, name } = asked;
    const reason = (): ApiError => new ApiError('UNAVAILABLE', `log "${name}" did not answer within ${timeoutMs} ms`);
    return await withTimeout({ timeoutMs, reason }, this.#with.clock, async (signal) => {
      // A group reads only the records that a fork stores itself. Its lag includes open records.
      const options = { from, linearizable: true, uncommitted: true, maxBytes: 1, scope: 'stored' } as const;
      for await (const slice of this.#session(signal).read({ log: name, logId }, options)) {
        if (accept(slice)) return slice;
      }
      throw new ApiError('UNAVAILABLE', `log "${name}" has no record there: try again`);
    });
  }
}
