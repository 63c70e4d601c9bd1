import type { BackedUpLog } from '../backup-contents.js';

type Member = Pick<BackedUpLog, 'id' | 'partition' | 'deadLettersOf'>;

/**
 * A deletion takes all partitions of a log, and their dead-letter logs. If it happens during a run,
 * this leaves out those that were copied in time. Otherwise a restore would prefer them to the last
 * restore point, which has the whole log.
 *
 * @param missing the logs that the run expected and did not find
 * @param remaining the logs that exist after the run
 */
export function withoutDeletedLogs(
  copied: readonly BackedUpLog[],
  missing: readonly Member[],
  remaining: readonly Member[],
): readonly BackedUpLog[] {
  const byId = new Map([...missing, ...copied, ...remaining].map((log) => [log.id, log]));
  const ownerOf = (log: Member): string => {
    const sourceId = log.deadLettersOf ?? log.id;
    return byId.get(sourceId)?.partition?.id ?? sourceId;
  };
  const deleted = new Set(missing.map(ownerOf));
  for (const log of remaining) deleted.delete(ownerOf(log));
  return copied.filter((log) => !deleted.has(ownerOf(log)));
}
