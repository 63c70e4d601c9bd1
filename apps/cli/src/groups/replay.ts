import { isLogName } from '@commitlog/api';
import type { Commitlog, ConsumedLog, LogDescription } from '@commitlog/client';
import { isDeadLetterOf, originalHeaders, replayGroupOf } from '@commitlog/record';
import { untilAborted } from '@commitlog/runtime';
import { pause, unlessAborted } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import type { World } from '../world.js';
import { deniedLogs } from './matching-logs.js';

/** The dead letters of a log that were appended to it again. */
export interface ReplayedLog {
  readonly log: string;
  readonly records: number;
}

type DeadLetterLog = Pick<LogDescription, 'id' | 'name'>;

/** Interval between checks whether the dead letters still exist. */
const checkEveryMs = 2000;
/** A wait for the log is reported after this number of answers, which come once a second. */
const quietSyncs = 4;

interface ReplayComponents extends Pick<World, 'clock' | 'err'> {
  readonly signal: AbortSignal;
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
  for (const { id, name, deadLettersOf, state } of await untilAborted(deadLetterLogs(client), signal)) {
    const log = names.get(deadLettersOf ?? '');
    if (log !== undefined) unlisted.delete(log);
    if (log === undefined || state === 'created' || signal.aborted) continue;
    const records = await replayLog(client, { group, from: { id, name }, to: log }, components);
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

async function deadLetterLogs(client: Commitlog, prefix = ''): Promise<LogDescription[]> {
  const found: LogDescription[] = [];
  for await (const log of client.logs.list({ prefix })) if (log.deadLettersOf !== undefined) found.push(log);
  return found;
}

/** @returns the number of records that are known to be replayed */
async function replayLog(
  client: Commitlog,
  { group, from, to }: { readonly group: string; readonly from: DeadLetterLog; readonly to: string },
  { clock, err, signal }: ReplayComponents,
): Promise<number> {
  const { bytes } = await import('@commitlog/client');
  const end = (): void => void consumer.close();
  // Records that fail again become new dead letters. They are left for the next replay.
  const endOffset = await unlessAborted(endOffsetOf(client.log(from.name)), signal);
  if (endOffset === undefined || signal.aborted) return 0;
  let replayed = 0;
  let nextOffset = 0;
  /** Offsets of the letters that were passed on for writing, and that the cursor has not passed. */
  let open: number[] = [];
  let syncsWithoutLog = 0;
  const progress = ([log]: readonly ConsumedLog[]): void => {
    open = open.filter((offset) => offset >= (log?.cursor ?? 0));
    // The consumer's own lag may come from a follower that is behind.
    if (log !== undefined && log.cursor >= endOffset) end();
    syncsWithoutLog = log === undefined ? syncsWithoutLog + 1 : 0;
    if (syncsWithoutLog !== quietSyncs) return;
    waiting.end();
    err.write(`commitlog: waiting for "${from.name}": another replay has this log, or it is unavailable\n`);
  };
  const waiting = new Progress(err, clock);
  /** The letters before this offset are written once the consumer has closed. */
  let writtenOffset = Number.POSITIVE_INFINITY;
  const error = ({ message }: Error): void => {
    waiting.show(() => `waiting for the cluster: ${message}`);
    // A consumer that is closing gives up a failed append.
    if (signal.aborted) writtenOffset = consumer.logs[0]?.cursor ?? writtenOffset;
  };
  // After a lost lease or a reset, there may be earlier dead letters to replay again.
  // Another log with the same name may have records that are no dead letters of this one.
  const assigned = (_: string, logId: string): void => (logId === from.id ? consumer.resume() : end());
  const on = { progress, error, assigned };
  const consumer = client.consumer({ group: replayGroupOf(group), logs: from.name, on, deadLetterLog: false });
  signal.addEventListener('abort', end);
  const finished = new AbortController();
  untilDeleted(client, from, { clock, signal: finished.signal }).then(end, () => {});
  const ended = consumer.transform({ to, codec: bytes() }, (record) => {
    if (record.offset >= endOffset) {
      // `close()` would give up the append of earlier letters at its first failure.
      consumer.pause();
      throw new Error('this dead letter is for the next replay');
    }
    if (!isDeadLetterOf(group, record.headers)) return undefined;
    // Another attempt gets the same record again.
    if (record.offset >= nextOffset) {
      replayed += 1;
      nextOffset = record.offset + 1;
      open.push(record.offset);
    }
    const { value, key, producerTimeMs } = record;
    return { value, key, producerTimeMs, headers: originalHeaders(record.headers) };
  });
  await ended.finally(() => {
    finished.abort();
    waiting.end();
  });
  signal.removeEventListener('abort', end);
  return replayed - open.filter((offset) => offset >= writtenOffset).length;
}

/**
 * A consumer follows a name, so it would wait for a deleted log without end.
 * Rejects after the signal is aborted.
 */
async function untilDeleted(
  client: Commitlog,
  { id, name }: DeadLetterLog,
  { clock, signal }: Omit<ReplayComponents, 'err'>,
): Promise<void> {
  for (let exists = true; exists; ) {
    await pause(checkEveryMs, clock, signal);
    // The consumer reports an outage itself.
    exists = await deadLetterLogs(client, name).then(
      (logs) => logs.some((log) => log.id === id),
      () => true,
    );
  }
}

/** The offset after the newest record, as confirmed by the leader. */
async function endOffsetOf(log: Commitlog): Promise<number> {
  const reading = log.read({ from: 'end' });
  for await (const { offset } of reading) return offset;
  return reading.nextOffset!;
}
