import { ObjectWriter } from '@commitlog/bucket';
import { appendTimeOf, baseOffsetOf, encodeBatch, indexOf, stampBatch, termOf } from '@commitlog/record';
import { removeIfThere } from '@commitlog/runtime';
import { type Cluster, Violation } from '@commitlog/simulation/cluster';
import { ask } from '../../src/conformance/index.js';
import { type ArchivedObject, lineageOf, ReplicatedLogError, type ServedLog } from '../../src/index.js';
import type { Member } from '../member.js';
import { checkedRead } from './checked-read.js';
import type { Store } from './store.js';

const withinMs = 60_000;

/** The checks of a healed cluster with an archive, and faults that random ones rarely produce. */
export class ArchiveStages {
  readonly #store: Store;
  readonly #cluster: Cluster<Member>;

  constructor(store: Store, cluster: Cluster<Member>) {
    this.#store = store;
    this.#cluster = cluster;
  }

  /** Waits until no member has a record on its disk, and retention has nothing left to do. */
  async drain(): Promise<void> {
    const { model, world } = this.#store;
    const isDrained = ({ log }: Member): boolean =>
      log?.firstLocalOffset === model.endOffset && log.archiveStatus?.backlogBytes === 0;
    await this.#until('the backlog drains', () => this.#cluster.members.every(isDrained));
    await this.#until('retention ends', () => model.firstOffsetAt(world.nowMs - 1000) === model.firstOffset);
  }

