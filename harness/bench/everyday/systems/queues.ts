/** Numbered jobs: a log with a group of the same name, or a queue of BullMQ. */
import type { Consumer } from '@commitlog/client';
import { type Client, type Connection, connectUntilStopped, countRecords } from './commitlog.js';
import type { Bullmq, BullQueue, BullWorker, Redis } from './redis.js';

export interface Queues {
  create(name: string, options?: { readonly partitions?: number }): Promise<unknown>;
  add(name: string, numbers: readonly number[]): Promise<unknown>;
  /** Connects a second client, because the workers of one client share their heartbeats. */
  connectAnother(): Promise<Queues>;
  work(name: string, options: WorkOptions): Worker;
  /** The error with which a handler makes its job a dead letter. */
  giveUp(): Error;
  /** The number of jobs that wait for a worker. Some worker must have run. */
  describe(name: string): Promise<number | undefined>;
  /** The number of jobs in a queue that never had a worker. */
  count(name: string): Promise<number>;
  countDeadLetters(name: string): Promise<number>;
  replay(name: string): Promise<unknown>;
  pause(name: string): Promise<unknown>;
  resume(name: string): Promise<unknown>;
  schedule(name: string, number: number, dueMs: number): Promise<unknown>;
  cancel(name: string, number: number): Promise<unknown>;
  countScheduled(name: string): Promise<number>;
}

export interface WorkOptions {
  /** A job that fails is retried at once, or as soon as the system allows. */
  readonly handle: (number: number, attempt: number) => unknown;
  readonly onDeadLetter?: () => void;
  /** Default: 1. */
  readonly concurrency?: number;
  /** Limits the starts of handlers. */
  readonly perSecond?: number;
  /** Each job adds one to this queue. Commitlog does so in a transaction. */
  readonly resultsTo?: string;
  /** The worker also gets the queues whose names begin with the same name. */
  readonly isPrefix?: boolean;
}

export interface Worker {
  /** Tells a worker with `isPrefix` of a new queue, which BullMQ cannot find by itself. */
  include(name: string): void;
  close(): Promise<unknown>;
}

interface Job {
  readonly number: number;
  readonly text: string;
}

const text = 'x'.repeat(230);
/** About 256 bytes as JSON. */
const jobOf = (number: number): Job => ({ number, text });
const idOf = (number: number): string => `job-${number}`;

export function commitlogQueues({ sdk, client, cluster }: Connection): Queues {
  const jobs = client.withCodec(sdk.json<Job>());
  const partitioned = new Set<string>();
  return {
    create(name, options = {}) {
      if (options.partitions !== undefined) partitioned.add(name);
      return client.logs.create(name, options);
    },
    async add(name, numbers) {
      if (!partitioned.has(name)) return await jobs.log(name).appendBatch(numbers.map((at) => ({ value: jobOf(at) })));
      return await Promise.all(numbers.map((at) => jobs.log(name).append(jobOf(at), { key: idOf(at) })));
    },
    connectAnother: async () => commitlogQueues({ sdk, client: await connectUntilStopped(sdk, cluster), cluster }),
    work(name, options) {
      const consumer = startConsumer(jobs, name, options);
      return { include: () => undefined, close: () => consumer.close() };
    },
    giveUp: () => sdk.giveUp('the job is invalid'),
    describe: async (name) => (await client.groups.describe(name)).logs[0]?.lag,
    count: (name) => countRecords(client, name),
    countDeadLetters: (name) => countRecords(client, `${name}.dead`),
    replay: (name) => Array.fromAsync(client.groups.replay(name)),
    pause: (name) => client.groups.pause(name),
    resume: (name) => client.groups.resume(name),
    schedule: (name, number, dueMs) =>
      jobs.log(name).schedule(jobOf(number), { id: idOf(number), at: new Date(dueMs) }),
    cancel: (name, number) => jobs.log(name).cancel(idOf(number)),
    countScheduled: async (name) => (await Array.fromAsync(jobs.log(name).schedules())).length,
  };
}

function startConsumer(jobs: Client<Job>, name: string, options: WorkOptions): Consumer<Job> {
  const { handle, onDeadLetter, concurrency, perSecond, resultsTo, isPrefix } = options;
  const consumer = jobs.consumer({
    group: name,
    logs: isPrefix ? `${name}*` : name,
    retry: { first: '1ms' },
    on: { retry: () => undefined, deadLetter: () => onDeadLetter?.() },
    ...(concurrency !== undefined && { concurrency }),
    // Jobs without a key count as one key.
    ...(perSecond !== undefined && { concurrency: { by: 'key', rate: `${perSecond}/s` } }),
  });
  if (resultsTo === undefined) void consumer.run(({ value }, { attempt }) => handle(value.number, attempt));
  else {
    void consumer.transact(({ value }, { attempt }) => {
      handle(value.number, attempt);
      return [{ log: resultsTo, records: [{ value }] }];
    });
  }
  return consumer;
}

export function bullmqQueues(connection: Redis, { Queue, Worker, UnrecoverableError }: Bullmq): Queues {
  const opened = new Map<string, BullQueue>();
  const defaultJobOptions = { removeOnComplete: true, attempts: 2 };
  const queueOf = (name: string): BullQueue =>
    opened.get(name) ?? opened.set(name, new Queue(name, { connection, defaultJobOptions })).get(name)!;
  const startWorker = (name: string, options: WorkOptions): BullWorker => {
    const { handle, onDeadLetter, concurrency = 1, perSecond, resultsTo } = options;
    // Its limit is a count in a window, so only a short window spaces the starts.
    const limiter = perSecond === undefined ? undefined : { max: 1, duration: 1000 / perSecond };
    const worker = new Worker(
      name,
      async ({ data, attemptsMade }) => {
        await handle(data.number, attemptsMade + 1);
        if (resultsTo !== undefined) await queueOf(resultsTo).add('job', data);
      },
      { connection, concurrency, limiter },
    );
    worker.on('failed', (_job, error) => error instanceof UnrecoverableError && onDeadLetter?.());
    return worker;
  };
  const queues: Queues = {
    create: async () => undefined,
    add: (name, numbers) => queueOf(name).addBulk(numbers.map((number) => ({ name: 'job', data: jobOf(number) }))),
    connectAnother: async () => queues,
    work(name, options) {
      const workers = [startWorker(name, options)];
      return {
        include: (other) => void workers.push(startWorker(other, options)),
        close: () => Promise.all(workers.map((worker) => worker.close())),
      };
    },
    giveUp: () => new UnrecoverableError('the job is invalid'),
    describe: async (name) => (await queueOf(name).getJobCounts()).waiting,
    count: async (name) => (await queueOf(name).getJobCounts()).waiting,
    countDeadLetters: async (name) => (await queueOf(name).getJobCounts()).failed,
    replay: (name) => queueOf(name).retryJobs(),
    pause: (name) => queueOf(name).pause(),
    resume: (name) => queueOf(name).resume(),
    schedule(name, number, dueMs) {
      const timestamp = Date.now();
      return queueOf(name).add('job', jobOf(number), { jobId: idOf(number), timestamp, delay: dueMs - timestamp });
    },
    cancel: (name, number) => queueOf(name).remove(idOf(number)),
    countScheduled: async (name) => (await queueOf(name).getJobCounts()).delayed,
  };
  return queues;
}
