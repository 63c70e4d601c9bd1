import { deepStrictEqual } from 'node:assert';
import type { Commitlog, Consumer, GroupLogDescription } from '@commitlog/client';
import { eventually, until } from '../cluster/waiting.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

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
 * replaced, and afterwards two workers must run exactly the remaining jobs.
 */
export class SharedKeys implements StoredData {
  readonly #name: string;
  /** The jobs that were appended and have not run. */
  readonly #remaining = new Set<string>();
  /** As the release that has saved it reports it. */
  #saved: object = {};

  private constructor(name: string) {
    this.#name = name;
  }

  static async write({ client: writer }: Writer, name: string): Promise<SharedKeys> {
    const data = new SharedKeys(name);
    await writer.logs.create(name, {});
    await data.#runUnequalShares(writer);
    if (data.#remaining.size === 0) throw new Error('expected that the paused worker leaves jobs undone');
    data.#saved = await data.#progress(writer);
    return data;
  }

  async work({ all }: Clients): Promise<void> {
    for (const client of all) deepStrictEqual(await this.#progress(client), this.#saved);
  }

  async finish(clients: Clients): Promise<void> {
    const { successor } = clients;
    await this.work(clients);
    await this.#runRemaining(clients);
    await successor.groups.delete(this.#name);
    await successor.logs.delete(this.#name);
  }

  /** A restore keeps the lowest cursor of the shares, which is that of the failing job. */
  async requireRestored(client: Commitlog): Promise<void> {
    const { cursor, end } = await this.#status(client);
    deepStrictEqual({ cursor, end }, { cursor: 0, end: 1 + 2 * keys.length });
  }

  async #runUnequalShares(client: Commitlog): Promise<void> {
    // The paused worker is closed last, because the other one would take over its jobs.
    await using paused = this.#startWorker(client);
    await using ahead = this.#startWorker(client);
    await this.#untilShared(client, [paused, ahead], 0);
    paused.consumer.pause();
    await this.#append(
      client,
      keys.map((key) => `${key}/1`),
    );
    await until('one share is ahead', () => this.#remaining.size < keys.length);
  }

  async #runRemaining({ successor, all }: Clients): Promise<void> {
    const expected = [...this.#remaining, ...keys.map((key) => `${key}/2`)].map((job) => `${job} attempt 1`);
    await using first = this.#startWorker(successor);
    await using second = this.#startWorker(all[0]!);
    await this.#untilShared(successor, [first, second], 2);
    await successor.groups.retry(this.#name, { log: this.#name, offset: 0 });
    await eventually(async () => deepStrictEqual((await this.#status(successor)).lag, 0));
    deepStrictEqual([...first.calls, ...second.calls].sort(), [...expected, `${failingJob} attempt 2`].sort());
  }

  /** Waits until the workers share the log, and has them run a job of each key. */
  async #untilShared(client: Commitlog, workers: readonly Worker[], round: number): Promise<void> {
    await eventually(async () => deepStrictEqual((await this.#status(client)).sharedBy?.length, workers.length));
    await until('each worker has its share', () => workers.every(({ consumer }) => consumer.logs.length === 1));
    await this.#append(client, [...(round === 0 ? [failingJob] : []), ...keys.map((key) => `${key}/${round}`)]);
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

  async #append(client: Commitlog, jobs: readonly string[]): Promise<void> {
    for (const job of jobs) this.#remaining.add(job);
    const records = jobs.map((job) => ({ key: job.split('/')[0]!, value: Buffer.from(job) }));
    await client.log(this.#name).appendBatch(records);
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
