import type { LogPosition } from '@commitlog/log';
import type { Archiving } from '../archive/archive-types.js';
import type { Expiry } from '../producers/expiry.js';
import type { ProducerOwner } from '../producers/producer.js';
import type { Marker } from '../transactions/marker.js';
import type { DataToAppend } from './append-rules.js';
import type { Appended, Appender } from './appender.js';
import type { Opening } from './leader-state.js';
import type { AppendedLog } from './leadership.js';

/** Appends to one of the logs of a Raft group, on the leader. */
export class LogAppender {
  readonly #appender: Appender;
  readonly #log: AppendedLog;

  constructor(appender: Appender, log: AppendedLog) {
    this.#appender = appender;
    this.#log = log;
  }

  /** @throws BatchError if it is not an unstamped data batch */
  append(data: DataToAppend, signal?: AbortSignal): Promise<Appended> {
    return this.#appender.append(this.#log, data, signal);
  }

  propose(): void {
    this.#appender.propose();
  }

  watch(listener: () => void): () => void {
    return this.#appender.watch(listener);
  }

  askForRoom(batchBytes: number): boolean {
    return this.#appender.askForRoom(batchBytes);
  }

  async open(owner: ProducerOwner, signal?: AbortSignal): Promise<Opening> {
    const { opening } = await this.#appender.append(this.#log, { kind: 'open', owner }, signal);
    return opening!;
  }

  /** Only for the group's own log. */
  async expire(expiry: Expiry): Promise<void> {
    await this.#appender.append(this.#log, { kind: 'expiry', expiry });
  }

  async mark(marker: Marker, signal?: AbortSignal): Promise<void> {
    await this.#appender.append(this.#log, { kind: 'marker', marker }, signal);
  }

  async trim(start: LogPosition, cutOffset?: number): Promise<void> {
    await this.#appender.append(this.#log, { kind: 'trim', start, cutOffset });
  }

  /** Only for the group's own log. */
  async archive(start: LogPosition, archive: Archiving): Promise<void> {
    await this.#appender.append(this.#log, { kind: 'trim', start, archive });
  }

  /** Changes are made one at a time, because each depends on the applied metadata. */
  async changeMetadata(change: (current: string) => string): Promise<void> {
    await this.#appender.append(this.#log, { kind: 'metadata', change });
  }
}
