import { createHash } from 'node:crypto';
import { groupKeys } from '@commitlog/groups';
import { Sometimes } from '@commitlog/simulation';
import { type RunComponents, runWorld, World } from '@commitlog/simulation/cluster';
import type { RunResult } from '../run.js';
import { StoreModel } from '../store-model.js';
import { AssignedConsumer } from './assigned-consumer.js';
import { Consumer, type ConsumerComponents, type Member } from './consumer.js';
import { GrowingTopic } from './growing-topic.js';
import { History } from './history.js';
import { readCursors, runNative, runTool, toolSteps } from './outsiders.js';
import { Owners } from './owners.js';
import {
  drawPlan,
  generationOf,
  type Plan,
  type Roster,
  randomOf,
  rebalanceTimeoutMs,
  sessionTimeoutMs,
  states,
} from './plan.js';
import { Servers } from './servers.js';
import { committedMin, TransactionRun } from './transactions/run.js';

const faultRounds = 150;
/** A run with fewer acknowledged commits proves nothing. */
const commitsMin = 10;
/** Time after which no pause lasts, and no late request or write arrives any more, in ms. */
const settledMs = 25_000;
/** Time within which a group without further faults becomes stable. */
const stableMsMax = 2 * rebalanceTimeoutMs + 2 * sessionTimeoutMs;
const dayMs = 86_400_000;
/** Time within which the coordinator looks for unused groups. */
const expiryCheckMs = 610_000;

/** A run of transactions, and then one of a group. `seed` determines everything that happens. */
export async function runSeed(seed: string, components: RunComponents): Promise<RunResult> {
  const first = await runTransactions(seed, components);
  if (first.violation !== null) return first;
  const second = await runGroup(seed, components);
  return {
    ...second,
    processed: first.processed + second.processed,
    simulatedMs: first.simulatedMs + second.simulatedMs,
    traceHash: second.traceHash
      ? createHash('sha256').update(`${first.traceHash}${second.traceHash}`).digest('hex')
      : null,
    vacuous: first.vacuous ?? second.vacuous,
    sometimes: { ...first.sometimes, ...second.sometimes },
  };
}

async function runTransactions(seed: string, components: RunComponents): Promise<RunResult> {
  const { run, ...result } = await runWorld((others) => {
    const world = new World(drawPlan(seed), { random: randomOf(seed).fork('transactions'), ...others });
    return { world, run: new TransactionRun(world) };
  }, components);
  const { committed } = run.history;
  return {
    ...{ seed, ...result, processed: committed, handovers: 0 },
    vacuous: committed < committedMin ? `only ${committed} transactions were committed` : null,
    sometimes: run.sometimes.counts(),
  };
}

async function runGroup(seed: string, components: RunComponents): Promise<RunResult> {
  const { run, ...result } = await runWorld((others) => {
    const world = new World(drawPlan(seed), { random: randomOf(seed).fork('world'), ...others });
    return { world, run: new KafkaRun(world) };
  }, components);
  const { acknowledged, roster } = run.history;
  return {
    ...{ seed, ...result, processed: acknowledged, handovers: roster.generation },
    vacuous: acknowledged < commitsMin ? `only ${acknowledged} commits were acknowledged` : null,
    sometimes: run.sometimes.counts(),
  };
}

/** Random faults first. Then single events in a calm group, whose exact effects are known. */
class KafkaRun {
  readonly sometimes: Sometimes = new Sometimes(states);
  readonly history: History;
  readonly #world: World<Plan>;
  readonly #with: ConsumerComponents;
  /** The newest process in each place of the deployment. */
  readonly #consumers: Member[] = [];
  /** Static members that were started again while they only seemed dead. */
  readonly #zombies: Member[] = [];
  #started = 0;
  /** The deployment is stopped until this time. */
  #downUntilMs = 0;
  #isNativeRunning = false;
  #hasGroup = false;
  /** The servers that have become the coordinator, in order. */
  readonly #takers: string[] = [];

  constructor(world: World<Plan>) {
    const { sometimes } = this;
    const { group } = world.plan;
    const store = new StoreModel();
    const topic = new GrowingTopic({ world, store });
    this.#world = world;
    this.history = new History({ world, sometimes });
    const { history } = this;
    const owners = new Owners({ world, history });
    this.#with = { world, sometimes, history, owners, topic, servers: new Servers({ world, store, sometimes }) };
    store.onChange = ({ events }) => {
      this.#with.servers.changed();
      for (const { key, current } of events) {
        const text = current && Buffer.from(current.value).toString();
        if (key === groupKeys.group(group)) this.#hasGroup = text !== undefined;
        if (key === groupKeys.coordinator) this.#takers.push(text!);
        if (key === groupKeys.coordinator) this.history.takenOver();
        if (key === groupKeys.roster(group) && text !== undefined) this.history.stored(JSON.parse(text));
      }
    };
  }

