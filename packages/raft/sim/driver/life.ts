import type { Clock } from '@commitlog/runtime';
import type { Sometimes } from '@commitlog/simulation';
import {
  type Index,
  type MemberId,
  membersOf,
  type NodeHeartbeat,
  nodeOf,
  type ProposalOutcome,
  type RaftGroup,
  RaftHost,
  type RaftTransport,
} from '../../src/index.js';
import type { SimDisk } from './disk.js';
import type { Ledger } from './ledger.js';
import { SimMachine } from './machine.js';
import { drawMembership } from './membership.js';
import { pick } from './plan.js';
import type { World } from './world.js';

export interface LifeComponents {
  readonly world: World;
  readonly ledger: Ledger;
  readonly sometimes: Sometimes;
  readonly disk: SimDisk;
  /** All nodes, members or not. */
  readonly nodes: readonly MemberId[];
}

/**
 * One process of a member, from its start to its crash: the real host and group in a simulated
 * world.
 */
export class Life {
  isDead = false;
  failure: unknown = null;
  /** A callback has requested a stop. */
  isStopping = false;
  /** Number of this process's calls without an answer. */
  pending = 0;
  readonly machine: SimMachine;
  readonly host: RaftHost;
  readonly node: string;
  readonly #self: MemberId;
  readonly #with: LifeComponents;
  #group: RaftGroup | null = null;

