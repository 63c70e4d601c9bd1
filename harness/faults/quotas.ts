import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog, LogHandle } from '@commitlog/client';
import { percentile, sum } from '../../scripts/kit/statistics.js';
import { kafkajsOf, whileConnected } from '../cluster/kafka-access.js';
import type { ProcessCluster, ProcessSettings } from '../cluster/process-cluster.js';
import { connectSdk, loadSdk, sdkSettingsOf } from '../cluster/sdk.js';
import { within } from '../cluster/waiting.js';
import { recordsIn, responsesOf } from './stored-log.js';

export interface QuotasOutcome {
  /** The quota of each subject, in bytes per second. */
  readonly limit: number;
  /** The bytes per second that were acknowledged to each greedy client. */
  readonly greedy: Readonly<Record<'sdk' | 'kafka' | 'http', number>>;
  /** Failed appends of all clients. */
  readonly failed: number;
  /** The median time of an append of a subject that stays below its quota. */
  readonly quietMs: number;
  readonly acknowledged: number;
  readonly lost: number;
  readonly duplicated: number;
  readonly passed: boolean;
}

/** Kafka's client is `writer`. The other three have subjects of their own. */
export const quotasCluster: ProcessSettings = {
  hasHttp: true,
  hasKafka: true,
  rules: ['reader, sdk', 'anonymous, http', 'stranger, quiet'].map((rule) => `p, ${rule}, produce, allow\n`).join(''),
};

const limit = 1_000_000;
const tolerance = 0.15;
const recordBytes = 50_000;
/** Covers the second in which the nodes learn of the quota, and the burst that it allows. */
const warmUpMs = 4000;
/** Acknowledgements come in steps of up to 1 MiB. */
const measuredMs = 20_000;
/** The SDK then still has 16 MiB to send. */
const finishMsMax = 60_000;

/** The numbered records of one client. */
class Writer {
  readonly acknowledged = new Set<string>();
  failed = 0;
  readonly #fromMs: number;
  #measuredBytes = 0;
  #next = 0;

  constructor(beganMs: number) {
    this.#fromMs = beganMs + warmUpMs;
  }

  get isOver(): boolean {
    return performance.now() >= this.#fromMs + measuredMs;
  }