  async run(): Promise<void> {
    const world = this.#world;
    for (let round = 0; round < faultRounds; round += 1) {
      this.#supervise();
      this.#disturb();
      await world.pass(world.random.pick([50, 300, 1000]));
    }
    world.isHealed = true;
    this.#downUntilMs = 0;
    for (const { process } of this.#zombies) process.kill();
    await world.pass(settledMs);
    // Again, because a late join of a dead process may have fenced a static member, and because a
    // new coordinator keeps the instance id of a dead one for a session after the first request.
    for (let passedMs = 0; passedMs <= sessionTimeoutMs + 2000; passedMs += 2000) {
      this.#supervise();
      await world.pass(2000);
    }
    await this.#untilStable('after the faults');
    await this.#changeLeader();
    if (world.plan.protocol === 'classic') {
      if (world.plan.staticMembers > 0) {
        await this.#restartInRebalance();
        await this.#restartStatic();
      }
      await this.#grow();
      await this.#rebalanceSlowly();
      await this.#hang(world.random.pick(['join', 'sync'] as const));
    } else {
      await this.#roll('classic');
      await this.#roll('consumer');
      if (world.plan.staticMembers > 0) await this.#replaceStatic();
      await this.#grow();
      await this.#keepPartitions();
      await this.#deploySlowly();
    }
    await this.#abandon();
    await this.#recreateCursor();
    await this.#expire();
  }

  #start(at: number, protocol = this.#world.plan.protocol): void {
    this.#started += 1;
    const instanceId = at < this.#world.plan.staticMembers ? `instance${at}` : undefined;
    const isClassic = protocol === 'mixed' ? this.#world.random.chance(0.5) : protocol === 'classic';
    this.#consumers[at] = new (isClassic ? Consumer : AssignedConsumer)(`c${this.#started}`, instanceId, this.#with);
  }

  #supervise(): void {
    const { plan, random, nowMs, isHealed } = this.#world;
    for (let at = 0; at < plan.members && nowMs >= this.#downUntilMs; at += 1) {
      if (this.#consumers[at]?.process.isDead !== false && (isHealed || random.chance(0.3))) this.#start(at);
    }
  }

  #disturb(): void {
    const { random, plan, nowMs } = this.#world;
    const happens = (probability: number): boolean => random.chance(probability * plan.faultRate);
    const at = random.below(plan.members);
    const consumer = this.#consumers[at];
    if (happens(0.02)) consumer?.process.pause(random.pick([2000, 8000, 20_000]));
    if (happens(0.01)) consumer?.process.kill();
    if (happens(0.02)) consumer?.leave();
    if (happens(0.01) && consumer !== undefined) consumer.busyUntilMs.join = nowMs + random.below(20_000);
    if (happens(0.02) && consumer?.instanceId !== undefined && nowMs >= this.#downUntilMs) {
      this.#zombies.push(consumer);
      this.#start(at);
    }
    // The last growth is for the calm group.
    if (random.chance(0.005) && this.#with.topic.growthsLeft > 1) this.#with.topic.grow();
    if (random.chance(0.01)) {
      this.#downUntilMs = nowMs + random.below(20_000);
      for (const each of this.#consumers) each?.leave();
    }
    if (random.chance(nowMs < this.#downUntilMs ? 0.5 : 0.05)) {
      void runTool(this.#with, random.pick(this.#with.topic.logs), random.pick(toolSteps));
    }
    if (plan.hasNative && !this.#isNativeRunning && random.chance(0.1)) {
      this.#isNativeRunning = true;
      void runNative(this.#with).then(() => {
        this.#isNativeRunning = false;
      });
    }
    if (!happens(0.04)) return;
    if (this.history.roster.phase === 'joining')
      this.sometimes.reached('the coordinator was replaced during a rebalance');
    this.#with.servers.changeLeader();
  }

  /** Waits until the running members are the whole group, and have each log once. */
  async #untilStable(when: string): Promise<void> {
    const world = this.#world;
    const isStable = (): boolean => {
      const { roster } = this.history;
      const { phase, members } = roster;
      const running = this.#consumers.filter(({ process }) => !process.isDead);
      const logs = running.flatMap((consumer) => consumer.logs).sort();
      const areCurrent = running.every(
        (each) =>
          each.isWorking &&
          members.some((member) => member.id === each.memberId && generationOf(member, roster) === each.generation),
      );
      return (
        phase === 'stable' &&
        members.length === running.length &&
        areCurrent &&
        `${logs}` === `${this.#with.topic.logs}`
      );
    };
    await this.#require(await world.until(isStable, stableMsMax), 'groups become stable', `not stable ${when}`);
  }

  async #changeLeader(): Promise<void> {
    const { servers } = this.#with;
    const { generation } = this.history.roster;
    servers.changeLeader();
    // The running round of the former coordinator ends.
    await this.#world.pass(1000);
    this.#takers.length = 0;
    for (let count = 0; count < 4; count += 1) {
      servers.askFormer();
      await this.#world.pass(sessionTimeoutMs / 2);
    }
    await this.#requireGeneration(generation, 'a new coordinator');
    const isAlone = this.#takers.every((name) => name === servers.leaderName);
    await this.#require(isAlone, 'one coordinator', 'a former coordinator has taken the groups back');
  }

