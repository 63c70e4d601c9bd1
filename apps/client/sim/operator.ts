import { decodeProgress, type groupsV1 } from '@commitlog/api/client';
import { sleep } from '@commitlog/runtime';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { groupName as group } from './application.js';
import type { Coordinators } from './coordinators.js';
import type { History } from './history.js';
import type { LogModel } from './log-model.js';
import type { Plan } from './plan.js';

export interface OperatorComponents {
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  readonly history: History;
  readonly coordinators: Coordinators;
  readonly inputs: () => readonly LogModel[];
}

const askAgainMs = 200;
/** A handler may hang, so the operator gives up a pause after this time, in ms. */
const patienceMs = 20_000;

/** Pauses the group, and decides on the jobs that would otherwise wait without end. */
export class Operator {
  readonly #with: OperatorComponents;
  #isPausing = false;

  constructor(components: OperatorComponents) {
    this.#with = components;
  }

  /** Pauses one log or all for a while, unless a pause is in progress. */
  async pause(): Promise<void> {
    const { world, history, coordinators, sometimes, inputs } = this.#with;
    if (this.#isPausing) return;
    this.#isPausing = true;
    const name = world.random.pick(['*', world.random.pick(inputs()).name]);
    const paused = inputs().filter((log) => name === '*' || log.name === name);
    if (await this.#untilPaused(name)) {
      sometimes.reached('a pause returned');
      // A pause does not wait for the handlers of a deleted log.
      history.paused(paused.flatMap((log) => (inputs().includes(log) ? log.id : [])));
      await sleep(world.random.pick([500, 5000, 12_000]), world.clock);
      history.paused([]);
    }
    while (!(await coordinators.operate(({ pauses }, operator) => pauses.resume({ group, logs: [] }, operator))))
      await sleep(askAgainMs, world.clock);
    this.#isPausing = false;
  }

  /** Skips some of the jobs that have failed. A held one may get another attempt instead. */
  decide(): void {
    const { world, history, coordinators, sometimes, inputs } = this.#with;
    for (const { id, name: log } of inputs()) {
      const progress = history.sharesOf(id).map(({ progress }) => Buffer.from(progress?.data ?? '', 'base64'));
      for (const { offset, retry } of progress.flatMap((data) => decodeProgress(data)?.lanes ?? [])) {
        if (!retry?.attempts) continue;
        const isOverdue = retry.isHeld || retry.attempts > world.plan.maxAttempts;
        if (!world.random.chance(isOverdue ? 0.7 : world.isHealed ? 0.15 : 0.05)) continue;
        const decision = retry.isHeld && world.random.chance(0.5) ? 'retry' : 'skip';
        if (decision === 'skip') history.blame.gaveUp(`${id}#${offset}`);
        sometimes.reached(decision === 'skip' ? 'an operator skipped a job' : 'an operator retried a held job');
        const request = { group, log, offset: BigInt(offset) };
        void coordinators.operate(({ jobs }, operator) => jobs[decision](request, operator));
      }
    }
  }

  async #untilPaused(name: string): Promise<boolean> {
    const { world, coordinators } = this.#with;
    let onlyWaits = false;
    for (const endMs = world.nowMs + patienceMs; world.nowMs < endMs && !world.isHealed;) {
      const request: groupsV1.PauseGroupRequest = { group, logs: [name], onlyWaits };
      const answer = await coordinators.operate(({ pauses }, operator) => pauses.pause(request, operator));
      if (answer?.isRunning === false) return true;
      onlyWaits ||= answer !== undefined;
      await sleep(askAgainMs, world.clock);
    }
    return false;
  }
}
