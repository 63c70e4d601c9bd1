import { setMaxListeners } from 'node:events';
import { blockingText } from '@commitlog/api';
import type { Commitlog, CommitlogError, Consumer } from '@commitlog/client';
import { type Clock, withTimeout } from '@commitlog/runtime';
import { pause } from '../pause.js';
import { age, some } from '../presentation/quantity.js';
import { deniedLogs, matchingLogs, waitingPartitions } from './matching-logs.js';

export interface ConfirmedEndSettings {
  readonly group: string;
  /** Names and patterns. */
  readonly logs: readonly string[];
  /** Maximum time without progress. */
  readonly deadlineMs: number;
}

export interface ConfirmedEndComponents {
  readonly client: Commitlog;
  readonly consumer: Pick<Consumer<unknown>, 'logs' | 'memberId'>;
  readonly clock: Clock;
  /** Whether a record of this log waits for the output. */
  readonly isPrinting: (log: string) => boolean;
}

/** A member gets its first logs within this time, also after another member has died. */
const firstLogsMs = 5000;
const checkEveryMs = 500;
/** Maximum number of logs that an error names. */
const namesMax = 10;

/**
 * Decides when a member is done: each matching log is processed up to an end that its leader has
 * confirmed, or belongs to another member. The consumer cannot tell. It may read from a follower
 * that is behind, and does not know of logs that the coordinator cannot assign.
 */
export class ConfirmedEnd {
  /** The last failure of a call since there was progress. It explains a missed deadline. */
  lastError: Error | undefined;
  readonly #settings: ConfirmedEndSettings;
  readonly #with: ConfirmedEndComponents;
  /**
   * For each own log, the first end that a read has reported, and then the first one from its
   * leader. Later ends are ignored, so that a busy producer cannot keep the command running.
   */
  readonly #ends = new Map<string, { readonly offset: number; readonly isConfirmed: boolean }>();
  readonly #denied = new Set<string>();
  /** Matching logs that may have unprocessed records, and no known owner. */
  #unowned: readonly string[] = [];
  /** The cursors at the last check, limited to the ends, as text for comparison. */
  #positions = '';
  #joinedMs: number | undefined;

  constructor(settings: ConfirmedEndSettings, components: ConfirmedEndComponents) {
    this.#settings = settings;
    this.#with = components;
  }

  /** Call this when the coordinator has answered the consumer. */
  synced(): void {
    this.#joinedMs ??= this.#with.clock.monotonicMs();
  }

  /** Call this when the consumer gives up a log. Its name may come back for another log. */
  revoked(log: string): void {
    this.#ends.delete(log);
  }