  async #restartStatic(): Promise<void> {
    const { generation } = this.history.roster;
    this.#restart(() => true);
    await this.#untilStable('after the restart of a static member');
    await this.#requireGeneration(generation, 'the restart of a static member');
  }

  /** Static followers end between the two rounds of a cooperative rebalance. */
  async #restartInRebalance(): Promise<void> {
    const { history } = this;
    const { generation } = history.roster;
    this.#consumers.push(new Consumer('another', undefined, this.#with));
    const isShared = (): boolean => history.roster.generation > generation && history.roster.phase === 'stable';
    await this.#world.until(isShared, stableMsMax);
    this.#restart(({ memberId }) => memberId !== history.roster.leader);
    await this.#untilStable('after a restart during a rebalance');
  }

  /** Kills some of the static members, and starts them again. */
  #restart(isChosen: (member: Member) => boolean): void {
    for (const [at, member] of this.#consumers.entries()) {
      if (member.instanceId === undefined || !isChosen(member)) continue;
      member.process.kill();
      this.#start(at);
    }
  }

  async #grow(): Promise<void> {
    const { leader, members } = this.history.roster;
    if (leader !== '' && members.every(({ id }) => id !== leader)) {
      this.sometimes.reached('the topic grew after the restart of a static leader');
    }
    if (this.#world.random.chance(0.5)) this.#with.servers.changeLeader();
    this.#with.topic.grow();
    await this.#untilStable('after the topic has grown');
  }

  /** A rolling restart changes the protocol. Only the restarted members leave the group. */
  async #roll(protocol: 'classic' | 'consumer'): Promise<void> {
    for (const [at, former] of this.#consumers.entries()) {
      const ids = this.#consumers.flatMap((each) => (each === former ? [] : each.memberId));
      const sinceMs = this.#world.nowMs;
      await this.#stop(former);
      this.#start(at, protocol);
      await this.#untilStable(`during a rolling restart to the ${protocol} protocol`);
      const hasAll = ({ members }: Roster): boolean => ids.every((id) => members.some((member) => member.id === id));
      await this.#require(this.history.rostersSince(sinceMs).every(hasAll), 'protocols change', 'a member was removed');
    }
    const isChanged = (this.history.roster.assignor === undefined) === (protocol === 'classic');
    await this.#require(isChanged, 'protocols change', `the group does not use the ${protocol} protocol`);
  }

  /** With the new protocol, a process gets an instance id only after the former one has left. */
  async #replaceStatic(): Promise<void> {
    const world = this.#world;
    const othersOf = (): string => `${this.#consumers.slice(1).map(({ generation }) => generation)}`;
    const [first, others] = [this.#consumers[0]!, othersOf()];
    const second = new AssignedConsumer('second', first.instanceId, this.#with);
    await world.pass(3000);
    await this.#require(second.process.isDead && first.isWorking, 'one process', 'an instance id was taken');
    await this.#stop(first);
    await world.pass(2000);
    this.#start(0, 'consumer');
    await this.#untilStable('after the restart of a static member');
    await this.#require(othersOf() === others, 'no needless rebalance', 'a static restart has moved partitions');
  }

  /** A member has all logs, sends heartbeats, but gives none of them to a new one. */
  async #keepPartitions(): Promise<void> {
    const world = this.#world;
    for (const { process } of this.#consumers.splice(1)) process.kill();
    await this.#untilStable('with one member');
    const hanging = this.#consumers[0]!;
    if (hanging.logs.length < 2) return;
    hanging.busyUntilMs.join = Number.POSITIVE_INFINITY;
    const healthy = new AssignedConsumer('healthy', undefined, this.#with);
    const isInTime = await world.until(() => healthy.logs.length > 0, rebalanceTimeoutMs + sessionTimeoutMs);
    await this.#require(isInTime, 'rebalances end', 'a member still keeps revoked partitions');
    hanging.process.kill();
    this.#consumers[0] = healthy;
    await this.#untilStable('after a member has died');
  }

  /** A new member is granted logs twice before its first poll, and must then share them. */
  async #deploySlowly(): Promise<void> {
    const world = this.#world;
    const slow = new AssignedConsumer('slow', undefined, this.#with);
    slow.busyUntilMs.join = Number.POSITIVE_INFINITY;
    await world.pass(4000);
    await this.#stop(this.#consumers[0]!);
    await world.pass(2000);
    slow.busyUntilMs.join = 0;
    slow.losesNextEpoch = world.random.chance(0.5);
    this.#consumers.splice(0, 1, slow, new AssignedConsumer('next', undefined, this.#with));
    await this.#untilStable('after a deployment with a slow member');
    await this.#stop(this.#consumers.pop()!);
  }

  async #stop(member: Member): Promise<void> {
    member.leave();
    await this.#world.until(() => member.process.isDead, stableMsMax);
  }

  /** One member joins later than a session lasts. The others must keep their places. */
  async #rebalanceSlowly(): Promise<void> {
    const ids = this.#consumers.map(({ memberId }) => memberId);
    this.#consumers[0]!.busyUntilMs.join = this.#world.nowMs + sessionTimeoutMs + 4000;
    this.#consumers.push(new Consumer('added', undefined, this.#with));
    await this.#untilStable('after a slow rebalance');
    const areKept = ids.every((id) => this.history.roster.members.some((member) => member.id === id));
    await this.#require(areKept, 'waiting members stay', 'a slow rebalance has removed a member');
  }

  /** All members but a new one send heartbeats, but no join or no sync. */
  async #hang(step: 'join' | 'sync'): Promise<void> {
    const world = this.#world;
    const hanging = [...this.#consumers];
    const ids = hanging.flatMap(({ memberId, instanceId }) => (instanceId === undefined ? memberId : []));
    for (const consumer of hanging) consumer.busyUntilMs[step] = Number.POSITIVE_INFINITY;
    const healthy = new Consumer('healthy', undefined, this.#with);
    const areRemoved = (): boolean => !this.history.roster.members.some(({ id }) => ids.includes(id));
    const isInTime = await world.until(areRemoved, rebalanceTimeoutMs + sessionTimeoutMs);
    await this.#require(isInTime, 'rebalances end', `members that send no ${step} are still in the group`);
    for (const { process } of hanging) process.kill();
    this.#consumers.splice(0, this.#consumers.length, healthy);
    await this.#untilStable('after members have died');
  }

  /** The last member dies. The group must become empty without a request. */
  async #abandon(): Promise<void> {
    const world = this.#world;
    this.#consumers[0]!.process.kill();
    const isEmpty = await world.until(() => this.history.roster.phase === 'empty', sessionTimeoutMs + 2000);
    await this.#require(isEmpty, 'sessions end', 'the group still has its dead member');
  }

  /** A successor must not confuse a new cursor with a deleted one. */
  async #recreateCursor(): Promise<void> {
    const world = this.#world;
    for (const step of ['delete', 'advance', 'advance', 'delete', 'rewind'] as const) {
      void runTool(this.#with, world.plan.logs[0]!, step);
      await world.pass(2000);
    }
    this.#with.servers.changeLeader();
    // A former coordinator learns from its first request that its groups are outdated.
    for (let count = 0; count < 2; count += 1) {
      void readCursors(this.#with);
      await world.pass(2000);
    }
  }

  async #expire(): Promise<void> {
    const world = this.#world;
    await this.#skip(dayMs);
    void runTool(this.#with, world.plan.logs[0]!, 'advance');
    if (world.plan.hasNative) world.clock.after(5000, () => void runNative(this.#with));
    await world.pass(15_000);
    await this.#skip(7 * dayMs - 2 * expiryCheckMs);
    await this.#require(this.#hasGroup, 'groups expire', 'the group was deleted within 7 days after a commit');
    await this.#skip(dayMs / 8);
    const what = this.#hasGroup ? 'an unused group was kept' : 'a group of the SDK was deleted';
    await this.#require(this.#hasGroup === world.plan.hasNative, 'groups expire', what);
    if (!this.#hasGroup) this.sometimes.reached('the group expired');
  }

  /** Lets days pass by the wall clock alone, which costs fewer timers. */
  async #skip(ms: number): Promise<void> {
    this.#world.clock.jumpWall(ms);
    await this.#world.pass(expiryCheckMs);
  }

  #requireGeneration(generation: number, cause: string): Promise<void> {
    const { roster } = this.history;
    const isSame = roster.generation === generation && roster.phase === 'stable';
    return this.#require(isSame, 'no needless rebalance', `${cause} has begun a rebalance`);
  }

  async #require(holds: boolean, invariant: string, what: string): Promise<void> {
    if (!holds) this.#world.violated(invariant, what);
    await this.#world.pass(0);
  }
}
