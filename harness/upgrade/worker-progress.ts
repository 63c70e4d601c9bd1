import { deepStrictEqual } from 'node:assert';
import { protocolNumbers } from '@commitlog/api/peer';
import type { Commitlog, GroupLogDescription } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { eventually } from '../cluster/waiting.js';
import type { BackedUpData } from './old-backup.js';
import { connectRelease, currentRelease, type Handover, protocolOf, sdkOf, takesUnits } from './release.js';

/** No delay of this length ends during the test. */
const hourMs = 3_600_000;

/** What a worker does with a job, which is named `<key>/<number>`. It fails by throwing. */
type Handler = (job: string, attempt: number) => void;

/**
 * A consumer group whose saved progress has finished jobs after its cursor, a job with failed
 * attempts, and one that waits for a retry. No worker runs while the nodes are replaced, so the
 * next one gets the progress exactly as the other release has stored it.
 */
export class WorkerProgress implements BackedUpData {
  readonly #name: string;
  readonly #writer: Commitlog;
  readonly #successor: Commitlog;
  /** The successor's setting for the delay of retries. */
  readonly #laterRetry: object;
  /** Number of jobs in the log. */
  #count = 0;
  /** When the next attempt of `delayed/1` is due, in ms since 1970. */
  #retryAtMs = 0;
  /** The progress in the writer's backup. Releases up to 0.4.0 copy only the cursor. */
  #backedUp: Pick<GroupLogDescription, 'front' | 'waitingLanes'> = {};

  private constructor(name: string, writer: Commitlog, successor: Commitlog, laterRetry: object) {
    this.#name = name;
    this.#writer = writer;
    this.#successor = successor;
    this.#laterRetry = laterRetry;
  }

  static async write(cluster: ProcessCluster, { name, from, to }: Handover): Promise<WorkerProgress> {
    const writer = await connectRelease(from, cluster);
    const progress = new WorkerProgress(name, writer, await connectRelease(to, cluster), await retryOf(to, hourMs));
    const { retryLater } = await sdkOf(from);
    const calls = new Set<string>();
    const handler: Handler = (job, attempt) => {
      calls.add(`${job} attempt ${attempt}`);
      // This uses no attempt, so the job stays at its third one until the handover.
      if (job === 'flaky/1' && attempt === 3) throw retryLater({ afterMs: 500 });
      if (!job.startsWith('done/')) throw new Error(`${job} fails`);
    };
    await writer.logs.create(name, {});
    await progress.#add(['done/1', 'flaky/1', 'done/2', 'flaky/2']);
    await runWorker(writer, name, await retryOf(from, 10), handler, () =>
      deepStrictEqual(calls.has('flaky/1 attempt 3'), true),
    );
    await progress.#add(['delayed/1', 'delayed/2', 'done/3']);
    await runWorker(writer, name, await retryOf(from, hourMs), handler, async () => {
      const { lastFailure } = await statusOf(writer, name);
      deepStrictEqual([lastFailure?.offset, calls.has('done/3 attempt 1')], [4, true]);
      progress.#retryAtMs = lastFailure!.retryAtMs!;
    });
    await progress.work();
    if ((await protocolOf(from)) >= protocolNumbers.restoredLetters)
      progress.#backedUp = { front: progress.#count, waitingLanes: 2 };
    return progress;
  }

  async work(): Promise<void> {
    for (const client of [this.#writer, this.#successor]) {
      const { cursor, front, waitingLanes } = await statusOf(client, this.#name);
      deepStrictEqual({ cursor, front, waitingLanes }, { cursor: 1, front: this.#count, waitingLanes: 2 });
    }
  }

  async finish(): Promise<void> {
    await this.work();
    await this.#add(['done/4']);
    const calls: string[] = [];
    const handler: Handler = (job, attempt) => void calls.push(`${job} attempt ${attempt}`);
    await runWorker(this.#successor, this.#name, this.#laterRetry, handler, async () => {
      const { cursor, front, wait } = await statusOf(this.#successor, this.#name);
      deepStrictEqual(
        { cursor, front, reason: wait?.reason, untilMs: wait?.untilMs },
        { cursor: 4, front: this.#count, reason: 'retry', untilMs: this.#retryAtMs },
      );
    });
    deepStrictEqual(calls.toSorted(), ['done/4 attempt 1', 'flaky/1 attempt 3', 'flaky/2 attempt 1']);
    await this.#successor.groups.delete(this.#name);
    await this.#successor.logs.delete(this.#name);
    for (const client of [this.#writer, this.#successor]) await client.close();
  }

  async requireRestored(restored: ProcessCluster): Promise<void> {
    await using client = await connectRelease(currentRelease, restored);
    const { cursor, front, waitingLanes } = await statusOf(client, this.#name);
    deepStrictEqual([cursor, front, waitingLanes], [1, this.#backedUp.front, this.#backedUp.waitingLanes]);
  }

  async #add(jobs: readonly string[]): Promise<void> {
    await this.#writer
      .log(this.#name)
      .appendBatch(jobs.map((job) => ({ key: job.split('/')[0]!, value: Buffer.from(job) })));
    this.#count += jobs.length;
  }
}

/** The setting for one fixed delay between attempts, in the form that a release takes. */
async function retryOf(release: string, ms: number): Promise<object> {
  return (await takesUnits(release))
    ? { retry: { first: `${ms}ms`, max: `${ms}ms` } }
    : { retryMs: { first: ms, max: ms } };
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