  /**
   * Resolves when the member is done. Rejects after the signal is aborted.
   *
   * @throws CommitlogError `UNAVAILABLE` after the deadline without progress
   */
  async reached(signal: AbortSignal): Promise<void> {
    const { clock } = this.#with;
    for (let progressMs = clock.monotonicMs(); clock.monotonicMs() - progressMs < this.#settings.deadlineMs;) {
      await pause(checkEveryMs, clock, signal);
      const hasMoved = this.#noteProgress();
      if (hasMoved) progressMs = clock.monotonicMs();
      const state = hasMoved && this.#unfinished().length > 0 ? 'active' : await this.#ask(signal);
      if (state === 'done') return;
      if (!this.#noteProgress() && state === 'waiting') continue;
      progressMs = clock.monotonicMs();
      this.lastError = undefined;
    }
    const { CommitlogError } = await import('@commitlog/client');
    throw new CommitlogError('UNAVAILABLE', this.#problem() + (await this.#blocking(signal)), { retryable: true });
  }

  /** @returns whether an unfinished log has moved since the last call, or waits for the output */
  #noteProgress(): boolean {
    const { consumer, isPrinting } = this.#with;
    for (const { log, cursor, lag } of consumer.logs) {
      if (lag !== undefined && !this.#ends.has(log)) this.#ends.set(log, { offset: cursor + lag, isConfirmed: false });
    }
    const before = this.#positions;
    const endOf = (log: string): number => this.#ends.get(log)?.offset ?? Number.POSITIVE_INFINITY;
    this.#positions = consumer.logs.map(({ log, cursor }) => `${log} ${Math.min(cursor, endOf(log))}`).join();
    return this.#positions !== before || this.#unfinished().some(isPrinting);
  }

  #unfinished(): string[] {
    return this.#with.consumer.logs
      .filter(({ log, cursor }) => cursor < (this.#ends.get(log)?.offset ?? Number.POSITIVE_INFINITY))
      .map(({ log }) => log);
  }

  #unconfirmed(): string[] {
    return this.#with.consumer.logs.map(({ log }) => log).filter((log) => !this.#ends.get(log)?.isConfirmed);
  }

  /** Asks the cluster what is left. Only `waiting` counts towards the deadline. */
  async #ask(signal: AbortSignal): Promise<'done' | 'active' | 'waiting'> {
    if (this.#joinedMs === undefined) return 'waiting';
    const { clock, consumer } = this.#with;
    const isEarly = clock.monotonicMs() - this.#joinedMs < firstLogsMs;
    try {
      const areOthersBehind = await this.#describe();
      await this.#dropDenied(signal);
      if (this.#unowned.length + this.#unfinished().length + this.#unconfirmed().length > 0) return 'waiting';
      // Another member may have died. Its logs are free when its lease ends.
      return isEarly && (areOthersBehind || consumer.logs.length === 0) ? 'active' : 'done';
    } catch (error) {
      if (!(error as CommitlogError).retryable) throw error;
      this.lastError = error as Error;
      return 'waiting';
    }
  }

  /**
   * Updates the ends and the unowned logs.
   *
   * @returns whether other members have matching logs with unprocessed records
   */
  async #describe(): Promise<boolean> {
    const { client, consumer } = this.#with;
    const matching = await matchingLogs(client, this.#settings.logs);
    const own = new Set(consumer.logs.map(({ log }) => log));
    const left = new Set(matching.filter((log) => !own.has(log) && !this.#denied.has(log)));
    // An unavailable log can make the next call time out. The error must still name it.
    this.#unowned = [...left];
    const cursorsOfOthers = new Map<string, number>();
    for (const { log, memberId, cursor, end } of (await client.groups.describe(this.#settings.group)).logs) {
      if (end !== undefined && own.has(log) && !this.#ends.get(log)?.isConfirmed) {
        this.#ends.set(log, { offset: end, isConfirmed: true });
      }
      if (end !== undefined && cursor >= end) left.delete(log);
      if (memberId !== undefined && memberId !== consumer.memberId && left.delete(log))
        cursorsOfOthers.set(log, cursor);
    }
    const offsetIn = (log: string): number | undefined => {
      const ownEnd = this.#ends.get(log);
      return ownEnd?.isConfirmed ? ownEnd.offset : cursorsOfOthers.get(log);
    };
    // A new partition that waits for another member, or for later records, is not left to do.
    for (const log of await waitingPartitions(client, left, offsetIn)) left.delete(log);
    this.#unowned = [...left];
    return cursorsOfOthers.size > 0;
  }

  /** The coordinator never assigns a log that this client may not consume. */
  async #dropDenied(signal: AbortSignal): Promise<void> {
    const { client, clock } = this.#with;
    const denied = await withTimeout({ timeoutMs: this.#settings.deadlineMs / 2 }, clock, (late) => {
      const either = AbortSignal.any([signal, late]);
      setMaxListeners(0, either);
      return deniedLogs(client, this.#unowned, either);
    });
    for (const log of denied) this.#denied.add(log);
    this.#unowned = this.#unowned.filter((log) => !this.#denied.has(log));
  }

  /** Names the transaction that holds back the first unfinished log, if the log answers soon. */
  async #blocking(signal: AbortSignal): Promise<string> {
    const { client, clock } = this.#with;
    const [log] = this.#unfinished().sort();
    if (log === undefined) return '';
    const reading = client.log(log).read({ from: 'end', consistency: 'committed', signal });
    const timer = clock.after(checkEveryMs, () => void reading.close());
    // The error that this text completes is reported in any case.
    await reading
      .batches()
      [Symbol.asyncIterator]()
      .next()
      .catch(() => {});
    timer.cancel();
    await reading.close();
    return reading.blockedBy === undefined ? '' : `. In "${log}", ${blockingText(reading.blockedBy)}`;
  }

  #problem(): string {
    const unread = [...new Set([...this.#unowned, ...this.#unfinished()])];
    const logs = (unread.length > 0 ? unread : this.#unconfirmed()).sort();
    const names = logs.slice(0, namesMax).map((log) => `"${log}"`);
    const list = `${some(logs.length, 'log')} (${names.join(', ')}${logs.length > namesMax ? ', …' : ''})`;
    const what = unread.length > 0 ? `cannot read ${list}` : `no leader could confirm the end of ${list}`;
    const problem = logs.length > 0 ? what : 'the cluster does not answer';
    const cause = this.lastError === undefined ? '' : `: ${this.lastError.message}`;
    return `no progress for ${age(this.#settings.deadlineMs)}, and there may be more records: ${problem}${cause}`;
  }
}
