import { ApiError, type groupsV1, type Principal } from '@commitlog/api';
import { DeadLetters, GroupCoordinator, JobAdministration } from '@commitlog/groups';
import { KvError } from '@commitlog/kv';
import { untilAborted, withTimeout } from '@commitlog/runtime';
import type { Sometimes } from '@commitlog/simulation';
import { describe, type World } from '@commitlog/simulation/cluster';
import { CommitlogError } from '../src/errors.js';
import { isPassing, toCommitlogError } from '../src/failures.js';
import type { History } from './history.js';
import { LetterBroker } from './letter-broker.js';
import type { Logs } from './logs.js';
import type { Plan } from './plan.js';
import { SimulatedProcess } from './process.js';
import { type StoreModel, StoreView } from './store-model.js';

export interface CoordinatorsComponents {
  readonly world: World<Plan>;
  readonly history: History;
  readonly sometimes: Sometimes;
  readonly store: StoreModel;
  readonly logs: Logs;
}

/** A server, with its view of the store and its coordinator. */
interface Server {
  readonly name: string;
  readonly process: SimulatedProcess;
  readonly view: StoreView;
  readonly coordinator: GroupCoordinator;
  readonly letters: DeadLetters;
  readonly jobs: JobAdministration;
  readonly pauses: GroupCoordinator['pauses'];
}

/** Maximum time for which requests still go to a server that has been replaced, in ms. */
const formerMsMax = 8000;
/** Time limit of an operator's call, in ms. */
const operatorMs = 3000;

const principal: Principal = { kind: 'client', subject: 'app' };
const caller: Parameters<DeadLetters['find']>[1] = {
  principal,
  signal: new AbortController().signal,
  deadlineMs: Number.POSITIVE_INFINITY,
  timesForwarded: 0,
  mayUse: () => true,
};

/**
 * The servers of the cluster. One leads the group `system` and coordinates the consumer groups. A
 * former leader may be cut off, paused or dead, and may still get requests.
 */
export class Coordinators {
  readonly #with: CoordinatorsComponents;
  readonly #servers: Server[];
  #leader = 0;
  #former = 0;
  #formerUntilMs = 0;
  /** Processes whose requests still reach the former leader. */
  readonly #behind: Set<string> = new Set();

  constructor(components: CoordinatorsComponents) {
    this.#with = components;
    this.#servers = ['n1', 'n2', 'n3'].map((name) => this.#start(name));
  }

