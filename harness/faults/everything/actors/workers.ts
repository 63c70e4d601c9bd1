import type { Commitlog, Consumer, FailedRecord } from '@commitlog/client';
import type { SeededRandom } from '@commitlog/simulation';
import { loadSdk } from '../../../cluster/sdk.js';
import { Checker } from '../../../load/checker.js';
import type { Numbered } from '../../../load/ledger.js';
import { pause } from '../../../load/load.js';
import type { Part, World } from '../actor.js';
import { idOf } from '../model.js';
import { pauseAndResume } from '../pauses.js';
import { stableRecordsOf } from '../programs.js';

const group = 'billing';
const workerCount = 3;
/** A job may run again until its end is saved, which a failover can delay. */
const unsavedMs = 15_000;
/** Longer than that, so that finished jobs pile up after the cursor. */
const postponedMs = 25_000;

/** A worker with its own connections, as if it were a process. */
interface Worker {
  readonly client: Commitlog<Numbered>;
  readonly consumer: Consumer<Numbered>;
  errors: number;
}

/** The last delivery of a job. */
interface Job {
  readonly record: Numbered;
  readonly log: string;
  readonly offset: number;
  readonly deliveredMs: number;
  /** Set while the manual does not allow the job to run again. */
  finishedMs?: number | undefined;
}

/** Workers that share the keys of `orders`, with retries, dead letters, seeks and pauses. */
export async function workers(world: World): Promise<Part> {
  const team = new Team(world, await loadSdk());
  for (let count = 0; count < workerCount; count += 1) await team.add();
  const { turns } = world.model.orders;
  return {
    actions: [
      { name: 'deployment', everyMs: 15_000, run: (random) => team.deploy(random) },
      { name: 'seek', everyMs: 20_000, run: (random) => turns.take(() => team.seek(random)) },
      { name: 'replay', everyMs: 60_000, run: () => turns.take(() => team.replay()) },
      {
        name: `pause ${group}`,
        everyMs: 30_000,
        run: (random) => turns.take(() => pauseAndResume(world, group, random)),
      },
    ],
    finish: () => team.finish(),
  };
}

/** A few jobs fail until they are fixed, fail once, or are postponed once. */
function kindOf({ key, number }: Numbered): 'declined' | 'busy' | 'postponed' | undefined {
  if (number % 97 === 13) return 'declined';
  if (number % 23 === 5) return 'busy';
  return number % 101 === 20 && key.endsWith('-0') ? 'postponed' : undefined;
}

class Team {
  readonly #world: World;
  readonly #sdk: typeof import('@commitlog/client');
  readonly #workers: Worker[] = [];
  readonly #delivered: Checker;
  readonly #finished: Checker;
  readonly #jobs: Map<string, Job> = new Map();
  /** The ids of the dead letters that have not run since, and of those that will succeed. */
  readonly #letters: Set<string> = new Set();
  readonly #fixed: Set<string> = new Set();
  #isAllFixed = false;
  /** The number of removed records that the workers were told of. */
  #told = 0;

