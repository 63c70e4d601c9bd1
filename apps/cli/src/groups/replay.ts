import { isLogName } from '@commitlog/api';
import type { Commitlog, LogDescription } from '@commitlog/client';
import { replayGroupOf } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import { LogReplay, type ReplayComponents } from './log-replay.js';
import { deniedLogs } from './matching-logs.js';

/** The dead letters of a log that were appended to it again. */
export interface ReplayedLog {
  readonly log: string;
  readonly records: number;
}

/**
 * Appends the dead letters of a group to the logs that they come from, each exactly once. Another
 * group, `<group>.replay`, stores which ones were replayed.
 *
 * @param wanted names of the logs to replay; `undefined` for all logs of the group
 */
export async function* replay(
  client: Commitlog,
  group: string,
  wanted: readonly string[] | undefined,
  components: ReplayComponents,
): AsyncGenerator<ReplayedLog, void, undefined> {
  const { err, signal } = components;
  const { logs } = await untilAborted(client.groups.describe(group), signal);
  // Without a warning, a misspelled name looks like a log without dead letters.
  for (const other of wanted?.filter((name) => !logs.some(({ log }) => log === name)) ?? []) {
    const advice = `\`commitlog group describe ${group}\` lists its logs`;
    err.write(`commitlog: warning: group "${group}" does not read a log "${other}": ${advice}\n`);
  }
  const names = new Map(logs.filter(({ log }) => wanted?.includes(log) ?? true).map(({ logId, log }) => [logId, log]));
  const unlisted = new Set(names.values());
  let withCursor: Promise<ReadonlySet<string>> | undefined;
  const hasCursor = async (logId: string): Promise<boolean> => {
    // At most once, because a description costs a request for each log of the group.
    withCursor ??= logIdsOf(client, replayGroupOf(group));
    return (await withCursor).has(logId);
  };
  for (const { id, name, deadLettersOf = '', state } of await untilAborted(deadLetterLogs(client), signal)) {
    const log = names.get(deadLettersOf);
    if (log !== undefined) unlisted.delete(log);
    if (log === undefined || state === 'created' || signal.aborted) continue;
    const settings = { group, from: { id, name }, to: { id: deadLettersOf, name: log } };
    const records = await new LogReplay(settings, { client, hasCursor, ...components }).run();
    if (records > 0) yield { log, records };
  }
  // The list omits logs that the client may not read.
  const unseen = [...unlisted].map((log) => `${log}.dead`).filter(isLogName);
  // Only a warning, because the cluster also refuses to read a log that does not exist.
  for (const name of await deniedLogs(client, unseen, signal)) {
    const warning = `cannot look for dead letters in "${name}": that needs the permission consume`;
    err.write(`commitlog: warning: ${warning}\n`);
  }
}

async function logIdsOf(client: Commitlog, group: string): Promise<ReadonlySet<string>> {
  try {
    return new Set((await client.groups.describe(group)).logs.map(({ logId }) => logId));
  } catch (error) {
    if ((error as { code?: string }).code === 'GROUP_NOT_FOUND') return new Set();
    throw error;
  }
}

async function deadLetterLogs(client: Commitlog): Promise<LogDescription[]> {
  const found: LogDescription[] = [];
  for await (const log of client.logs.list()) if (log.deadLettersOf !== undefined) found.push(log);
  return found;
}
