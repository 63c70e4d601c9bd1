import { type Log, type LogComponents, LogError, openLog } from '@commitlog/log';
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

/** A batch of this size is too large for the journal. */
const largeBytes = 66_000;

/**
 * Uses one log as a replica does: appends, truncates for a new leader, compacts, rests, opens the
 * log again after an error, and deletes and creates it again.
 */
export class LogUser {
  #known: KnownLog;
  /** When each value was acknowledged that the log has got in this process. */
  readonly #acknowledgedMs = new Map<string, number>();
  readonly #process: Process;
  readonly #random: SeededRandom;

  constructor(known: KnownLog, process: Process, random: SeededRandom) {
    this.#known = known;
    this.#process = process;
    this.#random = random;
  }

  /** What a crash at this time must leave. */
  knownAt(nowMs: number): KnownLog {
    const [values = []] = this.#known.allowed;
    const isOld = (value: string): boolean => (this.#acknowledgedMs.get(value) ?? nowMs) < nowMs - 1000;
    return { ...this.#known, oldCount: Math.max(this.#known.oldCount, values.findLastIndex(isOld) + 1) };
  }

  /** Each check reads all batches, so logs must stay short. */
  get #isLong(): boolean {
    return (this.#known.allowed[0]?.length ?? 0) > 30;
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

  async #open(): Promise<Log> {
    const { plan, components } = this.#process;
    const { path, storageId } = this.#known;
    const isNew = this.#known.allowed.length === 0;
    if (isNew) await this.#delete();
    const directBytesPerSecond = this.#random.pick([0, 0, 20_000]);
    const settings = { dir: path, storageId, create: isNew, segmentBytes: plan.segmentBytes, directBytesPerSecond };
    const log = await openLog(settings, components);
    const values = await valuesOf(log);
    const difference = isNew ? undefined : differenceOf(this.#known, values);
    if (difference !== undefined) throw new Violation('acknowledged batches stay', `after an opening, ${difference}`);
    this.#allow(values);
    this.#synced(values.length);
    return log;
  }

  async #use(log: Log): Promise<void> {
    const { plan, components, sometimes } = this.#process;
    const random = this.#random;
    try {
      while (!this.#process.isStopping() && !this.#isLong && !random.chance(0.02)) {
        if (random.chance(0.04)) await this.#truncate(log);
        else if (random.chance(0.03)) await this.#rest(log);
        else if (random.chance(0.05)) await this.#compact(log);
        else await this.#append(log);
        if (random.chance(0.5)) await sleep(random.below(plan.pauseMsMax), components.clock);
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
    this.#synced(0);
  }

  async #append(log: Log, count = 1 + this.#random.below(3)): Promise<void> {
    const { plan, components } = this.#process;
    const random = this.#random;
    const [before = []] = this.#known.allowed;
    const values = Array.from({ length: count }, () => this.#process.nextValue());
    this.#allow(before, ...values.map((_, at) => [...before, ...values.slice(0, at + 1)]));
    const bytesOf = (): number =>
      random.chance(plan.largeShare) ? largeBytes : random.pick([20, 20, 300, 2000, 5000]);
    const appends = values.map(async (value, at) => {
      const bytes = bytesOf();
      await log.append(batchOf(value, bytes));
      this.#acknowledgedMs.set(value, components.clock.monotonicMs());
      if (bytes === largeBytes) this.#synced(before.length + at + 1);
      this.#allow(...this.#known.allowed.filter(({ length }) => length > before.length + at));
      this.#process.onAcknowledged();
    });
    for (const append of await Promise.allSettled(appends)) if (append.status === 'rejected') throw append.reason;
  }

  async #truncate(log: Log): Promise<void> {
    const [before = []] = this.#known.allowed;
    const kept = before.slice(0, Math.max(0, before.length - 1 - this.#random.below(5)));
    this.#allow(before, kept);
    await log.truncateAfter(log.start.index + kept.length);
    this.#allow(kept);
    if (kept.length < before.length) this.#synced(kept.length);
  }

  async #rest(log: Log): Promise<void> {
    await log.rest();
    this.#synced(this.#known.allowed[0]!.length);
  }

  /** As compaction and cleaning do: new values stand for copies, and a trim removes all others. */
  async #compact(log: Log): Promise<void> {
    const { length: originals } = this.#known.allowed[0]!;
    if (originals < 2) return;
    await log.seal();
    this.#synced(originals);
    await this.#append(log, 2);
    const all = this.#known.allowed[0]!;
    // A log without the originals must have both copies, because two values count as synced.
    this.#allow(all, all.slice(originals));
    await log.trimBefore(log.start.index + originals + 1);
    this.#allow(all.slice(originals));
    this.#synced(2);
    this.#process.sometimes.reached('copies replace their originals');
  }

  async #delete(): Promise<void> {
    const { files } = this.#process.components;
    const { path } = this.#known;
    await files.makeDirectory(path);
    for (const name of await files.list(path)) await files.remove(`${path}/${name}`);
    await files.syncDirectory(path);
  }

  #allow(...allowed: KnownLog['allowed']): void {
    this.#known = { ...this.#known, allowed };
  }

  #synced(count: number): void {
    this.#known = { ...this.#known, syncedCount: count, oldCount: count };
  }
}

/** @throws Violation if the log has damage, which no fault of this simulation explains */
export async function valuesOf(log: Log): Promise<string[]> {
  const [damage] = log.damage;
  if (damage !== undefined) throw new Violation('acknowledged batches stay', `damage: ${JSON.stringify(damage)}`);
  const slices = async function* (): AsyncGenerator<Buffer> {
    for await (const { bytes } of log.slices({ from: 'start' })) yield bytes;
  };
  return await valuesIn(slices());
}
