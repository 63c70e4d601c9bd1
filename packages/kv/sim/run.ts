import { UnreadableError } from '@commitlog/raft';
import { Sometimes } from '@commitlog/simulation';
import { Cluster, type RunComponents, runWorld, Violation, World } from '@commitlog/simulation/cluster';
import type { SeedResult } from '@commitlog/simulation/swarm';
import type { Client } from './client.js';
import { History } from './history.js';
import { LeaseHolder } from './lease-holder.js';
import { Member } from './member.js';
import { drawPlan, type Plan, randomOf } from './plan.js';
import { Reader } from './reader.js';
import { states } from './states.js';
import { Watcher } from './watcher.js';
import { SingleWriter, Writer } from './writer.js';

export interface RunResult extends SeedResult {
  /** Number of writes that were answered with a result. */
  readonly answered: number;
}

/** A run with fewer answered writes proves nothing. */
const answeredMin = 10;

/** One run of a cluster of stores. `seed` determines everything that happens in it. */
export async function runSeed(seed: string, components: RunComponents): Promise<RunResult> {
  const { run, ...result } = await runWorld((others) => {
    const world = new World(drawPlan(seed), { random: randomOf(seed).fork('world'), ...others });
    return { world, run: new KvRun(world) };
  }, components);
  const { answeredCount: answered } = run.history;
  return {
    ...{ seed, ...result, answered },
    vacuous: answered < answeredMin ? `only ${answered} writes were answered` : null,
    sometimes: run.sometimes.counts(),
  };
}

/** The members, their clients, and the checks at the end. */
class KvRun {
  readonly sometimes: Sometimes = new Sometimes(states);
  readonly history: History;
  readonly #world: World<Plan>;
  readonly #cluster: Cluster<Member>;
  /** The only member whose disk loses bits, so that the others can repair it. */
  readonly #decaying: Member;
  readonly #watchers: readonly Watcher[];
  readonly #clients: readonly Client[];

  constructor(world: World<Plan>) {
    const { sometimes } = this;
    const { plan } = world;
    this.#world = world;
    this.history = new History(world);
    const nodes = ['a', 'b', 'c', 'd', 'e'].slice(0, plan.members);
    const members = nodes.map((node) => new Member(node, { world, sometimes }, this.history));
    this.#decaying = members[0]!;
    this.#cluster = new Cluster(
      {
        members,
        isWiping: plan.decay === 'wipes',
        isDecaying: (member) => plan.decay === 'bits' && member === this.#decaying,
        // A snapshot that has just arrived cannot be read any more.
        isDamage: (error) => error instanceof UnreadableError,
      },
      { world, sometimes },
    );
    const components = { world, history: this.history, sometimes, members };
    const several = <C>(count: number, create: (at: number) => C): C[] =>
      Array.from({ length: count }, (_, at) => create(at));
    this.#watchers = several(plan.watchers, (at) => new Watcher(`watcher ${at}`, components));
    this.#clients = [
      ...several(plan.writers, (at) => new Writer(`w${at}`, components)),
      new SingleWriter('s', components),
      ...several(plan.readers, () => new Reader('reader', components)),
      ...several(plan.leaseHolders, (at) => new LeaseHolder(`l${at}`, components)),
      ...this.#watchers,
    ];
  }

  async run(): Promise<void> {
    const { members } = this.#cluster;
    await this.#cluster.disturb(this.#clients, { more: (happens) => this.#break(happens) });
    await this.#cluster.healAndConverge(this.#clients);
    if (!(await this.#cluster.until(() => this.history.leasedKeys.length === 0, 10_000)))
      throw new Violation('leases end', `there are still ${this.history.leasedKeys.join(', ')}`);
    await this.#cluster.converge();
    for (const watcher of this.#watchers) await this.#finished(watcher.catchUp());
    await this.#compare();
    if (this.#world.plan.decay !== 'bits') await this.#restart();
    this.history.requireCauses();
    if (this.history.expiredLeases > 0) this.sometimes.reached('a lease expired');
    await this.#world.pass(0);
    for (const member of members) await member.stop();
  }

  /** What is on the disks is the same state. */
  async #restart(): Promise<void> {
    const { members } = this.#cluster;
    for (const member of members) await member.stop();
    for (const member of members) await member.start();
    await this.#cluster.converge();
    await this.#compare();
  }

  /** Faults that the replicated log is not exposed to. */
  #break(happens: (probability: number) => boolean): void {
    const { random } = this.#world;
    const member = random.pick(this.#cluster.members);
    if (happens(0.02)) {
      member.wallAheadMs += random.pick([-600_000, -3000, 3000, 600_000]);
      this.#world.trace('clock jumped', { node: member.node, aheadMs: member.wallAheadMs });
      this.sometimes.reached('a clock jumped');
    }
    if (this.#world.plan.decay === 'bits' && happens(0.03)) this.#decaying.flipBit();
    // Only a leader that was replaced meanwhile can do harm.
    if (happens(0.03)) this.#cluster.leader?.pause(random.pick([300, 1000]));
    if (happens(0.02)) {
      const stall = member.disk.stallSyncs();
      this.#world.clock.after(random.pick([50, 300, 2000]), () => stall.end());
      this.#world.trace('disk stalls', { node: member.node });
      this.sometimes.reached('a disk was slow');
    }
  }

  /** Checks that every member has the state that results from all changes. */
  async #compare(): Promise<void> {
    const { history } = this;
    const options = { prefix: '', after: '', limit: 1_000_000 };
    for (const { service } of this.#cluster.members) {
      const read = service!.range({ ...options, consistency: 'serializable' });
      await this.#finished(read.then((page) => history.read(options, page, history.revisions.last)));
    }
  }

  /** Waits in virtual time. */
  async #finished(call: Promise<unknown>): Promise<void> {
    let isDone = false;
    call.then(
      () => {
        isDone = true;
      },
      (error: unknown) => this.#world.violated('no exception', String((error as Error).stack)),
    );
    if (!(await this.#world.until(() => isDone, 10_000))) this.#world.violated('every call is answered', 'at the end');
    await this.#world.pass(0);
  }
}
