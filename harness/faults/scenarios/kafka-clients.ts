import type { NodeProcess } from '../../cluster/process-cluster.js';
import { installKafkaClients } from '../kafka/kafka-load.js';
import { losePower, pause, restorePower, type Scenario, type Stage } from '../stage.js';

type Fault = (stage: Stage, node: NodeProcess) => Promise<void>;

/** In each, the clients must continue before the node is back, unless all nodes are gone. */
const faults: readonly Fault[] = [kill, cutFromPeers, losePowerOfOne, cutFromAll, losePowerOfAll];

/** Kafka's idempotent producers and consumer groups, in Java and librdkafka, through all faults. */
export const kafkaClients: Scenario = {
  name: 'kafka-clients',
  cycles: 20,
  needs: ['network', 'disks'],
  writers: 1,
  isSdk: true,
  hasReaders: false,
  hasKafka: true,
  install: installKafkaClients,
  cycle: async (stage) => {
    const { cluster, kafka, number } = stage;
    const leader = await cluster.leader(3);
    await kafka!.progress();
    // An odd number of faults, so each meets both kinds of leaders.
    await faults[(number - 1) % faults.length]!(stage, number % 2 === 0 ? leader : await kafka!.leaderOf(number));
  },
};

async function kill({ cluster, disturb }: Stage, node: NodeProcess): Promise<void> {
  await disturb(async () => {
    await cluster.signal(node, 'SIGKILL');
  });
  await cluster.start(node);
}

/** Clients still reach the node, and it cannot tell them what became of their batches. */
async function cutFromPeers({ cluster, disturb, network }: Stage, node: NodeProcess): Promise<void> {
  const others = cluster.nodes.filter((other) => other !== node).map(({ name }) => name);
  const ways = others.flatMap((other) => [[node.name, other] as const, [other, node.name] as const]);
  await disturb(() => network!.cut(...ways).then(pause));
  await network!.heal();
}

/** The node's process goes on, and sends what it still has once the network is back. */
async function cutFromAll({ disturb, network }: Stage, node: NodeProcess): Promise<void> {
  await disturb(() => network!.unplug(node.name).then(pause));
  await network!.heal();
}

async function losePowerOfOne(stage: Stage, node: NodeProcess): Promise<void> {
  await stage.disturb(() => losePower(stage, [node]));
  await restorePower(stage, [node]);
}

async function losePowerOfAll(stage: Stage): Promise<void> {
  const { nodes } = stage.cluster;
  await stage.disturb(async () => {
    await losePower(stage, nodes);
    await restorePower(stage, nodes);
  });
}
