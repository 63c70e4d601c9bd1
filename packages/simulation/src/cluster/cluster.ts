import type { InjectedFailure } from '../disk/index.js';
import type { Sometimes } from '../world/sometimes.js';
import type { Service, SimulatedMember } from './member.js';
import { Operator } from './operator.js';
import { Violation, type World, type WorldPlan } from './world.js';

/** Rare states that the faults of a cluster reach. */
export const faultStates: readonly string[] = [
  'leadership was handed over',
  'the power was cut',
  'a process was killed',
  'a member was stopped and started',
  'a failed sync ended a member',
  'a disk was full',
  'a bit flipped',
  'a disk was wiped',
  'a wiped disk was swapped for its former self',
];

export interface ClusterPlan extends WorldPlan {
  readonly rounds: number;
  /** Factor for the frequency of faults; 1 is the usual frequency. */
  readonly faultRate: number;
}

/** A client of the cluster. It ends once the world is healed and its calls are answered. */
export interface Caller {
  readonly isDone: boolean;
  run(): Promise<void>;
}

export interface ClusterInit<Member> {
  readonly members: readonly Member[];
  /** Whether disks are wiped. At most one member of a quorum may lose data at a time. */
  readonly isWiping: boolean;
  /** Whether this member's disk is damaged in this run, so that it may have to be replaced. */
  readonly isDecaying?: (member: Member) => boolean;
  /** Whether a running member may fail with this error because its disk is damaged. */
  readonly isDamage?: (error: unknown) => boolean;
}

/** Members, the faults that happen to them, and the operator who replaces wiped disks. */
export class Cluster<Member extends SimulatedMember<Service>> {
  readonly members: readonly Member[];
  readonly operator: Operator<Member>;
  readonly #init: ClusterInit<Member>;
  readonly #world: World<ClusterPlan>;
  readonly #sometimes: Sometimes;
  readonly #syncFailures: { readonly member: Member; readonly failure: InjectedFailure }[] = [];

  constructor(
    init: ClusterInit<Member>,
    { world, sometimes }: { readonly world: World<ClusterPlan>; readonly sometimes: Sometimes },
  ) {
    this.members = init.members;
    this.operator = new Operator(world, sometimes, init.members);
    this.#init = init;
    this.#world = world;
    this.#sometimes = sometimes;
  }

  get leader(): Member | undefined {
    return this.members.find((member) => member.isLeader);
  }

  /** @param more more faults of a round */
  async disturb(
    callers: readonly Caller[],
    {
      more,
      checked,
    }: { readonly more: (happens: (probability: number) => boolean) => void; readonly checked?: () => void },
  ): Promise<void> {
    const world = this.#world;
    const { random, plan } = world;
    for (const member of this.members) await this.#start(member);
    for (const caller of [...callers, this.operator]) this.#run(caller);
    for (let round = 0; round < plan.rounds; round += 1) {
      // Regular pauses without faults, long enough to elect a leader: a cluster that commits
      // nothing proves nothing.
      if (round % 100 < 70) await this.#break(more);
      else this.#heal();
      if (random.chance(0.04)) this.#transfer();
      await world.pass(random.pick([10, 40, 100]));
      await this.restartFailed();
      checked?.();
    }
  }

  /**
   * Ends all faults. Then every caller must get its answer, and all members must reach the same
   * state.
   */
  async healAndConverge(callers: readonly Caller[]): Promise<void> {
    const world = this.#world;
    this.#heal();
    world.isHealed = true;
    world.trace('healed', {});
    for (const member of this.members) {
      if (member.service === undefined) await this.#start(member);
    }
    await this.restartFailed();
    const all = [...callers, this.operator];
    if (!(await this.until(() => all.every(({ isDone }) => isDone), 60_000))) {
      const waiting = all.filter(({ isDone }) => !isDone).map((caller) => caller.constructor.name);
      throw new Violation('every call is answered', `${waiting.join(', ')} still wait: ${this.describe()}`);
    }
    await this.converge();
  }

  /** Waits until all members have applied the same entries. */
  async converge(): Promise<void> {
    const isEqual = (): boolean => {
      const { status } = this.leader?.service?.member ?? {};
      return this.members.every(({ service }) => service?.member.appliedIndex === (status?.lastIndex ?? -1));
    };
    if (!(await this.until(isEqual, 30_000))) throw new Violation('liveness', `members stay apart: ${this.describe()}`);
  }

  describe(): string {
    return JSON.stringify(this.members.map(({ id, service }) => ({ id, ...service?.member.status })));
  }

