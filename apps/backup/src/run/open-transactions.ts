import { type BlockingTransaction, readBlocked } from '@commitlog/api';
import type { LogHandle, ReadOptions } from '@commitlog/client';
import { type Clock, sleep } from '@commitlog/runtime';

/*
 * A run promises every record that was acknowledged before it began, and an open transaction holds
 * back all records after its own first one. So a run notes where each log ends, and waits until no
 * transaction holds back a record before that offset. A later transaction has no record there.
 */

/** The end of a log, in a cut or as a read from there has found it. */
export interface LogEnd {
  /** With `linearizable`, this includes the records that are held back. */
  readonly offset: number;
  /** Whether an open transaction holds back any. */
  readonly isBlocked: boolean;
}

interface Settings {
  /** How far this machine's clock is ahead of the one that times transactions out. */
  readonly clockErrorMs: number;
  readonly signal: AbortSignal;
}

interface Components {
  readonly clock: Clock;
  readonly onWait: (log: string, transaction: BlockingTransaction) => void;
}

const askEveryMs = { first: 25, max: 1000 } as const;
/** A shorter wait is not reported. Most transactions take milliseconds. */
const silentMs = 1000;
/** On full disks, a transaction ends about a minute after its timeout. */
const overdueMs = 90_000;

/** Does not wait for a transaction. */
export async function askEnd(
  log: LogHandle,
  options: Pick<ReadOptions, 'logId' | 'consistency' | 'signal'>,
): Promise<LogEnd & { readonly blockedBy: BlockingTransaction | undefined }> {
  const reading = log.read({ ...options, from: 'end', forkSource: true, endsAtStableEnd: true });
  for await (const _ of reading.batches()) break;
  const { nextOffset = 0, lag = 0, blockedBy } = reading;
  return { offset: nextOffset + lag, isBlocked: blockedBy !== undefined, blockedBy };
}

/** The transactions that one run waits for. */
export class OpenTransactions {
  readonly #settings: Settings;
  readonly #with: Components;
  /** One transaction may hold back many logs, but is reported once. */
  readonly #reported: Set<string> = new Set();

  constructor(settings: Settings, components: Components) {
    this.#settings = settings;
    this.#with = components;
  }

  /**
   * Waits until the log can be read up to this end.
   *
   * @throws ApiError `DEADLINE_EXCEEDED` if a transaction outlasts its timeout; CommitlogError
   */
  async waitFor(log: LogHandle, logId: string | undefined, end: LogEnd): Promise<void> {
    const { clockErrorMs, signal } = this.#settings;
    const { clock } = this.#with;
    const beganMs = clock.monotonicMs();
    if (!end.isBlocked) return;
    for (let pauseMs: number = askEveryMs.first; ; pauseMs = Math.min(2 * pauseMs, askEveryMs.max)) {
      const { blockedBy } = await askEnd(log, { logId, consistency: 'linearizable', signal });
      if (blockedBy === undefined || blockedBy.firstOffset >= end.offset) return;
      if (clock.wallMs() - clockErrorMs > blockedBy.deadlineMs + overdueMs) throw readBlocked(blockedBy);
      if (clock.monotonicMs() - beganMs >= silentMs) this.#report(log.name, blockedBy);
      await sleep(pauseMs, clock, signal);
    }
  }

  #report(log: string, transaction: BlockingTransaction): void {
    const key = `${transaction.deadlineMs} ${transaction.id}`;
    if (!this.#reported.has(key)) this.#with.onWait(log, transaction);
    this.#reported.add(key);
  }
}