  get bytesPerSecond(): number {
    return Math.round((1000 * this.#measuredBytes) / measuredMs);
  }

  /** Sends the next records, and notes their outcome. Never rejects. */
  async append(count: number, send: (values: Buffer[]) => Promise<unknown>): Promise<void> {
    const numbers = Array.from({ length: count }, (_, at) => String(this.#next + at));
    this.#next += count;
    try {
      await send(numbers.map((number) => Buffer.from(number.padEnd(recordBytes, '.'))));
    } catch (error) {
      if (this.failed === 0) console.error(error);
      this.failed += 1;
      return;
    }
    for (const number of numbers) this.acknowledged.add(number);
    if (performance.now() >= this.#fromMs && !this.isOver) this.#measuredBytes += count * recordBytes;
  }
}

/**
 * Gives each subject a quota. Then a client of each protocol appends as fast as it can, while a
 * fourth subject appends little.
 *
 * @param cleanups receives the functions that end what this one has started
 */
export async function runQuotas(cluster: ProcessCluster, cleanups: (() => Promise<void>)[]): Promise<QuotasOutcome> {
  await cluster.untilAllVote();
  const clientOf = async (subject: string): Promise<Commitlog> => {
    const client = await (await loadSdk()).connect({
      ...sdkSettingsOf(cluster),
      tls: cluster.tlsFiles(subject),
      lazy: true,
    });
    cleanups.push(() => client.close());
    return client;
  };
  const operator = await connectSdk(cluster);
  cleanups.push(() => operator.close());
  for (const log of ['sdk', 'kafka', 'http', 'quiet']) await operator.logs.create(log);
  await operator.quotas.set('append', '*', limit);
  const [greedySdk, quietSdk] = [await clientOf('reader'), await clientOf('stranger')];

  const beganMs = performance.now();
  const newWriter = (): Writer => new Writer(beganMs);
  const writers = { sdk: newWriter(), kafka: newWriter(), http: newWriter(), quiet: newWriter() };
  const runs = Promise.all([
    appendQuietly(quietSdk.log('quiet'), writers.quiet),
    appendBySdk(greedySdk.log('sdk'), writers.sdk),
    appendByKafka(cluster, writers.kafka),
    appendByHttp(cluster, writers.http),
  ]);
  const [quietTimesMs] = await within(warmUpMs + measuredMs + finishMsMax, 'the clients', runs);

  const total = { acknowledged: 0, lost: 0, duplicated: 0 };
  for (const [log, { acknowledged }] of Object.entries(writers)) {
    const responses = await responsesOf(cluster, cluster.nodes[0]!, { log, from: 0 });
    const values = responses.flatMap((bytes) => Array.from(recordsIn(bytes), ([, value]) => value));
    const stored = new Set(values);
    total.acknowledged += acknowledged.size;
    total.lost += [...acknowledged].filter((value) => !stored.has(value)).length;
    total.duplicated += values.length - stored.size;
  }
  const { sdk, kafka, http } = writers;
  const greedy = { sdk: sdk.bytesPerSecond, kafka: kafka.bytesPerSecond, http: http.bytesPerSecond };
  const failed = sum(Object.values(writers).map((writer) => writer.failed));
  const isWithin = Object.values(greedy).every((rate) => Math.abs(rate - limit) <= tolerance * limit);
  const passed = isWithin && failed + total.lost + total.duplicated === 0;
  return { limit, greedy, failed, quietMs: Math.round(percentile(quietTimesMs, 50)), ...total, passed };
}

/** @returns the time of each append */
async function appendQuietly(log: LogHandle, writer: Writer): Promise<number[]> {
  const timesMs: number[] = [];
  while (!writer.isOver) {
    const beganMs = performance.now();
    await writer.append(1, ([value]) => log.append(value!));
    timesMs.push(performance.now() - beganMs);
    await sleep(100);
  }
  return timesMs;
}

async function appendBySdk(log: LogHandle, writer: Writer): Promise<void> {
  const producer = log.producer();
  const appends: Promise<void>[] = [];
  while (!writer.isOver && writer.failed === 0) {
    appends.push(writer.append(1, ([value]) => producer.append(value!)));
    // The append reports the failure of the producer.
    await producer.ready.catch(() => appends.at(-1));
  }
  await Promise.all(appends);
}

/** Without retries, so that each error counts. */
async function appendByKafka(cluster: ProcessCluster, writer: Writer): Promise<void> {
  const kafka = await kafkajsOf(cluster, { connectionTimeout: 30_000 });
  await whileConnected(kafka.producer({ retry: { retries: 0 } }), async (producer) => {
    const send = (values: Buffer[]): Promise<unknown> =>
      producer.send({ topic: 'kafka', messages: values.map((value) => ({ value })) });
    while (!writer.isOver) await writer.append(18, send);
  });
}

/** With enough requests at a time to exceed the quota on a slow machine, too. */
async function appendByHttp(cluster: ProcessCluster, writer: Writer): Promise<void> {
  const { host, httpPort: port } = cluster.nodes[0]!;
  const agent = new Agent({ keepAlive: true, ca: await readFile(cluster.tlsFiles('writer').ca) });
  const headers = { 'content-type': 'application/octet-stream' };
  const post = async ([value]: Buffer[]): Promise<void> => {
    const sent = request({ host, port, path: '/streams/http', method: 'POST', headers, agent }).end(value);
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    if (response.resume().statusCode !== 204) throw new Error(`expected status 204, got ${response.statusCode}`);
  };
  const appendAll = async (): Promise<void> => {
    while (!writer.isOver) await writer.append(1, post);
  };
  await Promise.all(Array.from({ length: 32 }, appendAll)).finally(() => agent.destroy());
}
