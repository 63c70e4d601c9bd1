import { type CallObserver, tracing } from '@commitlog/api/client';
import type { RecordHeader, RecordInput } from '@commitlog/record';
import {
  type Context,
  context,
  ROOT_CONTEXT,
  type SpanContext,
  type Tracer,
  type TracerProvider,
  trace,
} from '@opentelemetry/api';
import type { LogRecord } from '../public/record.js';

const tracerName = '@commitlog/client';

export const tracer: Tracer = trace.getTracer(tracerName);

/** Whether the program has registered a tracer provider. It may do so at any time. */
export function isTracing(): boolean {
  // The API puts a proxy in front of it, which has no delegate until then.
  const provider: TracerProvider & { getDelegateTracer?(name: string): Tracer | undefined } = trace.getTracerProvider();
  return provider.getDelegateTracer === undefined || provider.getDelegateTracer(tracerName) !== undefined;
}

/** The active context, if it has a span. */
export function activeTrace(): Context | undefined {
  const active = context.active();
  return active === ROOT_CONTEXT || trace.getSpan(active) === undefined ? undefined : active;
}

/** Runs work outside the caller's trace. */
export function detached<Result>(work: () => Result): Result {
  return context.with(ROOT_CONTEXT, work);
}

/** These calls serve many requests of a program, so they belong to the trace of none. */
const sharedMethod = /\/(AppendMany|ReadMany|GetServers|LocateLogs|Sync|SyncStream)$/;

/** Creates one span per call. The spans of servers become its children. */
export function observeCalls(): CallObserver {
  const observe = tracing();
  return (call) => (sharedMethod.test(call.method) ? detached(() => observe(call)) : observe(call));
}

/**
 * Adds the headers of W3C Trace Context, unless there is a `traceparent` already. The program's
 * propagator is not used, because it would also store baggage in the log.
 */
export function withTraceHeaders(headers: readonly RecordHeader[], from: Context): readonly RecordHeader[] {
  const span = trace.getSpanContext(from);
  if (span === undefined || !trace.isSpanContextValid(span)) return headers;
  if (headers.some(({ key }) => key === 'traceparent')) return headers;
  const flags = span.traceFlags.toString(16).padStart(2, '0');
  const parent = { key: 'traceparent', value: Buffer.from(`00-${span.traceId}-${span.spanId}-${flags}`) };
  const state = span.traceState?.serialize();
  return [...headers, parent, ...(state ? [{ key: 'tracestate', value: Buffer.from(state) }] : [])];
}

/** Returns the record with {@link withTraceHeaders}. */
export function tracedRecord(record: RecordInput, from: Context = context.active()): RecordInput {
  return { ...record, headers: withTraceHeaders(record.headers ?? [], from) };
}

/** Later versions may add fields. */
const traceparentForm = /^(?!ff)[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(?:-|$)/;
const traceparentBytes = 55;

/** The span in which a record was created; `undefined` without a valid `traceparent`. */
export function originOf(record: LogRecord<unknown>): SpanContext | undefined {
  const header = record.header('traceparent')?.toString('latin1', 0, traceparentBytes + 1);
  const [, traceId = '', spanId = '', flags = ''] = traceparentForm.exec(header ?? '') ?? [];
  const origin = { traceId, spanId, traceFlags: Number.parseInt(flags, 16), isRemote: true };
  return trace.isSpanContextValid(origin) ? origin : undefined;
}
