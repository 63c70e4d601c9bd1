import { ApiError, cutErrorText, type groupsV1, keptJobsMax, laneKindOf, requireOffset } from '@commitlog/api';
import { type Features, upgradeAdvice } from '@commitlog/api/peer';
import type { Caller } from '@commitlog/broker';
import { groupActions } from '@commitlog/broker';
import { replayGroupOf } from '@commitlog/record';
import { shellArgument } from '@commitlog/runtime/internal';
import type { GroupAccess } from '../logs/group-access.js';
import type { LogIndex } from '../logs/log-index.js';
import { matcherOf } from '../logs/patterns.js';
import { mayConsume } from '../logs/selections.js';
import { invalid, requireAnyGroupName, requireWish, shown } from '../requests.js';
import type { Rounds } from '../rounds/rounds.js';
import type { Group } from '../state/group.js';
import type { JobOutcome } from '../state/group-records.js';
import { requireGroup } from './administration.js';
import { requireCursors } from './cursor-permissions.js';
import { type JobKeysComponents, readKeys } from './job-keys.js';
import { type JobLog, jobLogsOf, type WaitingJob, waitingJobsIn } from './waiting-jobs.js';

export interface JobAdministrationComponents extends JobKeysComponents {
  readonly access: GroupAccess;
  readonly index: LogIndex;
  readonly rounds: Rounds;
  readonly features: Features;
}

type Operator = Pick<Caller, 'principal' | 'signal' | 'deadlineMs'>;

/** Maximum number of jobs in a response. The key of each may need a read. */
const pageMax = 100;
/** How long a list waits for keys at most. */
const keysMsMax = 3000;

/** Lists, retries and skips waiting jobs. Errors are those of the service `log.v1.Groups`. */
export class JobAdministration {
  readonly #with: JobAdministrationComponents;

  constructor(components: JobAdministrationComponents) {
    this.#with = components;
  }

  async list(request: groupsV1.ListJobsRequest, operator: Operator): Promise<groupsV1.ListJobsResponse> {
    const { access, index, rounds } = this.#with;
    const name = requireAnyGroupName(request.group);
    const isWanted = request.logs.length === 0 ? () => true : matcherOf(requireWish(request.logs, false));
    access.requireOnGroup(operator.principal, groupActions.describe, name);
    await index.loaded();
    const logs = await rounds.run({
      groups: [name, replayGroupOf(name)],
      isCreating: false,
      change: (find, nowMs) => () => jobLogsOf(name, find, index, nowMs),
    });
    const wanted = logs.filter(({ log, source }) => isWanted(log) || isWanted(source));
    const { page, next } = pageOf(wanted, request);
    const described = await Promise.all(Array.from(page, ([log, jobs]) => this.#describe(log, jobs, operator)));
    return { jobs: described.flat(), next };
  }

  retry(request: groupsV1.RetryJobRequest, operator: Operator): Promise<groupsV1.RetryJobResponse> {
    return this.#decide(request, operator, ({ offset, attempts, isSkipped }) => {
      if (!isSkipped) return { kind: 'retry', attempts, dueAtMs: 0 };
      // Its owner may be writing the letter already.
      const message = `expected a waiting job at offset ${offset} of "${request.log}", found a skipped one: once it is a dead letter, use \`commitlog group replay ${shellArgument(request.group)}\``;
      throw invalid('offset', message);
    });
  }

