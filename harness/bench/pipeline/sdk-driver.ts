/**
 * The client of `pnpm bench pipeline` for Commitlog; PipelineLoad.java does the same in Java.
 * Its arguments are the URL of an SDK, the settings of `connect` as JSON, and `append` or `write`:
 * the method for all but lone records. Commands:
 *
 * - `open PARTITIONS CLIENTS` creates a log, and answers when a group has read a record of each
 *   key. If CLIENTS is not 0, the load is that of {@link Clients}.
 * - `load RATE MS` appends for that time, and answers with its figures. The next `load` continues
 *   without a pause. A rate of 0 is full speed, and `lone` awaits each acknowledgement.
 * - `drain` answers when every record is acknowledged and has arrived.
 * - `close` deletes the log, and purges its replicas.
 */

import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog, PartitionedLog, PartitionedProducer } from '@commitlog/client';
import { percentile, rounded } from '../../../scripts/kit/statistics.js';
import { loadSdk } from '../../cluster/sdk.js';
import { type Arrivals, keyCount } from './arrivals.js';
import type { Rate } from './flags.js';
import type { Delivery } from './report.js';
import { Clients } from './sdk-clients.js';
import { ConsumedLog, doubleAt, keyFor, valueFor } from './sdk-log.js';

/** Records that are appended and have not arrived. */
const inFlightMax = 20_000;
/** Records between two pauses, at full speed. */
const burstMax = 2000;
const drainMsMax = 100_000;
const minuteMs = 60_000;

const [sdkUrl, settings, method] = process.argv.slice(2) as [string, string, string];
const sdk = await loadSdk(sdkUrl);
const connect = (): Promise<Commitlog> => sdk.connect(JSON.parse(settings));

/** One client with many records in flight. */
class Pipeline {
  readonly #consumed: ConsumedLog;
  readonly #arrivals: Arrivals;
  #writer!: Commitlog;
  #log!: PartitionedLog<Uint8Array>;
  #producer: PartitionedProducer<Uint8Array> | undefined;
  #sent = 0;
  #acknowledged = 0;
  #failedAppends = 0;
  #longestAppendMs = 0;
  /** Records per second in the whole minutes of the present load. */
  #minutes: number[] = [];
  #failure: Error | undefined;
  /** At a fixed rate, record number `first` was due at `startMs`. */
  #pace = { rate: 0 as Rate, startMs: 0, first: 0 };
  #window = { untilMs: 0, sampleEvery: 1, records: 0, latenciesMs: [] as number[] };

  constructor(consumed: ConsumedLog) {
    this.#consumed = consumed;
    this.#arrivals = consumed.arrivals;
  }

