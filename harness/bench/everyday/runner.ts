import { ProcessCluster } from '../../cluster/process-cluster.js';
import { within } from '../../cluster/waiting.js';
import { runTool } from '../../tools/cache.js';
import { settle } from '../comparison/meter.js';
import { root } from '../comparison/servers.js';
import type { Context, Measure, Row, Side, SystemOf, Unit } from './row.js';

export interface Settings {
  /** Another checkout, which runs each row too. */
  readonly baseline: string | undefined;
  readonly rounds: number;
  readonly sliceMs: number;
  readonly warmUpMs: number;
  /** Of the inputs, in percent. */
  readonly scale: number;
}

export type SideName = 'commitlog' | 'baseline' | 'peer';

/** What one side of a row has shown. */
export interface Outcome {
  readonly name: SideName;
  readonly title: string;
  readonly slices: number[];
  unit?: Unit;
  error?: string;
}

interface Servers {
  readonly name: SideName;
  readonly systemOf: SystemOf<unknown>;
  readonly cluster: ProcessCluster;
  readonly client: unknown;
  readonly inputs: Map<string, Promise<unknown>>;
}

/** A side of the current row whose inputs are written. */
interface ReadySide {
  readonly outcome: Outcome;
  readonly cluster: ProcessCluster;
  readonly measure: Measure;
  readonly lastSteps: readonly (() => unknown)[];
}

const preparationMsMax = 180_000;
/** A slice has failed if it takes this much longer than it should. */
const overrunMsMax = 60_000;

/** Measures rows, and keeps their servers running for the next ones. */
export class Runner {
  readonly #settings: Settings;
  readonly #running = new Set<Servers>();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** A side that fails has an `error`, and the others continue. */
  async measure(row: Row): Promise<Outcome[]> {
    const { baseline, rounds } = this.#settings;
    const outcomes: Outcome[] = [];
    const prepare = (name: SideName, side: Side, checkout: string): Promise<ReadySide | undefined> => {
      const outcome = { name, title: side.systemOf(checkout).title ?? name, slices: [] };
      outcomes.push(outcome);
      return this.#attempt(outcome, () => this.#prepare(outcome, side, checkout));
    };
    const prepared = await Promise.all([
      prepare('commitlog', row.commitlog, root),
      baseline === undefined ? undefined : prepare('baseline', row.commitlog, baseline),
      row.peer === undefined ? undefined : prepare('peer', row.peer, root),
    ]);
    const sides = prepared.filter((side) => side !== undefined);
    await this.#warmUp(sides, this.#settings.warmUpMs * (row.warmUpFactor ?? 1));
    for (let round = 0; round < rounds; round += 1) {
      for (const side of sides) {
        await this.#attempt(side.outcome, async () => {
          const figure = await this.#slice(side);
          if (!(figure > 0 && Number.isFinite(figure))) throw new Error(`expected a positive figure, found ${figure}`);
          side.outcome.slices.push(figure);
        });
      }
    }
    for (const { outcome, lastSteps } of sides) {
      for (const step of lastSteps) {
        await this.#attempt(outcome, () => within(overrunMsMax, 'the last check', Promise.try(step)));
      }
    }
    return outcomes;
  }

  /** Stops the servers that none of these rows uses. */
  async keepOnlyFor(rows: readonly Row[]): Promise<void> {
    const needed = new Set(rows.flatMap(({ commitlog, peer }) => [commitlog.systemOf, peer?.systemOf]));
    await this.#stop(({ systemOf }) => !needed.has(systemOf));
  }

  async #prepare(outcome: Outcome, side: Side, checkout: string): Promise<ReadySide> {
    const { cluster, client, inputs } = await this.#serversOf(outcome.name, side.systemOf, checkout);
    const lastSteps: (() => unknown)[] = [];
    const context: Context = {
      cluster,
      checkout,
      scaled: (count) => Math.ceil((count * this.#settings.scale) / 100),
      once: (name, write) => inputs.get(name) ?? inputs.set(name, write()).get(name)!,
      afterwards: (step) => void lastSteps.push(step),
    };
    const measure = await within(preparationMsMax, 'writing the inputs', side.load(client, context));
    outcome.unit = measure.unit;
    await settle(cluster);
    return { outcome, cluster, measure, lastSteps };
  }

  async #serversOf(name: SideName, systemOf: SystemOf<unknown>, checkout: string): Promise<Servers> {
    const running = [...this.#running].find((servers) => servers.name === name && servers.systemOf === systemOf);
    if (running !== undefined) return running;
    const system = systemOf(checkout);
    const problem = await system.prepare();
    if (problem !== undefined) throw new Error(problem);
    const cluster = await ProcessCluster.create(system.nodes);
    const client = await within(preparationMsMax, 'the start', system.start(cluster)).catch(async (error: unknown) => {
      await cluster.stop();
      throw error;
    });
    const servers = { name, systemOf, cluster, client, inputs: new Map() };
    this.#running.add(servers);
    return servers;
  }

  /** The sides take turns here too, because an idle Node.js process loses its speed. */
  async #warmUp(sides: readonly ReadySide[], ms: number): Promise<void> {
    if (ms === 0) return;
    // A first call can use up the time, for example to elect a leader or to build an index.
    for (const side of sides) await this.#attempt(side.outcome, () => this.#slice(side, 1));
    const leftMs = new Map(sides.map((side) => [side, ms]));
    while (leftMs.size > 0) {
      for (const [side, left] of leftMs) {
        const endMs = performance.now() + left;
        await this.#attempt(side.outcome, () => this.#slice(side));
        if (side.outcome.error !== undefined || performance.now() >= endMs) leftMs.delete(side);
        else leftMs.set(side, endMs - performance.now());
      }
    }
  }

  async #slice({ measure, cluster }: ReadySide, sliceMs = this.#settings.sliceMs): Promise<number> {
    const figure = await within(sliceMs + overrunMsMax, 'a slice', measure.slice(sliceMs));
    // The next side must not pay for pages that this one has left unwritten.
    await runTool(['sync', '--file-system', cluster.dir]);
    return figure;
  }

  /** A failed load may still be running, so later rows get new servers for that side. */
  async #attempt<T>(outcome: Outcome, step: () => Promise<T>): Promise<T | undefined> {
    if (outcome.error !== undefined) return undefined;
    try {
      return await step();
    } catch (error) {
      outcome.error = error instanceof Error ? error.message : String(error);
      await this.#stop(({ name }) => name === outcome.name);
      return undefined;
    }
  }

  async #stop(isChosen: (servers: Servers) => boolean): Promise<void> {
    for (const servers of [...this.#running].filter(isChosen)) {
      this.#running.delete(servers);
      await servers.cluster.stop();
    }
  }
}
