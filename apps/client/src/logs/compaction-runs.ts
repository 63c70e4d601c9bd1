import { setMaxListeners } from 'node:events';
import { inspect, isDeepStrictEqual } from 'node:util';
import { decodeBlocking } from '@commitlog/api/client';
import { Backoff, sleep, TaskLimit, untilAborted } from '@commitlog/runtime';
import { askAnyServer } from '../connection/any-server.js';
import type { ClientScope } from '../connection/scopes.js';
import { CommitlogError } from '../errors.js';
import { aborted, invalid } from '../failures.js';
import type { CompactedLog, CompactionRun, CompactOptions, LogDescription, LogDetails } from '../public/logs.js';
import { compactionStatusOf } from './log-messages.js';
import { partitionMissing } from './partitions-client.js';

interface CompactionComponents {
  readonly scope: ClientScope;
  readonly describe: () => Promise<LogDetails>;
}

/** What the partitions of one call share. */
interface Call {
  readonly onProgress: CompactOptions['onProgress'];
  readonly signal: AbortSignal;
  readonly requests: TaskLimit;
  readonly pauseMsMax: number;
}

/** Number of requests in flight. */
const requestsMax = 8;
/** The pause between two questions about a run. Its limit grows with the number of partitions. */
const pauseMs = { first: 20, max: 500, perPartition: 5 };

/** Compacts a log or all its partitions, and waits for the runs. @throws CommitlogError */
export async function compactLogs(
  { signal, onProgress }: CompactOptions,
  { scope, describe }: CompactionComponents,
): Promise<CompactedLog[]> {
  if (onProgress !== undefined && typeof onProgress !== 'function') {
    throw invalid(`onProgress: expected a function, got ${inspect(onProgress, { depth: 0 })}`);
  }
  const ended = new AbortController();
  // Each partition listens while it pauses.
  setMaxListeners(0, ended.signal);
  try {
    const logs = logsOf(await untilAborted(describe(), signal));
    const pauseMsMax = Math.max(pauseMs.max, pauseMs.perPartition * logs.length);
    const call = { onProgress, signal: ended.signal, requests: new TaskLimit(requestsMax), pauseMsMax };
    // All at once, because a partition that is asked later would wait for later transactions.
    return await untilAborted(Promise.all(logs.map((log) => compactLog(log, call, scope))), signal);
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
  { onProgress, signal, requests, pauseMsMax }: Call,
  scope: ClientScope,
): Promise<CompactedLog> {
  const { clock, random } = scope.components;
  const backoff = new Backoff(random, { first: pauseMs.first, max: pauseMsMax });
  let last: CompactionRun | undefined;
  /** What the runs since the first answer have done. */
  let run: CompactionRun | undefined;
  for (let since: bigint | undefined; ;) {
    const request = { log, logId, since };
    const response = await requests.run(() => {
      signal.throwIfAborted();
      return askAnyServer(scope, (how) => scope.logs.compactLog(request, how));
    });
    signal.throwIfAborted();
    const { isDone, blockedBy } = response;
    const status = compactionStatusOf(response.status);
    onProgress?.(log, { ...status, isDone, ...(blockedBy && { blockedBy: decodeBlocking(blockedBy) }) });
    // The run in the first answer is from before this call.
    if (since !== undefined && status.last && !isDeepStrictEqual(status.last, last)) run = joined(run, status.last);
    last = status.last;
    if (isDone) return { log, ...(run && { run }) };
    if (status.problem !== undefined && status.running === undefined) {
      throw new CommitlogError('COMPACTION_FAILED', `cannot compact "${log}": ${status.problem}`, { retryable: true });
    }
    since = response.since;
    await sleep(backoff.nextMs(), clock, signal);
  }
}

/** Two successive runs as one. The later one has read what the earlier one has kept. */
function joined(earlier: CompactionRun | undefined, later: CompactionRun): CompactionRun {
  if (earlier === undefined) return later;
  return {
    ...later,
    durationMs: earlier.durationMs + later.durationMs,
    recordsBefore: later.recordsBefore + earlier.recordsBefore - earlier.recordsAfter,
    bytesBefore: later.bytesBefore + earlier.bytesBefore - earlier.bytesAfter,
  };
}
