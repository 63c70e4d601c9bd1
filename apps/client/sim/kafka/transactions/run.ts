import { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { StoreModel } from '../../store-model.js';
import { GrowingTopic } from '../growing-topic.js';
import type { Plan } from '../plan.js';
import { Servers } from '../servers.js';
import { TransactionHistory } from './history.js';
import { MarkedLogs } from './marked-logs.js';
import { ids, inputs, outputs, transactionStates, transactionTimeoutMs } from './plan.js';
import { Producer, type ProducerComponents, requestTimeoutMs } from './producer.js';

/** A run with fewer committed transactions proves nothing. */
export const committedMin = 10;
/** Further episodes run until that many are committed. */
const episodes = { min: 4, max: 20 };
const faultRounds = 60;
/** Time within which late requests, pauses and stalls end, and then every transaction, in ms. */
const settledMs = 45_000;

/** Episodes of random faults. After each, all transactions must end without a further request. */
export class TransactionRun {
  readonly sometimes: Sometimes = new Sometimes(transactionStates);
  readonly history: TransactionHistory;
  readonly #world: World<Plan>;
  readonly #with: ProducerComponents;
  /** The newest process of each id. */
  readonly #newest: Map<string, Producer> = new Map();
  readonly #producers: Producer[] = [];

  constructor(world: World<Plan>) {
    const { sometimes } = this;
    const { random } = world;
    const store = new StoreModel();
    new GrowingTopic({ world, store }).grow();
    const logs = new MarkedLogs({ world, sometimes });
    // Other ids displace idle ones, and small writes split the rounds.
    const limits = { tableLimits: { ids: ids.length + 1 }, writeOperationsMax: random.pick([1, 1, 1000]) };
    const servers = new Servers({
      ...{ world, store, sometimes: new Sometimes(['a former coordinator was asked']) },
      componentsOf: (process) => ({
        ...limits,
        transactions: {
          markers: { mark: ({ id }, marker) => process.hear(logs.mark(id, marker)) },
          ...{ random, timeoutMsMax: transactionTimeoutMs },
        },
      }),
    });
    store.onChange = () => servers.changed();
    this.#world = world;
    this.history = new TransactionHistory({ world, sometimes, logs });
    this.#with = { world, sometimes, logs, servers, history: this.history };
  }

  async run(): Promise<void> {
    const world = this.#world;
    for (let episode = 0; episode < episodes.max; episode += 1) {
      if (episode >= episodes.min && this.history.committed >= committedMin) break;
      world.isHealed = false;
      for (let round = 0; round < faultRounds; round += 1) {
        this.#disturb();
        await world.pass(world.random.pick([50, 300, 1000]));
      }
      await this.#settle();
    }
    this.history.check();
    await world.pass(0);
  }

  #disturb(): void {
    const { random, plan, nowMs } = this.#world;
    const { servers, logs, sometimes } = this.#with;
    const happens = (probability: number): boolean => random.chance(probability * plan.faultRate);
    for (const id of ids) if (this.#newest.get(id)?.process.isDead !== false && random.chance(0.5)) this.#start(id);
    const id = random.pick(ids);
    if (happens(0.02)) this.#newest.get(id)?.process.pause(random.pick([2000, 12_000]));
    if (happens(0.02)) this.#newest.get(id)?.process.kill();
    // The former process continues as a zombie.
    if (happens(0.04)) this.#start(id);
    if (happens(0.03)) logs.stall(random.pick(outputs), random.pick([1000, 8000]));
    if (happens(0.08)) servers.changeLeader();
    if (random.chance(0.03)) {
      const request = { id: `once-${nowMs}`, subject: random.pick(['app', 'job']), timeoutMs: transactionTimeoutMs };
      void servers.call(requestTimeoutMs, ({ transactions }) => transactions.init(request));
    }
    if (random.chance(0.03)) {
      void servers
        .call(requestTimeoutMs, ({ transactions }) => transactions.abort(id))
        .then((outcome) => 'answer' in outcome && sometimes.reached('an operator aborted a transaction'));
    }
    for (const each of ids) void (random.chance(0.2) ? this.#probeUse(each) : this.#fetch(each, random.chance(0.5)));
  }

  #start(id: string): void {
    const producer = new Producer(id, this.#with);
    this.#newest.set(id, producer);
    this.#producers.push(producer);
  }

  /** The coordinator changes shortly before or after all producers stop. */
  async #settle(): Promise<void> {
    const world = this.#world;
    const { servers, logs, sometimes } = this.#with;
    servers.changeLeader();
    await world.pass(world.random.pick([0, 300, 1000]));
    for (const { process } of this.#producers.splice(0)) process.kill();
    if (logs.open.length > 0) sometimes.reached('a transaction was open when its producer and coordinator stopped');
    await world.pass(2 * transactionTimeoutMs);
    world.isHealed = true;
    await world.pass(settledMs);
    const [open] = logs.open;
    if (open !== undefined) world.violated('transactions end', `${open.log} has one of ${open.begin.id}`);
    for (const id of ids) {
      void this.#fetch(id, true).then(
        (isStable) => isStable || world.violated('transactions end', `${id} has no offsets`),
      );
    }
    await world.pass(requestTimeoutMs);
  }

  /** @returns whether it has got the offsets */
  async #fetch(id: string, isStable: boolean): Promise<boolean> {
    const { servers, sometimes } = this.#with;
    const sentMs = this.#world.nowMs;
    const outcome = await servers.call(requestTimeoutMs, ({ kafka }) => kafka.committed(id, undefined, isStable));
    if ('error' in outcome) return false;
    const found = inputs.map((log) => outcome.answer.get(log));
    const isPending = found.some((each) => each?.isPending);
    if (isPending) sometimes.reached('a cursor was pending');
    else this.history.fetched({ id, offsets: found.map((each) => each?.offset ?? -1), isStable, sentMs });
    return !isPending;
  }

  /** A tool deletes no offsets, which succeeds only if the group is not in use. */
  async #probeUse(id: string): Promise<void> {
    const sentMs = this.#world.nowMs;
    const outcome = await this.#with.servers.call(requestTimeoutMs, ({ kafka }) => kafka.deleteOffsets(id, []));
    if ('answer' in outcome) this.history.fetched({ id, offsets: undefined, isStable: true, sentMs });
  }
}
