import type { Turns } from '../comparison/turns.js';
import type { Case, Flags, SystemName } from './flags.js';
import { caseText, type Round, roundText, warmUpText } from './report.js';
import type { RunningSystem } from './running-system.js';

type Running = Pick<RunningSystem, 'openLog' | 'measure' | 'deleteLog' | 'stop'>;

/**
 * The order in which systems and cases run. In one turn, a system runs all cases with the same
 * number of partitions, on one log. A failure costs the rest of that turn.
 */
export class Schedule {
  readonly #flags: Flags;
  readonly #turns: Turns<SystemName, Running>;
  readonly #results: { readonly name: SystemName; readonly load: Case; readonly round: Round }[] = [];

  constructor(flags: Flags, turns: Turns<SystemName, Running>) {
    this.#flags = flags;
    this.#turns = turns;
  }

  roundsOf(name: SystemName, load: Case): Round[] {
    return this.#results.filter((result) => result.name === name && result.load === load).map(({ round }) => round);
  }

  async run(systems: readonly SystemName[]): Promise<void> {
    const { rounds, cases } = this.#flags;
    const counts = [...new Set(cases.map(({ partitions }) => partitions))];
    for (let round = 1; round <= rounds; round += 1) {
      for (const partitions of counts) {
        const isLast = round === rounds && partitions === counts.at(-1);
        for (const name of systems) {
          const hasSucceeded = await this.#turns.attempt(
            `round ${round}, ${partitions} partitions, ${name}`,
            async () => {
              const system = await this.#turns.warm(name, async () => undefined);
              await this.#measure(name, system, partitions);
              if (!isLast) await system.deleteLog();
            },
          );
          if (isLast || !hasSucceeded) await this.#turns.stop(name);
        }
      }
    }
  }

  async #measure(name: SystemName, system: Running, partitions: number): Promise<void> {
    const warmUp = await system.openLog(partitions);
    this.#turns.say(`${caseText({ partitions, rate: 0 })}, ${name}: ${warmUpText(warmUp)}`);
    const cases = this.#flags.cases.filter((load) => load.partitions === partitions);
    // Full speed continues the load of the warm-up, so it comes first.
    for (const load of cases.sort((a, b) => Math.sign(a.rate) - Math.sign(b.rate))) {
      const round = { ...(await system.measure(load.rate)), warmUp };
      this.#results.push({ name, load, round });
      this.#turns.say(`${caseText(load)}, ${name}: ${roundText(round)}`);
    }
  }
}
