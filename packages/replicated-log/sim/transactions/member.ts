import type { SimulatedBucket } from '@commitlog/bucket/simulated';
import { sleep } from '@commitlog/runtime';
import {
  type ArchiveComponents,
  type CompactionComponents,
  type LogState,
  NodeArchive,
  type ReplicatedLog,
  type ReplicatedLogComponents,
  type ReplicatedLogSettings,
} from '../../src/index.js';
import type { LogStorage } from '../../src/storage/log-storage.js';
import { slowFiles } from '../compaction/slow-files.js';
import { Member } from '../member.js';
import type { Checks } from './model.js';

const checkMs = 200;
const compacted = {
  isCompacted: true,
  compaction: { newBytesMin: 2048, everyMs: 1500, entryBytes: 600, headMs: 0, spareBytes: 0 },
} as const;
const compaction: CompactionComponents = {
  policy: () => ({ minAgeMs: 0, tombstoneMs: 0 }),
  isCurrent: async () => true,
};
const archived = { archive: { objectBytes: 1500, indexObjects: 3, entryObjects: 2 } } as const;

/** A node whose log has tiny pages, and asks the model about overdue transactions. */
export class TransactionMember extends Member {
  readonly #with: Checks;
  readonly #bucket: SimulatedBucket;
  #storage: Pick<LogStorage, 'state' | 'carried'> | undefined;

  constructor(node: string, bucket: SimulatedBucket, checks: Checks) {
    super(node, checks);
    this.#with = checks;
    this.#bucket = bucket;
  }

  /** That of the served log, while the member runs. */
  get state(): LogState | undefined {
    if (this.log === undefined) return undefined;
    const { state, carried } = this.#storage!;
    return this.world.plan.isCarried ? carried.of('checked').state : state;
  }

  protected override openLog(
    settings: ReplicatedLogSettings,
    components: ReplicatedLogComponents,
  ): Promise<ReplicatedLog> {
    const { plan, world, model } = this.#with;
    const { clock, files } = components;
    const byAge = plan.ageMsMax !== undefined && { ageMsMax: plan.ageMsMax };
    return super.openLog(
      {
        ...settings,
        pageRanges: 3,
        retention: { ...settings.retention, ...(plan.kind !== 'carried' && byAge), checkMs },
        carriedRetention: (id) => ({ ...settings.carriedRetention?.(id), ...(id === 'checked' && byAge) }),
        ...(plan.kind === 'compacted' && compacted),
        ...(plan.kind === 'archived' && archived),
      },
      {
        ...components,
        files: slowFiles(files, plan.slowRate, { clock, random: world.random }),
        outcomeOfOverdue: async (transaction) => {
          await sleep(world.random.below(30), clock);
          return model.isKnown(transaction) ? undefined : 'abort';
        },
        fill: async (storage) => {
          this.#storage = storage;
        },
        ...(plan.kind === 'compacted' && { compaction }),
        ...(plan.kind === 'archived' && { archive: this.#archiveOf(components) }),
      },
    );
  }

  /** Other seeds have a faulty bucket, and delete objects. */
  #archiveOf({ clock, random }: ReplicatedLogComponents): ArchiveComponents {
    const node = new NodeArchive({}, { bucket: async () => this.#bucket, clock, random });
    return {
      objects: node.objectsOf('cluster', 'log'),
      policy: () => ({ afterMs: 100 }),
      isCurrent: async () => true,
      readNote: async () => undefined,
      writeNote: async (offset) => ({ offset, round: 0 }),
      mayDelete: async () => false,
    };
  }
}
