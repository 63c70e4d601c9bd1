import type { LaneKind } from '@commitlog/api/client';
import type { World } from '@commitlog/simulation/cluster';
import type { LaneSettings } from '../../src/group/lanes/lanes.js';
import type { HandlerContext } from '../../src/public/handler.js';
import type { Plan } from '../plan.js';
import { isOrdered } from './promised-order.js';

/** A handler of a log or of its replay. */
export interface RunningJob {
  readonly member: string;
  readonly by: LaneKind;
  readonly key: string | undefined;
  /** `<log id>#<offset>`, and another text for a replayed letter. */
  readonly record: string;
  readonly context: HandlerContext;
}

/** Checks the limits on handlers, and that no key or record runs twice at once in a group. */
export class RunningJobs {
  /** When the lease of each member ends. After that, its handlers may overlap with others. */
  readonly leasesMs: Map<string, number> = new Map();
  /** The records that have started at least once. */
  readonly started: Set<string> = new Set();
  readonly #world: World<Plan>;
  readonly #jobs: Set<RunningJob> = new Set();
  /** When each member may start each key again. */
  readonly #nextStartsMs: Map<string, number> = new Map();

  constructor(world: World<Plan>) {
    this.#world = world;
  }

  /** @returns a function to call at its end */
  start(job: RunningJob, lanes: LaneSettings | undefined): () => void {
    const { running: runningMax = 1, startIntervalMs = 0 } = lanes ?? {};
    const { member, by, key, record, context } = job;
    const world = this.#world;
    if (!this.hasFreeSlot(member, context.logId, runningMax))
      world.violated('handlers stay within their limits', `${record} starts in ${member}`);
    const isExclusive = by !== 'log' && isOrdered(by, key);
    for (const other of this.#running) {
      const isSameKey = isExclusive && other.by === by && other.key === key && other.context.logId === context.logId;
      if (
        (isSameKey || (other.record === record && record.startsWith(context.logId))) &&
        world.nowMs < this.leasesMs.get(other.member)!
      )
        world.violated('no key runs twice at once', `${record} starts during ${other.record} in ${other.member}`);
    }
    const lane = `${member} ${context.log} ${key}`;
    if (world.nowMs < (this.#nextStartsMs.get(lane) ?? 0))
      world.violated('a key keeps its rate', `${record} starts too early in ${member}`);
    this.#nextStartsMs.set(lane, world.nowMs + startIntervalMs);
    this.started.add(record);
    this.#jobs.add(job);
    return () => void this.#jobs.delete(job);
  }

  hasFreeSlot(member: string, logId: string, runningMax: number): boolean {
    const { maxHandlers = Number.POSITIVE_INFINITY } = this.#world.plan.limits;
    const own = this.#running.filter((job) => job.member === member);
    return own.length < maxHandlers && own.filter(({ context }) => context.logId === logId).length < runningMax;
  }

  get #running(): readonly RunningJob[] {
    return [...this.#jobs].filter(({ context }) => !context.signal.aborted);
  }
}
