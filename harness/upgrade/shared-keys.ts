import { deepStrictEqual } from 'node:assert';
import type { Commitlog, Consumer, GroupLogDescription } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { eventually, until } from '../cluster/waiting.js';
import type { BackedUpData } from './old-backup.js';
import { connectRelease, currentRelease, type Handover } from './release.js';

/** No delay of this length ends during the test. */
const hourMs = 3_600_000;

/** Enough keys for each of two workers to get some. */
const keys = Array.from({ length: 32 }, (_, at) => `key-${at}`);

/** The first job of the log. Its first attempt fails. */
const failingJob = 'failing/0';

interface Worker extends AsyncDisposable {
  /** Each call of its handler, as `<key>/<round> attempt <number>`. */
  readonly calls: readonly string[];
  readonly consumer: Consumer<Uint8Array>;
}

/**
 * A log whose keys two workers have shared. One of them was paused, so the saved progress of its
 * share is behind that of the other. One job waits for a retry. No worker runs while the nodes are
 * replaced, and afterwards one worker of each release must run exactly the remaining jobs.
 */
export class SharedKeys implements BackedUpData {
  readonly #name: string;
  readonly #writer: Commitlog;
  readonly #successor: Commitlog;
  /** The jobs that were appended and have not run. */
  readonly #remaining = new Set<string>();
  /** As the release that has saved it reports it. */
  #saved: object = {};

  private constructor(name: string, writer: Commitlog, successor: Commitlog) {
    this.#name = name;
    this.#writer = writer;
    this.#successor = successor;
  }

  static async write(cluster: ProcessCluster, { name, from, to }: Handover): Promise<SharedKeys> {
    const writer = await connectRelease(from, cluster);
    const data = new SharedKeys(name, writer, await connectRelease(to, cluster));
    await writer.logs.create(name, {});
    await data.#runUnequalShares();
    if (data.#remaining.size === 0) throw new Error('expected that the paused worker leaves jobs undone');
    data.#saved = await data.#progress(writer);
    await data.work();
    return data;
  }

  async work(): Promise<void> {
    for (const client of [this.#writer, this.#successor]) deepStrictEqual(await this.#progress(client), this.#saved);
  }

  async finish(): Promise<void> {
    await this.work();
    await this.#runRemaining();
    await this.#successor.groups.delete(this.#name);
    await this.#successor.logs.delete(this.#name);
    for (const client of [this.#writer, this.#successor]) await client.close();
  }

  /** A restore keeps the lowest cursor of the shares, which is that of the failing job. */
  async requireRestored(restored: ProcessCluster): Promise<void> {
    await using client = await connectRelease(currentRelease, restored);
    const { cursor, end } = await this.#status(client);
    deepStrictEqual({ cursor, end }, { cursor: 0, end: 1 + 2 * keys.length });
  }

  async #runUnequalShares(): Promise<void> {
    // The paused worker is closed last, because the other one would take over its jobs.
    await using paused = this.#startWorker(this.#writer);
    await using ahead = this.#startWorker(this.#writer);
    await this.#untilShared([paused, ahead], 0);
    paused.consumer.pause();
    await this.#append(keys.map((key) => `${key}/1`));
    await until('one share is ahead', () => this.#remaining.size < keys.length);
  }

  async #runRemaining(): Promise<void> {
    const expected = [...this.#remaining, ...keys.map((key) => `${key}/2`)].map((job) => `${job} attempt 1`);
    await using first = this.#startWorker(this.#successor);
    await using second = this.#startWorker(this.#writer);
    await this.#untilShared([first, second], 2);
    await this.#successor.groups.retry(this.#name, { log: this.#name, offset: 0 });
    await eventually(async () => deepStrictEqual((await this.#status(this.#successor)).lag, 0));
    deepStrictEqual([...first.calls, ...second.calls].sort(), [...expected, `${failingJob} attempt 2`].sort());
  }

  /** Waits until the workers share the log, and has them run a job of each key. */
  async #untilShared(workers: readonly Worker[], round: number): Promise<void> {
    await eventually(async () => deepStrictEqual((await this.#status(this.#writer)).sharedBy?.length, workers.length));
    await until('each worker has its share', () => workers.every(({ consumer }) => consumer.logs.length === 1));
    await this.#append([...(round === 0 ? [failingJob] : []), ...keys.map((key) => `${key}/${round}`)]);
    await eventually(() => deepStrictEqual([...this.#remaining], []));
    for (const { calls } of workers) {
      if (!calls.some((call) => call.includes(`/${round} `))) throw new Error('expected that each worker has a share');
    }
  }

  #startWorker(client: Commitlog): Worker {
    const consumer = client.consumer({
      group: this.#name,
      logs: this.#name,
      concurrency: 'key',
      retry: { first: `${hourMs}ms`, max: `${hourMs}ms` },
      // Without this callback, the worker prints the planned failure.
      on: { retry: () => {} },
    });
    const calls: string[] = [];
    const running = consumer.run(({ value }, { attempt }) => {
      const job = `${Buffer.from(value)}`;
      calls.push(`${job} attempt ${attempt}`);
      this.#remaining.delete(job);
      if (job === failingJob && attempt === 1) throw new Error(`${job} fails`);
    });
    const close = async (): Promise<void> => {
      await consumer.close();
      await running;
    };
    return { calls, consumer, [Symbol.asyncDispose]: close };
  }

  async #append(jobs: readonly string[]): Promise<void> {
    for (const job of jobs) this.#remaining.add(job);
    const records = jobs.map((job) => ({ key: job.split('/')[0]!, value: Buffer.from(job) }));
    await this.#writer.log(this.#name).appendBatch(records);
  }

  async #progress(client: Commitlog): Promise<object> {
    const { cursor, front, waitingLanes } = await this.#status(client);
    const jobs: object[] = [];
    for await (const { offset, attempts, dueAtMs } of client.groups.jobs(this.#name))
      jobs.push({ offset, attempts, dueAtMs });
    return { cursor, front, waitingLanes, jobs };
  }

  async #status(client: Commitlog): Promise<GroupLogDescription> {
    return (await client.groups.describe(this.#name))!.logs[0]!;
  }
}
