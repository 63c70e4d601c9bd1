import { setImmediate } from 'node:timers/promises';
import { batchBytesMaxLargest, encodeBatch, stampBatch } from '@commitlog/record';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { type Bucket, ObjectWriter, type StoredObject, uploadObject } from '../src/index.js';
import { type BucketFault, SimulatedBucket, type SimulatedBucketSettings } from '../src/simulated.js';

/** @param faults those of the first requests */
export function simulate(settings: SimulatedBucketSettings = {}, faults: (BucketFault | undefined)[] = []) {
  const clock = new SimulatedClock();
  const components = { clock, random: new SeededRandom(1) };
  const store = new SimulatedBucket(settings, components);
  store.faultOf = () => faults.shift();
  /** Runs timers until the promise is settled. */
  const run = async <T>(promise: Promise<T>): Promise<T> => {
    const settled = Promise.allSettled([promise]);
    while (!(await Promise.race([settled, setImmediate()]))) {
      if (!clock.runNext()) throw new Error('the call hangs without a timer');
    }
    return await promise;
  };
  return { store, clock, components, run };
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** A batch of two records. */
export function batchAt(baseOffset: number, valueBytes = 10, fill = 'a'): Buffer {
  const records = [{ value: Buffer.alloc(valueBytes, fill) }, { value: Buffer.from('second') }];
  const batch = encodeBatch(records, { batchBytesMax: batchBytesMaxLargest });
  stampBatch(batch, { index: baseOffset + 1, term: 1, baseOffset, appendTime: 0 });
  return batch;
}

export async function upload(bucket: Bucket, key: string, batches: readonly Buffer[]): Promise<StoredObject> {
  const writer = new ObjectWriter();
  for (const batch of batches) if (!writer.add(batch)) throw new Error('the object is full');
  return await uploadObject(bucket, key, writer.finish());
}
