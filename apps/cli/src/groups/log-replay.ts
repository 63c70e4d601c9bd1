import type { Commitlog, ConsumedLog, Consumer, LogDescription, LogRecord, Output } from '@commitlog/client';
import { isDeadLetterOf, replayedHeaders, replayGroupOf } from '@commitlog/record';
import { pause, unlessAborted } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import { some } from '../presentation/quantity.js';
import type { World } from '../world.js';

interface LogReplaySettings {
  readonly group: string;
  /** The log with the dead letters. */
  readonly from: Pick<LogDescription, 'id' | 'name'>;
  readonly to: Pick<LogDescription, 'id' | 'name'>;
}

export interface ReplayComponents extends Pick<World, 'clock' | 'err'> {
  readonly signal: AbortSignal;
}

interface LogReplayComponents extends ReplayComponents {
  readonly client: Commitlog;
  /** Whether an earlier replay has stored a cursor in a log. */
  readonly hasCursor: (logId: string) => Promise<boolean>;
}

/** Interval between checks whether the dead letters still exist. */
const checkEveryMs = 2000;
/** A wait for the log is reported after this number of answers, which come once a second. */
const quietSyncs = 3;

/** Appends a group's dead letters in one log to the log that they come from. */
export class LogReplay {
  readonly #settings: LogReplaySettings;
  readonly #with: LogReplayComponents;
  readonly #consumer: Consumer<Uint8Array>;
  readonly #waiting: Progress;
  /** Offsets of the letters that were passed on for writing, and that the cursor has not passed. */
  readonly #unwritten = new Set<number>();
  /** Records that fail again become new dead letters. They are left for the next replay. */
  #endOffset = Number.POSITIVE_INFINITY;
  #replayed = 0;
  #syncsWithoutLog = 0;
  #hasReportedError = false;
  #outcome: 'complete' | 'interrupted' | 'deleted' | undefined;

  constructor(settings: LogReplaySettings, components: LogReplayComponents) {
    this.#settings = settings;
    this.#with = components;
    const { group, from } = settings;
    this.#waiting = new Progress(components.err, components.clock);
    this.#consumer = components.client.consumer({
      ...{ group: replayGroupOf(group), logs: from.name, deadLetterLog: false },
      on: {
        // The consumer pauses at the end. A lost lease or a reset may move it back, so resume it.
        assigned: (_, logId) => (logId === from.id ? this.#consumer.resume() : this.#end('deleted')),
        revoked: (_, cursor) => this.#countUpTo(cursor),
        progress: ([log]) => this.#synced(log),
        skipped: (_, count) => this.#reportSkipped(count),
        error: (error) => this.#reportError(error),
      },
    });
  }

  /**
   * @returns the number of records that are known to be replayed
   * @throws CommitlogError `LOG_NOT_FOUND` if one of the logs is deleted meanwhile
   */
  async run(): Promise<number> {
    const { bytes, CommitlogError } = await import('@commitlog/client');
    const { from, to } = this.#settings;
    const { client, signal } = this.#with;
    const endOffset = await unlessAborted(offsetOf(client.log(from.name), 'end'), signal);
    if (endOffset === undefined) return 0;
    await unlessAborted(this.#reportEarlyTrim(), signal);
    if (signal.aborted) return 0;
    this.#endOffset = endOffset;
    const interrupt = (): void => this.#end('interrupted');
    signal.addEventListener('abort', interrupt);
    const finished = new AbortController();
    this.#watchDeletion(finished.signal).catch(() => {});
    try {
      await this.#consumer.transform({ to: to.name, toId: to.id, codec: bytes() }, (letter) =>
        this.#originalOf(letter),
      );
    } catch (error) {
      if (this.#replayed > 0) this.#print(`replayed at least ${some(this.#replayed, 'record')} to "${to.name}"`);
      throw error;
    } finally {
      finished.abort();
      this.#waiting.end();
      signal.removeEventListener('abort', interrupt);
    }
    if (this.#outcome !== 'deleted') return this.#replayed;
    const problem = `"${from.name}" was deleted during the replay, after ${some(this.#replayed, 'record')}`;
    throw new CommitlogError('LOG_NOT_FOUND', `${problem}: to replay the rest, undelete it and repeat the command`);
  }

  #originalOf({ offset, value, key, producerTimeMs, headers }: LogRecord<Uint8Array>): Output<Uint8Array> {
    if (offset >= this.#endOffset) {
      // `close()` would give up the append of earlier letters at its first failure.
      this.#consumer.pause();
      throw new Error('this dead letter is for the next replay');
    }
    if (!isDeadLetterOf(this.#settings.group, headers)) return undefined;
    this.#unwritten.add(offset);
    return { value, key, producerTimeMs, headers: replayedHeaders(headers) };
  }

  #synced(log: ConsumedLog | undefined): void {
    this.#syncsWithoutLog = log === undefined ? this.#syncsWithoutLog + 1 : 0;
    if (this.#syncsWithoutLog === quietSyncs) {
      this.#print(`waiting for "${this.#settings.from.name}": another replay has this log, or it is unavailable`);
    }
    if (log === undefined) return;
    this.#countUpTo(log.cursor);
    // The consumer's own lag may come from a follower that is behind.
    if (log.cursor >= this.#endOffset) this.#end('complete');
  }

  #countUpTo(cursor: number): void {
    for (const offset of this.#unwritten) {
      if (offset >= cursor) continue;
      this.#unwritten.delete(offset);
      this.#replayed += 1;
      this.#hasReportedError = false;
    }
  }

  /**
   * A consumer follows a name, so it would wait for a deleted log without end. Rejects after the
   * signal is aborted.
   */
  async #watchDeletion(signal: AbortSignal): Promise<void> {
    const { client, clock } = this.#with;
    // The consumer reports an outage itself.
    do await pause(checkEveryMs, clock, signal);
    while (await exists(client, this.#settings.from).catch(() => true));
    this.#end('deleted');
  }

  #end(outcome: 'complete' | 'interrupted' | 'deleted'): void {
    this.#outcome ??= outcome;
    void this.#consumer.close();
  }

  /** A group without a cursor begins at the start of the log, and reports no skipped records. */
  async #reportEarlyTrim(): Promise<void> {
    const { from } = this.#settings;
    const { client, hasCursor } = this.#with;
    const startOffset = await offsetOf(client.log(from.name), 'start');
    if (startOffset > 0 && !(await hasCursor(from.id))) this.#reportSkipped(startOffset);
  }

  #reportSkipped(count: number): void {
    const { name } = this.#settings.from;
    this.#print(`warning: skipped ${some(count, 'trimmed record')} of "${name}", of this or other groups`);
  }

  #reportError({ message }: Error): void {
    const line = `waiting for the cluster: ${message}`;
    if (this.#with.err.isTerminal) this.#waiting.show(() => line);
    else if (!this.#hasReportedError) this.#print(line);
    this.#hasReportedError = true;
  }

  #print(line: string): void {
    this.#waiting.end();
    this.#with.err.write(`commitlog: ${line}\n`);
  }
}

async function exists(client: Commitlog, { id, name }: LogReplaySettings['from']): Promise<boolean> {
  for await (const log of client.logs.list({ prefix: name })) if (log.name === name) return log.id === id;
  return false;
}

/** The offset of the oldest record, or the one after the newest as confirmed by the leader. */
async function offsetOf(log: Commitlog, from: 'start' | 'end'): Promise<number> {
  const reading = log.read({ from });
  for await (const { offset } of reading) return offset;
  return reading.nextOffset!;
}
