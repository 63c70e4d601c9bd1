import { outdatedByTrim, partitionName } from '@commitlog/api';
import type { Logs } from '@commitlog/client';
import { mapAtOnce } from '@commitlog/runtime';
import type { ConnectionOptions } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { withRequests } from '../log-client.js';
import { findLog, listLogs } from '../log-lists.js';
import { withAdmin } from './cluster.js';

/** The records of a log before an offset. */
interface Trim {
  readonly log: string;
  readonly before: number;
}

/** Number of partitions that are asked at a time. */
const askedMax = 32;

/**
 * Warns if a trim leaves older records of the same keys in other partitions of a grown log. It
 * never throws, because the trim may be done already.
 *
 * @returns the trims that would remove those records
 */
export async function warnOfOutdatedValues(
  trim: Trim,
  options: ConnectionOptions,
  invocation: Invocation,
): Promise<readonly Trim[]> {
  // Only a partition has such a name.
  if (!/\/\d+$/.test(trim.log)) return [];
  const { err } = invocation.world;
  let older: readonly Trim[] = [];
  try {
    await withRequests(options, invocation, async ({ logs }) => {
      older = await olderRecordsOf(trim, logs);
    });
    older = await withoutTrimmed(older, options, invocation);
  } catch (error) {
    err.write(
      `commitlog: warning: cannot check whether other partitions have older values of these keys: ${(error as Error).message}\n`,
    );
    return [];
  }
  if (older.length === 0) return [];
  const commands = older.map(({ log, before }) => `commitlog log trim ${log} --before ${before}\n`).join('');
  err.write(
    `commitlog: warning: the log has grown, so keys that this trim removes from "${trim.log}" may have older values in their former partitions. get and tables then return those, with a warning. To delete them, with all other records from that time:\n${commands}`,
  );
  return older;
}

async function olderRecordsOf({ log, before }: Trim, logs: Logs): Promise<readonly Trim[]> {
  const place = (await findLog(logs, log))?.partition;
  if (place?.earlierPartitions === undefined) return [];
  const { name, index, hash, partitions: count, earlierPartitions: earlierCounts } = place;
  const listed = await listLogs(logs, { prefix: `${name}/` });
  const ends = new Map(listed.map((each) => [each.name, each.partition?.generationEnds]));
  const generationEnds = Array.from({ length: count }, (_, at) => ends.get(partitionName(name, at)) ?? []);
  const layout = { partitioning: { count, hash, earlierCounts }, generationEnds };
  const ranges = outdatedByTrim({ partition: index, offset: before }, layout);
  const older = ranges.map(({ partition, beforeOffset }) => ({
    log: partitionName(name, partition),
    before: beforeOffset,
  }));
  const unknown = older.find((each) => !ends.has(each.log));
  if (unknown !== undefined) throw new Error(`"${unknown.log}" is deleted, or this client may not use it`);
  return older;
}

async function withoutTrimmed(
  trims: readonly Trim[],
  options: ConnectionOptions,
  invocation: Invocation,
): Promise<readonly Trim[]> {
  if (trims.length === 0) return [];
  const connection = { ...options, isForLog: true };
  const infos = await withAdmin(connection, invocation, (admin) =>
    mapAtOnce(trims, askedMax, ({ log }) =>
      admin.anyone((client, timeoutMs) => client.getLogInfo({ log }, { timeoutMs })),
    ),
  );
  return trims.filter(({ before }, at) => infos[at]!.startOffset < before);
}