  /** Leaves an empty log, and an empty bucket. */
  async run(isClosed: boolean): Promise<void> {
    const { plan } = this.#store;
    const stages = {
      'spoil-object': () => this.#spoilObject(),
      'lose-snapshot': () => this.#loseSnapshot(),
      'hang-bucket': () => this.#hangBucket(),
      'fill-follower': () => (this.#cluster.members.length > 1 ? this.#fillFollower() : this.#fillAll()),
      'fill-all': () => this.#fillAll(),
      'trim-uploads': () => this.#trimUploads(),
    };
    if (!isClosed) {
      // Trims may have left no object.
      await this.#write(3000);
      await this.drain();
    }
    // The other stages append.
    await stages[isClosed && plan.stage !== 'lose-snapshot' ? 'spoil-object' : plan.stage]();
    this.#store.afterMs = () => 1;
    await this.#cluster.healAndConverge([]);
    await this.drain();
    await this.#succeed('all can be read', (log) => checkedRead(log, { from: 'start' }, this.#store));
    await this.#expire();
  }

  /** An object is missing, has a wrong bit, or is a valid one with other records. */
  async #spoilObject(): Promise<void> {
    const { model, world, sometimes } = this.#store;
    const needed = [...model.named].filter(([, { nextOffset }]) => nextOffset > model.firstOffset);
    if (needed.length === 0) return;
    const [key, object] = world.random.pick(needed);
    const original = model.stored.get(key)!;
    const flipped = Buffer.from(original);
    flipped[world.random.below(flipped.length)]! ^= 1;
    for (const spoiled of [undefined, flipped, this.#forged(object)]) {
      if (spoiled === undefined) Map.prototype.delete.call(model.stored, key);
      else model.stored.set(key, spoiled);
      await this.#restartAll();
      await this.#succeed('an error names a damaged object', async (log) => {
        await checkedRead(log, { from: 'start' }, this.#store).catch((error: ReplicatedLogError) => {
          if (error.code !== 'damaged' || !error.message.includes(key)) throw error;
          sometimes.reached('archive: an error named a damaged object');
        });
      });
    }
    model.stored.set(key, original);
  }

  /** An object of the same size and offsets, as a copy of the cluster could have made it. */
  #forged(object: ArchivedObject): Buffer {
    const writer = new ObjectWriter();
    for (const batch of this.#store.model.batchesOf(object)) {
      const copy = Buffer.from(batch);
      const place = { term: termOf(batch), baseOffset: baseOffsetOf(batch), appendTime: appendTimeOf(batch) };
      stampBatch(copy, { ...place, index: indexOf(batch) + 1 });
      writer.add(copy);
    }
    return writer.finish().content;
  }

  /** A member without its snapshot finds the archive in a checkpoint, or refuses to start. */
  async #loseSnapshot(): Promise<void> {
    const member = this.#store.world.random.pick(this.#cluster.members);
    await member.kill();
    const intact = member.disk.clone();
    await removeIfThere(member.disk.files, '/member/SNAPSHOT');
    if ((await member.start()) !== 'started') member.disk = intact;
  }

  /** Only reads of archived records need the bucket. */
  async #hangBucket(): Promise<void> {
    const store = this.#store;
    const { model } = store;
    const [offset, last] = [model.endOffset, model.batchAt.at(-1)!];
    store.outage = 'hang';
    await this.#restartAll();
    await this.#write(1000);
    await this.#succeed('local work needs no bucket', async (log) => {
      const isLost = await log.hasLost(offset, lineageOf(termOf(last), appendTimeOf(last)));
      if (isLost) store.world.violated('nothing lost', `the record before ${offset} is called lost`);
      await checkedRead(log, { from: { offset } }, store);
      await log.firstAppendTimeMs();
      await log.trim(model.firstOffset + 1);
    });
    store.outage = undefined;
  }

  /**
   * A full follower gets the snapshot of an archiving before the entry itself. It has a checkpoint
   * between the new start and that entry, and starts again with both.
   */
  async #fillFollower(): Promise<void> {
    const { world, plan } = this.#store;
    const cluster = this.#cluster;
    this.#store.afterMs = () => undefined;
    await this.#write(plan.limits.objectBytes);
    const beforeTime = world.clock.wallMs();
    await this.#write(2 * world.plan.segmentBytes);
    await cluster.converge();
    const follower = world.random.pick(cluster.members.filter(({ isLeader }) => !isLeader));
    const before = follower.log?.firstLocalOffset;
    follower.disk.capacityBytes = follower.disk.usedBytes;
    await this.#write(5000);
    this.#store.afterMs = () => world.clock.wallMs() - beforeTime;
    await cluster.until(() => follower.log?.firstLocalOffset !== before, 4000);
    if (world.random.chance(0.5)) await follower.kill();
  }

  /** Records leave the disks although all of them are full. */
  async #fillAll(): Promise<void> {
    this.#store.afterMs = () => undefined;
    await this.#write(8000);
    await this.#cluster.converge();
    for (const { disk } of this.#cluster.members) disk.capacityBytes = disk.usedBytes;
    this.#store.afterMs = () => 1;
    await this.drain();
    this.#store.sometimes.reached('archive: records left full disks');
  }

  /** A trim begins with a request of an upload, so that either entry may overtake the other. */
  async #trimUploads(): Promise<void> {
    const store = this.#store;
    const { model, world, plan } = store;
    for (let round = 0; round < 4; round += 1) {
      store.afterMs = () => undefined;
      await this.#write(2000);
      store.onUpload = async (nextOffset) => {
        if (nextOffset < model.endOffset) return;
        await world.wait(2 * plan.latencyMs + 1);
        const { leader } = this.#cluster;
        if (leader !== undefined) await ask(leader, (log) => log.trim(nextOffset - 1));
      };
      store.afterMs = () => 1;
      await this.drain();
      store.onUpload = undefined;
    }
  }

  /** Retention empties the log. Then all objects go, and the requests end. */
  async #expire(): Promise<void> {
    const { model, bucket, world } = this.#store;
    await this.#until('old records are removed', () => {
      for (const { log } of this.#cluster.members) log?.changeRetention({ ageMsMax: 1 });
      return model.firstOffset === model.endOffset;
    });
    await this.#until('garbage is deleted', () => model.stored.size === 0);
    let last = { requests: '', atMs: 0 };
    await this.#until('an idle log makes no request', () => {
      const requests = JSON.stringify(bucket.requests);
      if (requests !== last.requests) last = { requests, atMs: world.nowMs };
      return world.nowMs - last.atMs > 1200;
    });
  }

  /** This empties their caches. */
  async #restartAll(): Promise<void> {
    for (const member of this.#cluster.members) await member.kill();
    await this.#cluster.healAndConverge([]);
  }

  async #write(bytes: number): Promise<void> {
    let leftBytes = bytes;
    await this.#succeed('appends succeed', async (log) => {
      for (; leftBytes > 0; leftBytes -= 1000) await log.append(encodeBatch([{ value: Buffer.alloc(1000) }]));
    });
  }

  /** Repeats a call on the leader until it succeeds. */
  async #succeed(invariant: string, call: (log: ServedLog) => Promise<void>): Promise<void> {
    let answer: unknown = 'not asked';
    const isDone = (): boolean => {
      const { leader } = this.#cluster;
      if (answer === undefined || answer === 'asked' || leader === undefined) return answer === undefined;
      if (answer instanceof ReplicatedLogError) this.#store.world.trace('refused', { error: answer.message });
      answer = 'asked';
      void ask(leader, call).then((result) => {
        answer = result;
      });
      return false;
    };
    await this.#until(invariant, isDone);
  }

  async #until(invariant: string, isDone: () => boolean): Promise<void> {
    if (await this.#cluster.until(isDone, withinMs)) return;
    const statuses = this.#cluster.members.map(({ log }) => log?.archiveStatus);
    throw new Violation(invariant, `${JSON.stringify(statuses)} ${this.#cluster.describe()}`);
  }
}
