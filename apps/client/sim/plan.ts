import { SeededRandom } from '@commitlog/simulation';
import type { WorkerSettings } from '../src/public/consumer.js';
import type { StoreViewPlan } from './store-model.js';

/** The random choices of one seed: the group, its logs, and the faults. */
export interface Plan extends StoreViewPlan {
  /** Number of applications' processes, each with one or several members. */
  readonly processes: number;
  readonly membersPerProcess: number;
  readonly logs: number;
  /** Records arrive in bursts. In between, members report nothing new for longer than a lease. */
  readonly isBursty: boolean;
  /** `transform`: the members write each record to another log, exactly once. */
  readonly use: 'run' | 'transform';
  /** The successive numbers of partitions of a further input. Empty: there is none. */
  readonly inputCounts: readonly number[];
  /** The same for the output. Empty: it is a plain log. */
  readonly outputCounts: readonly number[];
  /** The rounds in which both begin to grow. */
  readonly growthRounds: readonly number[];
  /** The input has grown once before the group starts. */
  readonly startsLate: boolean;
  readonly concurrency: NonNullable<WorkerSettings<string>['concurrency']>;
  /** Whether some keys are busy, fail or are postponed. */
  readonly hasHardKeys: boolean;
  readonly hasSeeks: boolean;
  readonly isCompacted: boolean;
  /** Probability that a process has another `concurrency`, and that it stores no progress. */
  readonly otherFormatRate: number;
  readonly limits: Pick<WorkerSettings<string>, 'prefetchBytes' | 'maxHandlers'>;
  readonly retryMs: { readonly first: number; readonly max: number };
  /** Maximum time that a handler takes, in ms. */
  readonly handlerMsMax: number;
  /** Probability that a handler fails. */
  readonly failureRate: number;
  /** Every record with a multiple of this offset fails each time; 0: none does. */
  readonly poisonEvery: number;
  readonly maxAttempts: number;
  /** The program sets no `maxAttempts`, so that number counts only for unordered records. */
  readonly hasDefaultAttempts: boolean;
  /** Whether an operator pauses the group. */
  readonly hasPauses: boolean;
  /** Least time between two starts of a key, in ms; 0 without a rate. */
  readonly startIntervalMs: number;
  /** Probability that a process is killed while it writes a dead letter, or just afterwards. */
  readonly letterKillRate: number;
  /** The offset of a record in one log that ends its process each time. */
  readonly crashOffset: number | undefined;
  /** The offset of a record in one log whose handler never returns. */
  readonly hangOffset: number | undefined;
  readonly hasHandlerTimeout: boolean;
  readonly rounds: number;
  /** Factor for the frequency of faults; 1 is the usual frequency. */
  readonly faultRate: number;
  /** When coordinators begin to store shares and kept jobs with lanes `key-or-record`, in ms. */
  readonly upgradedMs: number;
}

/** The generator of a seed, from which those of each purpose are forked. */
export function randomOf(seed: string): SeededRandom {
  return new SeededRandom(`groups ${seed}`);
}

export function drawPlan(seed: string): Plan {
  const random = randomOf(seed).fork('plan');
  const use = random.pick(['run', 'run', 'transform'] as const);
  const handlers = randomOf(seed).fork('handlers');
  const inputCounts = randomOf(seed)
    .fork('input')
    .pick([[], [], [], [1, 2, 4], [1, 2, 4], [1, 3, 6]]);
  return {
    use,
    inputCounts,
    outputCounts:
      use === 'transform'
        ? randomOf(seed)
            .fork('output')
            .pick([[], [5], [1, 2, 4], [2, 4, 8], [2, 3, 5], [3, 4, 8]])
        : [],
    // Results are written in order.
    concurrency: use === 'run' ? random.pick([1, 1, 1, 5, 'key', { by: 'record', running: 5 }] as const) : 1,
    hasHardKeys: false,
    hasSeeks: false,
    isCompacted: false,
    otherFormatRate: 0,
    limits: {},
    retryMs: { first: 20, max: 200 },
    upgradedMs: 0,
    processes: random.pick([2, 3, 4]),
    membersPerProcess: random.pick([1, 1, 2]),
    logs: random.pick(inputCounts.length > 0 ? [1, 1, 1] : [1, 3, 6]),
    isBursty: random.chance(0.5),
    handlerMsMax: random.pick([0, 50, 400]),
    failureRate: random.pick([0, 0, 0.05]),
    poisonEvery: random.pick([0, 0, 13]),
    networkMsMax: random.pick([1, 5, 100]),
    lossRate: random.pick([0, 0.02, 0.1]),
    answerMsMax: random.pick([0, 10, 300]),
    lagMsMax: random.pick([0, 20, 1000]),
    maxAttempts: handlers.pick([1, 2, 3]),
    hasDefaultAttempts: false,
    hasPauses: randomOf(seed).fork('pauses').chance(0.4),
    startIntervalMs: 0,
    crashOffset: handlers.pick([undefined, undefined, 5, 35, 35]),
    hangOffset: handlers.pick([undefined, 30]),
    // Without a limit only a reset helps, after which results would be written again.
    hasHandlerTimeout: use === 'transform' || handlers.chance(0.2),
    letterKillRate: randomOf(seed).fork('letters').pick([0, 0.3]),
    rounds: 100,
    startsLate: randomOf(seed).fork('start').chance(0.3),
    growthRounds: randomOf(seed)
      .fork('growth')
      .pick([
        [10, 15],
        [10, 55],
        [30, 60],
      ]),
    faultRate: random.pick([0.3, 1, 2]),
  };
}

/** In some runs, ordered records have unlimited attempts, as they do by default. */
export function withAttempts(seed: string, plan: Plan): Plan {
  // The processes must agree on the records that are ordered.
  if (plan.hasSeeks || plan.otherFormatRate > 0 || !randomOf(seed).fork('attempts').chance(0.35)) return plan;
  return { ...plan, hasDefaultAttempts: true, maxAttempts: 20 };
}

/** The plan of a seed's second run: few logs with many keys, which are processed in lanes. */
export function drawLanePlan(seed: string): Plan {
  const random = randomOf(seed).fork('lanes');
  const hasSeeks = random.chance(0.35);
  return {
    ...drawPlan(seed),
    use: 'run',
    inputCounts: [],
    outputCounts: [],
    logs: random.pick([1, 2]),
    processes: random.pick([2, 2, 3]),
    membersPerProcess: 1,
    concurrency: random.pick<Plan['concurrency']>([
      'key',
      { by: 'key', running: 3 },
      { by: 'key', running: 2, unfinished: 4 },
      { by: 'key', running: 1, unfinished: 20 },
      { by: 'record', running: 3, unfinished: 8 },
      { running: 2, unfinished: 6 },
      4,
    ]),
    hasHardKeys: true,
    hasSeeks,
    isCompacted: random.chance(0.25),
    otherFormatRate: random.pick([0, 0, 0.25]),
    limits: { prefetchBytes: random.pick([1, 4000, 1_000_000]), ...(random.chance(0.3) && { maxHandlers: 2 }) },
    retryMs: { first: random.pick([20, 1500]), max: 4000 },
    handlerMsMax: random.pick([0, 50, 200]),
    // Runs with seeks have no dead letters, because a sought record may get several.
    maxAttempts: hasSeeks ? 1000 : random.pick([2, 4]),
    poisonEvery: 0,
    ...((hasSeeks || random.chance(0.5)) && { crashOffset: undefined, hangOffset: undefined }),
    upgradedMs: random.pick([0, 0, 18_000]),
    startIntervalMs: random.pick([0, 0, 100]),
  };
}
