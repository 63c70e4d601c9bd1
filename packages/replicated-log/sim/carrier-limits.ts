import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Member } from './member.js';
import type { Plan } from './plan.js';

/** Brings the disks of a shared group close to full, and notes the work that its leaders do. */
export class CarrierLimits {
  readonly #members: readonly Member[];
  readonly #world: World<Plan>;
  readonly #sometimes: Sometimes;
  isDone = false;

  constructor(members: readonly Member[], world: World<Plan>, sometimes: Sometimes) {
    this.#members = members;
    this.#world = world;
    this.#sometimes = sometimes;
  }

  async run(): Promise<void> {
    const world = this.#world;
    for (await world.wait(3000); !world.isHealed; await world.wait(1500)) {
      const freeBytes = world.plan.segmentBytes * world.random.pick([0, 0, 3, 6, 12]);
      const copiedBefore = this.#copiedBytes('cleaning');
      for (const { disk } of this.#members) disk.capacityBytes = disk.usedBytes + freeBytes;
      await world.wait(1500);
      for (const { disk } of this.#members) disk.capacityBytes = Number.POSITIVE_INFINITY;
      if (this.#copiedBytes('cleaning') > copiedBefore) {
        this.#sometimes.reached(
          freeBytes === 0 ? 'carrier: cleaning on full disks' : 'carrier: cleaning on small disks',
        );
      }
      for (const kind of ['gathering', 'erasing'] as const) {
        if (this.#copiedBytes(kind) > 0) this.#sometimes.reached(`carrier: ${kind}`);
      }
    }
    this.isDone = true;
  }

  #copiedBytes(kind: 'cleaning' | 'gathering' | 'erasing'): number {
    return this.#members.reduce((sum, { housekeeper }) => sum + (housekeeper?.costs.get(kind)?.bytes ?? 0), 0);
  }
}
