import { explainWait, type groupsV1, partitionsMax } from '@commitlog/api';
import type { GroupAnswer, GroupsAnswer, ShownCursor, ShownGroup } from '@commitlog/console';
import { withoutErrorTexts } from '@commitlog/groups';
import { jobsOf } from './jobs.js';
import { inTurns } from './named-log.js';
import type { ConsoleRequest } from './request.js';

const pageGroups = 20;
/** Number of logs whose lag is added up for the list of groups. */
const summedLogs = 128;
/** A page is longer if it would end within a partitioned log. */
const pageLogs = 50;

/** One page of the consumer groups that the visitor may use. */
export async function groupsOf(request: ConsoleRequest): Promise<GroupsAnswer> {
  const { parameters, context, services, session } = request;
  const { prefix = '', after: first = '' } = parameters;
  const found: ShownGroup[] = [];
  let after = first;
  while (found.length < pageGroups) {
    context.signal.throwIfAborted();
    const { groups, next } = await services.groupsService.listGroups({ prefix, after, limit: pageGroups }, context);
    // The service knows what the subject may do. The visitor's token may allow less.
    const usable = groups.filter(({ group }) => session.permissions.mayUseGroup('describe', group));
    const room = pageGroups - found.length;
    for (const { group: name, members, logs, failing, paused } of usable.slice(0, room)) {
      found.push({
        name,
        members,
        logs,
        ...(failing !== undefined && { failing }),
        ...(paused && { paused: paused.patterns }),
      });
    }
    after = usable.length > room ? usable[room - 1]!.group : next;
    if (after === '') break;
  }
  const shown = found.map(async (group): Promise<ShownGroup> => {
    const lags = await lagsOf(group.name, request);
    if (lags.length === 0) return group;
    const lag = lags.reduce((sum, each) => sum + Number(each.lag), 0);
    const unfinished = lags.reduce((sum, each) => sum + Number(each.unfinished ?? each.lag), 0);
    return { ...group, lag, unfinished, ...(lags.length < group.logs && { isLagPartial: true }) };
  });
  return { groups: await Promise.all(shown), next: after };
}

/** A consumer group with one page of its logs. @throws ApiError `PERMISSION_DENIED`, `GROUP_NOT_FOUND` */
export async function groupOf(request: ConsoleRequest): Promise<GroupAnswer> {
  const { parameters, session } = request;
  const { group: name = '', after = '' } = parameters;
  session.permissions.requireGroup('describe', name);
  const { logs, members, next } = await pageOf(name, after, request);
  const wholes = await inTurns(logs, request, ({ log }) => partitionedOf(log, request));
  const hosts = new Map(members.map(({ memberId, host }) => [memberId, host]));
  const shown = logs.map((described, at): ShownCursor => {
    const { log, deadLetterLog, deadLetters: count = 0n, memberId, sharedBy, cursor, lag, unfinished } = described;
    const partitionOf = wholes[at];
    const host = hosts.get(memberId);
    const deadLetters =
      deadLetterLog === undefined || count === 0n ? undefined : { log: deadLetterLog, count: Number(count) };
    return {
      ...{ log, cursor: Number(cursor) },
      ...(partitionOf !== undefined && { partitionOf }),
      ...(host !== undefined && { host }),
      ...(sharedBy && { hosts: sharedBy.ids.flatMap((id) => hosts.get(id) ?? []) }),
      ...(lag !== undefined && { lag: Number(lag), unfinished: Number(unfinished ?? lag) }),
      ...(deadLetters !== undefined && { deadLetters }),
      ...statusOf(described, request),
    };
  });
  const obstacles = obstaclesOf(members, logs);
  return {
    name,
    ...(obstacles.length > 0 && { obstacles }),
    members: members.map(({ host, subject, assigned }) => ({ host, subject, logs: assigned })),
    logs: shown,
    ...(await jobsOf(logs, request)),
    next,
    isAdmin: session.permissions.mayUseGroup('admin', name),
  };
}

function statusOf(
  described: groupsV1.GroupLog,
  { session }: ConsoleRequest,
): Pick<ShownCursor, 'wait' | 'lastFailure' | 'progress'> {
  // The service knows what the subject may do. The visitor's token may allow less.
  const mayRead = session.permissions.may('consume', described.log);
  const { wait, lastFailure: failure, front, waitingLanes = 0 } = mayRead ? described : withoutErrorTexts(described);
  const timeOf = (ms: bigint | undefined): number | undefined => (ms === undefined ? undefined : Number(ms));
  return {
    ...(wait && { wait: { explanation: explainWait(wait), untilMs: timeOf(wait.untilMs) } }),
    ...(failure && {
      lastFailure: {
        ...failure,
        offset: Number(failure.offset),
        timeMs: Number(failure.timeMs),
        retryAtMs: timeOf(failure.retryAtMs),
      },
    }),
    ...(front !== undefined && { progress: { front: Number(front), waitingLanes } }),
  };
}

async function pageOf(group: string, after: string, request: ConsoleRequest): Promise<groupsV1.DescribeGroupResponse> {
  const describe = (last: string) =>
    request.services.groupsService.describeGroup({ group, after: last, limit: pageLogs }, request.context);
  const page = await describe(after);
  const logs = [...page.logs];
  const unfinished = logs.length === 0 ? undefined : await partitionedOf(logs.at(-1)!.log, request);
  let { next } = page;
  while (unfinished !== undefined && next !== '' && logs.length < pageLogs + partitionsMax) {
    const following = await describe(next);
    const rest = following.logs.filter(({ log }) => log.startsWith(`${unfinished}/`));
    logs.push(...rest);
    if (rest.length < following.logs.length) return { ...page, logs, next: logs.at(-1)!.log };
    next = following.next;
  }
  return { ...page, logs, next };
}

/** The name of the partitioned log that a log belongs to, as far as this node knows. */
function partitionedOf(log: string, { session }: ConsoleRequest): Promise<string | undefined> {
  return session.names.parentOf(log).catch(() => undefined);
}

function obstaclesOf(
  members: readonly groupsV1.GroupMemberDescription[],
  logs: readonly groupsV1.GroupLog[],
): string[] {
  const seconds = (ms: number | bigint): string => `${Math.round(Number(ms) / 1000)} s`;
  const found: string[] = [];
  for (const { host, silentMs } of members) {
    if (silentMs !== undefined)
      found.push(`${host} has sent no heartbeat for ${seconds(silentMs)}: it is blocked or unreachable.`);
  }
  for (const { log, slowHandler: slow, deaths, unreadAncestor, failing } of logs) {
    if (failing)
      found.push(
        `Jobs that hold back ${log}: ${failing}. Remove the cause, skip them below, or let the worker skip such jobs with giveUp() or maxAttempts.`,
      );
    if (unreadAncestor)
      found.push(
        `${log} waits for ${unreadAncestor}, which no member reads. Read it too, or reset the group to its end.`,
      );
    if (slow)
      found.push(`The handler for offset ${slow.offset} of ${log} has been running for ${seconds(slow.runningMs)}.`);
    if (deaths) found.push(`Worker crashes at offset ${deaths.offset} of ${log}: ${deaths.count}.`);
  }
  return found;
}

/** The first logs of a group, as far as their lag is known. */
async function lagsOf(group: string, { services, context }: ConsoleRequest): Promise<readonly groupsV1.GroupLog[]> {
  try {
    const { logs } = await services.groupsService.describeGroup({ group, after: '', limit: summedLogs }, context);
    return logs.filter(({ lag }) => lag !== undefined);
  } catch {
    // It may have been deleted. The others are shown.
    return [];
  }
}
