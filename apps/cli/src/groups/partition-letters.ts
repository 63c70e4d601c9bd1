import type { Commitlog, LogDescription, LogRecord, ReadFrom, ReadOptions } from '@commitlog/client';
import { type Clock, untilAborted } from '@commitlog/runtime';
import { findPartitioned, listLogs } from '../log-lists.js';
import { pause } from '../pause.js';
import { matchingLogs } from './matching-logs.js';

/*
 * Each partition of `orders` has its own dead-letter log, from its first letter on. The name
 * `orders.dead` stands for all of them.
 */

const suffix = '.dead';
/** Interval at which a read with `follow` looks for new dead-letter logs. */
const listEveryMs = 1000;

export interface LettersRead extends Pick<ReadOptions, 'consistency'> {
  /** The partitioned log. */
  readonly source: LogDescription;
  readonly from: ReadFrom;
  readonly follow: boolean;
  readonly signal: AbortSignal;
}

export interface LettersComponents {
  readonly client: Commitlog;
  readonly clock: Clock;
  /** The read of this log waits for the result. `false` ends all reads. */
  readonly onBatch: (records: readonly LogRecord<Uint8Array>[], log: string) => Promise<boolean>;
}

export function mayNameLetters(name: string): boolean {
  return name.endsWith(suffix);
}

/** The partitioned log whose dead letters have this name, if there is one. */
export function findLetterSource({ logs }: Commitlog, name: string): Promise<LogDescription | undefined> {
  return findPartitioned(logs, name.slice(0, -suffix.length));
}

/** The dead-letter logs that a name stands for. Without any, or if a log has it, only that name. */
export async function expandLetters(client: Commitlog, name: string): Promise<readonly string[]> {
  const source = mayNameLetters(name) ? await findLetterSource(client, name) : undefined;
  if (source === undefined || (await matchingLogs(client, [name])).length > 0) return [name];
  const logs = await letterLogsOf(source, client);
  return logs.length === 0 ? [name] : logs.map((log) => log.name);
}

/** Reads the dead letters of all partitions: one after the other, or together with `follow`. */
export async function readLetters(
  { source, ...options }: LettersRead,
  { client, clock, onBatch }: LettersComponents,
): Promise<void> {
  const end = new AbortController();
  const signal = AbortSignal.any([options.signal, end.signal]);
  let isDone = false;
  const read = async ({ name, id }: LogDescription, from: ReadFrom): Promise<void> => {
    // Node.js warns of a signal with many listeners.
    const reading = client.log(name).read({ ...options, from, logId: id, signal: AbortSignal.any([signal]) });
    for await (const { records } of reading.batches()) {
      if (!signal.aborted && (await onBatch(records, name))) continue;
      isDone ||= !signal.aborted;
      return end.abort();
    }
  };
  const begun = new Set<string>();
  // All letters of a log that appears later are new.
  const laterFrom = 'time' in Object(options.from) ? options.from : 'start';
  try {
    for (let { from } = options; ; from = laterFrom) {
      for (const log of await untilAborted(letterLogsOf(source, client), signal)) {
        if (begun.has(log.id)) continue;
        begun.add(log.id);
        const reading = read(log, from).catch((error: unknown) => end.abort(error));
        if (!options.follow) await reading;
        signal.throwIfAborted();
      }
      if (!options.follow) return;
      await pause(listEveryMs, clock, signal);
    }
  } catch (error) {
    end.abort(error);
    if (!isDone) throw end.signal.reason;
  }
}

async function letterLogsOf({ name, id }: LogDescription, { logs }: Commitlog): Promise<readonly LogDescription[]> {
  const listed = await listLogs(logs, { prefix: `${name}/` });
  const partitions = new Set(listed.filter(({ partition }) => partition?.id === id).map((log) => log.id));
  return listed.filter(({ deadLettersOf }) => deadLettersOf !== undefined && partitions.has(deadLettersOf));
}
