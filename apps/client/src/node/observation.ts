import { channel } from 'node:diagnostics_channel';
import { type Context, context, ROOT_CONTEXT, type Span, SpanKind, SpanStatusCode } from '@opentelemetry/api';
import type { PendingBatch, SenderObserver } from '../append/pending-batch.js';
import type { Directory } from '../cluster/directory.js';
import type { ReadObserver } from '../read/stream.js';
import { callerClock } from './clock.js';
import { activeTrace, isTracing, tracedRecord, tracer } from './trace-context.js';

/**
 * Published when the outcome of a batch is known:
 * `{ log, records, bytes, attempts, durationMs, error? }`.
 */
const appendChannel = channel('commitlog:client:append');
/** Published before appends are retried: `{ log, error, delayMs }`. */
const retryChannel = channel('commitlog:client:retry');
/** Published before a read continues on a new stream: `{ error, nextOffset, delayMs }`. */
const resumeChannel = channel('commitlog:client:resume');
/** Published when the servers or the leader have changed: `{ term, servers }`. */
const clusterChannel = channel('commitlog:client:cluster');

/** Publishes events and creates spans for each batch. Costs almost nothing without subscribers. */
export function observeAppends(log: string, hasTraceHeaders: boolean): SenderObserver {
  const spansOf = new WeakMap<PendingBatch, readonly Span[]>();
  return {
    activeTrace,
    ...(hasTraceHeaders && { traced: tracedRecord }),
    inTrace: (active, append) => context.with(active ?? ROOT_CONTEXT, append),
    sent(batch) {
      if (batch.sendCount > 1) for (const span of spansOf.get(batch) ?? []) span.addEvent('sent again');
      else if (isTracing()) spansOf.set(batch, startSpans(log, batch));
    },
    settled(batch, error) {
      for (const span of spansOf.get(batch) ?? []) {
        if (error !== undefined) {
          span.setAttribute('error.type', error.code);
          span.setStatus({ code: SpanStatusCode.ERROR, message: error.message });
        }
        span.end();
      }
      if (!appendChannel.hasSubscribers) return;
      const { count: records, byteLength: bytes, sendCount: attempts, sentMs } = batch;
      const durationMs = sentMs === undefined ? 0 : callerClock.monotonicMs() - sentMs;
      appendChannel.publish({ log, records, bytes, attempts, durationMs, error });
    },
    retrying(error, delayMs) {
      if (retryChannel.hasSubscribers) retryChannel.publish({ log, error, delayMs });
    },
  };
}

/** A batch has the appends of many callers. Each gets a span in its own trace. */
function startSpans(log: string, { entries, count }: PendingBatch): Span[] {
  const counts = new Map<Context, number>();
  let untraced = count;
  for (const entry of entries) {
    if (entry.trace === undefined) continue;
    counts.set(entry.trace, (counts.get(entry.trace) ?? 0) + entry.count);
    untraced -= entry.count;
  }
  if (untraced > 0) counts.set(ROOT_CONTEXT, untraced);
  return Array.from(counts, ([parent, records]) => {
    const attributes = {
      'messaging.system': 'commitlog',
      'messaging.operation.name': 'append',
      'messaging.operation.type': 'send',
      'messaging.destination.name': log,
      'messaging.batch.message_count': records,
    };
    return tracer.startSpan(`append ${log}`, { kind: SpanKind.PRODUCER, attributes }, parent);
  });
}

const archiveWarningEveryMs = 60_000;
/** Of all clients, because an outage concerns all their reads. */
let archiveWarnedMs = Number.NEGATIVE_INFINITY;

/**
 * Publishes an event each time a read continues on a new stream, and warns of a failing archive.
 */
export const observeReads: ReadObserver = {
  resuming(error, nextOffset, delayMs) {
    if (resumeChannel.hasSubscribers) resumeChannel.publish({ error, nextOffset, delayMs });
  },
  waitingForArchive(log, { message }) {
    if (performance.now() - archiveWarnedMs < archiveWarningEveryMs) return;
    archiveWarnedMs = performance.now();
    const warning = `a read of log "${log}" waits, because ${message}`;
    process.emitWarning(warning, { type: 'CommitlogWarning', code: 'UNAVAILABLE' });
  },
};

/** Publishes changes of the cluster. */
export function observeCluster({ term, servers }: Directory): void {
  if (clusterChannel.hasSubscribers) clusterChannel.publish({ term, servers });
}
