import { setImmediate } from 'node:timers/promises';
import { SimulatedBucket, type SimulatedBucketSettings } from '@commitlog/bucket/simulated';
import { encodeBatch, stampBatch } from '@commitlog/record';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import type { SliceOptions } from '../../src/archive/archive-types.js';
import { type ArchivedObject, type ArchiveObjects, NodeArchive } from '../../src/index.js';

export const { signal } = new AbortController();
/** A batch with a value of this size fills a block. */
export const blockBytes = 256 * 1024;

/** A batch with one record. Its append time is its offset. */
export function batchAt(baseOffset: number, { valueBytes = 10, time = 1, term = 1 } = {}): Buffer {
  const batch = encodeBatch([{ value: Buffer.alloc(valueBytes, baseOffset), time }]);
  stampBatch(batch, { index: baseOffset + 1, term, baseOffset, appendTime: baseOffset });
  return batch;
}

/** The objects of one log on one node, in a simulated bucket. */
export class TestArchive {
  readonly clock = new SimulatedClock();
  readonly random = new SeededRandom('objects');
  readonly bucket: SimulatedBucket;
  readonly node: NodeArchive;
  readonly objects: ArchiveObjects;
  readonly state = { firstOffset: 0, objects: [] as ArchivedObject[] };
  /** By offset. */
  readonly batches: Buffer[] = [];

  constructor(settings: SimulatedBucketSettings & { readonly readBytesMax?: number } = {}) {
    const components = { clock: this.clock, random: this.random };
    this.bucket = new SimulatedBucket(settings, components);
    this.node = new NodeArchive(settings, { ...components, bucket: async () => this.bucket });
    this.objects = this.node.objectsOf('cluster', 'log');
  }

  store(batches: readonly Buffer[]): Promise<ArchivedObject> {
    const fill = async (add: (batch: Buffer) => boolean): Promise<void> => {
      for (const batch of batches) add(batch);
    };
    return this.settled(this.objects.store(fill, signal));
  }

  /** Adds an object with this number of batches. @returns its key */
  async add(length: number, options?: Parameters<typeof batchAt>[1]): Promise<string> {
    const batches = Array.from({ length }, (_, at) => batchAt(this.batches.length + at, options));
    this.batches.push(...batches);
    return this.#push(await this.store(batches));
  }

  /** Replaces the last objects by an index. @returns its key */
  async index(count: number): Promise<string> {
    return this.#push(await this.settled(this.objects.storeIndex(this.state.objects.splice(-count), signal)));
  }

  slices(options: Partial<SliceOptions> = {}, ended?: AbortSignal): AsyncIterable<Buffer> {
    const all = { beforeOffset: 0, beforeTime: Number.NEGATIVE_INFINITY };
    return this.objects.slices(this.state, { ...all, ...options }, ended);
  }

  /** @param found keeps the values before an error */
  all<T>(values: AsyncIterable<T>, found: T[] = []): Promise<T[]> {
    const collect = async (): Promise<T[]> => {
      for await (const value of values) found.push(value);
      return found;
    };
    return this.settled(collect());
  }

  /** Runs timers until a promise settles. */
  async settled<T>(promise: Promise<T>): Promise<T> {
    const over = Promise.allSettled([promise]);
    while ((await Promise.race([over, setImmediate()])) === undefined) {
      if (!this.clock.runNext()) throw new Error('the call waits, and no timer is left');
    }
    return await promise;
  }

  #push(object: ArchivedObject): string {
    this.state.objects.push(object);
    return [...this.bucket.objects.keys()].find((key) => key.endsWith(object.id))!;
  }
}