  async open(): Promise<void> {
    this.#writer = await connect();
    this.#log = await this.#writer.partitioned(this.#consumed.name, this.#consumed.partitions);
    if (method === 'write') this.#producer = this.#log.producer();
    this.#consumed.consume(await connect(), { onArrival: this.#measure, onFailure: this.#fail });
    while (!this.#consumed.isAssigned) await this.#pause(50);
    // The first append to a partition creates its replicas.
    while (this.#sent < keyCount) this.#appendDue(0);
    await this.#flush();
    while (Math.min(this.#arrivals.count, this.#acknowledged) < this.#sent) await this.#pause(50);
    this.#longestAppendMs = 0;
  }

  async load(rate: Rate, measuredMs: number): Promise<Delivery> {
    const [startMs, repeatedBefore] = [performance.now(), this.#arrivals.repeated];
    if (rate !== this.#pace.rate) this.#pace = { rate, startMs, first: this.#sent };
    this.#window = { untilMs: startMs + measuredMs, sampleEvery: rate === 0 ? 10 : 1, records: 0, latenciesMs: [] };
    this.#minutes = [];
    for (let endMs = minuteMs; endMs <= measuredMs; endMs += minuteMs) {
      const before = this.#window.records;
      await this.#appendUntil(startMs + endMs);
      this.#minutes.push(Math.round(((this.#window.records - before) * 1000) / minuteMs));
    }
    await this.#appendUntil(this.#window.untilMs);
    const msAt = (percent: number): number => rounded(percentile(this.#window.latenciesMs, percent), 2);
    return {
      recordsPerSecond: Math.round((this.#window.records * 1000) / measuredMs),
      p50Ms: msAt(50),
      p99Ms: msAt(99),
      repeated: this.#arrivals.repeated - repeatedBefore,
      ...(method === 'append' && { minutes: this.#minutes, longestAppendMs: Math.round(this.#longestAppendMs) }),
    };
  }

  async drain(): Promise<void> {
    const untilMs = performance.now() + drainMsMax;
    this.#pace = { rate: 0, startMs: 0, first: 0 };
    await this.#flush();
    while (Math.min(this.#arrivals.count, this.#acknowledged) < this.#sent) {
      if (performance.now() > untilMs) {
        throw new Error(
          `of ${this.#sent} records, ${this.#acknowledged} were acknowledged and ${this.#arrivals.count} arrived`,
        );
      }
      await this.#pause(10);
    }
    this.#longestAppendMs = 0;
  }

  async close(): Promise<void> {
    await this.#producer?.close();
    await this.#consumed.delete();
    await this.#writer.close();
  }

  async #appendUntil(untilMs: number): Promise<void> {
    while (performance.now() < untilMs) {
      const { rate } = this.#pace;
      if (rate === 'lone') await this.#appendOne();
      else {
        this.#appendDue(rate);
        await this.#pause(1);
      }
    }
  }

  async #appendOne(): Promise<void> {
    const sentMs = performance.now();
    await this.#log.append(valueFor(this.#sent, sentMs), { key: keyFor(this.#sent) });
    this.#sent += 1;
    this.#acknowledged += 1;
    this.#longestAppendMs = Math.max(this.#longestAppendMs, performance.now() - sentMs);
  }

  /** The records of `write` have no acknowledgements of their own. */
  async #flush(): Promise<void> {
    if (this.#producer === undefined) return;
    await this.#producer.flush();
    this.#acknowledged = this.#sent;
  }

  #appendDue(rate: number): void {
    const [sentMs, sentBefore] = [performance.now(), this.#sent];
    let answers = 0;
    // Only the last answer of a burst reads the clock.
    const acknowledge = (): void => {
      this.#acknowledged += 1;
      answers += 1;
      if (answers === count) this.#longestAppendMs = Math.max(this.#longestAppendMs, performance.now() - sentMs);
    };
    const { startMs, first } = this.#pace;
    const due = rate === 0 ? this.#sent + burstMax : first + Math.floor(((performance.now() - startMs) * rate) / 1000);
    const end = Math.min(due, this.#arrivals.count + inFlightMax);
    for (; this.#sent < end; this.#sent += 1) {
      const dueMs = rate === 0 ? performance.now() : startMs + ((this.#sent - first) * 1000) / rate;
      const value = valueFor(this.#sent, dueMs);
      const key = keyFor(this.#sent);
      if (this.#producer !== undefined) this.#producer.write(value, { key });
      else this.#log.append(value, { key }).then(acknowledge, this.#failAppend);
    }
    const count = this.#sent - sentBefore;
  }

  readonly #measure = (value: Uint8Array, nowMs: number): void => {
    const window = this.#window;
    if (nowMs >= window.untilMs) return;
    if (window.records++ % window.sampleEvery === 0) window.latenciesMs.push(nowMs - doubleAt(value, 0));
  };

  async #pause(ms: number): Promise<void> {
    await sleep(ms);
    if (this.#failure === undefined) return;
    const minutes = this.#minutes.join(' ');
    throw new Error(
      `${this.#failure} (${this.#failedAppends} failed appends; records per second by minute: ${minutes})`,
    );
  }

  readonly #failAppend = (error: Error): void => {
    this.#failedAppends += 1;
    this.#fail(error);
  };

  readonly #fail = (error: Error): void => {
    this.#failure ??= error;
  };
}

function answer(fields: object): void {
  console.log(JSON.stringify(fields));
}

let pipeline: Pipeline | Clients;
let logsCreated = 0;

async function execute([command, ...args]: readonly string[]): Promise<object> {
  if (command === 'load') return await pipeline.load(args[0] === 'lone' ? 'lone' : Number(args[0]), Number(args[1]));
  if (command === 'open') {
    const [log, clients] = [new ConsumedLog(`pipeline-${++logsCreated}`, Number(args[0])), Number(args[1])];
    pipeline = clients === 0 ? new Pipeline(log) : new Clients(log, clients, connect);
    await pipeline.open();
  } else if (command === 'drain') {
    await pipeline.drain();
  } else {
    await pipeline.close();
  }
  return {};
}

for await (const line of createInterface({ input: process.stdin })) {
  answer(await execute(line.split(' ')).catch((error: unknown) => ({ error: String(error) })));
}
process.exit(0);
