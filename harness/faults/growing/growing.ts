import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog } from '@commitlog/client';
import { showProgress } from '../../../scripts/kit/output.js';
import { sum } from '../../../scripts/kit/statistics.js';
import { runCommand } from '../../cluster/command-line.js';
import { catalogLeaderOf } from '../../cluster/log-leader.js';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { restoreCluster } from '../../cluster/restore.js';
import { connectSdk } from '../../cluster/sdk.js';
import { until } from '../../cluster/waiting.js';
import type { Counts } from '../overload/tally.js';
import { KeyedLoad, KeyOrder } from './keyed-load.js';

export interface GrowingOutcome extends Counts {
  /** The longest append during the growth without a kill. */
  readonly longestPauseMs: number;
  readonly passed: boolean;
}

const name = 'orders';

/**
 * Grows a log under load: from 2 to 4 partitions, and then to 16 during a backup and kills. The
 * cluster is then restored, and the load continues. The group `live` reads across both growths.
 * `late` stops before them, and continues after the restore.
 *
 * @param cleanups receives the functions that end what this one has started
 */
export async function runGrowing(cluster: ProcessCluster, cleanups: (() => Promise<void>)[]): Promise<GrowingOutcome> {
  const load = new KeyedLoad();
  const [live, late] = [new Group('live'), new Group('late')];
  const backUp = (): Promise<string> => runCommand(cluster, ['backup', 'backup']);
  const startLoad = async (): Promise<readonly Commitlog[]> => {
    await cluster.untilAllVote();
    const clients = await Promise.all([1, 2].map(() => connectSdk(cluster, { deadlineMs: 60_000 })));
    for (const client of clients) cleanups.push(() => client.close());
    load.start(await Promise.all(clients.map((client) => client.partitioned(name, 2))));
    await load.progress();
    return clients;
  };

  const clients = await startLoad();
  const { logs } = clients[0]!;
  for (const group of [live, late]) group.start(clients);
  await backUp();
  await late.stop();
  showProgress('growing: to 4 partitions');
  await live.lagging(2, load, async () => {
    load.longestAppendMs = 0;
    await logs.change(name, { partitions: 4 });
  });
  const longestPauseMs = Math.round(load.longestAppendMs);
  showProgress('growing: to 16 partitions, with kills');
  await live.lagging(4, load, async () => {
    const leader = await catalogLeaderOf(cluster);
    await Promise.all([backUp(), logs.change(name, { partitions: 16 }), crash(cluster, leader, load)]);
    await crash(cluster, await catalogLeaderOf(cluster), load);
  });
  const before = await finish(clients, load, live);

  showProgress('growing: backup and restore');
  await backUp();
  await restoreCluster(cluster, 'backup');
  const restored = await startLoad();
  late.start(restored);
  const after = await finish(restored, load, late);

  const worst = (count: keyof Counts): number => Math.max(before[count], after[count]);
  const faults = { lost: worst('lost'), duplicated: worst('duplicated'), reordered: worst('reordered') };
  return { acknowledged: after.acknowledged, ...faults, longestPauseMs, passed: sum(Object.values(faults)) === 0 };
}

/** A consumer group with one member on each client. */
class Group {
  readonly order: KeyOrder = new KeyOrder();
  readonly #name: string;
  #stops: readonly (() => Promise<unknown>)[] = [];
  #slowPartitions = 0;

  constructor(group: string) {
    this.#name = group;
  }

  start(clients: readonly Commitlog[]): void {
    this.#stops = clients.map((client) => {
      const consumer = client.consumer({ group: this.#name, logs: name, from: 'start', on: { error() {} } });
      const running = consumer.run(async (record, { log }) => {
        if (Number(log.slice(name.length + 1)) < this.#slowPartitions) await sleep(20);
        this.order.note(record);
      });
      // `stop` reports the failure.
      running.catch(() => {});
      return () => Promise.all([consumer.close(), running]);
    });
  }

  /** Stays behind in the first partitions during a change, so that new ones could overtake them. */
  async lagging(partitions: number, load: KeyedLoad, change: () => Promise<void>): Promise<void> {
    this.#slowPartitions = partitions;
    await load.progress();
    await change();
    await load.progress();
    this.#slowPartitions = 0;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop()));
  }
}

/** Stops all clients, and judges the log and the group. A group may repeat records. */
async function finish(clients: readonly Commitlog[], load: KeyedLoad, group: Group): Promise<Counts> {
  await load.stop();
  const stored = new KeyOrder();
  const log = await clients[0]!.partitioned(name);
  for await (const record of log.read({ consistency: 'linearizable' })) stored.note(record);
  const lost = stored.missingOf(load);
  await until('the group has all stored records', () => group.order.missingOf(load) <= lost);
  await group.stop();
  await Promise.all(clients.map((client) => client.close()));
  const reordered = stored.reordered + group.order.reordered;
  return { acknowledged: sum([...load.acknowledged.values()]), lost, duplicated: stored.repeated, reordered };
}

async function crash(cluster: ProcessCluster, node: NodeProcess, load: KeyedLoad): Promise<void> {
  // Lets a growth begin.
  await sleep(30);
  await cluster.signal(node, 'SIGKILL');
  await load.progress();
  await cluster.start(node);
}
