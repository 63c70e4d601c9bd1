import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError, adminV1, fromStatus, logV1, type ServiceClient } from '@commitlog/api';
import type { Commitlog } from '@commitlog/client';
import { encodeBatch } from '@commitlog/record';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { connectSdk } from '../cluster/sdk.js';
import type { HistoryEvent } from './history.js';
import { recordsIn, storedOn } from './stored-log.js';

/** After this time without an answer, a client tries another node. */
const answerMs = 1000;
const retryMs = 20;
/** Each attempt of a reader takes processor time from a node that starts. */
const readAgainMs = 200;
/**
 * Pause of an SDK writer after each append. With a processor at its limit, recovery would show how
 * busy the machine is.
 */
const sdkPauseMs = 10;
/** Longer than any fault lasts. */
const sdkDeadlineMs = 120_000;

export interface LoadSettings {
  readonly writers: number;
  /** Ignored for the SDK, whose writers append one record at a time. */
  readonly recordsPerBatch: number;
  /** Append through the SDK, instead of with plain calls. */
  readonly isSdk?: boolean | undefined;
  /** Whether each node has a reader while the writers run. Default: true. */
  readonly hasReaders?: boolean | undefined;
}

/** Clients that append and read while the cluster is disturbed, and record what they see. */
export class Load {
  readonly history: HistoryEvent[] = [];
  readonly #cluster: ProcessCluster;
  readonly #abort = new AbortController();
  readonly #working: Promise<void>[] = [];
  readonly #recordsPerBatch: number;
  /**
   * The first record that is not in the history as stored: at first, the log's end when the load
   * started.
   */
  #from: number;
  #failure: { readonly error: unknown } | undefined;
  #acknowledged = 0;
  #releasedBatches = 0;
  /** For each node's reader, the offset that it reads next. */
  readonly #readTo = new Map<string, number>();
  #sdk: Commitlog | undefined;
  /** Times of all acknowledgements, by `performance.now()`. */
  readonly #acknowledgedAtMs: number[] = [];

  private constructor(cluster: ProcessCluster, from: number, recordsPerBatch: number) {
    this.#cluster = cluster;
    this.#from = from;
    this.#recordsPerBatch = recordsPerBatch;
  }

