import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { logsV1 } from '@commitlog/api';
import type { Commitlog, LogHandle, NewRecord, Tombstone } from '@commitlog/client';
import { batchBytesMaxLargest, batches, isTombstone, records } from '@commitlog/record';
import { leaderOf } from '../../cluster/log-leader.js';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { connectSdk, sdkSettingsOf } from '../../cluster/sdk.js';
import { until } from '../../cluster/waiting.js';
import { Load } from '../../load/load.js';
import { responsesOf } from '../stored-log.js';
import { type KeyedRecord, type KeyFault, KeyHistory, labelOf } from './key-history.js';
import { TableProcess } from './table-process.js';

interface Totals {
  readonly acknowledged: number;
  readonly lost: number;
  readonly duplicated: number;
  readonly passed: boolean;
}

/** Sets a key, or deletes it. */
type Change = readonly [kind: 'set' | 'delete', key: string];

const log = 'customers';
const tombstoneMs = 2000;
/** Longer than any fault lasts. */
const deadlineMs = 180_000;
/** Written once, so each run must copy them, and no later write hides a loss. */
const coldKeys = 3000;
/** The first cold keys are deleted while a node is away. */
const missedKeys = 100;
/** Set again and again, and sometimes deleted. */
const hotKeys = 50;
/** Each step sets a new key, and deletes the one from this many steps before for good. */
const lifeSteps = 100;
/** Random, so that compression does not shorten a run. */
const paddingBytes = 480;
const stepPauseMs = 50;
const tableMsMax = 60_000;
const shownMax = 20;

/** A compacted log with a writer and a table. All that they write and read is judged by key. */
export class CompactedLoad {
  readonly #cluster: ProcessCluster;
  readonly #sdk: Commitlog;
  readonly #log: LogHandle;
  readonly #history = new KeyHistory();
  readonly #faults: KeyFault[] = [];
  #table: TableProcess | undefined;
  /** The SDK must not report an error: it retries until its deadline. */
  #writer: Load = new Load();
  #steps = 0;

  private constructor(cluster: ProcessCluster, sdk: Commitlog) {
    this.#cluster = cluster;
    this.#sdk = sdk;
    this.#log = sdk.log(log);
  }

  static async create(cluster: ProcessCluster): Promise<CompactedLoad> {
    return new CompactedLoad(cluster, await connectSdk(cluster, { deadlineMs }));
  }

  get acknowledged(): number {
    return this.#history.size;
  }

  get table(): TableProcess {
    return this.#table!;
  }

  async start(): Promise<void> {
    await this.#sdk.logs.create(log, { replicas: 3, compact: { tombstoneMs } });
    for (let first = 0; first < coldKeys; first += 100) {
      await this.#write(Array.from({ length: 100 }, (_, at) => ['set', `cold-${first + at}`]));
    }
    await until('the log has three replicas', async () => {
      const client = this.#cluster.client(await this.#cluster.leader(), logsV1.LogsDefinition);
      return (await client.describeLog({ log })).replicas.length === 3;
    });
    this.#table = await TableProcess.start(log, { ...sdkSettingsOf(this.#cluster), deadline: `${deadlineMs}ms` });
    this.#startWriter();
  }

