import { type BucketFault, type BucketRequest, SimulatedBucket } from '@commitlog/bucket/simulated';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { GarbageNote } from '../../src/index.js';
import type { Plan } from '../plan.js';
import { Model } from './model.js';
import type { ArchivePlan } from './plan.js';

/** How long garbage must stay. A round of claims takes a millisecond here. */
export const deletionWaitMs = 500;

const faults = ['hang', 'hang-after', 'fail-before', 'fail-after', 'late', 'damage', 'damage', 'deny'] as const;

/** What the members of an archived log share: a faulty bucket, their policy, and the model. */
export class Store {
  readonly plan: ArchivePlan;
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  readonly model: Model;
  readonly bucket: SimulatedBucket;
  /** A real cluster has it in the catalog. */
  note: GarbageNote | undefined;
  /** The fault of every request. */
  outage: BucketFault | undefined;
  /** Returns `undefined` while archiving is off. */
  afterMs: () => number | undefined;
  /** Runs during each upload, and gets the end of its object. */
  onUpload: ((nextOffset: number) => Promise<void>) | undefined;

  constructor(plan: ArchivePlan, world: World<Plan>, sometimes: Sometimes) {
    this.plan = plan;
    this.world = world;
    this.sometimes = sometimes;
    this.model = new Model(world, sometimes);
    this.afterMs = () => plan.afterMs;
    const objects = this.model.stored;
    const remove = objects.delete.bind(objects);
    objects.delete = (key) => {
      this.#checkDeletion(key);
      return remove(key);
    };
    // As in a real bucket, a late request is faster than the wait before a deletion.
    const settings = { objects, latencyMs: plan.latencyMs, lateMsMax: deletionWaitMs / 2, pageSize: 10 };
    this.bucket = new SimulatedBucket(settings, world);
    this.bucket.faultOf = (request) => this.#faultOf(request);
  }

  /** Begins or ends an outage. Call this in each round of faults. */
  strike(): void {
    const { random } = this.world;
    if (!random.chance(this.outage === undefined ? 0.02 : 0.1)) return;
    this.outage = this.outage === undefined ? random.pick(['hang', 'fail-before', 'deny'] as const) : undefined;
    this.world.trace('outage', { fault: this.outage });
  }

  #faultOf({ method, key }: BucketRequest): BucketFault | undefined {
    const { random, isHealed } = this.world;
    const fault = this.outage ?? (!isHealed && random.chance(this.plan.faultRate) ? random.pick(faults) : undefined);
    this.world.trace('request', { method, key, fault });
    if (method === 'put') this.#watchUpload(key);
    if (fault === 'late' && method === 'put') this.sometimes.reached('archive: an upload arrived late');
    // A healthy bucket may return short pages, too.
    return fault ?? (method === 'list' && random.chance(0.5) ? 'short-page' : undefined);
  }

  #watchUpload(key: string): void {
    const nextOffset = Number.parseInt(key.split('/').at(-1)!, 10);
    if (nextOffset > this.model.endOffset) this.world.violated('only committed batches are uploaded', key);
    void this.onUpload?.(nextOffset);
  }

  #checkDeletion(key: string): void {
    const object = this.model.named.get(key);
    if (object === undefined) return;
    this.sometimes.reached('archive: an object was deleted');
    const firstOffset = this.model.firstOffsetAt(this.world.nowMs - deletionWaitMs);
    if (object.nextOffset <= firstOffset) return;
    this.world.violated('only old garbage is deleted', `${key} was deleted, and the log began at ${firstOffset}`);
  }
}
