import { deepStrictEqual } from 'node:assert';
import type { Commitlog, GroupLogDescription } from '@commitlog/client';
import { eventually } from '../cluster/waiting.js';
import { sdkOf, since } from './release.js';
import type { Clients, StoredData, Writer } from './stored-data.js';

/** No delay of this length ends during the test. */
const hourMs = 3_600_000;

/** What a worker does with a job, which is named `<key>/<number>`. It fails by throwing. */
type Handler = (job: string, attempt: number) => void;

/**
 * A consumer group whose saved progress has finished jobs after its cursor, a job with failed
 * attempts, and one that waits for a retry. No worker runs while the nodes are replaced, so the
 * next one gets the progress exactly as the other release has stored it.
 */
export class WorkerProgress implements StoredData {
  readonly #name: string;
  /** Number of jobs in the log. */
  #count = 0;
  /** When the next attempt of `delayed/1` is due, in ms since 1970. */
  #retryAtMs = 0;
  /** The progress in the writer's backup. Releases up to 0.4.0 copy only the cursor. */
  #backedUp: Pick<GroupLogDescription, 'front' | 'waitingLanes'> = {};

  private constructor(name: string) {
    this.#name = name;
  }

  static async write({ release, protocol, client: writer }: Writer, name: string): Promise<WorkerProgress> {
    const progress = new WorkerProgress(name);
    const { retryLater } = await sdkOf(release);
    const retryOf = protocol >= since.units ? retryAfter : (ms: number) => ({ retryMs: { first: ms, max: ms } });
    const calls = new Set<string>();
    const handler: Handler = (job, attempt) => {
      calls.add(`${job} attempt ${attempt}`);
      // This uses no attempt, so the job stays at its third one until the handover.
      if (job === 'flaky/1' && attempt === 3) throw retryLater({ afterMs: 500 });
      if (!job.startsWith('done/')) throw new Error(`${job} fails`);
    };
    await writer.logs.create(name, {});
    await progress.#add(writer, ['done/1', 'flaky/1', 'done/2', 'flaky/2']);
    await runWorker(writer, name, retryOf(10), handler, () => deepStrictEqual(calls.has('flaky/1 attempt 3'), true));
    await progress.#add(writer, ['delayed/1', 'delayed/2', 'done/3']);
    await runWorker(writer, name, retryOf(hourMs), handler, async () => {
      const { lastFailure } = await statusOf(writer, name);
      deepStrictEqual([lastFailure?.offset, calls.has('done/3 attempt 1')], [4, true]);
      progress.#retryAtMs = lastFailure!.retryAtMs!;
    });
    await progress.work({ successor: writer, all: [writer] });
    if (protocol >= since.progressInBackups) progress.#backedUp = { front: progress.#count, waitingLanes: 2 };
    return progress;
  }

  async work({ all }: Clients): Promise<void> {
    for (const client of all) {
      const { cursor, front, waitingLanes } = await statusOf(client, this.#name);
      deepStrictEqual({ cursor, front, waitingLanes }, { cursor: 1, front: this.#count, waitingLanes: 2 });
    }
  }

  async finish(clients: Clients): Promise<void> {
    const { successor } = clients;
    await this.work(clients);
    await this.#add(successor, ['done/4']);
    const calls: string[] = [];
    const handler: Handler = (job, attempt) => void calls.push(`${job} attempt ${attempt}`);
    await runWorker(successor, this.#name, retryAfter(hourMs), handler, async () => {
      const { cursor, front, wait } = await statusOf(successor, this.#name);
      deepStrictEqual(
        { cursor, front, reason: wait?.reason, untilMs: wait?.untilMs },
        { cursor: 4, front: this.#count, reason: 'retry', untilMs: this.#retryAtMs },
      );
    });
    deepStrictEqual(calls.toSorted(), ['done/4 attempt 1', 'flaky/1 attempt 3', 'flaky/2 attempt 1']);
    await successor.groups.delete(this.#name);
    await successor.logs.delete(this.#name);
  }

  async requireRestored(client: Commitlog): Promise<void> {
    const { cursor, front, waitingLanes } = await statusOf(client, this.#name);
    deepStrictEqual([cursor, front, waitingLanes], [1, this.#backedUp.front, this.#backedUp.waitingLanes]);
  }

  async #add(client: Commitlog, jobs: readonly string[]): Promise<void> {
    await client.log(this.#name).appendBatch(jobs.map((job) => ({ key: job.split('/')[0]!, value: Buffer.from(job) })));
    this.#count += jobs.length;
  }
}

/** The setting for one fixed delay between attempts. */
function retryAfter(ms: number): object {
  return { retry: { first: `${ms}ms`, max: `${ms}ms` } };
}

/** Runs a worker until `check` throws no error, and closes it, which saves its progress. */
async function runWorker(
  client: Commitlog,
  name: string,
  retry: object,
  handler: Handler,
  check: () => unknown,
): Promise<void> {
  await using worker = client.consumer({
    group: name,
    logs: name,
    concurrency: 'key',
    ...retry,
    // Without this callback, the worker prints each planned failure.
    on: { retry: () => {} },
  });
  const running = worker.run(({ value }, { attempt }) => handler(`${Buffer.from(value)}`, attempt));
  await Promise.race([running, eventually(check, { timeoutMs: 60_000 })]);
  await worker.close();
  await running;
}

async function statusOf(client: Commitlog, group: string): Promise<GroupLogDescription> {
  return (await client.groups.describe(group))!.logs[0]!;
}
