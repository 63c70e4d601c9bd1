import type { Session } from '@commitlog/broker';
import { Kafka, type KafkaConfig, logLevel } from 'kafkajs';
import { onTestFinished } from 'vitest';
import type { Agent } from '../../src/index.js';

/** A client of kafkajs that logs nothing, and is patient with a busy machine. */
export function kafkajs(brokers: string[], config: Partial<KafkaConfig> = {}): Kafka {
  const patience = { connectionTimeout: 30_000, retry: { initialRetryTime: 50, maxRetryTime: 1000, retries: 30 } };
  return new Kafka({ brokers, logLevel: logLevel.NOTHING, ...patience, ...config });
}

/** Connects a producer, consumer or admin of kafkajs until the end of the test. */
export async function connected<T extends { connect(): Promise<void>; disconnect(): Promise<void> }>(client: T) {
  onTestFinished(() => client.disconnect());
  await client.connect();
  return client;
}

/** A session with all permissions, until the end of the test. */
export function sessionOn({ node }: Agent): Session {
  const ended = new AbortController();
  const principal = { kind: 'client', subject: 'test' } as const;
  const caller = { principal, mayUse: () => true, timesForwarded: 0, deadlineMs: Date.now() + 120_000 };
  const session = node.broker.session({ ...caller, signal: ended.signal });
  onTestFinished(() => {
    session.close();
    ended.abort();
  });
  return session;
}
