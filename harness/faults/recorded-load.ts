import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError, adminV1, fromStatus, logsV1, logV1, type ServiceClient } from '@commitlog/api';
import type { Commitlog } from '@commitlog/client';
import { encodeBatch } from '@commitlog/record';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { connectSdk } from '../cluster/sdk.js';
import { Ledger, type Numbered } from '../load/ledger.js';
import { Load } from '../load/load.js';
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

/** A load whose clients record what they see while the cluster is disturbed, for `judge.ts`. */
export class RecordedLoad extends Load {
  /** By the names of the logs. */
  readonly histories: Map<string, HistoryEvent[]> = new Map();
  readonly #cluster: ProcessCluster;
  readonly #sdk: Commitlog | undefined;
  #recordsPerBatch = 1;
  /**
   * The first record that is not in the history as stored: at first, the log's end when the load
   * started.
   */
  #from = 0;
  #releasedBatches = 0;
  /** For each node's reader, the offset that it reads next. */
  readonly #readTo = new Map<string, number>();

  private constructor(cluster: ProcessCluster, sdk: Commitlog | undefined) {
    super();
    this.#cluster = cluster;
    this.#sdk = sdk;
  }

  /**
   * Starts writers of `default`, each of which appends one batch at a time and retries until it is
   * acknowledged, and one reader on each node. There must be no other writers.
   */
  static async onDefault(
    cluster: ProcessCluster,
    { writers, recordsPerBatch, isSdk = false, hasReaders = true }: LoadSettings,
  ): Promise<RecordedLoad> {
    const load = new RecordedLoad(
      cluster,
      isSdk ? await connectSdk(cluster, { deadlineMs: sdkDeadlineMs }) : undefined,
    );
    const admin = cluster.client(await cluster.leader(), adminV1.AdminServiceDefinition);
    load.#from = Number((await admin.getLogInfo({ log: '' })).endOffset);
    load.histories.set('default', []);
    if (!isSdk) load.#recordsPerBatch = recordsPerBatch;
    for (let at = 0; at < writers; at += 1) {
      // The offset makes the names unique in the log.
      const name = `writer ${load.#from}.${at}`;
      if (isSdk) load.#writeBySdk('default', name, sdkPauseMs);
      else load.#writeByCalls(name);
    }
    if (hasReaders) for (const node of cluster.nodes) load.run((signal) => load.#read(node, signal));
    return load;
  }

  /** Creates logs with three replicas, a writer and a reader. Resolves when each has a record. */
  static async onManyLogs(cluster: ProcessCluster, count: number): Promise<RecordedLoad> {
    const sdk = await connectSdk(cluster, { deadlineMs: sdkDeadlineMs });
    const load = new RecordedLoad(cluster, sdk);
    for (let at = 0; at < count; at += 1) {
      const log = `logs/${at}`;
      await sdk.logs.create(log, { replicas: 3 });
      load.histories.set(log, []);
      // Every tenth log is busy. The others have time to fall asleep between two appends.
      load.#writeBySdk(log, log, at % 10 === 0 ? 50 : 4000 + at * 20);
      load.run((signal) => load.#readBySdk(log, signal));
    }
    await load.acknowledgeAll();
    return load;
  }

  /** That of `default`. */
  get history(): HistoryEvent[] {
    return this.histories.get('default')!;
  }

  override async stop(): Promise<void> {
    try {
      await super.stop();
    } finally {
      await this.#sdk?.close();
    }
  }

  /** The node that leads most of the logs. */
  async busiestLeader(): Promise<NodeProcess> {
    const client = this.#cluster.client(await this.#cluster.leader(), logV1.LogDefinition);
    const answers = await Promise.all([...this.histories.keys()].map((log) => client.getServers({ log })));
    const leaders = answers.flatMap(({ servers }) => servers.filter(({ isLeader }) => isLeader));
    const ledBy = ({ name }: NodeProcess): number => leaders.filter(({ id }) => id === name).length;
    return this.#cluster.running.toSorted((one, other) => ledBy(other) - ledBy(one))[0]!;
  }

  /**
   * Adds all but the latest records of every node to the history, so that they can be trimmed.
   *
   * @returns the offset of the first record that must stay
   */
  async releaseOldRecords(): Promise<number> {
    const batchesKept = 100;
    const batchCount = this.acknowledged / this.#recordsPerBatch - this.#releasedBatches - batchesKept;
    const end = this.#from + batchCount * this.#recordsPerBatch;
    // A reader that is overtaken could not go on.
    while ([...this.#readTo.values()].some((next) => next < end)) await sleep(retryMs);
    for (const node of this.#cluster.running) {
      for (let next = this.#from; next < end;) {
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

  /** Adds the final log of every replica to the histories: each record, and a digest of all. */
  async collect(): Promise<void> {
    for (const [name, history] of this.histories) {
      const [log, nodes] = name === 'default' ? ['', this.#cluster.running] : [name, await this.#replicasOf(name)];
      for (const node of nodes) {
        for (const event of await storedOn(this.#cluster, node, { log, from: this.#from })) history.push(event);
      }
    }
  }

  async #replicasOf(log: string): Promise<NodeProcess[]> {
    const catalog = this.#cluster.client(await this.#cluster.leader(), logsV1.LogsDefinition);
    const { replicas } = await catalog.describeLog({ log });
    if (replicas.length < 3) throw new Error(`${log}: expected three replicas, found ${replicas.length}`);
    return replicas.map(({ nodeId }) => this.#cluster.node(nodeId));
  }

  /** @param append gets the values and the number of the first, and returns its offset */
  #record(
    { log, client, pauseMs }: { readonly log: string; readonly client: string; readonly pauseMs: number },
    append: (values: readonly string[], first: number) => Promise<number>,
  ): void {
    const send = async (records: readonly Numbered[]): Promise<undefined> => {
      const values = records.map(({ number }) => `${client} ${number}`);
      const startMs = performance.now();
      const base = await append(values, records[0]!.number);
      const event = { kind: 'append', client, startMs, endMs: performance.now(), outcome: 'acknowledged' } as const;
      for (const [at, value] of values.entries()) this.histories.get(log)!.push({ ...event, value, offset: base + at });
    };
    this.write({ ledger: new Ledger(), keys: [client], recordsPerBatch: this.#recordsPerBatch, pauseMs, send });
  }

  /** The SDK must not report an error: it retries until its deadline. */
  #writeBySdk(log: string, client: string, pauseMs: number): void {
    const handle = this.#sdk!.log(log);
    this.#record({ log, client, pauseMs }, async ([value]) => (await handle.append(Buffer.from(value!))).offset);
  }

  #writeByCalls(client: string): void {
    let producer: Promise<logV1.OpenProducerResponse> | undefined;
    this.#record({ log: 'default', client, pauseMs: 0 }, async (values, baseSequence) => {
      producer ??= this.#insist((log) => log.openProducer({ name: client, log: '' }, { timeoutMs: answerMs }));
      const { producerId, epoch: producerEpoch } = await producer;
      const records = values.map((value) => ({ value: Buffer.from(value.padEnd(64, '.')) }));
      const origin = { producerId: Number(producerId), producerEpoch, baseSequence };
      return await this.#insist((log) => appended(log, encodeBatch(records, origin)));
    });
  }

  async #readBySdk(log: string, signal: AbortSignal): Promise<void> {
    try {
      for await (const { offset, value } of this.#sdk!.log(log).read({ from: 'start', follow: true, signal })) {
        this.histories.get(log)!.push({ kind: 'read', reader: 'reader', offset, value: Buffer.from(value).toString() });
      }
    } catch (error) {
      if (!signal.aborted) throw error;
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
  async #read(node: NodeProcess, signal: AbortSignal): Promise<void> {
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
