import type { Case, Plan } from './plan.js';
import type { RunningSystem, Slice } from './running-system.js';
import type { Throughput } from './system.js';
import { warmUp, warmUpText } from './warm-up.js';

type Running<Figures extends Throughput> = Pick<RunningSystem<Figures>, keyof RunningSystem<Figures>>;

interface Collaborators<Name, Figures extends Throughput> {
  start(name: Name): Promise<Running<Figures>>;
  sliceText(slice: Slice<Figures>): string;
  say(line: string): void;
}

/**
 * The order in which systems and cases run. A machine's speed drifts, so warm systems alternate in
 * short slices, and only adjacent slices are compared.
 */
export class Schedule<Name extends string, Figures extends Throughput> {
  /** A failure costs the remaining cases with the same setup in its round. */
  readonly failures: string[] = [];
  readonly #plan: Plan<Name>;
  readonly #collaborators: Collaborators<Name, Figures>;
  readonly #running = new Map<Name, Running<Figures>>();
  /** Each has the adjacent slices of the systems that ran together. */
  readonly #results: { readonly load: Case; readonly slices: ReadonlyMap<Name, Slice<Figures>> }[] = [];

  constructor(plan: Plan<Name>, collaborators: Collaborators<Name, Figures>) {
    this.#plan = plan;
    this.#collaborators = collaborators;
  }

  slicesOf(name: Name, caseIndex = 0): Slice<Figures>[] {
    return this.#adjacentIn(caseIndex).flatMap((slices) => slices.get(name) ?? []);
  }

  pairsOf(name: Name, reference: Name, caseIndex: number): [Slice<Figures>, Slice<Figures>][] {
    return this.#adjacentIn(caseIndex)
      .filter((slices) => slices.has(name) && slices.has(reference))
      .map((slices) => [slices.get(name)!, slices.get(reference)!]);
  }

  async run(): Promise<void> {
    const { groups } = this.#plan;
    for (const [at, names] of groups.entries()) {
      await this.#runTogether(names);
      // A system that the next group needs stays warm.
      await this.#stop(names.filter((name) => !groups[at + 1]?.includes(name)));
    }
  }

  #adjacentIn(caseIndex: number): ReadonlyMap<Name, Slice<Figures>>[] {
    return this.#results.filter(({ load }) => load === this.#plan.cases[caseIndex]).map(({ slices }) => slices);
  }

  async #runTogether(names: readonly Name[]): Promise<void> {
    const { rounds, cases } = this.#plan;
    const attempt = (round: number, what: string, work: Promise<void>): Promise<void> =>
      work.catch(async (error: Error) => {
        this.failures.push(`round ${round}, ${what}, ${names.join(' and ')}: ${error.message}`);
        this.#collaborators.say(`FAILED: ${this.failures.at(-1)}`);
        await this.#stop(names);
      });
    // Cold cases come first, because they would end the systems that other cases have warmed up.
    for (const load of cases.filter(({ isCold }) => isCold)) {
      for (let round = 1; round <= rounds; round += 1) {
        await attempt(round, load.title, this.#runCold(round % 2 === 1 ? names : names.toReversed(), load));
      }
    }
    const warmCases = cases.filter(({ isCold }) => !isCold);
    for (let round = 1; round <= rounds; round += 1) {
      for (const title of new Set(warmCases.map(({ setup }) => setup.title))) {
        const loads = warmCases.filter(({ setup }) => setup.title === title);
        await attempt(round, title, this.#runOnNewLogs(names, loads));
      }
    }
  }

  /** Each system starts, is measured and stops while no other one runs. */
  async #runCold(names: readonly Name[], load: Case): Promise<void> {
    await this.#stop(names);
    const slices = new Map<Name, Slice<Figures>>();
    for (const name of names) {
      const system = await this.#started(name);
      await system.openLog(load.setup);
      slices.set(name, await this.#measure(name, load));
      await this.#stop([name]);
    }
    this.#results.push({ load, slices });
  }

  /** @param loads cases with the same setup */
  async #runOnNewLogs(names: readonly Name[], loads: readonly Case[]): Promise<void> {
    const { setup } = loads[0]!;
    const systems = new Map<Name, Running<Figures>>();
    for (const name of names.toReversed()) {
      const system = await this.#started(name);
      systems.set(name, system);
      await system.openLog(setup);
      await system.rest();
    }
    const warmUps = await warmUp(this.#plan.warmUp, [...systems.values()]);
    for (const [at, [name, system]] of [...systems].entries()) {
      system.warmUp = warmUps[at]!;
      this.#collaborators.say(`${setup.title}, ${name}: ${warmUpText(system.warmUp)}`);
    }
    for (const load of loads) await this.#alternate(names, load);
    for (const system of systems.values()) await system.deleteLog();
  }

  async #alternate(names: readonly Name[], load: Case): Promise<void> {
    const order = [...names];
    for (let done = 0; done < load.slices; done += 1) {
      const slices = new Map<Name, Slice<Figures>>();
      for (const name of order) slices.set(name, await this.#measure(name, load));
      this.#results.push({ load, slices });
      // Otherwise a steady drift would always favour the same system.
      order.reverse();
    }
  }

  async #measure(name: Name, load: Case): Promise<Slice<Figures>> {
    const system = this.#running.get(name)!;
    const slice = await system.measure(load);
    await system.rest();
    this.#collaborators.say(`${load.title}, ${name}: ${this.#collaborators.sliceText(slice)}`);
    return slice;
  }

  async #started(name: Name): Promise<Running<Figures>> {
    const system = this.#running.get(name) ?? (await this.#collaborators.start(name));
    this.#running.set(name, system);
    return system;
  }

  async #stop(names: readonly Name[]): Promise<void> {
    for (const name of names) {
      await this.#running.get(name)?.stop();
      this.#running.delete(name);
    }
  }
}
