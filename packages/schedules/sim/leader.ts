import { setMaxListeners } from 'node:events';
import { baseOffsetOf, nextOffsetOf } from '@commitlog/record';
import { type Clock, TaskLimit, untilAborted } from '@commitlog/runtime';
import { type ScheduleLog, Scheduler, type Target, type TargetLog, type ValueBudget } from '../src/index.js';
import type { Slices } from '../src/logs.js';
import type { Cluster } from './cluster.js';
import { confirmedLagMsMax } from './ledger.js';
import type { ModelLog } from './model-log.js';
import type { Plan } from './plan.js';
import { ClusterError, type World } from './world.js';

export interface LeaderComponents {
  readonly world: World;
  readonly cluster: Cluster;
  /** Called between two steps of the scheduler, when a fault is due. */
  readonly onFault: (leader: Leader) => void;
  /** Called when the scheduler has trimmed its log. */
  readonly onTrim: () => void;
}

const timeoutMs = 400;
const slowReadMsMax = 1500;

/** One scheduler in one term, with its node's clock and its faulty way to the logs. */
export class Leader {
  readonly budget: ValueBudget;
  /** Absent while it loads. */
  scheduler: Scheduler | undefined;
  /** The number of its requests and reads. */
  calls = 0;
  readonly #plan: Plan;
  readonly #with: LeaderComponents;
  readonly #term: number;
  readonly #startedMs: number;
  readonly #stop = new AbortController();
  /** Requests to the target that the scheduler still waits for. */
  #targetCalls = 0;

