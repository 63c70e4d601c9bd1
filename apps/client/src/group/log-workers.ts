import type { groupsV1 } from '@commitlog/api/client';
import type { Clock } from '@commitlog/runtime';
import { shellWord } from '@commitlog/runtime/internal';
import { CommitlogError } from '../errors.js';
import type { ConsumerEvents } from './consumer-events.js';
import { HandlerLimit } from './handlers/handler-limit.js';
import type { LogWorker, Partners } from './log-worker.js';
import type { UnfinishedSeek } from './reading/log-seek.js';

interface WorkedLog extends Partners {
  readonly workers: Set<LogWorker>;
  /** The last worker of the log itself, from `on.assigned` until `on.revoked`. */
  announced: LogWorker | undefined;
}

/** A seek that waits until the consumer has all keys of its log. */
interface WaitingSeek extends UnfinishedSeek, Pick<groupsV1.AssignedLog, 'log' | 'resetEpoch'> {
  untilMs: number;
}

export interface LogWorkersSettings {
  /** Maximum number of running handlers in each log. */
  readonly runningMax: number;
  /** Whether the consumer has offered to share logs. */
  readonly isSharing: boolean;
}

/**
 * How long a seek in a shared log waits for all its keys after the consumer's own handlers have
 * ended. That is longer than a lost machine has them.
 */
const seekMsMax = 30_000;

/**
 * The workers of a consumer. One log can have several: that of its present share, those of former
 * shares with kept jobs, and those of its replays. The program sees them as one.
 */
export class LogWorkers {
  readonly #settings: LogWorkersSettings;
  readonly #clock: Clock;
  readonly #events: ConsumerEvents;
  /** By the ids of the logs, as the next one. */
  readonly #logs = new Map<string, WorkedLog>();
  readonly #seeks = new Map<string, WaitingSeek>();

  constructor(
    settings: LogWorkersSettings,
    { clock, events }: { readonly clock: Clock; readonly events: ConsumerEvents },
  ) {
    this.#settings = settings;
    this.#clock = clock;
    this.#events = events;
  }

  get all(): readonly LogWorker[] {
    return [...this.#logs.values()].flatMap(({ workers }) => [...workers]);
  }

  /** One for each log. */
  get shown(): readonly LogWorker[] {
    return [...this.#logs.values()].flatMap(({ announced }) => announced ?? []);
  }

  begin(assigned: groupsV1.AssignedLog, create: (partners: Partners) => LogWorker): LogWorker {
    const id = sourceIdOf(assigned);
    const log = this.#logs.get(id) ?? {
      workers: new Set(),
      limit: new HandlerLimit(this.#settings.runningMax, this.#clock),
      announced: undefined,
    };
    this.#logs.set(id, log);
    const worker = create(log);
    log.workers.add(worker);
    if (assigned.replay !== undefined) return worker;
    const isNew = log.announced === undefined;
    log.announced = worker;
    const seek = this.#seeks.get(id);
    this.#seeks.delete(id);
    const isReset = seek !== undefined && seek.resetEpoch !== assigned.resetEpoch;
    if (seek !== undefined && !isReset) this.seek(worker, seek);
    if (isNew) this.#events.tell('assigned', assigned.log, id);
    if (isReset) this.#events.warn(seekDropped(seek.log, seek));
    return worker;
  }

  ended(worker: LogWorker): void {
    const { assigned, unfinishedSeek } = worker;
    const log = this.#logs.get(sourceIdOf(assigned))!;
    const { workers, announced } = log;
    workers.delete(worker);
    if (workers.size === 0) this.#logs.delete(sourceIdOf(assigned));
    if (unfinishedSeek !== undefined) {
      // The group may have asked the log back to divide it. It returns all keys to a seeker.
      if (this.#settings.isSharing && !worker.isLost) this.seek(worker, unfinishedSeek);
      else this.#events.warn(seekDropped(assigned.log, unfinishedSeek));
    }
    if (announced === undefined || (workers.size > 0 && !(worker === announced && worker.isLost))) return;
    log.announced = undefined;
    this.#events.tell('revoked', announced.assigned.log, announced.cursor);
  }

  /** In a shared or released log, the seek waits for the next worker that has all keys. */
  seek(worker: LogWorker, { offset, hasBegun }: UnfinishedSeek): void {
    const { log, logId, slots, resetEpoch } = worker.assigned;
    this.#seeks.delete(logId);
    if (slots === undefined && worker.kept === undefined && !worker.isOver) worker.seek(offset);
    else this.#seeks.set(logId, { log, resetEpoch, offset, hasBegun, untilMs: this.#clock.monotonicMs() + seekMsMax });
  }

  /** Whether a log must start no handler, because the program wants it at another offset. */
  awaitsSeek({ logId }: groupsV1.AssignedLog): boolean {
    return this.#seeks.has(logId);
  }

  /** Gives up the seeks that have waited too long by this monotonic time. */
  dropSeeks(nowMs: number): void {
    for (const [id, seek] of this.#seeks) {
      const isBusy = this.#logs.get(id)?.announced?.busySinceMs !== undefined;
      if (isBusy) seek.untilMs = this.#clock.monotonicMs() + seekMsMax;
      if (seek.untilMs <= nowMs && this.#seeks.delete(id)) this.#events.warn(seekDropped(seek.log, seek));
    }
  }
}

function sourceIdOf({ replay, logId }: groupsV1.AssignedLog): string {
  return replay?.sourceId ?? logId;
}

function seekDropped(log: string, { offset, hasBegun }: UnfinishedSeek): CommitlogError {
  const message = hasBegun
    ? `the seek in "${log}" has stopped at offset ${offset}: the consumer gave up the log before it had repeated all records. To move the group back, use \`commitlog group reset GROUP --log ${shellWord(log)} --to OFFSET\``
    : `the seek to offset ${offset} of "${log}" had no effect: the consumer gave up the log before it got there`;
  return new CommitlogError('OFFSET_OUT_OF_RANGE', message, { offset });
}
