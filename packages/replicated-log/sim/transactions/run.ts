import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { Sometimes } from '@commitlog/simulation';
import { type Caller, Cluster, Violation, type World } from '@commitlog/simulation/cluster';
import { ask, type LogMember } from '../../src/conformance/index.js';
import { CarrierLimits } from '../carrier-limits.js';
import { Decay } from '../decay.js';
import { forCallers } from '../member.js';
import { Neighbour } from '../neighbour.js';
import type { Plan } from '../plan.js';
import { states } from '../states.js';
import { Administrator } from './administrator.js';
import { TransactionMember } from './member.js';
import { Model } from './model.js';
import type { TransactionPlan } from './plan.js';
import { CheckedRead, Reader } from './reader.js';
import { closeLog, fillDisks, loseSnapshot, type StageComponents } from './stages.js';
import { PlainWriter, TransactionalWriter } from './writers.js';

/** Time for one step after the faults. */
const withinMs = 30_000;

/** The members of a log with transactions, their callers, and the checks at the end. */
export class TransactionRun {
  readonly sometimes: Sometimes = new Sometimes(states);
  readonly #with: StageComponents;
  readonly #asked: readonly LogMember[];
  readonly #decay: Decay;

  constructor(plan: TransactionPlan, world: World<Plan>) {
    const checks = { plan, world, sometimes: this.sometimes, model: new Model(world) };
    const bucket = new SimulatedBucket({ latencyMs: 4 }, world);
    const nodes = ['a', 'b', 'c', 'd', 'e'].slice(0, world.plan.members);
    const members = nodes.map((node) => new TransactionMember(node, bucket, checks));
    this.#asked = members.map(forCallers);
    this.#decay = new Decay(members, checks);
    this.#with = {
      ...checks,
      cluster: new Cluster({ members, ...this.#decay.ofCluster }, checks),
      leading: () => this.#asked.find(({ isLeader }) => isLeader) ?? world.random.pick(this.#asked),
      complete: (invariant, call) => this.#complete(invariant, call),
    };
  }

  get acknowledgedCount(): number {
    return this.#with.model.acknowledgedCount;
  }

  async run(): Promise<void> {
    const { world, cluster } = this.#with;
    const callers = this.#callers();
    await cluster.disturb(callers, {
      more: (happens) => this.#decay.strike(() => happens(0.03)),
      checked: () => this.#watch(),
    });
    await cluster.healAndConverge(callers);
    await this.#readEverything();
    for (const stage of [world.random.pick([loseSnapshot, fillDisks]), closeLog]) {
      world.trace('staged', { fault: stage.name });
      await stage(this.#with);
      await this.#readEverything();
    }
    for (const member of cluster.members) await member.stop();
  }

  #callers(): Caller[] {
    const { world, plan, sometimes, cluster } = this.#with;
    const { members } = cluster;
    return [
      ...['t', 'u', 'v', 'w'].slice(0, plan.clients).map((name) => new TransactionalWriter(name, this.#with)),
      new PlainWriter(this.#with),
      new Administrator(this.#with),
      ...Array.from({ length: 3 }, () => new Reader(this.#asked, this.#with)),
      ...(world.plan.isCarried
        ? [new Neighbour(members, world, sometimes), new CarrierLimits(members, world, sometimes)]
        : []),
    ];
  }

  #watch(): void {
    const { model, cluster, sometimes } = this.#with;
    this.#decay.watch();
    for (const { node, state } of cluster.members) {
      if (state === undefined) continue;
      model.reclaimed(node, Math.max(state.firstOffset, state.start.nextOffset));
      if (state.transactions?.aborted.lastPageIndex) sometimes.reached('transactions: ranges were in a page');
    }
  }

  /** All transactions must have ended. Then each member must serve its whole log. */
  async #readEverything(): Promise<void> {
    const { world, model, cluster } = this.#with;
    const isStable = (): boolean =>
      this.#asked.every(({ log }) => log?.openTransactions.length === 0 && log.stableEndOffset === log.endOffset);
    await cluster.converge();
    if (!(await cluster.until(isStable, withinMs))) {
      const open = this.#asked.map(({ node, log }) => ({ node, open: log?.openTransactions }));
      throw new Violation('stable ends reach the end', JSON.stringify(open));
    }
    const read = (member: LogMember) =>
      ask(member, async (log) => {
        const options = { from: { offset: log.firstOffset }, linearizable: true };
        await new CheckedRead(member.node, options, this.#with).run(log);
      });
    // Retention may overtake a read, and a damaged batch is read again until it is repaired.
    const readWhole = async (member: LogMember): Promise<void> => {
      while ((await read(member)) !== undefined) await world.wait(200);
    };
    await this.#complete('all can be read', () => Promise.all(this.#asked.map(readWhole)));
    model.requireNothingMissed();
    await world.pass(0);
  }

  async #complete<T>(invariant: string, call: () => Promise<T>): Promise<T> {
    const { cluster } = this.#with;
    let isOver = false;
    const result = call().finally(() => {
      isOver = true;
    });
    if (await cluster.until(() => isOver, withinMs)) return await result;
    throw new Violation(invariant, cluster.describe());
  }
}
