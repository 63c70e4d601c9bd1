import { type CompleteLog, type LogComponents, LogError, openLog } from '@commitlog/log';
import { sleep } from '@commitlog/runtime';
import type { SeededRandom, Sometimes } from '@commitlog/simulation';
import { Violation } from '@commitlog/simulation/cluster';
import { batchOf, differenceOf, type KnownLog, valuesIn } from './model.js';
import type { Plan } from './plan.js';

/** What the users of all logs in one process share. */
export interface Process {
  readonly plan: Plan;
  readonly components: LogComponents;
  readonly sometimes: Sometimes;
  /** Whether the users should close their logs. */
  isStopping(): boolean;
  /** The users begin nothing before this time. */
  pausedUntilMs(): number;
  nextValue(): string;
  onAcknowledged(): void;
}

/**
 * Uses one log as a replica does: appends, truncates for a new leader, rests, opens the log again
 * after an error, and deletes and creates it again.
 */
export class LogUser {
  known: KnownLog;
  readonly #process: Process;
  readonly #random: SeededRandom;

  constructor(known: KnownLog, process: Process, random: SeededRandom) {
    this.known = known;
    this.#process = process;
    this.#random = random;
  }

  /** Each check reads all batches, so logs must stay short. */
  get #isLong(): boolean {
    return (this.known.allowed[0]?.length ?? 0) > 30;
  }

  async run(): Promise<void> {
    const { components, sometimes } = this.#process;
    while (!this.#process.isStopping()) {
      try {
        await this.#use(await this.#open());
      } catch (error) {
        if (!(error instanceof LogError) || !['no-space', 'fenced'].includes(error.code)) throw error;
        if (error.code === 'no-space') sometimes.reached('an append finds the disk full');
        await sleep(1 + this.#random.below(20), components.clock);
      }
    }
  }

  async #open(): Promise<CompleteLog> {
    const { plan, components } = this.#process;
    const { path, storageId } = this.known;
    const isNew = this.known.allowed.length === 0;
    if (isNew) await this.#delete();
    const directBytesPerSecond = this.#random.pick([0, 0, 20_000]);
    const settings = { dir: path, storageId, create: isNew, segmentBytes: plan.segmentBytes, directBytesPerSecond };
    const log = await openLog(settings, components);
    const values = await valuesOf(log);
    const difference = isNew ? undefined : differenceOf(this.known, values);
    if (difference !== undefined) throw new Violation('acknowledged batches stay', `after an opening, ${difference}`);
    this.#allow(values);
    return log;
  }

  async #use(log: CompleteLog): Promise<void> {
    const { components, sometimes } = this.#process;
    const random = this.#random;
    try {
      while (!this.#process.isStopping() && !this.#isLong && !random.chance(0.02)) {
        if (random.chance(0.04)) await this.#truncate(log);
        else if (random.chance(0.03)) await log.rest();
        else await this.#append(log);
        if (random.chance(0.5)) await sleep(random.below(10), components.clock);
        const pauseMs = this.#process.pausedUntilMs() - components.clock.monotonicMs();
        if (pauseMs > 0) await sleep(pauseMs, components.clock);
      }
    } finally {
      await log.close();
    }
    if (this.#process.isStopping() || (!this.#isLong && random.chance(0.5))) return;
    // With the same storage id, as after a copy that was interrupted.
    sometimes.reached('a log is created again');
    this.#allow();
  }

  async #append(log: CompleteLog): Promise<void> {
    const { plan } = this.#process;
    const random = this.#random;
    const [before = []] = this.known.allowed;
    const values = Array.from({ length: 1 + random.below(3) }, () => this.#process.nextValue());
    this.#allow(before, ...values.map((_, at) => [...before, ...values.slice(0, at + 1)]));
    const bytesOf = (): number => (random.chance(plan.largeShare) ? 66_000 : random.pick([20, 20, 300, 2000, 5000]));
    const appends = values.map(async (value, at) => {
      await log.append(batchOf(value, bytesOf()));
      this.#allow(...this.known.allowed.filter(({ length }) => length > before.length + at));
      this.#process.onAcknowledged();
    });
    for (const append of await Promise.allSettled(appends)) if (append.status === 'rejected') throw append.reason;
  }

  async #truncate(log: CompleteLog): Promise<void> {
    const [before = []] = this.known.allowed;
    const kept = before.slice(0, Math.max(0, before.length - 1 - this.#random.below(5)));
    this.#allow(before, kept);
    await log.truncateAfter(kept.length);
    this.#allow(kept);
  }

  async #delete(): Promise<void> {
    const { files } = this.#process.components;
    const { path } = this.known;
    await files.makeDirectory(path);
    for (const name of await files.list(path)) await files.remove(`${path}/${name}`);
    await files.syncDirectory(path);
  }

  #allow(...allowed: KnownLog['allowed']): void {
    this.known = { ...this.known, allowed };
  }
}

/** @throws Violation if the log has damage, which no fault of this simulation explains */
export async function valuesOf(log: CompleteLog): Promise<string[]> {
  const [damage] = log.damage;
  if (damage !== undefined) throw new Violation('acknowledged batches stay', `damage: ${JSON.stringify(damage)}`);
  const slices = async function* (): AsyncGenerator<Buffer> {
    for await (const { bytes } of log.slices({ from: 'start' })) yield bytes;
  };
  return await valuesIn(slices());
}