  constructor(plan: Plan, components: LeaderComponents) {
    this.budget = { freeBytes: plan.budgetBytes };
    this.#plan = plan;
    this.#with = components;
    this.#term = components.cluster.term;
    this.#startedMs = components.world.clock.wallMs();
    setMaxListeners(0, this.#stop.signal);
  }

  get isStopped(): boolean {
    return this.#stop.signal.aborted;
  }

  /** Its requests that are on their way still arrive. */
  stop(): void {
    this.#stop.abort(new ClusterError('the scheduler is stopped'));
  }

  /** Ends with an error when the scheduler is stopped, or cannot follow its log. */
  async run(): Promise<void> {
    const { world } = this.#with;
    const { snapshotRules } = this.#plan;
    const aheadMs = world.random.pick([0, 5000, -5000]);
    const lagMs = world.random.pick([0, 0, 20, confirmedLagMsMax]);
    const knownMs = this.#startedMs + world.random.pick([0, 0, 300]);
    const clock: Clock = {
      after: (delayMs, callback) => world.clock.after(delayMs, callback),
      monotonicMs: () => world.clock.monotonicMs(),
      wallMs: () => world.clock.wallMs() + aheadMs,
    };
    try {
      this.scheduler = await Scheduler.load(
        { producerName: 'schedule', snapshotRules },
        {
          log: this.#scheduleLog(),
          findTarget: () => this.#findTarget(),
          confirmedMs: () => (world.clock.wallMs() < knownMs ? undefined : world.clock.wallMs() - lagMs),
          budget: this.budget,
          largeRounds: new TaskLimit(1),
          clock,
          random: world.random,
          signal: this.#stop.signal,
        },
      );
      await this.scheduler.run();
    } finally {
      this.stop();
      // A read that is under way still returns its slice.
      world.clock.after(slowReadMsMax + 1, () => this.requireFreeBudget('stopped'));
    }
  }

  requireFreeBudget(state: 'stopped' | 'idle'): void {
    const usedBytes = this.#plan.budgetBytes - this.budget.freeBytes;
    if (usedBytes !== 0)
      this.#with.world.violate('the budget is returned', `${usedBytes} bytes are used while ${state}`);
  }

  #scheduleLog(): ScheduleLog {
    const { world, cluster, onTrim } = this.#with;
    const log = cluster.schedule;
    return {
      get firstOffset() {
        return log.firstOffset;
      },
      get isNeededByBackup() {
        if (cluster.isNeededByBackup) world.reached('a trim waits for a backup');
        return cluster.isNeededByBackup;
      },
      openProducer: (name) => {
        if (name === 'rounds' && this.#targetCalls > 0 && !this.isStopped) {
          world.violate('one round runs at a time', 'a failed round still waits for the target');
        }
        return this.#request(log, () => log.openProducer(name, this.#term));
      },
      append: (batch) => this.#request(log, () => ({ baseOffset: baseOffsetOf(cluster.note(batch)) })),
      confirmEnd: () => this.#request(log, () => log.endOffset),
      read: (offset, options) => this.#read(log, offset, options),
      trim: (offset) =>
        this.#request(log, () => {
          world.trace(() => ({ trim: offset }));
          log.trim(offset);
          onTrim();
        }),
    };
  }

  async #findTarget(): Promise<Target> {
    const { cluster } = this.#with;
    const partitioning = await this.#request(undefined, () => cluster.partitioning);
    return { partitioning, log: async (partition) => this.#targetLog(partition) };
  }

  #targetLog(partition: number): TargetLog {
    const { world, cluster } = this.#with;
    const log = cluster.partitions[partition]!;
    const request = <Result>(work: () => Result): Promise<Result> => {
      this.#targetCalls += 1;
      return this.#request(log, work).finally(() => (this.#targetCalls -= 1));
    };
    return {
      id: log.id,
      openProducer: (name) => request(() => log.openProducer(name, this.#term)),
      append: (batch) =>
        request(() => ({ baseOffset: baseOffsetOf(cluster.deliver(batch, partition, this.#startedMs)) })),
      bounds: () => request(() => ({ startOffset: log.firstOffset, endOffset: log.endOffset })),
      read: (offset) => {
        world.reached('a round is settled by a search');
        return this.#read(log, offset);
      },
    };
  }

  #request<Result>(log: ModelLog | undefined, work: () => Result): Promise<Result> {
    const { world, cluster, onFault } = this.#with;
    const { clock, random } = world;
    const { latencyMsMax, lossRate, crashRate } = this.#plan;
    const { signal } = this.#stop;
    if (signal.aborted) return Promise.reject(signal.reason as Error);
    this.calls += 1;
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const timeout = clock.after(timeoutMs, () => reject(new ClusterError('there is no answer')));
    const delayMs = random.below(1 + (world.isFaulty(lossRate) ? 6 * timeoutMs : latencyMsMax));
    const answer = (settle: () => void): void => {
      if (world.isFaulty(lossRate)) return;
      clock.after(random.below(1 + latencyMsMax), () => {
        timeout.cancel();
        settle();
      });
    };
    clock.after(delayMs, () => {
      if (cluster.isGone || world.isFaulty(lossRate) || clock.monotonicMs() < (log?.availableMs ?? 0)) return;
      if (delayMs > timeoutMs) world.reached('a request arrives after its timeout');
      try {
        const result = work();
        answer(() => resolve(result));
      } catch (error) {
        world.start(Promise.reject(error as Error));
        answer(() => reject(error));
      }
    });
    if (world.isFaulty(crashRate)) clock.after(random.below(2 * latencyMsMax), () => onFault(this));
    return untilAborted(promise, signal);
  }

  async *#read(log: ModelLog, fromOffset: number, { follow = false } = {}): Slices {
    const { world } = this.#with;
    const { readMsMax, lossRate } = this.#plan;
    const { signal } = this.#stop;
    this.calls += 1;
    for (let offset = fromOffset; ;) {
      if (follow) await log.changes.until(() => log.stableEndOffset > offset, { everyMs: 2 ** 30, signal });
      signal.throwIfAborted();
      // The disk may be slow, and the replica of a former leader may be behind.
      if (world.hasFaults) await world.pause(world.isFaulty(lossRate) ? slowReadMsMax : readMsMax);
      else await world.pause(1);
      if (offset < log.firstOffset) world.reached('a trim overtakes a read');
      if (offset < log.firstOffset || offset > log.endOffset) throw new ClusterError('the offset is out of range');
      const batches = log.stableFrom(offset).slice(0, 1 + world.random.below(30));
      if (batches.length === 0) return;
      offset = nextOffsetOf(batches.at(-1)!);
      yield { bytes: Buffer.concat(batches) };
    }
  }
}
