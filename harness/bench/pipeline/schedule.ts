import type { Turns } from '../comparison/turns.js';
import { type Case, type Flags, measuredMsOf, type Setup, type SystemName } from './flags.js';
import { caseText, type Slice, type SlicePair, sliceText, warmUpText } from './report.js';
import type { RunningSystem } from './running-system.js';
import { warmUp } from './warm-up.js';

type Running = Pick<RunningSystem, keyof RunningSystem>;

/**
 * The order in which systems and cases run. A machine's speed drifts, so two warm systems alternate
 * in short slices, and only adjacent slices are compared. No third system runs meanwhile, because
 * even an idle one changes the result.
 */
export class Schedule {
  readonly #flags: Flags;
  readonly #turns: Turns<SystemName, Running>;
  /** Each has the adjacent slices of the systems that ran together. */
  readonly #results: { readonly load: Case; readonly slices: ReadonlyMap<SystemName, Slice> }[] = [];

  constructor(flags: Flags, turns: Turns<SystemName, Running>) {
    this.#flags = flags;
    this.#turns = turns;
  }

  slicesOf(name: SystemName, load: Case): Slice[] {
    return this.#results.filter((result) => result.load === load).flatMap(({ slices }) => slices.get(name) ?? []);
  }

  pairsOf(name: SystemName, reference: SystemName, load: Case): SlicePair[] {
    return this.#results
      .filter((result) => result.load === load && result.slices.has(name) && result.slices.has(reference))
      .map(({ slices }) => [slices.get(name)!, slices.get(reference)!]);
  }

  /** Compares each system with the reference. If that cannot run, each is measured alone. */
  async run(systems: readonly SystemName[], reference: SystemName): Promise<void> {
    const isCompared = systems.length > 1 && systems.includes(reference);
    for (const name of systems) {
      if (isCompared && name === reference) continue;
      await this.#runTogether(isCompared ? [name, reference] : [name]);
      await this.#turns.stop(name);
    }
  }

  /** A failure costs the remaining cases with the same setup in its round. */
  async #runTogether(names: readonly SystemName[]): Promise<void> {
    const { rounds, cases } = this.#flags;
    const attempt = async (round: number, what: string, work: () => Promise<void>): Promise<void> => {
      if (await this.#turns.attempt(`round ${round}, ${what}, ${names.join(' and ')}`, work)) return;
      for (const name of names) await this.#turns.stop(name);
    };
    // Cold cases come first, because they would end the systems that other cases have warmed up.
    for (const load of cases.filter(({ isCold }) => isCold)) {
      for (let round = 1; round <= rounds; round += 1) {
        await attempt(round, caseText(load), () => this.#runCold(round % 2 === 1 ? names : names.toReversed(), load));
      }
    }
    const warmCases = cases.filter(({ isCold }) => !isCold);
    for (let round = 1; round <= rounds; round += 1) {
      for (const setup of new Set(warmCases.map(setupText))) {
        const loads = warmCases.filter((load) => setupText(load) === setup);
        await attempt(round, setup, () => this.#runOnNewLogs(names, loads));
      }
    }
  }

  /** Each system starts, is measured and stops while no other one runs. */
  async #runCold(names: readonly SystemName[], load: Case): Promise<void> {
    for (const name of names) if (this.#turns.running.has(name)) await this.#turns.stop(name);
    const slices = new Map<SystemName, Slice>();
    for (const name of names) {
      const system = await this.#turns.warm(name, async () => undefined);
      const slice = await system.measureCold(load);
      await system.rest();
      await this.#turns.stop(name);
      slices.set(name, slice);
      this.#turns.say(`${caseText(load)}, ${name}: ${sliceText(slice)}`);
    }
    this.#results.push({ load, slices });
  }

  /** @param loads cases with the same setup */
  async #runOnNewLogs(names: readonly SystemName[], loads: readonly Case[]): Promise<void> {
    const setup = loads[0]!;
    const systems = new Map<SystemName, Running>();
    for (const name of names.toReversed()) {
      const system = await this.#turns.warm(name, async () => undefined);
      systems.set(name, system);
      await system.openLog(setup);
      await system.rest();
    }
    const plan = { maxMs: 1000 * this.#flags.warmUp, measuredMs: 1000 * this.#flags.seconds };
    const warmUps = await warmUp(plan, [...systems.values()]);
    for (const [at, [name, system]] of [...systems].entries()) {
      system.warmUp = warmUps[at]!;
      this.#turns.say(`${caseText({ ...setup, rate: 0 })}, ${name}: ${warmUpText(system.warmUp)}`);
    }
    for (const load of loads) await this.#alternate(systems, load);
    for (const system of systems.values()) await system.deleteLog();
  }

  async #alternate(systems: ReadonlyMap<SystemName, Running>, load: Case): Promise<void> {
    const measuredMs = measuredMsOf(this.#flags, load.rate);
    const count = systems.size === 1 ? 1 : Math.ceil(measuredMs / (1000 * this.#flags.slice));
    const order = [...systems].reverse();
    for (let done = 0; done < count; done += 1) {
      const slices = new Map<SystemName, Slice>();
      for (const [name, system] of order) {
        const slice = await system.measure(load.rate, Math.round(measuredMs / count));
        await system.rest();
        slices.set(name, slice);
        this.#turns.say(`${caseText(load)}, ${name}: ${sliceText(slice)}`);
      }
      this.#results.push({ load, slices });
      // Otherwise a steady drift would always favour the same system.
      order.reverse();
    }
  }
}

function setupText({ partitions, clients }: Setup): string {
  return `${partitions} partitions${clients === undefined ? '' : ` with ${clients} clients`}`;
}