  constructor(self: MemberId, components: LifeComponents) {
    const { world, ledger, sometimes } = components;
    this.node = nodeOf(self);
    this.#self = self;
    this.#with = components;
    this.machine = new SimMachine(this.node, { world, ledger, life: this });
    const transport = {
      send: (to: string, _lane: string, packet: Parameters<World['send']>[2]): void => {
        if (this.isDead) return;
        const isAsked = packet.some(({ message }) => message.kind === 'fetched-snapshot');
        if (isAsked && !this.isLeader) sometimes.reached('a member that does not lead was asked for its snapshot');
        world.send(this.node, to, packet);
      },
      listen: (...how: Parameters<RaftTransport['listen']>): void => world.listen(this.node, ...how),
      sendHeartbeat: (to: string, heartbeat: NodeHeartbeat): void => {
        if (!this.isDead) world.sendHeartbeat(this.node, to, heartbeat);
      },
    };
    const { isSleepOn, settings } = world.plan;
    const { electionTimeoutMs = 1000 } = settings;
    const random = world.random.fork(`start ${this.node} ${world.nowMs}`);
    const sleep = { random };
    this.host = new RaftHost({ electionTimeoutMs }, { clock: this.#clock(), transport, ...(isSleepOn && { sleep }) });
  }

  get group(): RaftGroup {
    return this.#group!;
  }

  get applied(): Index {
    return this.#group?.appliedIndex ?? 0;
  }

  /**
   * Whether it belongs to no group any more and knows it. Then no more events will arrive, and no
   * caller may be left waiting.
   */
  get isRemoved(): boolean {
    const { configuration, commitIndex } = this.group.status;
    const { index } = configuration;
    return index > 0 && index <= commitIndex && !membersOf(configuration.configuration).has(this.#self);
  }

  get isLeader(): boolean {
    return this.group.isLeader;
  }

  async start(trace: ((event: object) => void) | undefined): Promise<void> {
    const { world, disk } = this.#with;
    world.trace('start', { member: this.node });
    let isOpen = false;
    const opening = this.host.open(
      'g',
      { self: this.#self, ...world.plan.settings },
      {
        storage: disk.storage(this),
        machine: this.machine,
        random: world.random.fork(`${this.node} ${world.nowMs}`),
        ...(trace === undefined ? {} : { trace }),
        onRole: (role, term, leader) => {
          world.trace('role', { member: this.node, role, term, leader });
          this.calledBack();
        },
        onFailed: (error) => {
          world.trace('failed', { member: this.node, error: String(error) });
          this.failure = error;
        },
        onProblem: (problem) => {
          if (['message-dropped', 'callback-threw', 'entries-lost'].includes(problem.kind)) {
            world.violated('no problem of its own making', JSON.stringify(problem));
          }
        },
      },
    );
    void opening.then(
      (group) => {
        this.#group = group;
        isOpen = true;
      },
      (error: unknown) => world.violated('a member starts on what its disk holds', `${this.node}: ${String(error)}`),
    );
    if (!(await world.until(() => isOpen, 10_000))) world.violated('a member starts', `${this.node} does not open`);
    this.host.start();
  }

  /**
   * Sends several proposals in one turn. After one is refused for lack of room, no later one may be
   * accepted.
   *
   * @param before called before each, with the number of earlier ones
   */
  propose(count = 1, before: (proposed: number) => void = () => {}): void {
    const { world } = this.#with;
    const outcomes = Array.from({ length: count }, (_, at) => {
      before(at);
      return this.#proposeOne();
    });
    void Promise.all(outcomes).then((all) => {
      const firstRefused = all.findIndex(({ kind }) => kind === 'not-applied');
      const isOvertaken =
        firstRefused >= 0 &&
        isOverloaded(all[firstRefused]!) &&
        all.slice(firstRefused).some(({ kind }) => kind === 'committed');
      const indexes = all.flatMap((outcome) => (outcome.kind === 'committed' ? [outcome.index] : []));
      const isInOrder = indexes.every((index, at) => at === 0 || index > indexes[at - 1]!);
      if (isOvertaken || !isInOrder) world.violated('in order', `${this.node} was told ${JSON.stringify(all)}`);
    });
  }

  async #proposeOne(): Promise<ProposalOutcome> {
    const { ledger, world } = this.#with;
    ledger.proposed += 1;
    // Of different sizes: after a refused one, a smaller one might fit.
    const name = `p${ledger.proposed}${pick(world.random, ['', '', '', '.'.repeat(60)])}`;
    const { firstIndex } = this.group.status;
    const outcome = await this.#answered(this.group.propose(new TextEncoder().encode(name)));
    ledger.tell(name, outcome);
    if (outcome.kind === 'unknown' && this.#isSureOf(firstIndex)) {
      world.violated('promises', `${name} was told unknown, and ${this.node} goes on: ${outcome.reason}`);
    }
    return outcome;
  }

  /**
   * Whether this member must know the result of a proposal: it runs, belongs to the group, and its
   * log still reaches there.
   */
  #isSureOf(firstIndexThen: Index): boolean {
    const { state, status } = this.group;
    const { configuration } = status.configuration;
    const isMember = membersOf(configuration).has(this.#self);
    return state === 'running' && !this.isDead && isMember && status.firstIndex === firstIndexThen;
  }

  /** Requests a change of members: one more, one fewer, or an exchange. */
  change(): void {
    const { world, ledger, sometimes, nodes } = this.#with;
    const { configuration, members } = this.group.status;
    const { voters, learners } = configuration.configuration;
    const wanted = drawMembership(world.random, {
      voters,
      learners,
      strangers: nodes.filter((node) => !voters.includes(node) && !learners.includes(node)),
      caughtUp: members.filter(({ isCaughtUp }) => isCaughtUp).map(({ member }) => member),
    });
    if (wanted === null) return;
    world.trace('change', { member: this.node, ...wanted });
    const change = this.group.changeMembers(configuration.index, wanted.voters, wanted.learners);
    void this.#answered(change).then((outcome) => {
      world.trace('changed', { member: this.node, ...outcome });
      if (outcome.kind === 'not-applied') sometimes.reached('a change of members was refused');
      if (outcome.kind !== 'committed') return;
      ledger.changed(outcome.index);
      sometimes.reached(wanted.what);
    });
  }

  /** The driver has called a function of this process, which now calls the driver. */
  calledBack(): void {
    const { world, sometimes } = this.#with;
    if (this.#group === null || this.isDead || !world.isLossy || !world.random.chance(world.plan.reentryRate)) return;
    sometimes.reached('a callback called its member');
    const calls = [
      () => this.propose(2),
      () => this.propose(),
      // In several batches of one turn.
      () =>
        this.propose(5, (proposed) => {
          if (proposed > 2) this.change();
        }),
      () => this.read(),
      () => this.snapshot(),
      () => this.change(),
      () => this.transfer(pick(world.random, this.#with.nodes)),
      () => {
        if (!world.random.chance(0.2)) return;
        sometimes.reached('a callback stopped its member');
        this.isStopping = true;
        void this.host.stop();
      },
    ];
    pick(world.random, calls)();
  }

  /** A linearizable read covers everything that was acknowledged to any caller before it began. */
  read(): void {
    const { world, ledger, sometimes } = this.#with;
    const { acknowledged } = ledger;
    void this.#answered(this.group.read()).then(
      (index) => {
        world.trace('read', { member: this.node, index });
        if (!this.isLeader) sometimes.reached('a read was served by a follower');
        if (index < acknowledged)
          world.violated('linearizable reads', `${this.node} read ${index} after ${acknowledged}`);
        if (this.applied < index) world.violated('linearizable reads', `${this.node} read ${index} at ${this.applied}`);
      },
      () => sometimes.reached('a read was refused'),
    );
  }

  snapshot(): void {
    const { sometimes, world } = this.#with;
    const { applied } = this;
    void this.#answered(this.group.snapshot()).then(
      ({ index }) => {
        if (index < applied) world.violated('snapshots hold what was applied', `${this.node}: ${index} of ${applied}`);
      },
      (error: { readonly code?: string }) => {
        if (error.code === 'ERR_RAFT_SUPERSEDED') sometimes.reached('a snapshot was cancelled because of a newer one');
      },
    );
  }

  transfer(to: MemberId): void {
    const { world, sometimes } = this.#with;
    const { term } = this.group.status;
    void this.#answered(this.group.transfer(to)).then((isDone) => {
      if (!isDone) return;
      sometimes.reached('leadership was handed over');
      const isLeading = this.isLeader && this.group.status.term === term;
      if (isLeading) world.violated('promises', `${this.node} told that it handed term ${term} over, and leads it`);
    });
  }

