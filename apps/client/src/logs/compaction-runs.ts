import { inspect } from 'node:util';
import { decodeBlocking } from '@commitlog/api/client';
import { Backoff, sleep, untilAborted } from '@commitlog/runtime';
import { askAnyServer } from '../connection/any-server.js';
import type { LogScope } from '../connection/log-scope.js';
import { CommitlogError } from '../errors.js';
import { aborted, invalid } from '../failures.js';
import type { CompactedLog, CompactOptions, LogDescription, LogDetails } from '../public/logs.js';
import { requireSignal } from '../public/options.js';
import { compactionStatusOf } from './log-messages.js';
import { partitionMissing } from './partitions-client.js';

interface CompactionComponents {
  readonly scope: LogScope;
  readonly describe: () => Promise<LogDetails>;
}

/** Number of partitions that are compacted at a time. Each server runs only one of them. */
const runsMax = 8;
/** The first and the longest time between two questions about a run. */
const askEveryMs = { first: 20, max: 500 };

/** Compacts a log or all its partitions, and waits for the runs. @throws CommitlogError */
export async function compactLogs(
  { signal, onProgress }: CompactOptions,
  { scope, describe }: CompactionComponents,
): Promise<CompactedLog[]> {
  requireSignal(signal);
  if (onProgress !== undefined && typeof onProgress !== 'function') {
    throw invalid(`onProgress: expected a function, got ${inspect(onProgress, { depth: 0 })}`);
  }
  const ended = new AbortController();
  try {
    const logs = logsOf(await untilAborted(describe(), signal));
    const results: CompactedLog[] = [];
    const waiting = logs.entries();
    const work = async (): Promise<void> => {
      for (const [at, log] of waiting) results[at] = await compactLog(log, onProgress, ended.signal, scope);
    };
    await untilAborted(Promise.all(Array.from({ length: runsMax }, work)), signal);
    return results;
  } catch (error) {
    throw signal?.aborted ? aborted(signal) : error;
  } finally {
    ended.abort();
  }
}

function logsOf(log: LogDetails): readonly LogDescription[] {
  const { name, compaction, logs = [log], missing: [missing] = [] } = log;
  if (compaction === undefined) {
    throw invalid(
      `the log "${name}" is not compacted, so it keeps replaced values. To turn compaction on: commitlog log change ${log.partition?.name ?? name} --compact`,
    );
  }
  if (missing === undefined) return logs;
  // It can be undeleted with the values that the caller wants to erase.
  throw partitionMissing(name, missing);
}

/** Each request names the end that the first one has found, so a new leader continues the work. */
async function compactLog(
  { name: log, id: logId }: LogDescription,
  onProgress: CompactOptions['onProgress'],
  signal: AbortSignal,
  scope: LogScope,
): Promise<CompactedLog> {
  const { clock, random } = scope.components;
  const backoff = new Backoff(random, askEveryMs);
  for (let since: bigint | undefined; ; ) {
    signal.throwIfAborted();
    const request = { log, logId, since };
    const response = await askAnyServer(scope, (how) => scope.logs.compactLog(request, how), {
      feature: 'compact logs',
    });
    signal.throwIfAborted();
    const { isDone, blockedBy } = response;
    const status = compactionStatusOf(response.status);
    onProgress?.(log, { ...status, isDone, ...(blockedBy && { blockedBy: decodeBlocking(blockedBy) }) });
    // Only an empty log is done at once. Its last run is from before this call.
    if (isDone) return { log, ...(since !== undefined && status.last && { run: status.last }) };
    if (status.problem !== undefined && status.running === undefined) {
      throw new CommitlogError('COMPACTION_FAILED', `cannot compact "${log}": ${status.problem}`, { retryable: true });
    }
    since = response.since;
    await sleep(backoff.nextMs(), clock, signal);
  }
}
