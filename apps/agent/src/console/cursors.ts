import type { groupsV1 } from '@commitlog/api';
import type { ActionResults } from '@commitlog/console';
import { invalid, type Parameters, wholeNumber } from './parameters.js';
import type { ConsoleRequest } from './request.js';

/*
 * A group may read logs that its token does not name. So the token must cover each log whose cursor
 * changes. The coordinator may be another node, and knows only the subject. This node checks the
 * logs, and limits the change to them.
 */

const pageLogs = 1000;

export async function resetGroup(request: ConsoleRequest): Promise<ActionResults['reset-group']> {
  const { parameters, context, services, session } = request;
  const { group = '', log } = parameters;
  session.permissions.requireGroup('admin', group);
  // The dry run would tell whether the log exists.
  if (log !== undefined && !log.endsWith('*') && !(await session.names.find(log))?.partitioned)
    requireLog(log, request);
  const wanted = { group, logs: log === undefined ? [] : [log], to: placeOf(parameters) };
  const planned = await services.groupsService.resetGroup({ ...wanted, isDryRun: true }, context);
  const only = { ids: checkedIds(planned.logs, request) };
  const { logs } =
    parameters['dry-run'] === 'true'
      ? planned
      : await services.groupsService.resetGroup({ ...wanted, only, isDryRun: false }, context);
  return {
    logs: logs.map(({ log: name, oldCursor, newCursor, repeated, skipped }) => {
      return {
        log: name,
        to: Number(newCursor),
        ...(oldCursor !== undefined && { from: Number(oldCursor) }),
        ...(repeated !== undefined && { repeated: Number(repeated) }),
        ...(skipped !== undefined && { skipped: Number(skipped) }),
      };
    }),
  };
}

export async function deleteGroup(request: ConsoleRequest): Promise<ActionResults['delete-group']> {
  const { parameters, context, services, session } = request;
  const { group = '' } = parameters;
  session.permissions.requireGroup('admin', group);
  const ids: string[] = [];
  let after = '';
  do {
    const page = await services.groupsService.describeGroup({ group, after, limit: pageLogs, omitsLag: true }, context);
    ids.push(...checkedIds(page.logs, request));
    after = page.next;
  } while (after !== '');
  await services.groupsService.deleteGroup({ group, only: { ids } }, context);
  return {};
}

export async function pauseGroup(request: ConsoleRequest): Promise<ActionResults['pause-group']> {
  const onlyWaits = request.parameters['only-waits'] === 'true';
  return await request.services.groupsService.pauseGroup({ ...pauseOf(request), onlyWaits }, request.context);
}

export async function resumeGroup(request: ConsoleRequest): Promise<ActionResults['resume-group']> {
  return await request.services.groupsService.resumeGroup(pauseOf(request), request.context);
}

/** A pause moves no cursor, so it needs no permission for the logs. */
function pauseOf({ parameters: { group = '', log }, session }: ConsoleRequest): groupsV1.ResumeGroupRequest {
  session.permissions.requireGroup('admin', group);
  return { group, logs: log === undefined ? [] : [log] };
}

function checkedIds(logs: readonly Pick<groupsV1.GroupLog, 'log' | 'logId'>[], request: ConsoleRequest): string[] {
  for (const { log } of logs) requireLog(log, request);
  return logs.map(({ logId }) => logId);
}

/** Checks that the visitor may change the cursor in a log. @throws ApiError `PERMISSION_DENIED` */
export function requireLog(log: string, { session: { permissions } }: ConsoleRequest): void {
  if (!permissions.may('admin', log)) permissions.require('consume', log);
}

function placeOf(parameters: Parameters): groupsV1.ResetGroupRequest['to'] {
  const { to = '' } = parameters;
  if (to === 'start' || to === 'end') return { $case: to, value: true };
  if (/^\d+$/.test(to)) return { $case: 'offset', value: BigInt(wholeNumber(parameters, 'to')) };
  const timeMs = Date.parse(to);
  if (!Number.isNaN(timeMs)) return { $case: 'timeMs', value: BigInt(timeMs) };
  throw invalid('to', `expected start, end, an offset or a time, got "${to.slice(0, 100)}"`);
}
