/** Redis, and the parts of ioredis and BullMQ that we call. They are installed without types. */
import { createRequire } from 'node:module';
import { installBullmq, startRedis } from '../../comparison/bullmq.js';
import type { SystemOf } from '../row.js';

export interface Redis {
  hset(hash: string, fields: Readonly<Record<string, Buffer>>): Promise<number>;
  hgetBuffer(hash: string, field: string): Promise<Buffer | null>;
  hgetallBuffer(hash: string): Promise<Record<string, Buffer>>;
  disconnect(): void;
}

export interface BullJob {
  readonly data: { readonly number: number };
  readonly attemptsMade: number;
}

export interface BullQueue {
  add(name: string, data: object, options?: object): Promise<unknown>;
  addBulk(jobs: readonly object[]): Promise<unknown>;
  remove(id: string): Promise<number>;
  retryJobs(): Promise<void>;
  pause(): Promise<void>;
  resume(): Promise<void>;
  getJobCounts(): Promise<Record<'waiting' | 'failed' | 'delayed', number>>;
}

export interface BullWorker {
  on(event: 'failed', listener: (job: BullJob, error: Error) => void): void;
  close(isForced?: boolean): Promise<void>;
}

export interface Bullmq {
  readonly Queue: new (name: string, options: object) => BullQueue;
  readonly Worker: new (name: string, handle: (job: BullJob) => Promise<unknown>, options: object) => BullWorker;
  readonly UnrecoverableError: new (message: string) => Error;
}

export function byRedis<Adapter>(title: string, adapt: (redis: Redis, bullmq: Bullmq) => Adapter): SystemOf<Adapter> {
  return () => ({
    title,
    nodes: { nodes: 1 },
    prepare: () => installBullmq().then(() => undefined),
    async start(cluster) {
      await startRedis(cluster);
      const installed = createRequire(`${await installBullmq()}/`);
      // Without a strategy for retries, the connections of a failed row end with the server.
      const options = { maxRetriesPerRequest: null, retryStrategy: null };
      const redis: Redis = new (installed('ioredis').Redis)(
        `redis://${cluster.addressOf(cluster.node('n1'))}`,
        options,
      );
      cluster.stopped.addEventListener('abort', () => redis.disconnect());
      return adapt(redis, installed('bullmq'));
    },
  });
}
