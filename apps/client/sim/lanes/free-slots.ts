import type { World } from '@commitlog/simulation/cluster';
import type { LaneSettings } from '../../src/group/lanes/lanes.js';
import type { History } from '../history.js';
import type { LogModel } from '../log-model.js';
import type { Logs } from '../logs.js';
import type { Plan } from '../plan.js';
import { longJobMs } from './workload.js';

export interface FreeSlotsComponents {
  readonly world: World<Plan>;
  readonly history: History;
  readonly logs: Logs;
  readonly members: () => readonly string[];
  /** Starts a further process. */
  readonly join: () => void;
  /** Replays the pending dead letters. */
  readonly replay: () => void;
}

/** The time that a handover can take with a slow store, in ms. It is shorter than a long job. */
const idleMsMax = 5000;
const stepMs = 100;
const invariant = 'a worker with a free slot runs a job that may run';

/** Follows the faults. Each situation adds healthy records, which must not wait for others. */
export class FreeSlots {
  readonly #log: LogModel;
  readonly #lanes: LaneSettings;
  readonly #with: FreeSlotsComponents;

  constructor(log: LogModel, lanes: LaneSettings, components: FreeSlotsComponents) {
    this.#log = log;
    this.#lanes = lanes;
    this.#with = components;
  }

  async checkLongJobs(): Promise<void> {
    const { world, history, join, replay } = this.#with;
    await world.pass(2 * idleMsMax);
    await this.#duringLongJob(join);
    const owners = new Set(this.#with.logs.all.flatMap(({ id }) => history.ownersOf(id)));
    const idle = this.#with.members().find((member) => !owners.has(member));
    if (idle !== undefined) world.violated(invariant, `${idle} has no share`);
    if (world.plan.hasSeeks) return;
    const [refused] = this.#write(['refused']);
    await world.until(() => history.letters.has(refused!), 2 * idleMsMax);
    await this.#duringLongJob(replay, `the letter of ${refused}`);
  }

  async checkFailures(): Promise<void> {
    // A program's own limit on unfinished records is an exception to the rule.
    if (this.#lanes.unfinished !== undefined) return;
    await this.#requireStarts(this.#write([...keysOf('down', 16), ...keysOf('key', 12)]));
  }

  async #duringLongJob(disturb: () => void, ...awaited: readonly string[]): Promise<void> {
    const { world } = this.#with;
    await this.#requireStarts(this.#write(['long']));
    disturb();
    await world.pass(2000);
    await this.#requireStarts([...awaited, ...this.#write(keysOf('key', 12))]);
    await world.pass(longJobMs);
  }

  /** @param records each is the first of its key */
  async #requireStarts(records: readonly string[]): Promise<void> {
    const { world, history, members } = this.#with;
    const { id } = this.#log;
    const waiting = (): string[] => records.filter((record) => !history.jobs.started.has(record));
    // A search after a crash runs its records alone, also in a replay.
    const isFree = (member: string): boolean =>
      !history.replaySearchers.has(member) && history.jobs.hasFreeSlot(member, id, this.#lanes.running);
    const endMs = world.nowMs + 12 * idleMsMax;
    for (let idleMs = 0; waiting().length > 0; await world.pass(stepMs)) {
      if (members().every(isFree) && !history.lanesOf(id)!.isSearching) idleMs += stepMs;
      if (idleMs > idleMsMax || world.nowMs > endMs) world.violated(invariant, `${waiting().join(', ')} wait`);
    }
  }

  #write(keys: readonly string[]): string[] {
    const { id, end } = this.#log;
    this.#with.logs.write(this.#log, keys);
    return keys.map((_, at) => `${id}#${end + at}`);
  }
}

function keysOf(name: string, length: number): string[] {
  return Array.from({ length }, (_, at) => `${name} ${at}`);
}
