import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog, PartitionedLog } from '@commitlog/client';
import { percentile, rounded } from '../../../scripts/kit/statistics.js';
import { numberAfter } from './arrivals.js';
import type { Rate } from './flags.js';
import type { Delivery } from './report.js';
import { type ConsumedLog, keyFor, valueFor } from './sdk-log.js';

const drainMsMax = 100_000;

interface Client {
  readonly connection: Commitlog;
  readonly log: PartitionedLog<Uint8Array>;
  nextNumber: number;
}

/**
 * Clients with connections of their own, each of which awaits one append before it makes the next.
 * Rate and latency are those of the acknowledgements.
 */
export class Clients {
  readonly #log: ConsumedLog;
  readonly #count: number;
  readonly #connect: () => Promise<Commitlog>;
  readonly #clients: Client[] = [];
  /** One for each client that is appending. They continue from one load to the next. */
  #loops: Promise<void>[] = [];
  #isDraining = false;
  #acknowledged = 0;
  #latenciesMs: number[] = [];
  #failure: Error | undefined;

  constructor(log: ConsumedLog, count: number, connect: () => Promise<Commitlog>) {
    this.#log = log;
    this.#count = count;
    this.#connect = connect;
  }

  /** Appends nothing, so that the first load pays for replicas and producers. */
  async open(): Promise<void> {
    for (let nextNumber = 0; nextNumber < this.#count; nextNumber += 1) {
      const connection = await this.#connect();
      const log = await connection.partitioned(this.#log.name, this.#log.partitions);
      this.#clients.push({ connection, log, nextNumber });
    }
    this.#log.consume(await this.#connect(), { onArrival: () => undefined, onFailure: this.#fail });
    while (!this.#log.isAssigned) await this.#pause(50);
  }

  /** @param rate with `lone`, only the first client appends */
  async load(rate: Rate, measuredMs: number): Promise<Delivery> {
    const [startMs, repeatedBefore] = [performance.now(), this.#log.arrivals.repeated];
    this.#latenciesMs = [];
    for (const client of this.#clients.slice(this.#loops.length, rate === 'lone' ? 1 : undefined)) {
      this.#loops.push(this.#appendUntilDrain(client).catch(this.#fail));
    }
    await this.#pause(measuredMs);
    const msAt = (percent: number): number => rounded(percentile(this.#latenciesMs, percent), 2);
    return {
      recordsPerSecond: Math.round((this.#latenciesMs.length * 1000) / (performance.now() - startMs)),
      p50Ms: msAt(50),
      p99Ms: msAt(99),
      repeated: this.#log.arrivals.repeated - repeatedBefore,
    };
  }

  async drain(): Promise<void> {
    this.#isDraining = true;
    await Promise.all(this.#loops);
    this.#loops = [];
    this.#isDraining = false;
    const untilMs = performance.now() + drainMsMax;
    const { arrivals } = this.#log;
    do {
      if (performance.now() > untilMs) throw new Error(`of ${this.#acknowledged} records, ${arrivals.count} arrived`);
      await this.#pause(10);
    } while (arrivals.count < this.#acknowledged);
  }

  async close(): Promise<void> {
    await Promise.all(this.#clients.map(({ connection }) => connection.close()));
    await this.#log.delete();
  }

  async #appendUntilDrain(client: Client): Promise<void> {
    while (!this.#isDraining) {
      const sentMs = performance.now();
      await client.log.append(valueFor(client.nextNumber, sentMs), { key: keyFor(client.nextNumber) });
      this.#latenciesMs.push(performance.now() - sentMs);
      this.#acknowledged += 1;
      client.nextNumber = numberAfter(client.nextNumber, this.#count);
    }
  }

  async #pause(ms: number): Promise<void> {
    await sleep(ms);
    if (this.#failure !== undefined) throw this.#failure;
  }

  readonly #fail = (error: Error): void => {
    this.#failure ??= error;
  };
}
