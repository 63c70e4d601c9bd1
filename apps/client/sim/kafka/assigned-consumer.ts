import type { GroupCoordinator } from '@commitlog/groups';
import { SimulatedProcess } from '../process.js';
import { type ConsumerComponents, commitLate, type Member, requestTimeoutMs } from './consumer.js';
import { type Claim, logsOf, partitionsOf, rebalanceTimeoutMs, sessionTimeoutMs, topic } from './plan.js';
import { type Library, Reconciliation } from './reconciliation.js';
import type { Outcome } from './servers.js';

/**
 * A model of a Kafka consumer with `group.protocol=consumer`. The library sends heartbeats in the
 * background. The program commits all the time, and gets or gives up partitions only when it polls.
 */
export class AssignedConsumer implements Member {
  readonly process: SimulatedProcess;
  readonly instanceId: string | undefined;
  /** As in Java, it stays the same when the consumer joins again. */
  readonly memberId: string;
  generation = 0;
  /** Until this time the program applies no assignment. */
  busyUntilMs = { join: 0, sync: 0 };
  askedMs = 0;
  /** Whether the next answer that raises its epoch is lost. */
  losesNextEpoch = false;
  readonly omitted: Set<string> = new Set();
  readonly #with: ConsumerComponents;
  readonly #library: Library;
  /** Whether the program also commits for the logs that it has given up. */
  readonly #commitsAll: boolean;
  /** All logs that it has had, each with the epoch in which it last got that. */
  readonly #known: Map<string, number> = new Map();
  #reconciliation: Reconciliation;
  /** The first heartbeat has all fields, and so has the one after a failure. */
  #sendsAll = true;
  #isLeaving = false;

  constructor(name: string, instanceId: string | undefined, components: ConsumerComponents) {
    this.#with = components;
    this.memberId = name;
    this.instanceId = instanceId;
    this.process = new SimulatedProcess(name, components.world);
    this.#library = components.world.random.pick(['java', 'librdkafka'] as const);
    this.#commitsAll = components.world.random.chance(0.3);
    this.#reconciliation = new Reconciliation(this.#library);
    void this.#runLibrary();
    void this.#runProgram();
  }

  get logs(): readonly string[] {
    return this.#reconciliation.current.logs;
  }

  get isWorking(): boolean {
    return this.generation > 0 && this.#reconciliation.isDone && !this.process.isDead;
  }

  leave(): void {
    this.#isLeaving = true;
  }