  leader(): Promise<NodeProcess> {
    return leaderOf(this.#cluster, log);
  }

  /**
   * Asks for runs, until one is seen that has copied a share of its records and has not ended.
   *
   * @returns its node, and a function that waits until this run or a later one is complete
   */
  async runAt(share: number): Promise<{ readonly leader: NodeProcess; readonly done: () => Promise<void> }> {
    let leader = await this.leader();
    let since: bigint | undefined;
    await until(`a run has copied ${share} of its records`, async () => {
      const response = await this.#askForRun(leader, since).catch(async (error: unknown) => {
        leader = await this.leader();
        throw error;
      });
      since = response.isDone ? undefined : response.since;
      const { phase, doneBytes = 0n, totalBytes = 0n } = response.status?.running ?? {};
      return !response.isDone && phase === 'copying' && Number(doneBytes) >= share * Number(totalBytes);
    });
    const done = (): Promise<void> =>
      until('the log is compacted', async () => (await this.#askForRun(await this.leader(), since)).isDone);
    return { leader, done };
  }

  /** Deletes old keys, and compacts the log until their tombstones are gone. */
  async deleteForGood(): Promise<void> {
    const keys = Array.from({ length: missedKeys }, (_, at) => `cold-${at}`);
    await this.#whilePaused(() => this.#write(keys.map((key) => ['delete', key])));
    await until('the tombstones are removed', async () => {
      await this.#sdk.logs.compact(log);
      return !(await this.#recordsOn(await this.leader())).some(({ key }) => keys.includes(key));
    });
  }

  /** Compares what each node serves, and the table, with the acknowledged records. */
  async check(when: string): Promise<void> {
    const note = (where: string, faults: readonly KeyFault[]): void => {
      for (const { kind, text } of faults) this.#faults.push({ kind, text: `${when}, ${where}: ${text}` });
    };
    await this.#whilePaused(async () => {
      for (const node of this.#cluster.nodes) note(node.name, this.#history.faultsOfLog(await this.#recordsOn(node)));
      const lateMs = performance.now() + tableMsMax;
      for (; ; await sleep(200)) {
        const faults = this.#history.faultsOfKeys(await this.table.keys());
        if (faults.length === 0 || performance.now() > lateMs) return note('the table', faults);
      }
    });
  }

  /** Checks once more, and adds the results to those of the other logs. */
  async finish(others: Totals): Promise<Totals & { readonly revived: number }> {
    await this.check('at the end');
    await this.#writer.stop();
    for (const { kind, text } of this.#faults.slice(0, shownMax)) console.log(`${kind}: ${text}`);
    const countOf = (kind: KeyFault['kind']): number => this.#faults.filter((fault) => fault.kind === kind).length;
    return {
      acknowledged: others.acknowledged + this.acknowledged,
      lost: others.lost + countOf('lost'),
      duplicated: others.duplicated,
      revived: countOf('revived'),
      passed: others.passed && this.#faults.length === 0,
    };
  }

  async stop(): Promise<void> {
    this.#writer.abort();
    this.#table?.stop();
    // It waits for pending appends, which a failed cluster never answers.
    await Promise.race([this.#sdk.close(), sleep(1000)]);
  }

  #askForRun(node: NodeProcess, since: bigint | undefined): Promise<logsV1.CompactLogResponse> {
    return this.#cluster.client(node, logsV1.LogsDefinition).compactLog({ log, since }, { timeoutMs: 5000 });
  }

  async #recordsOn(node: NodeProcess): Promise<readonly KeyedRecord[]> {
    const found: KeyedRecord[] = [];
    for (const bytes of await responsesOf(this.#cluster, node, { log, from: 0 })) {
      for (const batch of batches(bytes, { batchBytesMax: batchBytesMaxLargest })) {
        for (const record of records(batch)) {
          const label = isTombstone(record) ? undefined : labelOf(record.value);
          found.push({ offset: record.offset, key: String(record.key), label });
        }
      }
    }
    return found;
  }

  /** While no append is in flight, the history has exactly the committed records. */
  async #whilePaused(act: () => Promise<void>): Promise<void> {
    await this.#writer.stop();
    await act();
    this.#startWriter();
  }

  #startWriter(): void {
    this.#writer = new Load();
    this.#writer.repeat(stepPauseMs, () => this.#write(this.#nextStep()));
  }

  #nextStep(): readonly Change[] {
    this.#steps += 1;
    const hot = (): Change => [randomInt(5) === 0 ? 'delete' : 'set', `hot-${randomInt(hotKeys)}`];
    const old: Change[] = this.#steps > lifeSteps ? [['delete', `brief-${this.#steps - lifeSteps}`]] : [];
    return [hot(), ['set', `brief-${this.#steps}`], hot(), ...old, hot()];
  }

  async #write(changes: readonly Change[]): Promise<void> {
    const labelled = changes.map(([kind, key], at) => {
      return { key, label: kind === 'set' ? `value-${this.acknowledged + at}` : undefined };
    });
    const batch = labelled.map(({ key, label }): NewRecord<Uint8Array> | Tombstone => {
      if (label === undefined) return { key, tombstone: true };
      return { key, value: Buffer.concat([Buffer.from(`${label} `), randomBytes(paddingBytes)]) };
    });
    const { firstOffset } = await this.#log.appendBatch(batch);
    for (const [at, record] of labelled.entries()) this.#history.add({ ...record, offset: firstOffset + at });
  }
}
