import type { LogToRestore } from '@commitlog/agent';
import { defaultLog, scheduleTargetOf } from '@commitlog/api';

/**
 * Decides what to restore of the logs that were found. Some may be missing or incomplete.
 *
 * A fork keeps only its own records if its source is missing or ends before them. Otherwise new
 * records of the source would appear in the fork. A deleted log is left out if no fork needs its
 * records, because its name would stay taken. A schedule is left out if its log is.
 */
export function restorableLogs(logs: readonly LogToRestore[]): readonly LogToRestore[] {
  const ends = new Map(logs.map((log) => [log.id, endOf(log)]));
  const restorable = logs.map((log) => {
    const fork = log.stream?.fork;
    return fork === undefined || (ends.get(fork.source) ?? -1) >= fork.offset ? log : withoutSource(log);
  });
  const needed = neededIds(restorable);
  const existing = logs.filter(({ stream }) => stream?.forksOnlyMs === undefined);
  const targets = new Set([defaultLog, ...existing.map((log) => (log.partitionOf ?? log).name)]);
  return restorable.filter(({ id, name }) => {
    const target = scheduleTargetOf(name);
    return needed.has(id) && (target === undefined || targets.has(target));
  });
}

/** The offset of the next record. */
function endOf({ emptyAt, stream }: LogToRestore): number {
  return emptyAt?.nextOffset ?? stream?.fork?.offset ?? 0;
}

/** The log still continues at the same offset. */
function withoutSource(log: LogToRestore): LogToRestore {
  const { fork: _, ...stream } = log.stream!;
  return { ...log, stream, emptyAt: log.emptyAt ?? { nextOffset: endOf(log), term: 1 } };
}

/** The logs that are not deleted, and the sources of their forks. */
function neededIds(logs: readonly LogToRestore[]): ReadonlySet<string> {
  const byId = new Map(logs.map((log) => [log.id, log]));
  const needed = new Set<string>();
  for (const { id, stream } of logs) {
    if (stream?.forksOnlyMs !== undefined) continue;
    for (let next: string | undefined = id; next !== undefined && !needed.has(next);) {
      needed.add(next);
      next = byId.get(next)?.stream?.fork?.source;
    }
  }
  return needed;
}