  constructor(world: World, sdk: typeof import('@commitlog/client')) {
    this.#world = world;
    this.#sdk = sdk;
    const { ledger, onRestore } = world.model.orders;
    this.#delivered = new Checker(ledger);
    this.#finished = new Checker(ledger);
    onRestore.push((backupMs) => {
      this.#allowRepeats(({ finishedMs = 0 }) => finishedMs > backupMs - unsavedMs);
      // These jobs come again from the log, and can then become new letters.
      for (const id of this.#letters) {
        if (this.#jobs.get(id)!.deliveredMs > backupMs - unsavedMs) this.#letters.delete(id);
      }
    });
  }

  async add(): Promise<void> {
    const { model, note, connect } = this.#world;
    const client = await connect();
    const consumer = client.consumer({
      ...{ group, logs: 'orders', concurrency: { by: 'key', running: 8 }, maxAttempts: 3 },
      on: {
        retry() {},
        deadLetter: (failed) => this.#noteLetter(failed),
        skipped: (log, count) => {
          this.#told += count;
          note(`a worker was told of ${count} removed records in ${log}`);
        },
        error: (error) => {
          worker.errors += 1;
          note(`a worker was told: ${error}`);
        },
      },
    });
    const worker = { client, consumer, errors: 0 };
    this.#workers.push(worker);
    consumer
      .run(({ value, offset }, { log, attempt }) => this.#handle({ record: value, log, offset }, attempt))
      .catch((error: unknown) => model.report('stuck', `a worker has stopped: ${error}`));
  }

  /** Starts a new worker, and stops the oldest one soon afterwards. */
  async deploy(random: SeededRandom, meanwhile?: () => Promise<void>): Promise<void> {
    await this.add();
    await pause(random.below(1500), this.#world.cluster.stopped);
    await meanwhile?.();
    const { client, consumer } = this.#workers.shift()!;
    await consumer.close();
    await client.close();
  }

  /** A worker goes back by some records during a deployment. It gets them again, or an error. */
  async seek(random: SeededRandom): Promise<void> {
    const { model, note } = this.#world;
    const worker = this.#workers.findLast(({ consumer }) => consumer.logs.length > 0);
    if (worker === undefined) return;
    const { log } = random.pick(worker.consumer.logs);
    const records = await stableRecordsOf(worker.client, log);
    // A later offset would skip the unfinished jobs of another worker's share.
    const unfinished = records.findIndex(({ value }) => !this.#finished.has(value) && !this.#letters.has(idOf(value)));
    const target = records[Math.max(0, (unfinished === -1 ? records.length : unfinished) - 1 - random.below(50))];
    if (target === undefined) return;
    await this.deploy(random, async () => {
      const [soughtMs, errors] = [performance.now(), worker.errors];
      const isAfter = (job: Job): boolean => job.log === log && job.offset >= target.offset;
      try {
        worker.consumer.seek(log, target.offset);
      } catch (error) {
        return note(`a seek was refused: ${error}`);
      }
      note(`a worker has sought offset ${target.offset} of ${log}`);
      this.#allowRepeats(isAfter);
      // If trimmed jobs were still waiting, the program itself has passed over them.
      model.orders.trimmed.delete(log);
      const isDelivered = (): boolean => (this.#jobs.get(idOf(target.value))?.deliveredMs ?? 0) > soughtMs;
      const what = `the seek to offset ${target.offset} of ${log} delivers that record`;
      await model.expect('withoutEffect', what, () => isDelivered() || worker.errors > errors);
    });
  }

  /** Fixes the cause of the present dead letters, and replays them. */
  async replay(): Promise<void> {
    const { operator } = this.#world;
    const letters = [...this.#letters].map((id) => this.#jobs.get(id)!.record);
    for (const record of letters) this.#fixed.add(idOf(record));
    await operator.command(['group', 'replay', group], () => {
      const waiting = this.#finished.missing(letters);
      if (waiting.length === 0) return true;
      throw new Error(`${waiting.length} dead letters have not run, such as ${idOf(waiting[0]!)}`);
    });
  }

  async finish(): Promise<void> {
    const { model, operator } = this.#world;
    this.#isAllFixed = true;
    await model.catchUp('the workers', this.#delivered);
    // A job that has just failed for the last time is not a letter yet.
    await model.expect('stuck', `the group ${group} has no lag`, async () => {
      const { logs } = await this.#workers[0]!.client.groups.describe(group);
      return logs.every(({ lag }) => lag === 0);
    });
    await operator.command(['group', 'replay', group]);
    await model.catchUp('the workers, with a replay,', this.#finished);
    const missed = [...model.orders.trimmed.values()].flat().filter((record) => !this.#delivered.has(record));
    model.reportRecords('skipped', 'trimmed records that no worker was told of', missed.slice(this.#told));
    await Promise.all(this.#workers.map(({ consumer }) => consumer.close()));
  }

  #handle(delivery: Omit<Job, 'deliveredMs'>, attempt: number): void {
    const { model } = this.#world;
    const { record } = delivery;
    const [id, nowMs] = [idOf(record), performance.now()];
    model.noteHandler(group, record);
    const earlier = this.#jobs.get(id);
    const fault = this.#delivered.note(record);
    if (fault === 'reordered') model.reportRecords('skipped', 'the workers got later jobs before', [record]);
    if (fault === 'invented') model.reportRecords('duplicated', 'the workers got an aborted record', [record]);
    const job: Job = { ...delivery, deliveredMs: nowMs };
    this.#jobs.set(id, job);
    const kind = kindOf(record);
    if (kind === 'declined' && !this.#isAllFixed && !this.#fixed.has(id)) throw new Error('the card is declined');
    if (kind === 'busy' && attempt === 1) throw new Error('the bank is busy');
    if (kind === 'postponed' && earlier === undefined && !this.#isAllFixed) {
      throw this.#sdk.retryLater({ afterMs: postponedMs });
    }
    const sinceMs = Math.round(nowMs - (earlier?.finishedMs ?? nowMs));
    if (sinceMs > 2 * unsavedMs) model.report('duplicated', `the job ${id} has run again after ${sinceMs} ms`);
    // After a reset, a dead letter may run both from the log and in a replay.
    if (kind !== 'declined') job.finishedMs = nowMs;
    this.#finished.note(record);
    this.#letters.delete(id);
  }

  #noteLetter({ log, offset }: FailedRecord): void {
    const jobs = [...this.#jobs.values()].filter((job) => job.log === log && job.offset === offset);
    // A restored log uses its offsets again.
    const [job] = jobs.sort((one, other) => other.deliveredMs - one.deliveredMs);
    if (job !== undefined) this.#letters.add(idOf(job.record));
  }

  #allowRepeats(isAllowed: (job: Job) => boolean): void {
    for (const job of this.#jobs.values()) if (isAllowed(job)) job.finishedMs = undefined;
  }
}
