import { setTimeout as sleep } from 'node:timers/promises';
import type { PartitionedLog } from '@commitlog/client';
import { until } from '../../cluster/waiting.js';

const keys: readonly string[] = Array.from({ length: 64 }, (_, at) => `key-${at}`);
/** Between two appends of a key. */
const gapMs = 20;
/** Unacknowledged records of each key that uses a producer. */
const inFlightMax = 4;

/**
 * Appends the numbers 0, 1, 2 … to each key. Half of the keys use a producer. The others alternate
 * between clients, so a client with an earlier count follows one that knows the new count.
 */
export class KeyedLoad {
  /** Number of acknowledged records, by key. */
  readonly acknowledged: Map<string, number> = new Map(keys.map((key) => [key, 0]));
  /** Set it to 0 to begin a measurement. */
  longestAppendMs = 0;
  #isStopped = false;
  #running: Promise<unknown> = Promise.resolve();

  /** Continues each key after its acknowledged records. */
  start(logs: readonly PartitionedLog<Uint8Array>[]): void {
    this.#isStopped = false;
    const producer = logs[0]!.producer();
    const writing = keys.map((key, at) =>
      at < keys.length / 2 ? this.#write(key, [producer], inFlightMax) : this.#write(key, logs, 1),
    );
    this.#running = Promise.all(writing).then(() => producer.close());
    // `progress` and `stop` report the failure.
    this.#running.catch(() => {});
  }

  /** Waits until each key has 20 more records. */
  async progress(): Promise<void> {
    const before = [...this.acknowledged];
    const isDone = (): boolean => before.every(([key, count]) => this.acknowledged.get(key)! >= count + 20);
    await Promise.race([until('all keys get records', isDone), this.#running]);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #write(
    key: string,
    writers: readonly Pick<PartitionedLog<Uint8Array>, 'append'>[],
    atOnce: number,
  ): Promise<void> {
    for (let next = this.acknowledged.get(key)!; !this.#isStopped; next += atOnce) {
      const beganMs = performance.now();
      const append = (number: number) => writers[number % writers.length]!.append(Buffer.from(`${number}`), { key });
      await Promise.all(Array.from({ length: atOnce }, (_, at) => append(next + at)));
      this.longestAppendMs = Math.max(this.longestAppendMs, performance.now() - beganMs);
      this.acknowledged.set(key, next + atOnce);
      await sleep(gapMs);
    }
  }
}

/** Judges the records of a {@link KeyedLoad}, as one reader or group gets them. */
export class KeyOrder {
  repeated = 0;
  /** Records that came before the previous one of their key. */
  reordered = 0;
  readonly #seen: Map<string, Set<number>> = new Map(keys.map((key) => [key, new Set()]));

  note({ key, value }: { readonly key?: Uint8Array | undefined; readonly value: Uint8Array }): void {
    const seen = this.#seen.get(`${Buffer.from(key!)}`)!;
    const number = Number(`${Buffer.from(value)}`);
    if (seen.has(number)) this.repeated += 1;
    else if (number > 0 && !seen.has(number - 1)) this.reordered += 1;
    seen.add(number);
  }

  /** Number of records that have not come. Valid while the load is stopped. */
  missingOf({ acknowledged }: KeyedLoad): number {
    return [...acknowledged].reduce((sum, [key, count]) => sum + count - this.#seen.get(key)!.size, 0);
  }
}
