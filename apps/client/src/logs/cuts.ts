import { ApiError, type groupsV1, type logsV1 } from '@commitlog/api/client';
import { askAnyServer } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { lacksMethod } from '../failures.js';
import type { ClusterCut, CutEnd } from '../public/logs.js';
import { detailsOf } from './group-messages.js';
import { described, describedPartitioned } from './log-messages.js';

/** The time for a server's own attempts, and for the description of all logs and groups. */
const cutMs = 60_000;
/** A cut is kept again every few seconds. */
const keepMs = 5000;

export async function takeCut(scope: ClientScope, name: string, signal: AbortSignal): Promise<ClusterCut | undefined> {
  const parts = await askAnyServer(
    scope,
    ({ timeoutMs }) =>
      Array.fromAsync(scope.logs.takeCut({ name }, { timeoutMs: timeoutMs + cutMs, signal })).catch(unlessUpgrading),
    { signal },
  );
  if (parts === undefined) return undefined;
  const { cutId: id, hasHiddenLogs, hasHiddenGroups } = parts[0]!;
  const logs = parts.flatMap((part) => part.logs);
  const groups = Map.groupBy(
    parts.flatMap((part) => part.groups),
    ({ group }) => group?.group,
  );
  const joined = (pages: groupsV1.DescribeGroupResponse[]) =>
    detailsOf(
      pages[0]!,
      pages.flatMap((page) => page.logs),
    );
  return {
    id,
    logs: logs.map(({ log }) => described(log)),
    ends: new Map(logs.flatMap(({ log, end }) => (end === undefined ? [] : [[log!.id, endOf(end)]]))),
    partitioned: parts.flatMap((part) => part.partitioned.map(describedPartitioned)),
    groups: Array.from(groups.values(), joined),
    hidden: { logs: hasHiddenLogs, groups: hasHiddenGroups },
  };
}

export async function keepCut(scope: ClientScope, cutId: string, logIds: readonly string[]): Promise<void> {
  await askAnyServer(scope, (how) => scope.logs.keepCut({ cutId, logIds: [...logIds] }, how), { deadlineMs: keepMs });
}

/** A server of release 0.5.0 lacks the method. */
function unlessUpgrading(error: unknown): undefined {
  if (error instanceof ApiError && (lacksMethod(error) || error.code === 'FAILED_PRECONDITION')) return undefined;
  throw error;
}

function endOf({ startOffset, endOffset, stableEndOffset, isClosed, undecided, version }: logsV1.CutEnd): CutEnd {
  return {
    startOffset: Number(startOffset),
    endOffset: Number(endOffset),
    stableEndOffset: Number(stableEndOffset),
    isClosed,
    undecided: undecided.map((each) => ({
      producerId: Number(each.producerId),
      firstOffset: Number(each.firstOffset),
    })),
    version,
  };
}
