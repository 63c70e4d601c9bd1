import type { BackedUpLog } from '../backup-contents.js';

type Member = Pick<BackedUpLog, 'id' | 'partition' | 'deadLettersOf'>;

/**
 * A deletion takes all partitions of a log, their dead-letter logs and the schedule. If it happens
 * during a run, this leaves out those that were copied in time. Otherwise a restore would prefer
 * them to the last restore point, which has the whole log.
 *
 * @param missing the logs that the run expected and did not find
 * @param remaining the logs that exist after the run
 * @param targetIds the logs that the schedules belong to, by the ids of the schedules
 */
export function withoutDeletedLogs(
  copied: readonly BackedUpLog[],
  missing: readonly Member[],
  remaining: readonly Member[],
  targetIds: ReadonlyMap<string, string>,
): readonly BackedUpLog[] {
  const byId = new Map([...missing, ...copied, ...remaining].map((log) => [log.id, log]));
  const ownerOf = (log: Member): string => {
    const sourceId = log.deadLettersOf ?? targetIds.get(log.id) ?? log.id;
    return byId.get(sourceId)?.partition?.id ?? sourceId;
  };
  const deleted = new Set(missing.map(ownerOf));
  for (const log of remaining) deleted.delete(ownerOf(log));
  return copied.filter((log) => !deleted.has(ownerOf(log)));
}
