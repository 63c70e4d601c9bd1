import { type CallContext, type CallObserver, fromStatus, type manyLogsV1 } from '@commitlog/api';
import type { ThrottleObserver, WaitObserver, WaitReason } from '@commitlog/broker';
import type { EndedRequest } from '@commitlog/http';
import type { Clock } from '@commitlog/runtime';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';

/** Call this when a batch arrives on a stream, and the returned function with its result. */
export type AppendObserver = (context: CallContext) => (result: manyLogsV1.AppendManyResponse['result']) => void;

/** Bounds for histograms of durations, in seconds. */
export const durationBuckets: number[] = [
  0.0001, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/** Adds the metrics of RPCs to a registry. */
export function registerCallMetrics(registry: Registry): CallObserver {
  const calls = new Counter({
    name: 'commitlog_rpc_calls_total',
    help: 'Completed RPCs by method and gRPC status code.',
    labelNames: ['method', 'code'],
    registers: [registry],
  });
  const seconds = new Histogram({
    name: 'commitlog_rpc_seconds',
    help: 'Duration of unary RPCs in seconds.',
    labelNames: ['method'],
    buckets: durationBuckets,
    registers: [registry],
  });
  const framed = new Gauge({
    name: 'commitlog_rpc_framed_calls',
    help: 'Open calls that use a framed connection instead of gRPC.',
    registers: [registry],
  });
  return ({ method, isStream, isFramed }) => {
    if (isFramed) framed.inc();
    return {
      ended: ({ code, durationMs }) => {
        calls.inc({ method, code });
        if (isFramed) framed.dec();
        if (!isStream) seconds.observe({ method }, durationMs / 1000);
      },
    };
  };
}

/** Adds the metrics of batches. Their streams stay open, so the metrics of RPCs miss them. */
export function registerAppendMetrics(registry: Registry, clock: Clock): AppendObserver {
  const errors = new Counter({
    name: 'commitlog_append_errors_total',
    help: 'Batches of gRPC clients that were answered with an error, by its code.',
    labelNames: ['code'],
    registers: [registry],
  });
  const seconds = new Histogram({
    name: 'commitlog_append_seconds',
    help: 'Time until a batch of a gRPC client is committed, in seconds.',
    buckets: durationBuckets,
    registers: [registry],
  });
  return ({ timesForwarded }) => {
    // The client's node counts it.
    if (timesForwarded > 0) return () => {};
    const beganMs = clock.monotonicMs();
    return (result) => {
      if (result?.$case === 'appended') seconds.observe((clock.monotonicMs() - beganMs) / 1000);
      else if (result?.$case === 'error') errors.inc({ code: fromStatus(result.value).code });
    };
  };
}

/** Adds the time that appends wait in the broker's scheduler. */
export function registerWaitMetrics(registry: Registry): WaitObserver {
  // Each batch reports several times, and a counter would hash its labels for each report.
  const newMs = new Map<WaitReason, number>();
  const seconds: Counter<'reason'> = new Counter({
    name: 'commitlog_append_wait_seconds_total',
    help: 'Time that appends have waited before a replica or another node took them, by reason.',
    labelNames: ['reason'],
    registers: [registry],
    collect: () => {
      for (const [reason, waitedMs] of newMs) seconds.inc({ reason }, waitedMs / 1000);
      newMs.clear();
    },
  });
  return (reason, waitedMs) => void newMs.set(reason, (newMs.get(reason) ?? 0) + waitedMs);
}

/** Number of subjects with their own label. Later ones share `*`, which no quota can name. */
const throttledSubjectsMax = 100;

/** Adds the pauses that quotas cause. */
export function registerThrottleMetrics(registry: Registry): ThrottleObserver {
  const subjects = new Set<string>();
  const seconds = new Counter({
    name: 'commitlog_throttled_seconds_total',
    help: 'Pauses of clients that were over their quota, by subject and kind: append or read.',
    labelNames: ['subject', 'kind'],
    registers: [registry],
  });
  return (kind, subject, pauseMs) => {
    if (subjects.size < throttledSubjectsMax) subjects.add(subject);
    seconds.inc({ subject: subjects.has(subject) ? subject : '*', kind }, pauseMs / 1000);
  };
}

/** Adds the metrics of the HTTP gateway. */
export function registerHttpMetrics(registry: Registry): (request: EndedRequest) => void {
  const requests = new Counter({
    name: 'commitlog_http_requests_total',
    help: 'Ended HTTP requests by operation and status. 499 means that the client left first.',
    labelNames: ['operation', 'status'],
    registers: [registry],
  });
  const seconds = new Histogram({
    name: 'commitlog_http_seconds',
    help: 'Duration of HTTP requests in seconds, except for live reads.',
    labelNames: ['operation'],
    buckets: durationBuckets,
    registers: [registry],
  });
  return ({ operation, status, durationMs }) => {
    requests.inc({ operation, status });
    if (operation !== 'follow') seconds.observe({ operation }, durationMs / 1000);
  };
}
