import type { GroupCoordinator } from '@commitlog/groups';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { SimulatedProcess } from '../process.js';
import type { GrowingTopic } from './growing-topic.js';
import type { History } from './history.js';
import {
  type Claim,
  logsOf,
  type Plan,
  partitionsOf,
  type Roster,
  rebalanceTimeoutMs,
  sessionTimeoutMs,
  topic,
} from './plan.js';
import type { Outcome, Servers } from './servers.js';

export interface ConsumerComponents {
  readonly world: World<Plan>;
  readonly servers: Servers;
  readonly history: History;
  readonly topic: GrowingTopic;
  readonly owners: { took(member: Member): void };
  readonly sometimes: Sometimes;
}

/** A consumer with either protocol. */
export interface Member {
  readonly process: SimulatedProcess;
  readonly instanceId: string | undefined;
  readonly memberId: string;
  /** Or its epoch. */
  readonly generation: number;
  readonly logs: readonly string[];
  /**
   * Logs that it was granted, but has left out of a report because its program did not have them
   * yet. As in Kafka, another member can get these while it reads them.
   */
  readonly omitted?: ReadonlySet<string>;
  /** When it sent the join that has led to its logs. */
  readonly askedMs: number;
  readonly busyUntilMs: { join: number; sync: number };
  readonly isWorking: boolean;
  leave(): void;
}

type Share = NonNullable<Roster['members'][number]['share']>;

export const requestTimeoutMs = 3000;

/**
 * A model of a classic consumer, eager or cooperative, after Java's `ConsumerCoordinator`. It
 * commits all the time. It joins by itself only if a sync has taken logs from it, or if the topic
 * has grown since this process assigned the logs.
 */
export class Consumer implements Member {
  readonly process: SimulatedProcess;
  readonly instanceId: string | undefined;
  memberId = '';
  generation = -1;
  logs: readonly string[] = [];
  askedMs = 0;
  /** Until this time it sends heartbeats instead of its next join, or of its next sync. */
  busyUntilMs = { join: 0, sync: 0 };
  readonly #with: ConsumerComponents;
  /** The logs in its metadata when it assigned them; `undefined` unless it leads. */
  #shared: readonly string[] | undefined;
  #needsJoin = true;
  #isLeaving = false;
  #joins = 0;

  constructor(name: string, instanceId: string | undefined, components: ConsumerComponents) {
    this.#with = components;
    this.instanceId = instanceId;
    this.process = new SimulatedProcess(name, components.world);
    void this.#run();
  }

  get isWorking(): boolean {
    return !this.#needsJoin && !this.process.isDead;
  }

  leave(): void {
    this.#isLeaving = true;
  }

