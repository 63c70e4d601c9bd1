import { ApiError, partitionName } from '@commitlog/api';
import type { Catalog, CatalogLog } from '@commitlog/catalog';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Clock, untilAborted, withTimeout } from '@commitlog/runtime';
import type { ScheduleLog, Target, TargetLog, WritableLog } from '@commitlog/schedules';
import type { AppendCall, Appended, ProducerAnswer, ProducerRequest } from '../calls/append-types.js';
import type { Call, Caller } from '../calls/call.js';
import { withCatalog } from '../calls/catalog-errors.js';
import { traitsOf } from '../calls/log-traits.js';
import type { LogBounds, ReadOptions, Slice } from '../calls/read-types.js';

/** Owns the producers of all schedulers. No client has a subject that begins with `#`. */
export const schedulerSubject = '#scheduler';

/** The calls of a `Session` that a scheduler needs. */
export interface SchedulerSession {
  openProducer(call: AppendCall, request: ProducerRequest): Promise<ProducerAnswer>;
  append(call: AppendCall, batch: Buffer): Promise<Appended>;
  bounds(call: Call): Promise<LogBounds>;
  read(call: Call, options: ReadOptions): AsyncIterable<Slice>;
  close(): void;
}

export interface SchedulerLogsComponents {
  readonly catalog: Catalog;
  readonly openSession: (caller: Caller) => SchedulerSession;
  /** All schedulers of a node share it, so that their batches share streams and rounds. */
  readonly appends: Pick<SchedulerSession, 'append'>;
  readonly isNeededByBackup: (log: CatalogLog) => boolean;
  readonly onScheduleTrim?: ((log: CatalogLog) => void) | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** A scheduler reports a call that takes longer as its problem, and tries again. */
const callMsMax = 30_000;

export function schedulerCaller(signal: AbortSignal, deadlineMs: number = Number.POSITIVE_INFINITY): Caller {
  const principal = { kind: 'client', subject: schedulerSubject } as const;
  return { principal, mayUse: () => true, timesForwarded: 0, signal, deadlineMs };
}

/**
 * Connects one scheduler to its log and its target. It appends as a client does, so a backup's cut
 * holds it too.
 */
export class SchedulerLogs {
  readonly #log: CatalogLog;
  readonly #term: number;
  readonly #with: SchedulerLogsComponents;

  /** @param term in which this node leads the schedule log */
  constructor(log: CatalogLog, term: number, components: SchedulerLogsComponents) {
    this.#log = log;
    this.#term = term;
    this.#with = components;
  }

  scheduleLog(replica: ServedLog): ScheduleLog {
    const { isNeededByBackup, onScheduleTrim, signal } = this.#with;
    const log = this.#log;
    return {
      ...this.#writable(log),
      get firstOffset() {
        return replica.firstOffset;
      },
      get isNeededByBackup() {
        return isNeededByBackup(log);
      },
      confirmEnd: () => untilAborted(replica.confirm(), signal).then(() => replica.endOffset),
      async *read(offset, options) {
        // The replica would wait for the open transaction, whose appends wait for this load.
        if (offset === replica.stableEndOffset && !options?.follow) return;
        yield* replica.read({ from: { offset }, ...options, signal });
      },
      trim: (offset) => untilAborted(replica.trim(offset), signal).then(() => onScheduleTrim?.(log)),
    };
  }

  async findTarget(): Promise<Target> {
    const { catalog } = this.#with;
    const id = this.#log.scheduleOf!;
    const plain = traitsOf(id).fixed ?? (await withCatalog(() => catalog.findById(id)))?.log;
    if (plain !== undefined) return { partitioning: undefined, log: async () => this.#targetLog(plain) };
    const all = await withCatalog(() => catalog.partitioned.findById(id));
    if (all === undefined) throw new ApiError('LOG_NOT_FOUND', 'its log was deleted');
    return {
      partitioning: all,
      log: async (index) => {
        const name = partitionName(all.name, index);
        const found = (await withCatalog(() => catalog.find(name)))?.log;
        if (found?.partition?.of === id) return this.#targetLog(found);
        throw new ApiError('LOG_NOT_FOUND', `the partition "${name}" was deleted: undelete it, or create it again`);
      },
    };
  }

  #targetLog(log: CatalogLog): TargetLog {
    const { openSession, signal } = this.#with;
    const call = { log: log.name, logId: log.id };
    return {
      ...this.#writable(log),
      id: log.id,
      bounds: () => this.#call(log, (session) => session.bounds(call)),
      read: (offset) =>
        openSession(schedulerCaller(signal)).read(call, {
          from: { offset },
          linearizable: true,
          uncommitted: true,
          scope: 'stored',
        }),
    };
  }

  #writable(log: CatalogLog): WritableLog {
    const call = { log: log.name, logId: log.id };
    return {
      openProducer: (name) =>
        this.#call(log, (session) => session.openProducer(call, { name, groupEpoch: this.#term })),
      append: (batch) => this.#inTime(log, () => this.#with.appends.append(call, batch)),
    };
  }

  #call<Result>(log: CatalogLog, call: (session: SchedulerSession) => Promise<Result>): Promise<Result> {
    const { openSession, clock } = this.#with;
    return this.#inTime(log, (signal) => {
      const session = openSession(schedulerCaller(signal, clock.wallMs() + callMsMax));
      return call(session).finally(() => session.close());
    });
  }

  #inTime<Result>({ name }: CatalogLog, work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const { clock, signal } = this.#with;
    const reason = (): Error =>
      new ApiError('UNAVAILABLE', `the log "${name}" has not answered within ${callMsMax} ms`);
    return withTimeout({ timeoutMs: callMsMax, reason, signal }, clock, (late) => untilAborted(work(late), late));
  }
}