  /** Ends the process while it waits for something. */
  async crash(): Promise<void> {
    const { world, disk } = this.#with;
    await world.pass(0);
    world.trace('crash', { member: this.node });
    this.#dead();
    await disk.died();
  }

  /** Stops the process normally. */
  async stop(): Promise<void> {
    const { world, disk, sometimes } = this.#with;
    world.trace('stop', { member: this.node });
    if (disk.isWriting) sometimes.reached('a member was stopped in the middle of a write');
    if (this.machine.isChanging) sometimes.reached('a member was stopped in the middle of an apply');
    let isStopped = false;
    void this.host.stop().then(() => {
      isStopped = true;
    });
    if (!(await world.until(() => isStopped, 5000))) world.violated('stop ends', `${this.node} does not stop`);
    if (disk.isWriting || this.machine.isChanging) world.violated('stop ends', `${this.node} is busy after its stop`);
    if (this.pending > 0)
      world.violated('every call is answered', `${this.node} stopped and owes ${this.pending} answers`);
    this.#dead();
    disk.mendSnapshot();
  }

  /** Whether it ended for a valid reason: only a failed sync is one. */
  get hasFailedRightly(): boolean {
    return this.failure instanceof Error && this.failure.message === 'the sync failed';
  }

  #dead(): void {
    this.isDead = true;
    this.#with.world.listen(this.node, null);
  }

  async #answered<Value>(promise: Promise<Value>): Promise<Value> {
    this.pending += 1;
    try {
      return await promise;
    } finally {
      this.pending -= 1;
    }
  }

  /** The clock of the simulated world, until the process ends. */
  #clock(): Clock {
    const { clock } = this.#with.world;
    return {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs, callback) =>
        clock.after(delayMs, () => {
          if (!this.isDead) callback();
        }),
    };
  }
}

function isOverloaded(outcome: ProposalOutcome): boolean {
  return outcome.kind === 'not-applied' && outcome.reason === 'overloaded';
}
