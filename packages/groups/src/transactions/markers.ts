import { ApiError } from '@commitlog/api';
import type { Marker } from '@commitlog/replicated-log';
import { backoffMs, type Clock, type Logger, Pace, sleep, withTimeout } from '@commitlog/runtime';
import type { AddedLogs, TransactionLog } from './transaction-calls.js';
import type { StoredId } from './transaction-records.js';

/** Appends markers to logs on any node: see `Broker.mark`. */
export interface Markers {
  mark(log: TransactionLog, marker: Marker, signal: AbortSignal): Promise<void>;
}

export interface MarkerWriterComponents {
  readonly markers: Markers;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Refusal = AddedLogs['refused'][number];

/** Number of a transaction's logs whose marker or batch is sent in one turn of the event loop. */
export const writesPerTurn = 64;
const attemptMsMax = 30_000;
const retryMs = { first: 20, max: 1000 };
/** Minimum interval between two warnings. One stopped log delays many transactions. */
const warnEveryMs = 30_000;

/** The marker of an id's unfinished transaction. */
export function markerOf(id: string, { number, unfinished }: StoredId, kind: Marker['kind']): Marker {
  const { producerId, epoch, subject, deadlineMs } = unfinished!;
  return { kind, id, producerId, epoch, number, subject, deadlineMs };
}

/** Writes a marker to several logs at once, so that a slow log does not delay the others. */
export class MarkerWriter {
  readonly #with: MarkerWriterComponents;
  #warnedMs = Number.NEGATIVE_INFINITY;

  constructor(components: MarkerWriterComponents) {
    this.#with = components;
  }

  /**
   * Retries in each log until the marker is committed, or a `begin` is refused.
   *
   * @param isWanted is asked before each retry
   * @returns the refusals; `undefined` if it has given up in a log
   */
  async write(
    logs: readonly TransactionLog[],
    marker: Marker,
    isWanted: () => boolean,
  ): Promise<readonly Refusal[] | undefined> {
    const pace = new Pace({ clock: this.#with.clock }, writesPerTurn);
    const results = await Promise.all(logs.map((log) => pace.next().then(() => this.#writeTo(log, marker, isWanted))));
    return results.includes('given up') ? undefined : results.filter((result) => typeof result === 'object');
  }

  async #writeTo(
    log: TransactionLog,
    marker: Marker,
    isWanted: () => boolean,
  ): Promise<'written' | 'given up' | Refusal> {
    const { markers, clock } = this.#with;
    const startedMs = clock.monotonicMs();
    for (let retry = 0; retry === 0 || isWanted(); retry += 1) {
      try {
        await withTimeout({ timeoutMs: attemptMsMax }, clock, (signal) => markers.mark(log, marker, signal));
        return 'written';
      } catch (error) {
        const refusal = marker.kind === 'begin' ? refusalOf(log, error) : undefined;
        if (refusal !== undefined) return refusal;
        if (clock.monotonicMs() - startedMs >= attemptMsMax) this.#warn(log, marker, error);
      }
      await sleep(backoffMs(retry, retryMs), clock);
    }
    return 'given up';
  }

  #warn({ name }: TransactionLog, { id }: Marker, error: unknown): void {
    const { clock, logger } = this.#with;
    if (clock.monotonicMs() - this.#warnedMs < warnEveryMs) return;
    this.#warnedMs = clock.monotonicMs();
    logger.warn({ error, log: name, transaction: id }, 'cannot write the marker of a transaction to a log');
  }
}

function refusalOf({ id }: TransactionLog, error: unknown): Refusal | undefined {
  if (!(error instanceof ApiError)) return undefined;
  const { code, message } = error;
  return code === 'LOG_NOT_FOUND' || code === 'LOG_CLOSED' ? { id, code, message } : undefined;
}
