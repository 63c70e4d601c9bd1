import { Sometimes } from '@commitlog/simulation';
import { Cluster, Violation, type World } from '@commitlog/simulation/cluster';
import { ask, type LogMember } from '../../src/conformance/index.js';
import type { ReadFrom } from '../../src/index.js';
import { Decay } from '../decay.js';
import { fillTogether } from '../full-disks.js';
import { forCallers } from '../member.js';
import type { Plan } from '../plan.js';
import { states } from '../states.js';
import { Administrator } from './administrator.js';
import { CheckedRead, type CheckedSlice, type Checks } from './checked-read.js';
import { CompactedMember } from './member.js';
import { Model, type Original } from './model.js';
import type { CompactionPlan } from './plan.js';
import { GapReader, Table } from './readers.js';
import { cutLeaderPower, damageHistory, damageSnapshot, fillFollower } from './staged-faults.js';
import { KeyWriter, tagPattern } from './writer.js';

/** Time for one step after the faults. It includes the pause after several failed runs. */
const withinMs = 120_000;

/** The members of a compacted log, their callers, and the checks at the end. */
export class CompactedRun {
  readonly sometimes: Sometimes = new Sometimes(states);
  readonly #with: Checks;
  readonly #members: readonly CompactedMember[];
  readonly #asked: readonly LogMember[];
  readonly #decay: Decay;
  readonly #cluster: Cluster<CompactedMember>;
  readonly #writers: readonly KeyWriter[];
  readonly #administrator: Administrator;