  get #claim(): Claim {
    return { memberId: this.memberId, instanceId: this.instanceId, generation: this.generation };
  }

  /** The epochs in which it got the logs that no other member can have. */
  get #since(): ReadonlyMap<string, number> {
    return new Map([...this.#known].filter(([log]) => this.logs.includes(log) && !this.omitted.has(log)));
  }

  async #runLibrary(): Promise<void> {
    while (!this.#isLeaving) {
      await this.#heartbeat(this.generation);
      await this.process.work(1000);
    }
    this.#reconciliation = new Reconciliation(this.#library);
    await this.#heartbeat(this.instanceId === undefined ? -1 : -2);
    this.process.kill();
  }

  async #runProgram(): Promise<void> {
    const { world } = this.#with;
    let pollMs = 0;
    while (!this.#isLeaving) {
      await this.#commit();
      if (world.nowMs >= Math.max(pollMs, this.busyUntilMs.join)) {
        await this.#poll();
        if (!world.isHealed) pollMs = world.nowMs + world.random.below(world.plan.pollMsMax);
      }
      await this.process.work(1000);
    }
  }

  async #poll(): Promise<void> {
    const { world, owners } = this.#with;
    const { pending } = this.#reconciliation;
    if (pending === undefined) return;
    if (this.logs.length > 0 && world.random.chance(0.5)) commitLate(this, this.#with, this.#since);
    const added = pending.logs.filter((log) => !this.logs.includes(log));
    for (const log of added) this.#known.set(log, pending.epoch);
    this.#reconciliation.apply();
    if (added.length === 0) return;
    owners.took(this);
    await this.#fetch();
  }

  async #heartbeat(epoch: number): Promise<void> {
    const { world, history } = this.#with;
    const { group, assignor } = world.plan;
    const { memberId } = this;
    const { current, mustReport } = this.#reconciliation;
    const request = {
      memberId,
      instanceId: this.#library === 'java' || this.#sendsAll || epoch < 0 ? this.instanceId : undefined,
      epoch,
      sender: { sessionTimeoutMs, clientId: memberId, host: '', subject: '' },
      owned: this.#sendsAll || mustReport ? [{ topicId: topic, partitions: partitionsOf(current.logs) }] : undefined,
      ...(this.#sendsAll && { rebalanceTimeoutMs, assignor, topics: [topic] }),
    };
    if (request.owned !== undefined) this.#noteOmitted();
    const sentMs = world.nowMs;
    let outcome = await this.#call(({ kafka }) => kafka.memberHeartbeat(group, request));
    if (this.losesNextEpoch && 'answer' in outcome && outcome.answer.epoch > epoch) {
      this.losesNextEpoch = false;
      outcome = { error: 'unknown' };
    }
    world.trace('heartbeat', { memberId, library: this.#library, epoch, owned: request.owned, outcome });
    this.#sendsAll = 'error' in outcome;
    if ('error' in outcome) return this.#failed(outcome.error, epoch, sentMs);
    if (epoch < 0) return;
    if (epoch === 0) this.askedMs = sentMs;
    this.generation = outcome.answer.epoch;
    this.#reconciliation.answered(current, { logs: logsOf(outcome.answer.partitions), epoch: this.generation });
    if (this.#reconciliation.isDone) history.reconciled(this.#claim);
  }

  #noteOmitted(): void {
    for (const log of this.omitted) if (!this.logs.includes(log)) this.omitted.delete(log);
    for (const log of this.#reconciliation.coming.filter((each) => !this.logs.includes(each))) {
      this.omitted.add(log);
      this.#with.sometimes.reached('a slow member reported an outdated assignment');
    }
  }

  #failed(error: string, epoch: number, sentMs: number): void {
    const { sometimes, history } = this.#with;
    if (error === 'UNRELEASED_INSTANCE_ID') sometimes.reached('an instance id was still in use');
    if (error === 'UNRELEASED_INSTANCE_ID' || error === 'FENCED_INSTANCE_ID') this.process.kill();
    if (error !== 'UNKNOWN_MEMBER_ID' && error !== 'FENCED_MEMBER_EPOCH') return;
    history.fenced({ memberId: this.memberId, generation: epoch }, sentMs);
    this.#reconciliation = new Reconciliation(this.#library);
    this.generation = 0;
  }

  async #commit(): Promise<void> {
    const { world, history, servers } = this.#with;
    const { random, plan } = world;
    const commits = (this.#commitsAll && this.generation > 0 ? [...this.#known.keys()] : this.logs)
      .filter(() => random.chance(0.7))
      .map((log) => history.newCommit(log, random.chance(0.05)));
    if (commits.length === 0) return;
    const claim = this.#claim;
    const note = history.committing(claim, commits, this.#since);
    const outcome = servers.call(requestTimeoutMs, ({ kafka }) => kafka.commit(plan.group, claim, commits));
    void outcome.then(note);
    await this.process.hear(outcome);
    if (random.chance(0.2)) await this.#fetch();
  }

  async #fetch(): Promise<void> {
    const { world, history } = this.#with;
    const [sentMs, claim] = [world.nowMs, this.#claim];
    const outcome = await this.#call(({ kafka }) => kafka.committed(world.plan.group, claim));
    if ('answer' in outcome) history.fetched(outcome.answer, sentMs);
  }

  #call<Answer>(send: (to: GroupCoordinator) => Promise<Answer>): Promise<Outcome<Answer>> {
    return this.process.hear(this.#with.servers.call(requestTimeoutMs, send));
  }
}
