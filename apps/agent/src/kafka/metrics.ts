import type { AppendObserver } from '@commitlog/kafka-broker';
import type { Clock } from '@commitlog/runtime';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import { durationBuckets } from '../observability/request-metrics.js';

/** Adds the metrics of Kafka's clients to a registry. */
export function registerKafkaMetrics(
  registry: Registry,
  { connections, clock }: { readonly connections: () => number; readonly clock: Clock },
): AppendObserver {
  const registers = [registry];
  const open: Gauge = new Gauge({
    name: 'commitlog_kafka_connections',
    help: "Open connections of Kafka's clients.",
    registers,
    collect: () => open.set(connections()),
  });
  const errors = new Counter({
    name: 'commitlog_kafka_append_errors_total',
    help: "Batches of Kafka's clients that were answered with an error, by Kafka's name for it.",
    labelNames: ['code'],
    registers,
  });
  const seconds = new Histogram({
    name: 'commitlog_kafka_append_seconds',
    help: 'Time until a batch of a Kafka client is committed, in seconds.',
    buckets: durationBuckets,
    registers,
  });
  return () => {
    const beganMs = clock.monotonicMs();
    return (error) => {
      if (error === undefined) seconds.observe((clock.monotonicMs() - beganMs) / 1000);
      else errors.inc({ code: error.code });
    };
  };
}
