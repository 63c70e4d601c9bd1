import type { Commitlog, ConsumeFrom } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import { type ConnectionOptions, connectionOf } from '../connection.js';
import type { Invocation } from '../invocation.js';
import { requireGoing, unlessAborted } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import { some } from '../presentation/quantity.js';
import { type PrintingOptions, printerOf } from '../records/record-printer.js';
import { ConfirmedEnd } from './confirmed-end.js';
import { unadoptedNames } from './matching-logs.js';

export interface MemberOptions extends PrintingOptions, ConnectionOptions {
  readonly group: string;
  /** Names and patterns. */
  readonly logs: readonly string[];
  readonly from: ConsumeFrom;
  readonly follow: boolean;
  /** Maximum number of records to print. */
  readonly limit: number;
}

/** Minimum time between two warnings of unreadable records. */
const warnEveryMs = 60_000;

/** Prints records as a member of a group. A record is processed when it has left this process. */
export async function consumeGroup(
  client: Commitlog,
  { group, logs, from, follow, limit, ...options }: MemberOptions,
  interruption: AbortSignal,
  invocation: Invocation,
): Promise<void> {
  const { world, format } = invocation;
  const { out, clock } = world;
  const printed = await printerOf(format, options, out);
  // Ends the command if no server answers in time. The consumer itself has no deadline.
  await untilAborted(client.groups.list({ prefix: group })[Symbol.asyncIterator]().next(), interruption);
  // Only a hint: the consumer reports errors itself.
  for (const name of await untilAborted(
    unadoptedNames(client, logs).catch(() => []),
    interruption,
  )) {
    const advice = `To read them, use --log '${name}/*', or run: commitlog log adopt ${name} --partitions N`;
    world.err.write(`commitlog: warning: there is no log "${name}", but logs such as "${name}/0". ${advice}\n`);
  }
  const waiting = new Progress(world.err, clock);
  const reason = `other members have all logs of the group, or none matches ${logs.join(', ')}`;
  let hasHadLogs = false;
  let failedSave: Error | undefined;
  let warnedMs = Number.NEGATIVE_INFINITY;
  const consumer = client.consumer({
    ...{ group, logs, from },
    // The command prints each record, or ends.
    deadLetterLog: false,
    on: {
      error: (error) => {
        // No log matches. Without `follow`, the command says so at its end.
        if (error.code === 'LOG_NOT_FOUND' && error.retryable) {
          waiting.end();
          if (follow) world.err.write(`commitlog: warning: ${error.message}\n`);
          return;
        }
        // A partition waits for one that no member reads.
        if (error.code === 'INVALID_ARGUMENT' && error.retryable) {
          waiting.end();
          world.err.write(`commitlog: warning: ${error.message}\n`);
          return;
        }
        // The handler waits for the reader of the output, such as a pager.
        if (error.code === 'DEADLINE_EXCEEDED' && error.offset !== undefined && printing.size > 0) return;
        // This is how `consumer.close()` reports unsaved cursors.
        if (error.code === 'UNAVAILABLE' && !error.retryable) failedSave = error;
        // A read has failed for a whole deadline, for example at a missing object of an archive.
        const isUnreadable = error.code === 'UNAVAILABLE' && error.retryable && error.offset !== undefined;
        if (follow && isUnreadable && clock.monotonicMs() - warnedMs >= warnEveryMs) {
          warnedMs = clock.monotonicMs();
          waiting.end();
          world.err.write(`commitlog: warning: ${error.message}\n`);
        }
        confirmed.lastError = error;
        waiting.show(() => `waiting for the cluster: ${error.message}`);
      },
      // The handler throws only to leave a record to the next member.
      retry() {},
      revoked: (log) => confirmed.revoked(log),
      skipped: (log, count) => {
        waiting.end();
        const warning = `skipped ${some(count, 'record')} of log "${log}": removed by retention or a trim`;
        world.err.write(`commitlog: warning: ${warning}\n`);
      },
      progress: (own) => {
        hasHadLogs ||= own.length > 0;
        if (own.length > 0) waiting.end();
        else waiting.show(() => `waiting for a log: ${reason}`);
        confirmed.synced();
      },
    },
  });
  const printing = new Set<string>();
  const confirmed: ConfirmedEnd = new ConfirmedEnd(
    { group, logs, deadlineMs: connectionOf(options, invocation).deadlineMs },
    { client, consumer, clock, isPrinting: (log) => printing.has(log) },
  );
  const ended = new AbortController();
  const end = (): void => {
    ended.abort();
    void consumer.close();
  };
  const signal = AbortSignal.any([interruption, out.closed]);
  signal.addEventListener('abort', end);
  let left = limit;
  const print: Parameters<typeof consumer.run>[0] = async (record, { log }) => {
    if (left === 0 || signal.aborted) throw new Error('this record is for the next member');
    left -= 1;
    if (left === 0) end();
    waiting.end();
    out.write(printed.records([record], log));
    printing.add(log);
    await out.drained().finally(() => printing.delete(log));
    if (out.isClosed) throw new Error('the reader of the output has gone');
  };
  out.write(printed.head);
  try {
    if (!signal.aborted && limit > 0) {
      const running = consumer.run(print);
      if (!follow)
        await Promise.race([running, unlessAborted(confirmed.reached(ended.signal), ended.signal).then(end)]);
      await running;
    }
  } finally {
    ended.abort();
    // Waits for the records that are being written, and saves the cursors.
    await consumer.close();
    waiting.end();
    // Complete the JSON, also after an error.
    out.write(printed.tail(undefined));
  }
  if (failedSave !== undefined) {
    if (!signal.aborted) throw failedSave;
    // A signal or a closed output determines the exit status.
    world.err.write(`commitlog: warning: ${failedSave.message}\n`);
  }
  requireGoing(interruption);
  if (!hasHadLogs && !signal.aborted && limit > 0) world.err.write(`commitlog: nothing was read: ${reason}\n`);
}
