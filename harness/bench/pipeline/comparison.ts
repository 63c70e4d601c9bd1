import type { Case, Flags, SystemName } from './flags.js';
import { caseText, type Round, roundText } from './report.js';
import type { RunningSystem } from './running-system.js';

type Running = Pick<RunningSystem, 'run' | 'deleteLog' | 'stop'>;

interface Parts {
  start(name: SystemName): Promise<Running>;
  say(line: string): void;
  readonly signal: AbortSignal;
}

/** A larger log takes too long to create for each round, and costs too much while it waits. */
const alternatingPartitionsMax = 256;

/** The order in which systems and cases run. A failure costs one round of one case. */
export class Comparison {
  readonly failures: string[] = [];
  readonly #flags: Flags;
  readonly #parts: Parts;
  readonly #alternating: readonly Case[];
  readonly #running = new Map<SystemName, Running>();
  readonly #results: { readonly name: SystemName; readonly load: Case; readonly round: Round }[] = [];
  readonly #failedCases = new Set<Case>();

  constructor(flags: Flags, parts: Parts) {
    this.#flags = flags;
    this.#parts = parts;
    this.#alternating = flags.cases.filter(({ partitions }) => partitions <= alternatingPartitionsMax);
  }

  roundsOf(name: SystemName, load: Case): Round[] {
    return this.#results.filter((result) => result.name === name && result.load === load).map(({ round }) => round);
  }

  async run(): Promise<void> {
    const { systems, rounds } = this.#flags;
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
      await this.#running.get(name)?.stop();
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
      const round = await system.run(load, this.#flags.leadInMs, this.#flags.measuredMs);
      if (round.recordsPerSecond === 0) throw new Error('no record arrived in the measured time');
      this.#results.push({ name, load, round });
      this.#parts.say(`${what}, ${name}: ${roundText(round)}`);
    });
  }

  /** Starts a system and warms it up, unless it is running. */
  async #warm(name: SystemName): Promise<Running> {
    const known = this.#running.get(name);
    if (known !== undefined) return known;
    const system = await this.#parts.start(name);
    this.#running.set(name, system);
    const { warmUpMs } = this.#flags;
    if (warmUpMs === 0) return system;
    const all = this.#alternating.length > 0 ? this.#alternating : this.#flags.cases;
    const cases = all.filter((load) => !this.#failedCases.has(load));
    for (const load of cases) {
      const round = await system.run(load, 0, Math.ceil(warmUpMs / cases.length)).catch(async (error: unknown) => {
        // The next start warms up with the other cases.
        this.#failedCases.add(load);
        await this.#discard(name);
        throw error;
      });
      this.#parts.say(`warm-up, ${caseText(load)}, ${name}: ${roundText(round)}`);
    }
    await system.deleteLog();
    return system;
  }

  /** @returns whether the work succeeded */
  async #attempt(name: SystemName, what: string, work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      this.#fail(name, what, error);
      await this.#endTurn(name);
      return false;
    }
  }

  /** A system that cannot delete its log is broken, and starts again for its next case. */
  async #endTurn(name: SystemName): Promise<void> {
    try {
      await this.#running.get(name)?.deleteLog();
    } catch (error) {
      this.#fail(name, 'deleting the log', error);
      await this.#discard(name);
    }
  }

  async #discard(name: SystemName): Promise<void> {
    await this.#running.get(name)?.stop();
    this.#running.delete(name);
  }

  #fail(name: SystemName, what: string, error: unknown): void {
    this.#parts.signal.throwIfAborted();
    const failure = `${what}, ${name}: ${(error as Error).message}`;
    this.failures.push(failure);
    this.#parts.say(`FAILED: ${failure}`);
  }
}
