import type { World } from '@commitlog/simulation/cluster';
import type { StoreModel } from '../store-model.js';
import { growths, type Plan, topic } from './plan.js';

/** Time after which the metadata of the clients shows a new partition, in ms. */
const metadataAgeMs = 4000;

/** The topic of the group, in the catalog and as the clients know it. */
export class GrowingTopic {
  /** The ids of the logs that exist. */
  logs: readonly string[] = [];
  logsInMetadata: readonly string[];
  readonly #world: World<Plan>;
  readonly #store: StoreModel;

  constructor({ world, store }: { readonly world: World<Plan>; readonly store: StoreModel }) {
    this.#world = world;
    this.#store = store;
    this.#resize(world.plan.logs.length - growths);
    this.logsInMetadata = this.logs;
  }

  get growthsLeft(): number {
    return this.#world.plan.logs.length - this.logs.length;
  }

  grow(): void {
    this.#resize(this.logs.length + 1);
    const { logs } = this;
    this.#world.trace('grow', { logs });
    this.#world.clock.after(metadataAgeMs, () => {
      this.logsInMetadata = logs;
    });
  }

  #resize(count: number): void {
    this.logs = this.#world.plan.logs.slice(0, count);
    const puts = this.logs.map((id, index) => {
      const entry = {
        name: `${topic}/${index}`,
        partition: { of: topic, index, count, hash: 'murmur2' },
        group: id,
        settings: { replicas: 3, retention: {} },
        state: 'active',
        createdMs: 0,
      };
      return { kind: 'put', key: `logs/${id}`, value: Buffer.from(JSON.stringify(entry)) } as const;
    });
    this.#store.transact({ do: puts });
  }
}