  constructor(plan: CompactionPlan, world: World<Plan>) {
    const { sometimes } = this;
    const checks = { plan, world, sometimes, model: new Model(plan, { world, sometimes }) };
    this.#with = checks;
    const nodes = ['a', 'b', 'c', 'd', 'e'].slice(0, world.plan.members);
    this.#members = nodes.map((node) => new CompactedMember(node, checks));
    this.#asked = this.#members.map(forCallers);
    this.#decay = new Decay(this.#members, checks);
    this.#cluster = new Cluster({ members: this.#members, ...this.#decay.ofCluster }, checks);
    const leading = (): LogMember => this.#asked.find(({ isLeader }) => isLeader) ?? world.random.pick(this.#asked);
    this.#writers = ['p', 'q', 'transform'].map(
      (name) => new KeyWriter({ name, isTransform: name === 'transform' }, { ...checks, leading }),
    );
    this.#administrator = new Administrator({ ...checks, leading });
  }

  get acknowledgedCount(): number {
    return this.#with.model.acknowledgedCount;
  }

  async run(): Promise<void> {
    const { world, model, sometimes } = this.#with;
    const table = new Table(this.#asked, this.#with);
    const callers = [...this.#writers, this.#administrator, table, new GapReader(this.#asked, this.#with)];
    await this.#cluster.disturb(callers, {
      more: (happens) => this.#break(happens),
      checked: () => {
        this.#watchStarts();
        this.#decay.watch();
      },
    });
    await this.#cluster.healAndConverge(callers);
    await this.#decay.awaitScrub(this.#cluster);
    await this.#complete('a table catches up', () => this.#replay(table, world.random.pick(this.#asked)));
    await this.#compareMembers();
    await this.#erase();
    if (this.#members.length > 1) await this.#stageFaults();
    await this.#compareMembers();
    await this.#awaitRetention();
    model.trimRequested = Number.POSITIVE_INFINITY;
    await fillTogether(this.#cluster, { world, sometimes });
    for (const member of this.#members) await member.stop();
  }

  /** Aims further faults at runs. */
  #break(happens: (probability: number) => boolean): void {
    const { world } = this.#with;
    this.#decay.strike(({ isLeader }) => happens(isLeader ? 0.4 : 0.03));
    if (!this.#members.some(({ isCompacting }) => isCompacting) || !happens(0.05)) return;
    // A member with a full disk gets the snapshot of a switch before the kept entries.
    const { node, disk } = world.random.pick(this.#members);
    world.trace('disk full', { node });
    disk.capacityBytes = disk.usedBytes;
  }

  /** A member's log begins where the trims say, at least those that it has applied. */
  #watchStarts(): void {
    const { world, model } = this.#with;
    for (const { node, log } of this.#members) {
      if (log === undefined) continue;
      const least = model.firstOffsetAt(log.member.appliedIndex);
      if (log.firstOffset >= least && log.firstOffset <= model.firstOffset) continue;
      const what = `${node} begins at ${log.firstOffset}, expected ${least} to ${model.firstOffset}`;
      world.violated('the log begins where its trims say', what);
    }
  }

  async #replay(table: Table, member: LogMember): Promise<void> {
    while (!(await table.follow(member, Number.POSITIVE_INFINITY))) await this.#with.world.wait(200);
  }

  /** Each member gives a new table the model's values, and all serve the same bytes. */
  async #compareMembers(): Promise<void> {
    const { world } = this.#with;
    await this.#cluster.converge();
    this.#watchStarts();
    const served = new Map<string, Buffer>();
    const compare = async (member: LogMember): Promise<void> => {
      await this.#replay(new Table([member], this.#with), member);
      const all = await this.#read(member, 'start');
      const last = 1 + world.random.below(30);
      const newest = await this.#read(member, { last });
      const [view, ...others] = new Set([...all, ...newest].map((slice) => JSON.stringify(slice.view)));
      // Retention or a run may still change the log.
      if (view === undefined || others.length > 0) return;
      const bytes = Buffer.concat(all.map((slice) => slice.bytes));
      if (served.get(view)?.equals(bytes) === false) world.violated('one history', `${member.node} differs in ${view}`);
      served.set(view, bytes);
      const [count, total] = [recordsOf(newest).length, recordsOf(all).length];
      if (newest.length === 0 || count === Math.min(last, total)) return;
      world.violated('last counts records', `${member.node} served ${count} for the last ${last} of ${total}`);
    };
    await this.#complete('all can be read', () => Promise.all(this.#asked.map(compare)));
  }

  /** Reads to the end. A damaged batch is read again until it is repaired. */
  async #read(member: LogMember, from: ReadFrom): Promise<CheckedSlice[]> {
    for (; ; await this.#with.world.wait(200)) {
      const answer = await ask(member, async (log) => {
        const slices: CheckedSlice[] = [];
        for await (const slice of new CheckedRead({ from, withStubs: true }, this.#with).slices(log))
          slices.push(slice);
        return slices;
      });
      if (Array.isArray(answer)) return answer;
    }
  }

  /**
   * Replaced values leave all disks, on request or by themselves. Then the tombstones expire,
   * except in the last record.
   */
  async #erase(): Promise<void> {
    const { world, plan, model, sometimes } = this.#with;
    const { minAgeMs, tombstoneMs } = plan.policy;
    // Trims leave records on disk until the next run, which an empty log does not have.
    if (plan.retention.ageMsMax !== undefined) return;
    await this.#write();
    const isRequested = world.random.chance(0.5);
    if (isRequested) {
      await world.pass(minAgeMs + plan.skewMsMax);
      await this.#compact();
    }
    const replaced = model.records.filter(({ next }) => next !== undefined);
    const tags = new Set(replaced.flatMap(({ value }) => value?.match(tagPattern) ?? []));
    // A restart would hide that a running member keeps them.
    for (let waitedMs = 0; this.#filesWith(tags).length > 0; waitedMs += 500) {
      if (waitedMs > (isRequested ? 5000 : withinMs)) {
        throw new Violation('replaced values leave all disks', this.#filesWith(tags).join(', '));
      }
      await this.#cluster.until(() => false, 500);
    }
    sometimes.reached(`compaction: replaced values left all disks ${isRequested ? 'on request' : 'without a request'}`);
    await this.#complete('tombstones expire', async () => {
      const isTombstone = ({ value, offset }: Original): boolean => value === undefined && offset < model.endOffset - 1;
      while (recordsOf(await this.#read(this.#asked[0]!, 'start')).some(isTombstone)) {
        await world.wait(2 * tombstoneMs + 500);
      }
    });
  }

  async #stageFaults(): Promise<void> {
    const { world } = this.#with;
    const fault = world.random.pick([damageHistory, cutLeaderPower, fillFollower]);
    world.trace('staged', { fault: fault.name });
    const stage = { ...this.#with, cluster: this.#cluster, compact: () => this.#compact(), write: () => this.#write() };
    await fault(stage);
    const decaying = this.#members.find(this.#decay.ofCluster.isDecaying);
    if (decaying !== undefined) await damageSnapshot(decaying, this.#cluster);
  }

  #compact(): Promise<void> {
    return this.#complete('a requested run ends', () => this.#administrator.compact());
  }

  #write(): Promise<void> {
    return this.#complete('appends succeed', () => Promise.all(this.#writers.map((writer) => writer.write())));
  }

  #filesWith(tags: ReadonlySet<string>): string[] {
    return this.#members.flatMap(({ node, disk }) =>
      disk.paths().flatMap((path) => {
        if (path.includes('RESERVE')) return [];
        const found = Buffer.from(disk.bytesOf(path)).toString('latin1').match(tagPattern);
        const tag = found?.find((each) => tags.has(each));
        return tag === undefined ? [] : [`${node}:${path} has ${tag}`];
      }),
    );
  }

  /** Runs must not keep old records from expiring. */
  async #awaitRetention(): Promise<void> {
    const { plan, model } = this.#with;
    if (plan.retention.ageMsMax === undefined) return;
    if (await this.#cluster.until(() => model.firstOffset === model.endOffset, withinMs)) return;
    throw new Violation('old records are removed', `the log has ${model.firstOffset} to ${model.endOffset}`);
  }

  /** Lets time pass until a call has returned. */
  async #complete(invariant: string, call: () => Promise<unknown>): Promise<void> {
    const { world } = this.#with;
    let isDone = false;
    call().then(
      () => {
        isDone = true;
      },
      (error: unknown) => world.violated('no exception', String((error as Error).stack)),
    );
    if (!(await this.#cluster.until(() => isDone, withinMs))) throw new Violation(invariant, this.#cluster.describe());
  }
}

function recordsOf(slices: readonly CheckedSlice[]): Original[] {
  return slices.flatMap(({ records }) => records);
}
