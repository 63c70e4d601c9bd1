import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { type ArchiveObjects, NodeArchive, type ReplicatedLog, type ReplicatedLogSettings } from '../../src/index.js';
import { batchOf, Logs } from '../logs.js';

/** The size of a batch of `write`. */
export const batchBytes: number = batchOf([valueAt(0), valueAt(1)]).length;

export function valueAt(offset: number): string {
  return `${offset}`.padEnd(400, '.');
}

/** Three members with a bucket. An object has two batches, and an index three objects. */
export class ArchivedLogs extends Logs {
  readonly bucket: SimulatedBucket = new SimulatedBucket({}, this);
  policy: { readonly afterMs?: number } | undefined = {};
  isCurrent = true;
  mayDelete = false;
  /** Each request waits for this, without a timeout. */
  opening: Promise<SimulatedBucket> = Promise.resolve(this.bucket);

  constructor(seed: string, settings: Partial<ReplicatedLogSettings> = {}) {
    super(seed, {
      archive: { objectBytes: 2 * batchBytes, indexObjects: 3 },
      retention: { checkMs: 100 },
      ...settings,
    });
    this.asksForSpace = 'freeBytes';
    this.newArchive = () => ({
      objects: this.newObjects(),
      policy: () => this.policy,
      isCurrent: async () => this.isCurrent,
      readNote: async () => undefined,
      writeNote: async (offset) => ({ offset, round: 0 }),
      mayDelete: async () => this.mayDelete,
    });
  }

  /** The log's objects on a node with an empty cache. */
  newObjects(): ArchiveObjects {
    const { clock, random } = this;
    return new NodeArchive({}, { clock, random, bucket: () => this.opening }).objectsOf('cluster', 'log');
  }

  /** Appends batches of two records. @returns the leader */
  async write(batches: number): Promise<ReplicatedLog> {
    const leader = await (await this.startAll()).leading();
    for (let at = 0; at < batches; at += 1) {
      await this.settled(leader.append(batchOf([valueAt(leader.endOffset), valueAt(leader.endOffset + 1)])));
    }
    return leader;
  }

  /** Archives all records, and then turns archiving off. */
  async archiveAll(): Promise<void> {
    await this.settle();
    this.policy = { afterMs: 1 };
    await this.until('all is archived', () => this.logs.every((log) => log!.firstLocalOffset === log!.endOffset));
    this.policy = {};
    await this.pass(200);
  }
}
