import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog, PartitionedLog } from '@commitlog/client';
import { showProgress } from '../../../scripts/kit/output.js';
import { runCommand } from '../../cluster/command-line.js';
import { catalogLeaderOf } from '../../cluster/log-leader.js';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { restoreCluster } from '../../cluster/restore.js';
import { connectSdk } from '../../cluster/sdk.js';
import { until } from '../../cluster/waiting.js';
import { Checker, type Counts, combine, isClean } from '../../load/checker.js';
import { Ledger, type Numbered } from '../../load/ledger.js';
import { Load } from '../../load/load.js';

export interface GrowingOutcome extends Counts {
  readonly acknowledged: number;
  /** The longest append during the growth without a kill. */
  readonly longestPauseMs: number;
  readonly passed: boolean;
}

const name = 'orders';
const keyCount = 64;

/**
 * Grows a log under load: from 2 to 4 partitions, and then to 16 during a backup and kills. The
 * cluster is then restored, and the load continues. The group `live` reads across both growths.
 * `late` stops before them, and continues after the restore.
 *
 * @param cleanups receives the functions that end what this one has started
 */
export async function runGrowing(cluster: ProcessCluster, cleanups: (() => Promise<void>)[]): Promise<GrowingOutcome> {
  const ledger = new Ledger();
  let load: Load;
  const [live, late] = [new Group('live', ledger), new Group('late', ledger)];
  const backUp = (): Promise<string> => runCommand(cluster, ['backup', 'backup']);
  const startLoad = async (): Promise<readonly Commitlog[]> => {
    await cluster.untilAllVote();
    const clients = await Promise.all([1, 2].map(() => connectSdk(cluster, { deadlineMs: 60_000 })));
    for (const client of clients) cleanups.push(() => client.close());
    load = startWriters(ledger, await Promise.all(clients.map((client) => client.partitioned(name, 2))));
    await progress(load);
    return clients;
  };

  const clients = await startLoad();
  const { logs } = clients[0]!;
  for (const group of [live, late]) group.start(clients);
  await backUp();
  await late.stop();
  showProgress('growing: to 4 partitions');
  let grownMs = 0;
  await live.lagging(2, load!, async () => {
    grownMs = performance.now();
    await logs.change(name, { partitions: 4 });
  });
  const longestPauseMs = Math.round(load!.longestAppendMs(grownMs));
  showProgress('growing: to 16 partitions, with kills');
  await live.lagging(4, load!, async () => {
    const leader = await catalogLeaderOf(cluster);
    await Promise.all([backUp(), logs.change(name, { partitions: 16 }), crash(cluster, leader, load)]);
    await crash(cluster, await catalogLeaderOf(cluster), load);
  });
  const before = await finish(clients, load!, ledger, live);

  showProgress('growing: backup and restore');
  await backUp();
  await restoreCluster(cluster, 'backup');
  const restored = await startLoad();
  late.start(restored);
  const after = await finish(restored, load!, ledger, late);

  const counts = combine([before, after], (both) => Math.max(...both));
  return { acknowledged: ledger.acknowledged, ...counts, longestPauseMs, passed: isClean(counts) };
}

/**
 * Half of the keys use a producer, with four records in flight. The others alternate between the
 * clients, so a client with an earlier count follows one that knows the new count.
 */
function startWriters(ledger: Ledger, logs: readonly PartitionedLog<Uint8Array>[]): Load {
  const load = new Load();
  const producer = logs[0]!.producer();
  for (let at = 0; at < keyCount; at += 1) {
    const [targets, recordsPerBatch] = at < keyCount / 2 ? [[producer], 4] : [logs, 1];
    const send = async (records: readonly Numbered[]): Promise<undefined> => {
      await Promise.all(
        records.map(({ key, number }) => targets[number % targets.length]!.append(Buffer.from(`${number}`), { key })),
      );
    };
    load.write({ ledger, keys: [`key-${at}`], recordsPerBatch, pauseMs: 20, send });
  }
  return load;
}

/** Waits until each key has at least 20 more records. */
async function progress(load: Load): Promise<void> {
  for (let round = 0; round < 20; round += 1) await load.acknowledgeAll();
}

function numberedOf({ key, value }: { readonly key?: Uint8Array | undefined; readonly value: Uint8Array }): Numbered {
  return { key: `${Buffer.from(key!)}`, number: Number(`${Buffer.from(value)}`) };
}

/** A consumer group with one member on each client. */
class Group {
  readonly checker: Checker;
  readonly #name: string;
  #stops: readonly (() => Promise<unknown>)[] = [];
  #slowPartitions = 0;

  constructor(group: string, ledger: Ledger) {
    this.checker = new Checker(ledger);
    this.#name = group;
  }

  start(clients: readonly Commitlog[]): void {
    this.#stops = clients.map((client) => {
      const consumer = client.consumer({ group: this.#name, logs: name, from: 'start', on: { error() {} } });
      const running = consumer.run(async (record, { log }) => {
        if (Number(log.slice(name.length + 1)) < this.#slowPartitions) await sleep(20);
        this.checker.note(numberedOf(record));
      });
      // `stop` reports the failure.
      running.catch(() => {});
      return () => Promise.all([consumer.close(), running]);
    });
  }

  /** Stays behind in the first partitions during a change, so that new ones could overtake them. */
  async lagging(partitions: number, load: Load, change: () => Promise<void>): Promise<void> {
    this.#slowPartitions = partitions;
    await progress(load);
    await change();
    await progress(load);
    this.#slowPartitions = 0;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop()));
  }
}

/** Stops all clients, and judges the log and the group. A group may repeat records. */
async function finish(clients: readonly Commitlog[], load: Load, ledger: Ledger, group: Group): Promise<Counts> {
  await load.stop();
  const stored = new Checker(ledger);
  const log = await clients[0]!.partitioned(name);
  for await (const record of log.read({ consistency: 'linearizable' })) stored.note(numberedOf(record));
  const counts = stored.counts();
  await until('the group has all stored records', () => group.checker.missing().length <= counts.lost);
  await group.stop();
  await Promise.all(clients.map((client) => client.close()));
  return { ...counts, reordered: counts.reordered + group.checker.counts().reordered };
}

async function crash(cluster: ProcessCluster, node: NodeProcess, load: Load): Promise<void> {
  // Lets a growth begin.
  await sleep(30);
  await cluster.signal(node, 'SIGKILL');
  await progress(load);
  await cluster.start(node);
}