  /** Causes the faults of one round. */
  async #break(more: (happens: (probability: number) => boolean) => void): Promise<void> {
    const world = this.#world;
    const { random, plan } = world;
    const happens = (probability: number): boolean => random.chance(probability * plan.faultRate);
    const member = random.pick(this.members);
    if (happens(0.03)) this.#cut(member);
    if (random.chance(0.08)) world.healLinks();
    if (happens(0.02)) await this.#downAndUp(member, () => member.cutPower());
    if (happens(0.02)) await this.#downAndUp(member, () => member.kill());
    if (happens(0.01)) await this.#downAndUp(member, () => member.stop());
    if (happens(0.01)) this.#failSync(member);
    if (happens(0.015)) this.#fill(member);
    if (happens(0.003)) for (const each of this.members) this.#fill(each);
    if (random.chance(0.05)) this.#empty();
    more(happens);
    const mayWipe = this.#init.isWiping && this.operator.wiped === undefined;
    if (mayWipe && happens(0.02)) await this.#downAndUp(member, () => this.#wipe(member));
  }

  /**
   * Transfers leadership to any member. If that one cannot lead or does not answer, the leader
   * refuses writes until it gives up.
   */
  #transfer(): void {
    const { leader } = this;
    if (leader === undefined) return;
    const { id } = this.#world.random.pick(this.members);
    this.#world.trace('transfer', { from: leader.node, to: id });
    const transferred = leader.ask(({ member }) => member.transfer(id));
    void transferred.then((isDone) => {
      if (isDone === true && id !== leader.id) this.#sometimes.reached('leadership was handed over');
    });
  }

  /** Cuts a member off in one direction or in both. */
  #cut({ node }: Member): void {
    const direction = this.#world.random.pick(['from', 'to', 'both']);
    for (const { node: other } of this.members) {
      if (direction !== 'to') this.#world.cut(node, other);
      if (direction !== 'from') this.#world.cut(other, node);
    }
    this.#world.trace('cut', { node, direction });
  }

  async #downAndUp(member: Member, down: () => Promise<void>): Promise<void> {
    const { id } = member;
    const storedIndex = this.#storedIndexOf(id);
    await down();
    if (this.#world.random.chance(0.5)) await this.#world.pass(this.#world.random.below(800));
    await this.#start(member);
    // The other members would hide such a loss, unless they had one at the same time.
    const lastIndex = member.service?.member.status.lastIndex ?? storedIndex;
    if (lastIndex < storedIndex && member.id === id && this.#init.isDecaying?.(member) !== true) {
      const found = `${member.node} had acknowledged entry ${storedIndex}, and starts with ${lastIndex}`;
      this.#world.violated('acknowledged entries survive a restart', found);
    }
  }

  /** The last committed entry that a member has acknowledged, as far as the leader knows. */
  #storedIndexOf(id: string): number {
    const { members = [], commitIndex = 0 } = this.leader?.service?.member.status ?? {};
    return Math.min(commitIndex, members.find(({ member }) => member === id)?.match ?? 0);
  }

  /**
   * A disk may be too full even for the files that a start writes. Then an operator frees space. A
   * ruined disk is given up and replaced.
   */
  async #start(member: Member): Promise<void> {
    const before = await member.start();
    if (before === 'started') return;
    if (before === 'full') this.#empty();
    else if (this.#init.isDecaying?.(member) === true) await this.#wipe(member);
    const after = await member.start();
    if (after !== 'started') this.#world.violated('a member starts', `${member.node} was ${before}, then ${after}`);
  }

  async #wipe(member: Member): Promise<void> {
    await member.wipe();
    this.operator.wiped = member;
    // The operator stops when the faults end, but damage may show later.
    if (this.operator.isDone) this.#run(this.operator);
  }

  #run(caller: Caller): void {
    caller.run().catch((error: unknown) => this.#world.violated('no exception', String((error as Error).stack)));
  }

  #failSync(member: Member): void {
    this.#world.trace('sync fails', { node: member.node });
    const failure = member.disk.inject({ method: 'sync', code: 'EIO' });
    this.#syncFailures.push({ member, failure });
    // The loss itself would show only after a power cut, and the other members could hide it.
    let failedPath: string | undefined;
    member.disk.onOperation = ({ method, path }) => {
      if (failure.failedCount === 0) failedPath = path;
      else if (path === failedPath && method === 'open') failedPath = undefined;
      else if (path === failedPath && method === 'sync') {
        this.#world.violated('a failed sync is final', `${member.node} has synced ${path} again`);
      }
    };
  }

  #fill(member: Member): void {
    this.#world.trace('disk full', { node: member.node });
    this.#sometimes.reached('a disk was full');
    member.disk.capacityBytes = member.disk.usedBytes + this.#world.random.below(2000);
  }

  #empty(): void {
    for (const { disk } of this.members) disk.capacityBytes = Number.POSITIVE_INFINITY;
  }

  #heal(): void {
    this.#world.healLinks();
    this.#empty();
    for (const { failure } of this.#syncFailures) failure.cancel();
  }

  /**
   * A member whose disk can no longer be trusted must have ended. Starts its process again. An
   * earlier sync failure may show only with the next write, also after the faults have ended.
   */
  async restartFailed(): Promise<void> {
    for (const member of this.members) {
      const { failure } = member;
      if (failure === undefined) continue;
      const hasSyncFailed = this.#syncFailures.some((each) => each.member === member && each.failure.failedCount > 0);
      const isDamaged = this.#init.isDecaying?.(member) === true && this.#init.isDamage?.(failure) === true;
      if (hasSyncFailed) this.#sometimes.reached('a failed sync ended a member');
      else if (!isDamaged)
        this.#world.violated('members go on', `${member.node} failed: ${String((failure as Error).stack)}`);
      await member.kill();
      await this.#start(member);
    }
  }

  /** Lets time pass until a condition holds, and restarts members that fail meanwhile. */
  async until(isDone: () => boolean, withinMs: number): Promise<boolean> {
    for (let waitedMs = 0; waitedMs < withinMs && !isDone(); waitedMs += 100) {
      await this.#world.pass(100);
      await this.restartFailed();
    }
    return isDone();
  }
}
