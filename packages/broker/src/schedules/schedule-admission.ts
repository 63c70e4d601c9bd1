import { ApiError, type ApiErrorCode, scheduleTargetOf } from '@commitlog/api';
import { subjectOf } from '@commitlog/auth/server';
import type { CatalogLog } from '@commitlog/catalog';
import type { RecordView } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import { type Change, requireChange, type Scheduler, scheduleLimits } from '@commitlog/schedules';
import type { ForwardedRights } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import { Permissions } from '../calls/permissions.js';
import type { Appender, Logs } from '../routing/routes.js';
import { findTarget } from '../routing/schedule-targets.js';
import type { ClosedTargets } from './closed-targets.js';
import type { RecentCrons } from './recent-crons.js';
import { schedulerSubject } from './scheduler-logs.js';
import type { Schedulers } from './schedulers.js';

export interface ScheduleAdmissionComponents {
  readonly logs: Pick<Logs, 'catalog'>;
  readonly closedTargets: Pick<ClosedTargets, 'has'>;
  readonly schedulers: Pick<Schedulers, 'loaded' | 'of' | 'pending'>;
  readonly clock: Clock;
}

/** What a batch for a schedule log is checked against. */
export type ScheduleTerms =
  | { readonly isScheduler: true; readonly mayChangeCrons?: undefined }
  | {
      readonly isScheduler: false;
      readonly mayChangeCrons: boolean;
      /** Only the leader finds that out. */
      readonly isClosed: boolean;
      /** The name and the content type of the target. */
      readonly rules: Pick<CatalogLog, 'name' | 'stream'>;
    };

type ClientTerms = Extract<ScheduleTerms, { readonly isScheduler: false }>;

interface Refusal {
  readonly code: ApiErrorCode;
  readonly message: string;
}

type Rules = (record: RecordView) => Refusal | undefined;

/** Lets a client append only such records to a schedule log as it could append to the target. */
export class ScheduleAdmission {
  readonly #with: ScheduleAdmissionComponents;

  constructor(components: ScheduleAdmissionComponents) {
    this.#with = components;
  }

  /**
   * Checks the permissions for the target. On the leader, it waits until the schedule is loaded.
   *
   * @throws ApiError `PERMISSION_DENIED`, `LOG_NOT_FOUND`; `NO_LEADER` while it is still loading
   */
  async termsOf(log: string, appender: Appender, caller: Caller, rights: ForwardedRights): Promise<ScheduleTerms> {
    const { logs, schedulers, closedTargets } = this.#with;
    if (subjectOf(caller.principal) === schedulerSubject) return { isScheduler: true };
    const name = scheduleTargetOf(log)!;
    const target = await findTarget(name, logs.catalog);
    if (target === undefined)
      throw new ApiError('LOG_NOT_FOUND', `there is no log "${name}"`, { metadata: { log: name } });
    const permissions = new Permissions(caller);
    // Only the first node knows the token of the client.
    const isFirst = caller.timesForwarded === 0;
    if (isFirst) permissions.requireAll('produce', target);
    const mayChangeCrons = isFirst ? permissions.may('admin', target) : rights.mayChangeCrons === true;
    let isClosed = false;
    if (appender.replica?.member.isLeader) {
      await schedulers.loaded(appender.log, caller.signal);
      isClosed = !('count' in target) && (await closedTargets.has(target));
    }
    const contentType = 'count' in target ? target.contentType : target.stream?.contentType;
    return {
      isScheduler: false,
      mayChangeCrons,
      isClosed,
      rules: { name, ...(contentType && { stream: { contentType } }) },
    };
  }

  /**
   * Checks the records of a batch, and passes it on before it returns.
   *
   * @param terms absent for a value without a key and headers
   * @param append gets the error for the batch, unless that is a retry of a stored one
   */
  admit<Result>(
    log: CatalogLog,
    records: Iterable<RecordView>,
    terms: ScheduleTerms | undefined,
    append: (refusalIfNew: ApiError | undefined) => Promise<Result>,
  ): Promise<Result> {
    if (terms === undefined)
      return append(new ApiError('INVALID_REQUEST', `"${log.name}" takes only records with headers`));
    if (terms.isScheduler) return append(undefined);
    const running = this.#with.schedulers.of(log);
    if (running === undefined)
      return append(new ApiError('NO_LEADER', `this node does not run "${log.name}" yet: try again`));
    const newCrons = new Set<string>();
    const refusal = firstRefusalIn(records, this.#rulesFor(running, terms, newCrons));
    return refusal === undefined ? running.crons.during(newCrons, () => append(undefined)) : append(refusal);
  }

  /** @param newCrons gets the ids of the crons that the records set */
  #rulesFor(
    { scheduler: { schedule }, crons }: { readonly scheduler: Scheduler; readonly crons: RecentCrons },
    terms: ClientTerms,
    newCrons: Set<string>,
  ): Rules {
    const { schedulers, clock } = this.#with;
    const { name } = terms.rules;
    const nowMs = clock.wallMs();
    let room = scheduleLimits.entriesPerNode - schedulers.pending;
    return (record) => {
      let change: Change;
      try {
        change = requireChange(record, nowMs);
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
        return { code: 'INVALID_REQUEST', message: `cannot schedule a record in "${name}": ${error.message}` };
      }
      const known = schedule.get(change.id);
      const setsCron = change.kind === 'set' && change.recurrence !== undefined;
      if (setsCron) newCrons.add(change.id);
      if (!terms.mayChangeCrons && (setsCron || known?.recurrence !== undefined || crons.has(change.id))) {
        const message = `setting, replacing or cancelling a cron needs the permission admin on log "${name}", because it runs on without its client`;
        return { code: 'PERMISSION_DENIED', message };
      }
      if (change.kind === 'cancel') return undefined;
      if (terms.isClosed)
        return { code: 'LOG_CLOSED', message: `the log "${name}" is closed, so nothing can be scheduled in it` };
      if (known !== undefined || --room >= 0) return undefined;
      const message = `the node that runs the schedule of "${name}" has ${scheduleLimits.entriesPerNode} pending entries, which is the limit: cancel some, or wait until they are delivered`;
      return { code: 'RESOURCE_EXHAUSTED', message };
    };
  }
}

/**
 * The error names the first record that is refused, and how many follow it with the same cause. So
 * a client can send the others again.
 */
function firstRefusalIn(records: Iterable<RecordView>, refusalOf: Rules): ApiError | undefined {
  let [first, count] = [0, 0];
  let refusal: Refusal | undefined;
  for (const record of records) {
    const found = refusalOf(record);
    if (refusal !== undefined && found?.message !== refusal.message) break;
    refusal = found;
    if (found === undefined) first += 1;
    else count += 1;
  }
  const metadata = { field: 'batch', problem: 'records', first, count };
  return refusal && new ApiError(refusal.code, refusal.message, { metadata });
}
