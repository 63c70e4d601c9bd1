import type { Commitlog } from '@commitlog/client';
import { Progress } from '../presentation/progress.js';
import { count } from '../presentation/quantity.js';
import type { World } from '../world.js';
import { consume, isAllThere, type LogRange } from './consume.js';
import type { Measured, Watch } from './measured.js';
import { Payload } from './payload.js';
import { produce } from './produce.js';

export type What = 'produce' | 'consume' | 'both';

export interface BenchSettings {
  readonly what: What;
  readonly records: number;
  readonly warmUp: number;
  /** Size of each value in bytes. */
  readonly size: number;
  readonly inFlight: number;
  readonly rate?: number;
  readonly verify: boolean;
}

export interface BenchResult {
  readonly produce?: Measured;
  readonly consume?: Measured;
  /**
   * Whether each appended record was read back once, unchanged and in order. Absent without
   * `--verify`.
   */
  readonly verified?: boolean;
}

/** @throws CommitlogError, CommandError `interrupted` */
export async function bench(
  logs: readonly Commitlog[],
  settings: BenchSettings,
  signal: AbortSignal,
  world: World,
): Promise<BenchResult> {
  const run = new Run(logs, settings, signal, world);
  try {
    return settings.what === 'consume' ? { consume: await run.consumeWhatIsThere() } : await run.produceFirst();
  } finally {
    run.end();
  }
}

class Run {
  readonly #logs: readonly Commitlog[];
  readonly #settings: BenchSettings;
  readonly #signal: AbortSignal;
  readonly #world: World;
  readonly #progress: Progress;

  constructor(logs: readonly Commitlog[], settings: BenchSettings, signal: AbortSignal, world: World) {
    this.#logs = logs;
    this.#settings = settings;
    this.#signal = signal;
    this.#world = world;
    this.#progress = new Progress(world.err, world.clock);
  }

  async consumeWhatIsThere(): Promise<Measured> {
    const { records, warmUp } = this.#settings;
    const starts = this.#logs.map((log) => ({ log, from: 'start' as const }));
    await this.#consume('warming up', sharing(starts, warmUp));
    return this.#consume('consuming', sharing(starts, records));
  }

  async produceFirst(): Promise<BenchResult> {
    const { what, records, warmUp, size, inFlight, rate, verify } = this.#settings;
    const signal = this.#signal;
    const payload = new Payload(size, this.#world.random);
    const paced = { payload, inFlight, signal, ...(rate !== undefined && { rate }) };
    const appending = (name: string, from: number, many: number) =>
      produce(this.#logs, { ...paced, from, records: many }, this.#with(name, many));
    if (warmUp > 0) await appending('warming up', 0, warmUp);
    const { ranges, ...produced } = await appending('producing', warmUp, records);
    if (what === 'both' && warmUp > 0) await this.#consume('warming up', sharing(ranges, warmUp));
    const consumed = what === 'both' ? await this.#consume('consuming', ranges) : undefined;
    const { watch } = this.#with('verifying', records);
    const wanted = { payload, from: warmUp, records };
    return {
      produce: produced,
      ...(consumed && { consume: consumed }),
      ...(verify && { verified: await isAllThere(ranges, wanted, signal, watch) }),
    };
  }

  end(): void {
    this.#progress.end();
  }

  #consume(name: string, ranges: readonly LogRange[]): Promise<Measured> {
    const records = ranges.reduce((sum, { limit }) => sum + limit, 0);
    return consume(ranges, this.#signal, this.#with(name, records));
  }

  #with(name: string, all: number): { clock: World['clock']; watch: Watch } {
    const { clock } = this.#world;
    const beganMs = clock.monotonicMs();
    const watch: Watch = (records) =>
      this.#progress.show(() => {
        const perSecond = (records * 1000) / Math.max(clock.monotonicMs() - beganMs, 1);
        return `${name}: ${count(records)} of ${count(all)}, ${count(perSecond)}/s`;
      });
    return { clock, watch };
  }
}

/** Divides a number of records evenly. */
function sharing(starts: readonly Omit<LogRange, 'limit'>[], records: number): readonly LogRange[] {
  return starts.map((start, at) => ({ ...start, limit: Math.floor((records + at) / starts.length) }));
}
