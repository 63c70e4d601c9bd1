import type { groupsV1 } from '@commitlog/api/client';
import type { Clock } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import type { ConsumerEvents } from './consumer-events.js';
import { HandlerLimit } from './handler-limit.js';
import type { LogWorker, Partners } from './log-worker.js';

interface WorkedLog extends Partners {
  readonly workers: Set<LogWorker>;
  /** The last worker of the log itself, from `on.assigned` until `on.revoked`. */
  announced: LogWorker | undefined;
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
  readonly #runningMax: number;
  readonly #clock: Clock;
  readonly #events: ConsumerEvents;
  /** By the ids of the logs, as the next one. */
  readonly #logs = new Map<string, WorkedLog>();
  readonly #seeks = new Map<string, { readonly log: string; readonly offset: number; untilMs: number }>();

  /** @param runningMax maximum number of running handlers in each log */
  constructor(runningMax: number, { clock, events }: { readonly clock: Clock; readonly events: ConsumerEvents }) {
    this.#runningMax = runningMax;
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
      limit: new HandlerLimit(this.#runningMax, this.#clock),
      announced: undefined,
    };
    this.#logs.set(id, log);
    const worker = create(log);
    log.workers.add(worker);
    if (assigned.replay !== undefined) return worker;
    const isNew = log.announced === undefined;
    log.announced = worker;
    const seek = this.#seeks.get(id);
    if (seek !== undefined) this.seek(worker, seek.offset);
    if (isNew) this.#events.tell('assigned', assigned.log, id);
    return worker;
  }

  ended(worker: LogWorker): void {
    const { assigned, unreachedOffset } = worker;
    const log = this.#logs.get(sourceIdOf(assigned))!;
    const { workers, announced } = log;
    workers.delete(worker);
    if (workers.size === 0) this.#logs.delete(sourceIdOf(assigned));
    if (unreachedOffset !== undefined) this.#events.warn(seekDropped(assigned.log, unreachedOffset));
    if (announced === undefined || (workers.size > 0 && !(worker === announced && worker.isLost))) return;
    log.announced = undefined;
    this.#events.tell('revoked', announced.assigned.log, announced.cursor);
  }

  /** In a shared log, the seek waits for the worker that has all keys. */
  seek(worker: LogWorker, offset: number): void {
    const { log, logId, slots } = worker.assigned;
    this.#seeks.delete(logId);
    if (slots === undefined && worker.kept === undefined && !worker.isOver) worker.seek(offset);
    else this.#seeks.set(logId, { log, offset, untilMs: this.#clock.monotonicMs() + seekMsMax });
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
      if (seek.untilMs <= nowMs && this.#seeks.delete(id)) this.#events.warn(seekDropped(seek.log, seek.offset));
    }
  }
}

function sourceIdOf({ replay, logId }: groupsV1.AssignedLog): string {
  return replay?.sourceId ?? logId;
}

function seekDropped(log: string, offset: number): CommitlogError {
  const message = `the seek to offset ${offset} of "${log}" had no effect: the consumer gave up the log before it got there`;
  return new CommitlogError('OFFSET_OUT_OF_RANGE', message, { offset });
}
