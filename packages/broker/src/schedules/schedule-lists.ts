import { ApiError, type logsV1, requireLogName, scheduleNameOf } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Clock, withTimeout } from '@commitlog/runtime';
import type { ListedEntry, ListOptions } from '@commitlog/schedules';
import type { Caller } from '../calls/call.js';
import { withCatalog } from '../calls/catalog-errors.js';
import { blockingOf } from '../reads/stable-end.js';
import { toApiError } from '../routing/errors.js';
import type { LogRouter } from '../routing/log-router.js';
import type { Logs } from '../routing/routes.js';
import { requireTarget } from '../routing/schedule-targets.js';
import type { Schedulers } from './schedulers.js';

export interface ScheduleListsComponents {
  readonly logs: Pick<Logs, 'catalog'>;
  readonly router: Pick<LogRouter, 'lead'>;
  readonly schedulers: Pick<Schedulers, 'loaded'>;
  readonly clock: Clock;
}

type Page = logsV1.ListSchedulesResponse;

const pageSizes = { default: 1000, max: 4000 } as const;
/** How long a list waits for the open transactions that hold changes back. */
const transactionWaitMs = 5000;
const emptyPage: Page = { entries: [], nextPageToken: '', pending: 0 };

/** Lists the pending entries of a schedule, through the node that runs it. */
export class ScheduleLists {
  readonly #with: ScheduleListsComponents;

  constructor(components: ScheduleListsComponents) {
    this.#with = components;
  }

  async page(request: logsV1.ListSchedulesRequest, caller: Caller): Promise<Page> {
    const { logs, router } = this.#with;
    const name = requireLogName(request.name);
    const options = optionsOf(request);
    const log = scheduleNameOf(name);
    await requireTarget('consume', name, caller, logs.catalog);
    const schedule = await withCatalog(() => logs.catalog.find(log, { isCurrent: true }));
    if (schedule === undefined) return emptyPage;
    return await router.lead(log, caller, {
      logId: schedule.log.id,
      here: (replica, found) => this.#pageHere(found, replica, options, caller.signal),
      there: (peer) => peer.listSchedules({ ...request, name }),
      empty: () => emptyPage,
    });
  }

  async #pageHere(log: CatalogLog, replica: ServedLog, options: ListOptions, signal: AbortSignal): Promise<Page> {
    const { schedulers, clock } = this.#with;
    const reason = (): ApiError => {
      const blocking = blockingOf(replica);
      const why = blocking ? `waits for the open transaction "${blocking.id}"` : 'is behind its log';
      return new ApiError('UNAVAILABLE', `the schedule in "${log.name}" ${why}: try again`);
    };
    const scheduler = await schedulers.loaded(log, signal);
    try {
      await withTimeout({ timeoutMs: transactionWaitMs, reason, signal }, clock, (late) => scheduler.catchUp(late));
      const { entries, hasMore } = await scheduler.list(options);
      const last = hasMore ? entries.at(-1) : undefined;
      return {
        entries: entries.map(messageOf),
        nextPageToken: last === undefined ? '' : `${last.dueMs}_${last.origin}`,
        pending: scheduler.schedule.size,
        problem: scheduler.problem,
      };
    } catch (cause) {
      const error = toApiError(cause);
      const isTrimmed = error instanceof ApiError && error.code === 'OFFSET_OUT_OF_RANGE';
      throw isTrimmed ? new ApiError('UNAVAILABLE', 'the entries have moved during the list: try again') : error;
    }
  }
}

function optionsOf({ id, pageToken, pageSize }: logsV1.ListSchedulesRequest): ListOptions {
  const limit = Math.min(pageSize || pageSizes.default, pageSizes.max);
  if (pageToken === '') return { id, limit };
  const [, dueMs, origin] = /^(-?\d{1,16})_(\d{1,16})$/.exec(pageToken) ?? [];
  if (dueMs !== undefined) return { id, limit, after: { dueMs: Number(dueMs), origin: Number(origin) } };
  const message = 'page_token: expected that of the previous response, or an empty one';
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'page_token' } });
}

function messageOf({ id, dueMs, recurrence, key, value, headers }: ListedEntry): logsV1.ScheduleEntry {
  return { id, dueMs: BigInt(dueMs), ...recurrence, key, value, headers: [...headers] };
}
