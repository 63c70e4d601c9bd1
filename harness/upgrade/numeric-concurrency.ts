import { deepStrictEqual } from 'node:assert';
import { protocolNumbers } from '@commitlog/api/peer';
import type { Commitlog } from '@commitlog/client';
import { eventually } from '../cluster/waiting.js';
import { connectRelease, currentRelease } from './release.js';
import type { StoredData, Writer } from './stored-data.js';

type Age = 'old' | 'new';
type Concurrency = number | 'key';

/** A group in which a worker with `concurrency: 4` leaves jobs to a worker with these settings. */
interface Succession {
  readonly from: Age;
  readonly to: Age;
  readonly concurrency: Concurrency;
}

/** The earlier release must not take the progress for that of any of its own kinds. */
const successions: readonly Succession[] = [
  { from: 'old', to: 'new', concurrency: 4 },
  { from: 'new', to: 'new', concurrency: 4 },
  { from: 'new', to: 'old', concurrency: 4 },
  { from: 'new', to: 'old', concurrency: 'key' },
  { from: 'new', to: 'old', concurrency: 1 },
];

/** A job is named `<key>/<number>`. Those that begin with the slash have no key. */
const jobs = ['ada/1', 'bob/1', '/1', 'ada/2', '/2', 'bob/2', '/3', 'ada/3', '/4'];
/** These fail in the first worker. */
const failing = ['ada/1', '/1', '/3'];
/** What the first worker leaves undone. Up to 0.5.0, a number kept no order. */
const leftBy: Readonly<Record<Age, readonly string[]>> = { old: failing, new: [...failing, 'ada/2', 'ada/3'] };

/** No delay of this length ends during the test. */
const hourMs = 3_600_000;

/**
 * Groups whose workers have a number as `concurrency`. Its progress has a format that 0.5.0 does
 * not know, so a handover between the releases may repeat jobs, but must skip none.
 */
export class NumericConcurrency implements StoredData {
  readonly #log: string;
  readonly #clients: Readonly<Record<Age, Commitlog>>;

  private constructor(log: string, clients: Readonly<Record<Age, Commitlog>>) {
    this.#log = log;
    this.#clients = clients;
  }

  /** Whether this is 0.5.0, the last release in which a number kept no order. */
  static concerns(protocol: number): boolean {
    return protocol === protocolNumbers.orderedConcurrency - 1;
  }

  /** The nodes may run either release, now and in {@link finish}. */
  static async write({ cluster, client: old }: Writer, log: string): Promise<NumericConcurrency> {
    const clients = { old, new: await connectRelease(currentRelease, cluster) };
    const data = new NumericConcurrency(log, clients);
    await clients.old.logs.create(log, {});
    const records = jobs.map((job) => ({ key: job.split('/')[0] || undefined, value: Buffer.from(job) }));
    await clients.old.log(log).appendBatch(records);
    await Promise.all(successions.map((each) => data.#leaveJobs(each)));
    return data;
  }

  async work(): Promise<void> {
    for (const each of successions) {
      const { cursor, front, waitingLanes } = (await this.#clients.new.groups.describe(this.#groupOf(each)))!.logs[0]!;
      deepStrictEqual({ cursor, front, waitingLanes }, { cursor: 0, front: jobs.length, waitingLanes: failing.length });
    }
  }

  async finish(): Promise<void> {
    await this.work();
    await Promise.all(
      successions.map(async (each) => {
        const calls = await this.#finishJobs(this.#clients[each.to], each);
        if (each.from === each.to) deepStrictEqual(calls.toSorted(), leftBy[each.from].toSorted());
        await this.#clients.new.groups.delete(this.#groupOf(each));
      }),
    );
    await this.#clients.new.logs.delete(this.#log);
    await this.#clients.new.close();
  }

  async requireRestored(client: Commitlog): Promise<void> {
    await Promise.all(successions.map((each) => this.#finishJobs(client, each)));
  }

  async #leaveJobs(succession: Succession): Promise<void> {
    const { from } = succession;
    const expected = jobs.filter((job) => failing.includes(job) || !leftBy[from].includes(job)).sort();
    const worker = { group: this.#groupOf(succession), concurrency: 4, retryMs: hourMs, failing };
    const check = (calls: readonly string[]): void => deepStrictEqual(calls.toSorted(), expected);
    check(await this.#runWorker(this.#clients[from], worker, check));
  }

  /** @returns the jobs that the next worker has run */
  async #finishJobs(client: Commitlog, succession: Succession): Promise<readonly string[]> {
    const { from, concurrency } = succession;
    const group = this.#groupOf(succession);
    // A shorter maximum also ends the delays that the worker inherits.
    const calls = await this.#runWorker(client, { group, concurrency, retryMs: 1, failing: [] }, async () =>
      deepStrictEqual((await client.groups.describe(group))!.logs[0]!.cursor, jobs.length),
    );
    const skipped = leftBy[from].filter((job) => !calls.includes(job));
    deepStrictEqual(skipped, [], `${group} has skipped ${skipped.join(', ')}`);
    return calls;
  }

  /** Runs a worker until `check` throws no error, and closes it. @returns the jobs of its calls */
  async #runWorker(
    client: Commitlog,
    worker: { group: string; concurrency: Concurrency; retryMs: number; failing: readonly string[] },
    check: (calls: readonly string[]) => unknown,
  ): Promise<readonly string[]> {
    const { group, concurrency, retryMs } = worker;
    await using consumer = client.consumer({
      ...{ group, logs: this.#log, concurrency },
      retry: { first: `${retryMs}ms`, max: `${retryMs}ms` },
      // Without this callback, the worker prints each planned failure.
      on: { retry: () => {} },
    });
    const calls: string[] = [];
    const running = consumer.run(({ value }) => {
      const job = `${Buffer.from(value)}`;
      calls.push(job);
      if (worker.failing.includes(job)) throw new Error(`${job} fails`);
    });
    await Promise.race([running, eventually(() => check(calls), { timeoutMs: 60_000 })]);
    await consumer.close();
    await running;
    return calls;
  }

  #groupOf({ from, to, concurrency }: Succession): string {
    return `${this.#log}-${from}-to-${to}-${concurrency}`;
  }
}
