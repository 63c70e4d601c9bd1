import type { GroupCoordinator } from '@commitlog/agent/components';
import { SimulatedProcess } from '../process.js';
import { type ConsumerComponents, type Member, requestTimeoutMs } from './consumer.js';
import { type Claim, logsOf, partitionsOf, rebalanceTimeoutMs, sessionTimeoutMs, topic } from './plan.js';
import type { Outcome } from './servers.js';

/**
 * A model of a Kafka consumer with `group.protocol=consumer`. It commits all the time, also while a
 * heartbeat is on its way, and takes its time to give partitions up.
 */
export class AssignedConsumer implements Member {
  readonly process: SimulatedProcess;
  readonly instanceId: string | undefined;
  /** As in Java, it stays the same when the consumer joins again. */
  readonly memberId: string;
  generation = 0;
  /** Until this time it gives up no partition. */
  busyUntilMs = { join: 0, sync: 0 };
  askedMs = 0;
  readonly #with: ConsumerComponents;
  /** Its logs, each with the epoch in which it got that. */
  readonly #logs: Map<string, number> = new Map();
  #assigned: readonly string[] = [];
  /** What the coordinator knows of its logs; `undefined` after a failure. */
  #reported: string | undefined;
  #isLeaving = false;

  constructor(name: string, instanceId: string | undefined, components: ConsumerComponents) {
    this.#with = components;
    this.memberId = name;
    this.instanceId = instanceId;
    this.process = new SimulatedProcess(name, components.world);
    void this.#run();
  }

  get logs(): readonly string[] {
    return [...this.#logs.keys()];
  }

  get isWorking(): boolean {
    return this.generation > 0 && this.#logs.size === this.#assigned.length && !this.process.isDead;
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
      const heartbeat = this.#heartbeat(this.generation);
      await this.process.work(50);
      await Promise.all([heartbeat, this.#commit()]);
      await this.process.work(1000);
      if (world.nowMs < this.busyUntilMs.join || world.random.chance(0.3)) continue;
      await this.#commit();
      if (this.#logs.size > this.#assigned.length && world.random.chance(0.3)) this.#commitLate();
      for (const log of this.logs) if (!this.#assigned.includes(log)) this.#logs.delete(log);
    }
    this.#logs.clear();
    await this.#heartbeat(this.instanceId === undefined ? -1 : -2);
    this.process.kill();
  }

  async #heartbeat(epoch: number): Promise<void> {
    const { world, owners } = this.#with;
    const { group, assignor } = world.plan;
    const { memberId, instanceId, logs } = this;
    const request = {
      ...{ memberId, instanceId, epoch, sender: { sessionTimeoutMs, clientId: memberId, host: '', subject: '' } },
      ...(this.#reported === undefined && { rebalanceTimeoutMs, assignor, topics: [topic] }),
      ...(this.#reported !== `${epoch} ${logs}` && { owned: [{ topicId: topic, partitions: partitionsOf(logs) }] }),
    };
    const sentMs = world.nowMs;
    const outcome = await this.#call(({ kafka }) => kafka.memberHeartbeat(group, request));
    world.trace('heartbeat', { memberId, epoch, logs, outcome });
    // It sends its logs with the first heartbeat of an epoch, and when they change.
    this.#reported = 'answer' in outcome ? `${epoch} ${logs}` : undefined;
    if ('error' in outcome) return this.#failed(outcome.error, epoch, sentMs);
    if (epoch < 0) return;
    if (epoch === 0) this.askedMs = sentMs;
    this.generation = outcome.answer.epoch;
    this.#assigned = logsOf(outcome.answer.partitions);
    const added = this.#assigned.filter((log) => !this.#logs.has(log));
    for (const log of added) this.#logs.set(log, this.generation);
    if (added.length === 0) return;
    owners.took(this);
    await this.#fetch();
  }

  #failed(error: string, epoch: number, sentMs: number): void {
    const { sometimes, history } = this.#with;
    if (error === 'UNRELEASED_INSTANCE_ID') sometimes.reached('an instance id was still in use');
    if (error === 'UNRELEASED_INSTANCE_ID' || error === 'FENCED_INSTANCE_ID') this.process.kill();
    if (error !== 'UNKNOWN_MEMBER_ID' && error !== 'FENCED_MEMBER_EPOCH') return;
    history.fenced({ memberId: this.memberId, generation: epoch }, sentMs);
    this.#logs.clear();
    [this.#assigned, this.generation] = [[], 0];
  }

  async #commit(): Promise<void> {
    const { world, history, servers } = this.#with;
    const { random, plan } = world;
    const commits = this.logs
      .filter(() => random.chance(0.7))
      .map((log) => history.newCommit(log, random.chance(0.05)));
    if (commits.length === 0) return;
    const claim = this.#claim;
    const note = history.committing(claim, commits, this.#logs);
    const outcome = servers.call(requestTimeoutMs, ({ kafka }) => kafka.commit(plan.group, claim, commits));
    void outcome.then(note);
    await this.process.hear(outcome);
    if (random.chance(0.2)) await this.#fetch();
  }

  /** A commit hangs in a connection that the client has given up. */
  #commitLate(): void {
    const { world, history, servers } = this.#with;
    const [claim, commits] = [this.#claim, this.logs.map((log) => history.newCommit(log, false))];
    const note = history.committing(claim, commits, this.#logs);
    world.clock.after(world.random.below(4000), () => {
      void servers.call(requestTimeoutMs, ({ kafka }) => kafka.commit(world.plan.group, claim, commits)).then(note);
    });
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
