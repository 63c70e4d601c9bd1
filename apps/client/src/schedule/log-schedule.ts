import { type logsV1, scheduleNameOf } from '@commitlog/api/client';
import type { RecordInput } from '@commitlog/record';
import { bufferOf, untilAborted } from '@commitlog/runtime';
import { askAnyServer } from '../connection/any-server.js';
import type { LogScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { aborted, closed, invalidCall } from '../failures.js';
import type { Codec } from '../public/codec.js';
import { requireOptions } from '../public/known-options.js';
import type { ScheduleEntry, ScheduleOptions, SchedulesOptions } from '../public/schedules.js';
import { describeThrown } from '../thrown.js';
import { cancelRecordOf, scheduleRecordOf } from './schedule-records.js';

/** The changes that `close` of a log waits for. They are appends to another log. */
const unsettled = new WeakMap<LogScope, Set<Promise<unknown>>>();

/** The schedule of a log or a partitioned log. `LogHandle` describes the methods. */
export class LogSchedule<T> {
  readonly #scope: LogScope;
  readonly #codec: Codec<T>;

  /** @param scope that of the target */
  constructor(scope: LogScope, codec: Codec<T>) {
    this.#scope = scope;
    this.#codec = codec;
  }

  set(value: T, options: ScheduleOptions): Promise<{ readonly id: string }> {
    return this.#handOut(() => {
      requireOptions('schedule', options);
      const record = scheduleRecordOf(this.#codec, value, options ?? {}, {
        nowMs: this.#nowMs,
        random: this.#scope.client.components.random,
      });
      const { id } = record;
      return this.#append(record, options.signal).then(() => ({ id }));
    });
  }

  cancel(id: string, options: Pick<ScheduleOptions, 'signal'> = {}): Promise<void> {
    return this.#handOut(() => {
      requireOptions('cancel', options);
      return this.#append(cancelRecordOf(id, this.#nowMs), options.signal).then(() => {});
    });
  }

  async *list(options: SchedulesOptions = {}): AsyncGenerator<ScheduleEntry<T>, void, undefined> {
    requireOptions('schedules', options);
    const { id, signal } = options;
    if (id !== undefined && typeof id !== 'string') throw invalidCall(`id: expected text, got ${String(id)}`);
    if (this.#scope.isClosedToHandles) throw closed('the log');
    const { client, init } = this.#scope;
    // Most loops end early, and the values of a page are scattered over the log.
    for (let [pageToken, pageSize] = ['', 100]; ; pageSize = 4000) {
      const request = { name: init.log, id, pageToken, pageSize };
      const asked = askAnyServer(
        client,
        (how) => client.logs.listSchedules(request, { ...how, ...(signal && { signal }) }),
        { signal },
      );
      const page = await untilAborted(asked, signal).catch((error: unknown) => {
        throw signal?.aborted ? aborted(signal) : error;
      });
      for (const entry of page.entries) yield this.#entryOf(entry, page.problem);
      pageToken = page.nextPageToken;
      if (pageToken === '') return;
    }
  }

  /** Resolves when the earlier changes have settled. Never rejects. */
  async drain(): Promise<void> {
    await Promise.allSettled([...(unsettled.get(this.#scope) ?? [])]);
  }

  get #nowMs(): number {
    return this.#scope.client.components.clock.wallMs();
  }

  #handOut<Result>(write: () => Promise<Result>): Promise<Result> {
    const { client } = this.#scope;
    try {
      return client.handOut(write());
    } catch (error) {
      return client.handOut(Promise.reject(error));
    }
  }

  #append(record: RecordInput, signal: AbortSignal | undefined): Promise<unknown> {
    const scope = this.#scope;
    if (scope.isClosedToHandles) throw closed('the log', { outcome: 'not-applied' });
    const { appends } = scope.client.of(scheduleNameOf(scope.init.log));
    const appended = appends.append(record, undefined, signal && { signal });
    const pending = unsettled.getOrInsertComputed(scope, () => new Set()).add(appended);
    return appended.finally(() => pending.delete(appended));
  }

  #entryOf(
    { id, dueMs, cron, timeZone, key, value, headers }: logsV1.ScheduleEntry,
    problem?: string,
  ): ScheduleEntry<T> {
    const due = new Date(Number(dueMs));
    let decoded: T;
    try {
      decoded = this.#codec.decode(bufferOf(value));
    } catch (cause) {
      const message = `cannot decode the value of the entry ${JSON.stringify(id)}: ${describeThrown(cause)}. List the entries with another codec`;
      throw new CommitlogError('DAMAGED', message, { cause });
    }
    return {
      id,
      due,
      value: decoded,
      key: bufferOf(key),
      headers: headers.map((header) => ({ key: header.key, value: header.value && bufferOf(header.value) })),
      ...(cron !== undefined && { cron, timeZone: timeZone! }),
      ...(problem !== undefined && due.getTime() <= this.#nowMs && { problem }),
    };
  }
}