  /** The store has changed. */
  changed(): void {
    for (const { view } of this.#servers) view.changed();
  }

  /** @param processes the names of the processes that send requests */
  changeLeader(processes: readonly string[]): void {
    const { world, sometimes } = this.#with;
    const { random } = world;
    this.#former = this.#leader;
    this.#formerUntilMs = world.nowMs + random.below(formerMsMax);
    this.#behind.clear();
    for (const process of processes) if (random.chance(0.5)) this.#behind.add(process);
    this.#leader = (this.#leader + 1 + random.below(2)) % this.#servers.length;
    const { name, view, process } = this.#servers[this.#former]!;
    const fate = random.pick(['replaced', 'cut off', 'paused', 'killed'] as const);
    world.trace('leader', { server: this.#servers[this.#leader]!.name, former: name, fate });
    sometimes.reached('the coordinator was replaced');
    if (fate === 'cut off') {
      view.isCutOff = true;
      world.clock.after(random.below(formerMsMax), () => view.reconnect());
    }
    if (fate === 'paused') process.pause(random.below(formerMsMax));
    if (fate === 'killed') {
      process.kill();
      this.#servers[this.#former] = this.#start(name);
    }
  }

  /** A request of a process, as any server passes it on to the leader that it knows. */
  async sync(
    request: groupsV1.SyncRequest,
    connection: SimulatedProcess['connection'] | undefined,
  ): Promise<groupsV1.SyncResponse> {
    const { world, history, sometimes } = this.#with;
    const isLate = world.nowMs < this.#formerUntilMs && this.#behind.has(request.members[0]!.host);
    const server = this.#servers[isLate ? this.#former : this.#leader]!;
    await server.process.hear(Promise.resolve());
    for (const { memberId, held } of request.members) history.reported(memberId, held);
    const response = await this.#answered(server, server.coordinator.sync(request, principal, connection));
    world.trace('synced', { request: told(request), response: told(response) });
    if (isLate) sometimes.reached('a former coordinator answered');
    return response;
  }

  /** A call that concerns dead letters. It may still reach the former leader. */
  async letters<T>(host: string, call: (letters: DeadLetters, from: typeof caller) => Promise<T>): Promise<T> {
    const isLate = this.#with.world.nowMs < this.#formerUntilMs && this.#behind.has(host);
    const server = this.#servers[isLate ? this.#former : this.#leader]!;
    await server.process.hear(Promise.resolve());
    return await this.#answered(server, call(server.letters, caller));
  }

  /** An operator moves cursors. @returns whether that has succeeded */
  async reset(request: groupsV1.ResetGroupRequest): Promise<boolean> {
    const { world } = this.#with;
    const server = this.#servers[this.#leader]!;
    world.trace('reset', { request: told(request) });
    const answer = this.#answered(server, server.coordinator.administration.reset(request, principal));
    return (await answer.catch(() => undefined)) !== undefined;
  }

  /** A further call of an operator. @returns `undefined` if it has failed or timed out */
  operate<T>(
    call: (server: Pick<Server, 'jobs' | 'pauses'>, from: typeof caller) => Promise<T>,
  ): Promise<T | undefined> {
    const server = this.#servers[this.#leader]!;
    const answer = withTimeout({ timeoutMs: operatorMs }, this.#with.world.clock, (signal) =>
      untilAborted(this.#answered(server, call(server, { ...caller, signal })), signal),
    );
    return answer.catch(() => undefined);
  }

  /** The answer as the caller gets it. */
  async #answered<T>({ process }: Server, answer: Promise<T>): Promise<T> {
    try {
      return await process.hear(answer);
    } catch (error) {
      if (error instanceof ApiError) throw toCommitlogError(error, { retryable: isPassing(error) });
      const hasTimedOut = (error as Error).name === 'AbortError';
      if (!(error instanceof KvError || hasTimedOut)) this.#with.world.violated('typed errors', describe(error));
      throw new CommitlogError('UNAVAILABLE', (error as Error).message, { retryable: true, cause: error });
    }
  }

  #start(name: string): Server {
    const { world, store, logs } = this.#with;
    const process = new SimulatedProcess(name, world);
    const view = new StoreView({ world, store, process });
    const features = { has: () => world.nowMs >= world.plan.upgradedMs };
    const coordinator = new GroupCoordinator(name, {
      store: view,
      positions: {
        find: (log, from, id) => process.hear(logs.find(log, from, id)),
        appendTimeAt: async () => 0,
      },
      security: 'insecure',
      features,
      clock: process.clock,
      logger: {
        debug() {},
        info() {},
        warn: (_fields, message) => world.trace('warning', { name, message }),
        error() {},
      },
    });
    const { components } = new LetterBroker(process, this.#with);
    const letters = new DeadLetters({
      ...components,
      ...{ coordinator, store: view, principal, clock: process.clock, random: world.random },
    });
    const jobs = new JobAdministration({
      ...coordinator.parts,
      ...components,
      principal,
      features,
      clock: process.clock,
    });
    return { name, process, view, coordinator, letters, jobs, pauses: coordinator.pauses };
  }
}

/** As text, with BigInts as numbers. Only a run that writes a trace pays for the conversion. */
function told(message: object): { toJSON(): string } {
  return { toJSON: () => JSON.stringify(message, (_, value) => (typeof value === 'bigint' ? Number(value) : value)) };
}