  /**
   * Starts writers, each of which appends one batch at a time and retries until it is acknowledged,
   * and one reader on each node. There must be no other writers.
   */
  static async start(
    cluster: ProcessCluster,
    { writers, recordsPerBatch, isSdk = false, hasReaders = true }: LoadSettings,
  ): Promise<Load> {
    const admin = cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition);
    const from = Number((await admin.getLogInfo({ log: '' })).endOffset);
    const load = new Load(cluster, from, recordsPerBatch);
    if (isSdk) load.#sdk = await connectSdk(cluster, { deadlineMs: sdkDeadlineMs });
    for (let at = 0; at < writers; at += 1) {
      // The offset makes the names unique in the log.
      const name = `writer ${from}.${at}`;
      load.#work(load.#sdk ? load.#append(name, load.#sdk) : load.#write(name, recordsPerBatch));
    }
    if (hasReaders) for (const node of cluster.nodes) load.#work(load.#read(node));
    return load;
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** Waits until this number of further records is acknowledged. */
  async acknowledge(more: number, timeoutMs = 180_000): Promise<void> {
    const wanted = this.#acknowledged + more;
    const deadline = performance.now() + timeoutMs;
    while (this.#acknowledged < wanted) {
      if (this.#failure !== undefined) throw this.#failure.error;
      if (performance.now() > deadline) {
        throw new Error(`${this.#acknowledged} records acknowledged, expected ${wanted} within ${timeoutMs} ms`);
      }
      await sleep(5);
    }
  }

  /** The longest time without an acknowledgement after `sinceMs`. */
  longestPauseMs(sinceMs: number): number {
    const times = [sinceMs, ...this.#acknowledgedAtMs.filter((atMs) => atMs >= sinceMs)];
    return Math.max(...times.slice(1).map((atMs, at) => atMs - times[at]!), 0);
  }

  /** The longest time that an append took which was acknowledged after `sinceMs`. */
  longestAppendMs(sinceMs: number): number {
    const times = this.history.flatMap((event) =>
      event.kind === 'append' && event.endMs >= sinceMs ? [event.endMs - event.startMs] : [],
    );
    return Math.max(...times, 0);
  }

  /** Stops after each writer's current batch is acknowledged. */
  async stop(): Promise<void> {
    this.#abort.abort();
    await Promise.all(this.#working);
    await this.#sdk?.close();
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /**
   * Adds all but the latest records of every node to the history, so that they can be trimmed.
   *
   * @returns the offset of the first record that must stay
   */
  async releaseOldRecords(): Promise<number> {
    const batchesKept = 100;
    const batchCount = Math.floor(this.#acknowledgedAtMs.length - this.#releasedBatches - batchesKept);
    const end = this.#from + batchCount * this.#recordsPerBatch;
    // A reader that is overtaken could not go on.
    while ([...this.#readTo.values()].some((next) => next < end)) await sleep(retryMs);
    for (const node of this.#cluster.running) {
      for (let next = this.#from; next < end; ) {
        const client = this.#cluster.client(node, logV1.LogDefinition);
        const from = { $case: 'offset' as const, value: BigInt(next) };
        const read = client.read({ log: '', from, follow: false, responseBytesMax: 0, consistency: 0 });
        for await (const { batches: bytes } of read) {
          for (const [offset, value] of recordsIn(bytes)) {
            if (offset !== next || offset >= end) continue;
            this.history.push({ kind: 'stored', node: node.name, offset, value });
            next += 1;
          }
          if (next === end) break;
        }
      }
    }
    this.#releasedBatches += batchCount;
    this.#from = end;
    return end;
  }

  /** Adds the final log of every node to the history: each record, and a digest of all batches. */
  async collect(): Promise<void> {
    for (const node of this.#cluster.running) {
      for (const event of await storedOn(this.#cluster, node, { log: '', from: this.#from })) this.history.push(event);
    }
  }

  #work(work: Promise<void>): void {
    this.#working.push(
      work.catch((error: unknown) => {
        this.#failure ??= { error };
      }),
    );
  }

  async #write(client: string, recordsPerBatch: number): Promise<void> {
    const { signal } = this.#abort;
    const producer = await this.#insist(async (log) =>
      log.openProducer({ name: client, log: '' }, { timeoutMs: answerMs }),
    );
    const { producerId, epoch } = producer;
    for (let baseSequence = 0; !signal.aborted; baseSequence += recordsPerBatch) {
      const values = Array.from({ length: recordsPerBatch }, (_, at) => `${client} ${baseSequence + at}`);
      const startMs = performance.now();
      const encode = () =>
        encodeBatch(
          values.map((value) => ({ value: Buffer.from(value.padEnd(64, '.')) })),
          { producerId: Number(producerId), producerEpoch: epoch, baseSequence },
        );
      const base = await this.#insist((log) => appended(log, encode()));
      const endMs = performance.now();
      this.#acknowledged += recordsPerBatch;
      this.#acknowledgedAtMs.push(endMs);
      for (const [at, value] of values.entries()) {
        const outcome = 'acknowledged' as const;
        this.history.push({ kind: 'append', client, value, startMs, endMs, outcome, offset: base + at });
      }
    }
  }

  /** Appends one record after the other through the SDK, which must not report an error. */
  async #append(client: string, sdk: Commitlog): Promise<void> {
    for (let number = 0; !this.#abort.signal.aborted; number += 1) {
      const value = `${client} ${number}`;
      const startMs = performance.now();
      const { offset } = await sdk.append(Buffer.from(value));
      const endMs = performance.now();
      this.#acknowledged += 1;
      this.#acknowledgedAtMs.push(endMs);
      this.history.push({ kind: 'append', client, value, startMs, endMs, outcome: 'acknowledged', offset });
      await sleep(sdkPauseMs);
    }
  }

  /**
   * Sends an idempotent request to the leader until it is answered. A node that has just left a
   * request unanswered is not tried again for a while, even if another node still names it as the
   * leader.
   */
  async #insist<T>(ask: (log: LogClient) => Promise<T>): Promise<T> {
    const silentUntilMs = new Map<string, number>();
    const isSilent = (target: string): boolean => (silentUntilMs.get(target) ?? 0) > performance.now();
    let hint: string | undefined;
    for (let tries = 0; ; tries += 1) {
      const { nodes } = this.#cluster;
      const target = hint ?? this.#cluster.addressOf(nodes[tries % nodes.length]!);
      hint = undefined;
      if (isSilent(target)) {
        await sleep(retryMs);
        continue;
      }
      try {
        return await ask(this.#cluster.channel(target).client(logV1.LogDefinition));
      } catch (error) {
        if (!(error instanceof ApiError) || error.retry === 'no') throw error;
        if (error.code === 'DEADLINE_EXCEEDED') silentUntilMs.set(target, performance.now() + answerMs);
        hint = error.leader?.address;
        if (hint === undefined) await sleep(retryMs);
      }
    }
  }

  /** Reads the log from one node, and resumes after interruptions. */
  async #read(node: NodeProcess): Promise<void> {
    const { signal } = this.#abort;
    const reader = `reader of ${node.name}`;
    let next = this.#from;
    while (!signal.aborted) {
      try {
        const client = this.#cluster.client(node, logV1.LogDefinition);
        const from = { $case: 'offset' as const, value: BigInt(next) };
        const read = client.read({ log: '', from, follow: true, responseBytesMax: 0, consistency: 0 }, { signal });
        for await (const { batches: bytes } of read) {
          for (const [offset, value] of recordsIn(bytes)) {
            if (offset < next) continue;
            this.history.push({ kind: 'read', reader, offset, value });
            next = offset + 1;
            this.#readTo.set(node.name, next);
          }
        }
      } catch {
        // The node is down or behind. Retry.
      }
      await sleep(readAgainMs);
    }
  }
}

type LogClient = ServiceClient<typeof logV1.LogDefinition>;

/** Appends one batch, and returns the offset of its first record. */
async function appended(log: LogClient, batch: Buffer): Promise<number> {
  const stream = log.append({ timeoutMs: answerMs });
  void stream.write({ log: '', batch });
  stream.end();
  for await (const { result } of stream) {
    if (result?.$case === 'appended') return Number(result.value.baseOffset);
    if (result?.$case === 'error') throw fromStatus(result.value);
  }
  throw new ApiError('UNAVAILABLE', 'the stream ended without an answer');
}
