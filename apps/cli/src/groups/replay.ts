import type { Commitlog, ConsumedLog } from '@commitlog/client';
import { isDeadLetterOf, originalHeaders, replayGroupOf } from '@commitlog/record';
import type { World } from '../world.js';
import { untilEnd } from './until-end.js';

/** The dead letters of a log that were appended to it again. */
export interface ReplayedLog {
  readonly log: string;
  readonly records: number;
}

/**
 * Appends the dead letters of a group to the logs that they come from, each exactly once. Another
 * group, `<group>.replay`, stores which ones were replayed.
 *
 * @param isWanted which logs to replay, by their names
 */
export async function* replay(
  client: Commitlog,
  group: string,
  isWanted: (log: string) => boolean,
  { clock, signal }: { readonly clock: World['clock']; readonly signal: AbortSignal },
): AsyncGenerator<ReplayedLog, void, undefined> {
  const names = new Map((await client.groups.describe(group)).logs.map(({ logId, log }) => [logId, log]));
  for await (const { name, deadLettersOf, state } of client.logs.list()) {
    const log = names.get(deadLettersOf ?? '');
    if (log === undefined || state === 'created' || !isWanted(log) || signal.aborted) continue;
    const records = await replayLog(client, { group, from: name, to: log }, { clock, signal });
    if (records > 0) yield { log, records };
  }
}

/** @returns the number of replayed records */
async function replayLog(
  client: Commitlog,
  { group, from, to }: { readonly group: string; readonly from: string; readonly to: string },
  { clock, signal }: { readonly clock: World['clock']; readonly signal: AbortSignal },
): Promise<number> {
  const { bytes } = await import('@commitlog/client');
  const end = (): void => void consumer.close();
  // Records that fail again become new dead letters. They are left for the next replay.
  const endOffset = await endOffsetOf(client.log(from));
  if (signal.aborted) return 0;
  const endIfDone = untilEnd(clock, end);
  const progress = (logs: readonly ConsumedLog[]): void =>
    endIfDone(logs.map((log) => (log.cursor >= endOffset ? { ...log, lag: 0 } : log)));
  // After a lost lease or a reset, there may be earlier dead letters to replay again.
  const on = { progress, assigned: (): void => consumer.resume() };
  const consumer = client.consumer({ group: replayGroupOf(group), logs: from, on, deadLetterLog: false });
  signal.addEventListener('abort', end);
  let replayed = 0;
  let nextOffset = 0;
  await consumer.transform({ to, codec: bytes() }, (record) => {
    if (record.offset >= endOffset) {
      consumer.pause();
      throw new Error('this dead letter is for the next replay');
    }
    if (!isDeadLetterOf(group, record.headers)) return undefined;
    // Another attempt gets the same record again.
    if (record.offset >= nextOffset) replayed += 1;
    nextOffset = Math.max(nextOffset, record.offset + 1);
    const { value, key, producerTimeMs } = record;
    return { value, key, producerTimeMs, headers: originalHeaders(record.headers) };
  });
  signal.removeEventListener('abort', end);
  return replayed;
}

/** The offset after the newest record, as confirmed by the leader. */
async function endOffsetOf(log: Commitlog): Promise<number> {
  const reading = log.read({ from: 'end' });
  for await (const { offset } of reading) return offset;
  return reading.nextOffset!;
}
