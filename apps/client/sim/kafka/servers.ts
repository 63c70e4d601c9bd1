import { GroupCoordinator, type GroupCoordinatorComponents } from '@commitlog/groups';
import { KvError } from '@commitlog/kv';
import type { Sometimes } from '@commitlog/simulation';
import { describe, type World } from '@commitlog/simulation/cluster';
import { SimulatedProcess } from '../process.js';
import { type StoreModel, StoreView } from '../store-model.js';
import type { Plan } from './plan.js';

/** An answer, the code of a refusal, or `unknown` if the call may or may not have taken effect. */
export type Outcome<Answer> = { readonly answer: Answer } | Failure;

interface Failure {
  readonly error: string;
  /** The number of the latest transaction, if the call has named another. */
  readonly number?: number | undefined;
}

interface Server {
  readonly name: string;
  readonly process: SimulatedProcess;
  readonly view: StoreView;
  readonly coordinator: GroupCoordinator;
}

export interface ServersComponents {
  readonly world: World<Plan>;
  readonly store: StoreModel;
  readonly sometimes: Sometimes;
  /** Further components of the coordinator in a process. */
  readonly componentsOf?: (process: SimulatedProcess) => Partial<GroupCoordinatorComponents>;
}

/** Maximum time for which a replaced leader believes that it leads, in ms. */
const formerMsMax = 8000;
/** Maximum delay of a request that its client has given up. */
const lateMsMax = 8000;
const unknown = { error: 'unknown' } as const;

/** Three servers. A former leader may be cut off, paused or dead, and may still get requests. */
export class Servers {
  readonly #with: ServersComponents;
  readonly #servers: Server[];
  #leader = 0;
  #former = 0;
  #formerUntilMs = 0;

  constructor(components: ServersComponents) {
    this.#with = components;
    this.#servers = [0, 1, 2].map((at) => this.#start(at));
    this.#tellLeader();
  }

  get leaderName(): string {
    return this.#servers[this.#leader]!.name;
  }

  /** The store has changed. */
  changed(): void {
    for (const { view } of this.#servers) view.changed();
  }

  /** After the faults, the former leader learns of its successor at once. */
  changeLeader(): void {
    const { world } = this.#with;
    const { random, isHealed } = world;
    this.#former = this.#leader;
    this.#formerUntilMs = world.nowMs + (isHealed ? 0 : random.below(formerMsMax));
    this.#leader = (this.#leader + 1 + random.below(2)) % this.#servers.length;
    const { name, view, process } = this.#servers[this.#former]!;
    const fate = isHealed ? 'replaced' : random.pick(['replaced', 'cut off', 'paused', 'killed'] as const);
    world.trace('leader', { server: this.leaderName, former: name, fate });
    if (fate === 'cut off') {
      view.isCutOff = true;
      world.clock.after(random.below(formerMsMax), () => view.reconnect());
    }
    if (fate === 'paused') process.pause(random.below(formerMsMax));
    if (fate === 'killed') {
      process.kill();
      this.#servers[this.#former] = this.#start(this.#former);
      this.#formerUntilMs = 0;
    }
    this.#tellLeader();
  }

  /** A client asks the former leader, which knows that it is replaced. */
  askFormer(): void {
    const { kafka } = this.#servers[this.#former]!.coordinator;
    kafka.committed(this.#with.world.plan.group).catch((error) => this.#failureOf(error));
  }

  /** A call over a network that loses and delays requests, and loses answers. */
  call<Answer>(timeoutMs: number, send: (to: GroupCoordinator) => Promise<Answer>): Promise<Outcome<Answer>> {
    const { world, sometimes } = this.#with;
    const { random, plan, clock } = world;
    const isLost = (): boolean => !world.isHealed && random.chance(plan.lossRate);
    const isFormer = world.nowMs < this.#formerUntilMs && random.chance(0.3);
    if (isFormer) sometimes.reached('a former coordinator was asked');
    const { process, coordinator } = this.#servers[isFormer ? this.#former : this.#leader]!;
    return new Promise((resolve) => {
      const timer = clock.after(timeoutMs, () => resolve(unknown));
      const answer = (outcome: Outcome<Answer>): void => {
        timer.cancel();
        clock.after(random.below(plan.networkMsMax + 1), () => resolve(isLost() ? unknown : outcome));
      };
      const isLate = isLost();
      if (isLate) answer(unknown);
      clock.after(random.below(isLate ? lateMsMax : plan.networkMsMax + 1), () =>
        process.run(() => {
          void process.hear(send(coordinator)).then(
            (value) => answer({ answer: value }),
            (error) => answer(this.#failureOf(error)),
          );
        }),
      );
    });
  }

  #tellLeader(): void {
    const { process, coordinator } = this.#servers[this.#leader]!;
    process.run(() => coordinator.leadershipChanged());
  }

  #failureOf(error: unknown): Failure {
    if (error instanceof KvError) return unknown;
    const { name, code, number } = error as { name: string; code: string; number?: number };
    if (name !== 'GroupRefusal' && name !== 'TransactionError')
      this.#with.world.violated('typed errors', describe(error));
    return { error: code, number };
  }

  #start(at: number): Server {
    const { world, store } = this.#with;
    const name = `n${at + 1}`;
    const process = new SimulatedProcess(name, world);
    const view = new StoreView({ world, store, process });
    const coordinator = new GroupCoordinator(name, {
      ...{ store: view, security: 'insecure', clock: process.clock, idleKeysMax: 0 },
      isLeading: () => at === this.#leader || (at === this.#former && world.nowMs < this.#formerUntilMs),
      positions: {
        find: async (_, from) => {
          await process.work(world.plan.networkMsMax);
          return { offset: typeof from === 'object' && 'offset' in from ? from.offset : 0, endOffset: 2 ** 40 };
        },
        appendTimeAt: async () => 0,
      },
      logger: { debug() {}, info() {}, warn: (_, message) => world.trace('warning', { name, message }), error() {} },
      ...this.#with.componentsOf?.(process),
    });
    return { name, process, view, coordinator };
  }
}