  get #claim(): Claim {
    return { memberId: this.memberId, instanceId: this.instanceId, generation: this.generation };
  }

  async #run(): Promise<void> {
    const { world } = this.#with;
    while (!this.#isLeaving) {
      if (this.#shared !== undefined && this.#shared !== this.#with.topic.logsInMetadata) this.#needsJoin = true;
      if (this.#needsJoin && world.nowMs >= this.busyUntilMs.join) await this.#rebalance();
      else await this.#heartbeat();
      await this.process.work(this.#needsJoin ? 300 : 1500);
      await this.#commit();
    }
    const claim = this.#claim;
    // A static member closes without a request.
    if (this.instanceId === undefined) await this.#call(({ kafka }) => kafka.leave(world.plan.group, [claim]));
    this.process.kill();
  }

  async #heartbeat(): Promise<void> {
    const claim = this.#claim;
    await this.#call(({ kafka }) => kafka.heartbeat(this.#with.world.plan.group, claim));
  }

  async #commit(): Promise<void> {
    const { world, history, servers } = this.#with;
    const { random, plan } = world;
    const commits = this.logs
      .filter(() => random.chance(0.7))
      .map((log) => history.newCommit(log, random.chance(0.05)));
    if (commits.length === 0) return;
    const claim = this.#claim;
    const note = history.committing(claim, commits);
    const outcome = servers.call(requestTimeoutMs, ({ kafka }) => kafka.commit(plan.group, claim, commits));
    void outcome.then(note);
    this.#answerOf(await this.process.hear(outcome));
    if (random.chance(0.2)) await this.#fetch();
  }

  async #fetch(): Promise<void> {
    const { world, history } = this.#with;
    const sentMs = world.nowMs;
    const committed = await this.#call(({ kafka }) => kafka.committed(world.plan.group));
    if (committed !== undefined) history.fetched(committed, sentMs);
  }

  async #rebalance(): Promise<void> {
    const { world, history } = this.#with;
    const { group, isCooperative } = world.plan;
    if (this.logs.length > 0 && world.random.chance(0.1)) commitLate(this, this.#with);
    if (!isCooperative) this.logs = [];
    this.askedMs = world.nowMs;
    const owned = this.logs;
    const members = await this.#join();
    if (members === undefined) return;
    // A cooperative member continues with its logs.
    if (world.random.chance(0.3)) await this.#commit();
    while (world.nowMs < this.busyUntilMs.sync && this.generation >= 0) {
      await this.#heartbeat();
      await this.process.work(1500);
    }
    this.#shared = members.length > 0 ? this.#with.topic.logsInMetadata : undefined;
    const request = { ...this.#claim, shares: sharesOf(members, this.#shared ?? []) };
    const synced = await this.#call(({ kafka }) => kafka.sync(group, request), rebalanceTimeoutMs + requestTimeoutMs);
    if (synced === undefined) return;
    const logs: readonly string[] = synced.partitions ? logsOf(synced.partitions) : JSON.parse(synced.assignment);
    if (synced.partitions === undefined) history.synced(request, synced.assignment, logs);
    [this.logs, this.#needsJoin] = [logs, owned.some((log) => !logs.includes(log))];
    this.#with.owners.took(this);
    await this.#fetch();
  }

  /** @returns the members that it must assign logs to; `undefined` after a failure */
  async #join(): Promise<Roster['members'] | undefined> {
    const { world, servers } = this.#with;
    const { group, confirmsId } = world.plan;
    this.#joins += 1;
    const request = {
      ...{ memberId: this.memberId, newMemberId: `${this.process.name}-${this.#joins}`, confirmsId },
      owned: [{ topic, partitions: partitionsOf(this.logs) }],
      profile: {
        ...{ instanceId: this.instanceId, sessionTimeoutMs, rebalanceTimeoutMs, protocolType: 'consumer' },
        protocols: [{ name: 'range', metadata: JSON.stringify(this.logs) }],
        ...{ topics: [topic], clientId: this.process.name, host: '', subject: '' },
      },
    };
    const call = servers.call(rebalanceTimeoutMs + requestTimeoutMs, ({ kafka }) => kafka.join(group, request));
    const outcome = await this.process.hear(call);
    world.trace('join', { process: this.process.name, memberId: request.memberId, error: errorOf(outcome) });
    if (errorOf(outcome) === 'MEMBER_ID_REQUIRED') this.memberId = request.newMemberId;
    const joined = this.#answerOf(outcome);
    if (joined === undefined) return undefined;
    // It has missed a generation, in which others may have got its logs.
    if (joined.generation > this.generation + 1 && joined.leader !== '') this.logs = [];
    // The same for a late copy of a join, which only the sync would show.
    if (this.#with.history.hasMissed(joined.memberId, this.generation, joined.generation)) this.logs = [];
    [this.memberId, this.generation] = [joined.memberId, joined.generation];
    return joined.members;
  }

  async #call<Answer>(
    send: (to: GroupCoordinator) => Promise<Answer>,
    timeoutMs = requestTimeoutMs,
  ): Promise<Answer | undefined> {
    return this.#answerOf(await this.process.hear(this.#with.servers.call(timeoutMs, send)));
  }

  /** Reacts to an error as Kafka's clients do. */
  #answerOf<Answer>(outcome: Outcome<Answer>): Answer | undefined {
    if ('answer' in outcome) return outcome.answer;
    const { error } = outcome;
    if (error === 'FENCED_INSTANCE_ID') {
      this.#with.sometimes.reached('a static member was fenced');
      this.process.kill();
    }
    if (error === 'UNKNOWN_MEMBER_ID') this.memberId = '';
    const isOut = error === 'UNKNOWN_MEMBER_ID' || error === 'ILLEGAL_GENERATION';
    if (isOut || this.process.isDead) [this.logs, this.generation] = [[], -1];
    if (isOut || error === 'REBALANCE_IN_PROGRESS') this.#needsJoin = true;
    return undefined;
  }
}

/**
 * A commit hangs in a connection that the client has given up.
 *
 * @param since as for {@link History.committing}
 */
export function commitLate(
  { memberId, instanceId, generation, logs }: Member,
  { world, history, servers }: ConsumerComponents,
  since?: ReadonlyMap<string, number>,
): void {
  const claim = { memberId, instanceId, generation };
  const commits = logs.map((log) => history.newCommit(log, false));
  world.clock.after(world.random.below(world.random.pick([1500, 8000])), () => {
    const note = history.committing(claim, commits, since);
    void servers.call(requestTimeoutMs, ({ kafka }) => kafka.commit(world.plan.group, claim, commits)).then(note);
  });
}

function errorOf(outcome: Outcome<unknown>): string | undefined {
  return 'error' in outcome ? outcome.error : undefined;
}

/** Spreads the logs evenly. A log that another member still has stays without an owner. */
function sharesOf(members: Roster['members'], logs: readonly string[]): Map<string, Share> {
  const ids = members.map(({ id }) => id).sort();
  const ownerOf = (at: number): string | undefined => ids[at % ids.length];
  const isFree = (log: string, at: number): boolean =>
    members.every(({ id, profile }) => id === ownerOf(at) || !JSON.parse(profile.protocols[0]!.metadata).includes(log));
  return new Map(
    ids.map((id) => {
      const own = logs.filter((log, at) => ownerOf(at) === id && isFree(log, at));
      return [id, { assignment: JSON.stringify(own), partitions: [{ topic, partitions: partitionsOf(own) }] }];
    }),
  );
}
