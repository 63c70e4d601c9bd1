import type { Turns } from '../comparison/turns.js';
import type { Case, Flags, SystemName } from './flags.js';
import { caseText, type Round, roundText } from './report.js';
import type { RunningSystem } from './running-system.js';

type Running = Pick<RunningSystem, 'run' | 'deleteLog' | 'stop'>;

/** A larger log takes too long to create for each round, and costs too much while it waits. */
const alternatingPartitionsMax = 256;

/** The order in which systems and cases run. A failure costs one round of one case. */
export class Schedule {
  readonly #flags: Flags;
  readonly #turns: Turns<SystemName, Running>;
  readonly #alternating: readonly Case[];
  readonly #results: { readonly name: SystemName; readonly load: Case; readonly round: Round }[] = [];
  readonly #failedCases = new Set<Case>();

  constructor(flags: Flags, turns: Turns<SystemName, Running>) {
    this.#flags = flags;
    this.#turns = turns;
    this.#alternating = flags.cases.filter(({ partitions }) => partitions <= alternatingPartitionsMax);
  }

  roundsOf(name: SystemName, load: Case): Round[] {
    return this.#results.filter((result) => result.name === name && result.load === load).map(({ round }) => round);
  }

  async run(systems: readonly SystemName[]): Promise<void> {
    const { rounds } = this.#flags;
    for (const name of systems) await this.#attempt(name, 'start', () => this.#warm(name));
    for (let round = 1; round <= rounds; round += 1) {
      for (const count of new Set(this.#alternating.map(({ partitions }) => partitions))) {
        const cases = this.#alternating.filter(({ partitions }) => partitions === count);
        for (const name of systems) {
          for (const load of cases) await this.#measure(name, load, round);
          await this.#endTurn(name);
        }
      }
    }
    for (const name of systems) {
      await this.#measureLargeLogs(name);
      await this.#turns.stop(name);
    }
  }

  async #measureLargeLogs(name: SystemName): Promise<void> {
    const { cases, rounds } = this.#flags;
    for (const load of cases.filter((other) => !this.#alternating.includes(other))) {
      for (let round = 1; round <= rounds; round += 1) {
        if (!(await this.#measure(name, load, round))) break;
      }
    }
  }

  #measure(name: SystemName, load: Case, number: number): Promise<boolean> {
    const what = `round ${number}, ${caseText(load)}`;
    return this.#attempt(name, what, async () => {
      const system = await this.#warm(name);
      const round = await system.run(load, 1000 * this.#flags.leadIn, 1000 * this.#flags.seconds);
      if (round.recordsPerSecond === 0) throw new Error('no record arrived in the measured time');
      this.#results.push({ name, load, round });
      this.#turns.say(`${what}, ${name}: ${roundText(round)}`);
    });
  }

  #warm(name: SystemName): Promise<Running> {
    return this.#turns.warm(name, (system) => this.#warmUp(name, system));
  }

  async #warmUp(name: SystemName, system: Running): Promise<void> {
    const warmUpMs = 1000 * this.#flags.warmUp;
    if (warmUpMs === 0) return;
    const all = this.#alternating.length > 0 ? this.#alternating : this.#flags.cases;
    const cases = all.filter((load) => !this.#failedCases.has(load));
    for (const load of cases) {
      const round = await system.run(load, 0, Math.ceil(warmUpMs / cases.length)).catch(async (error: unknown) => {
        // The next start warms up with the other cases.
        this.#failedCases.add(load);
        await this.#turns.stop(name);
        throw error;
      });
      this.#turns.say(`warm-up, ${caseText(load)}, ${name}: ${roundText(round)}`);
    }
    await system.deleteLog();
  }

  /** @returns whether the work succeeded */
  async #attempt(name: SystemName, what: string, work: () => Promise<unknown>): Promise<boolean> {
    const hasSucceeded = await this.#turns.attempt(`${what}, ${name}`, work);
    if (!hasSucceeded) await this.#endTurn(name);
    return hasSucceeded;
  }

  /** A system that cannot delete its log is broken, and starts again for its next case. */
  async #endTurn(name: SystemName): Promise<void> {
    const system = this.#turns.running.get(name);
    const isDeleted = await this.#turns.attempt(`deleting the log, ${name}`, async () => await system?.deleteLog());
    if (!isDeleted) await this.#turns.stop(name);
  }
}