  skip(request: groupsV1.SkipJobRequest, operator: Operator): Promise<groupsV1.SkipJobResponse> {
    return this.#decide(request, operator, ({ attempts, error }) => ({
      kind: 'dead-letter',
      attempts,
      error: cutErrorText(`Skipped: by an operator${error === undefined ? '' : `, after ${error}`}`),
    }));
  }

  /** Stores a note, because only the owner of a job may change its progress. */
  async #decide(
    request: groupsV1.RetryJobRequest,
    { principal, signal }: Operator,
    outcomeOf: (job: WaitingJob) => JobOutcome,
  ): Promise<object> {
    const { access, index, rounds, features } = this.#with;
    const name = requireAnyGroupName(request.group);
    const offset = requireOffset(request.offset);
    access.requireOnGroup(principal, ['admin'], name);
    await index.loaded();
    return await rounds.run({
      groups: [name, replayGroupOf(name)],
      isCreating: false,
      change: (find, nowMs) => {
        signal.throwIfAborted();
        requireNativeGroup(requireGroup(find, name));
        const logs = jobLogsOf(name, find, index, nowMs).filter(({ log }) => log.name === request.log);
        const cursors = logs.map(({ source }) => ({ log: source }));
        requireCursors(principal, { group: name, cursors, advice: 'the job is in this one' }, this.#with);
        const { within, job } = requireWaiting(logs, { ...request, offset });
        const by = laneKindOf(within.stored.progress?.format ?? within.stored.sharedFormat);
        if (by === 'key-or-record' && !features.has('orderedConcurrency')) {
          throw unsupported(`the cluster's upgrade is not finished: ${upgradeAdvice}`);
        }
        requireNotes(within, nowMs);
        within.group.decide(within.log.id, job, outcomeOf(job));
        return () => ({});
      },
    });
  }

  async #describe(
    { log, source }: JobLog,
    jobs: readonly WaitingJob[],
    { principal, deadlineMs }: Operator,
  ): Promise<groupsV1.WaitingJob[]> {
    const mayRead = mayConsume(principal, source, this.#with);
    const timeoutMs = Math.min(Math.max(deadlineMs - this.#with.clock.wallMs(), 0) / 2, keysMsMax);
    const offsets = jobs.map(({ offset }) => offset);
    const keys = mayRead ? await readKeys({ log, offsets, timeoutMs }, this.#with) : undefined;
    return jobs.map(({ offset, attempts, dueAtMs, isPostponed, isSkipped, error }) => ({
      log: log.name,
      offset: BigInt(offset),
      replayOf: source === log ? undefined : source.name,
      attempts,
      dueAtMs: BigInt(dueAtMs),
      isPostponed,
      isSkipped,
      key: keys?.get(offset),
      error: mayRead ? error : undefined,
    }));
  }
}

/** `after` and `next` are the name of a log, a space and an offset. */
function pageOf(
  logs: readonly JobLog[],
  { after, limit }: groupsV1.ListJobsRequest,
): { readonly page: ReadonlyMap<JobLog, readonly WaitingJob[]>; readonly next: string } {
  const [afterLog = '', afterOffset = Number.POSITIVE_INFINITY] = after.split(' ');
  const page = new Map<JobLog, readonly WaitingJob[]>();
  let room = Math.min(limit || pageMax, pageMax);
  let last = '';
  for (const each of logs.filter(({ log }) => log.name >= afterLog)) {
    const { name } = each.log;
    const rest = waitingJobsIn(each).filter(({ offset }) => name > afterLog || offset > Number(afterOffset));
    const jobs = rest.slice(0, room);
    if (jobs.length > 0) {
      page.set(each, jobs);
      last = `${name} ${jobs.at(-1)!.offset}`;
    }
    if (rest.length > room) return { page, next: last };
    room -= jobs.length;
  }
  return { page, next: '' };
}

/** @throws ApiError `INVALID_REQUEST` */
function requireWaiting(
  logs: readonly JobLog[],
  { group, log, offset }: { readonly group: string; readonly log: string; readonly offset: number },
): { readonly within: JobLog; readonly job: WaitingJob } {
  const advice = `use a log and an offset that \`commitlog group jobs ${shellArgument(group)}\` lists`;
  if (logs.length === 0) {
    throw invalid(
      'log',
      `expected a log or a single partition that group "${group}" reads, got ${shown(log)}: ${advice}`,
    );
  }
  for (const within of logs) {
    const job = waitingJobsIn(within).find((each) => each.offset === offset);
    if (job !== undefined) return { within, job };
  }
  const message = `expected a job that waits for a retry, but offset ${offset} of "${log}" is finished, is running or has not begun: ${advice}`;
  throw invalid('offset', message);
}

/** @throws ApiError `FAILED_PRECONDITION` */
function requireNativeGroup({ name, kafka, record }: Group): void {
  if (kafka.size === 0 && record.kafkaUsedMs === undefined) return;
  throw unsupported(
    `group "${name}" is used by Kafka clients, which store only offsets: stop them, and use \`commitlog group reset --to OFFSET ${shellArgument(name)}\``,
  );
}

/** @throws ApiError `FAILED_PRECONDITION`, `RESOURCE_EXHAUSTED` unless a log can take a note */
function requireNotes({ log, group }: JobLog, nowMs: number): void {
  const unable = group.members(nowMs).find(({ logs, report }) => logs.has(log.id) && report?.takesNotes === false);
  if (unable !== undefined) {
    throw unsupported(
      `the member ${shown(unable.report!.host)} has "${log.name}", and cannot retry or skip single jobs: use a consumer of the present release`,
    );
  }
  // The other half is for handovers.
  if (group.roomForJobs > keptJobsMax / 2) return;
  const message = `group "${group.name}" has ${keptJobsMax / 2} jobs whose outcomes no worker has applied yet, which is the maximum: start a worker, and try again`;
  throw new ApiError('RESOURCE_EXHAUSTED', message);
}

function unsupported(reason: string): ApiError {
  return new ApiError('FAILED_PRECONDITION', `cannot retry or skip a job, because ${reason}`);
}
