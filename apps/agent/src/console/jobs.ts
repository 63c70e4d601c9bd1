import type { groupsV1 } from '@commitlog/api';
import type { ActionResults, GroupAnswer, ShownJob } from '@commitlog/console';
import { bufferOf } from '@commitlog/runtime';
import { requireLog } from './cursors.js';
import { wholeNumber } from './parameters.js';
import { shownBytes } from './record-forms.js';
import type { ConsoleRequest } from './request.js';

/** The page asks every few seconds, and each key may need a read. */
const shownJobsMax = 50;
const shownKeyBytesMax = 100;

/** The first waiting jobs for a page of a group's logs. */
export async function jobsOf(
  logs: readonly groupsV1.GroupLog[],
  request: ConsoleRequest,
): Promise<Pick<GroupAnswer, 'jobs' | 'hasMoreJobs'>> {
  if (!logs.some(({ waitingLanes = 0, replayEnds }) => waitingLanes > 0 || replayEnds.length > 0)) return {};
  const { parameters, services, context } = request;
  const { group = '', after = '' } = parameters;
  const wanted = { group, logs: [], after, limit: shownJobsMax };
  const { jobs, next } = await services.groupsService.listJobs(wanted, context);
  return { jobs: jobs.map((job) => shownJob(job, request)), hasMoreJobs: next !== '' };
}

export async function retryJob(request: ConsoleRequest): Promise<ActionResults['retry-job']> {
  return await request.services.groupsService.retryJob(requireJob(request), request.context);
}

export async function skipJob(request: ConsoleRequest): Promise<ActionResults['skip-job']> {
  return await request.services.groupsService.skipJob(requireJob(request), request.context);
}

/** @throws ApiError `PERMISSION_DENIED`, `INVALID_REQUEST` */
function requireJob(request: ConsoleRequest): groupsV1.RetryJobRequest {
  const { parameters, session } = request;
  const { group = '', log = '' } = parameters;
  session.permissions.requireGroup('admin', group);
  requireLog(log, request);
  return { group, log, offset: BigInt(wholeNumber(parameters, 'offset')) };
}

function shownJob(job: groupsV1.WaitingJob, { session }: ConsoleRequest): ShownJob {
  const { log, replayOf, attempts, isPostponed, isSkipped, key, error } = job;
  const shown = { log, offset: Number(job.offset), attempts, dueAtMs: Number(job.dueAtMs), isPostponed, isSkipped };
  // The service knows what the subject may do. The visitor's token may allow less.
  if (!session.permissions.may('consume', replayOf ?? log)) return shown;
  return { ...shown, key: key && shownBytes(bufferOf(key), shownKeyBytesMax), error };
}
