import type { SeededRandom } from '@commitlog/simulation';
import { catalogLeaderOf, leaderOf } from '../../../cluster/log-leader.js';
import type { NodeProcess } from '../../../cluster/process-cluster.js';
import { pause } from '../../../load/load.js';
import type { Action, Part, World } from '../actor.js';
import { paymentPartitions } from './payments.js';

/** Causes a fault, and ends it again. */
type Cause = (world: World, node: NodeProcess, random: SeededRandom) => Promise<void>;

/** Faults of one node at a time. After each, the cluster must become healthy again. */
export async function machines(world: World): Promise<Part> {
  const { operator, note } = world;
  const faultOf = (name: string, everyMs: number, cause: Cause): Action => {
    const run = async (random: SeededRandom): Promise<void> => {
      const node = await chooseNode(world, random);
      for (const prepare of world.beforeFault) await prepare();
      note(`fault: ${name}, at ${node.name}`);
      await cause(world, node, random);
      await untilHealthy(world);
      note(`healthy after: ${name}`);
    };
    return { name, everyMs, run: (random) => operator.disturb(() => run(random)) };
  };
  return {
    actions: [
      faultOf('kill', 50_000, kill),
      faultOf('dropped answers and kill', 30_000, killBeforeAnswers),
      faultOf('pause', 30_000, pauseProcess),
      faultOf('cut links', 30_000, cutLinks),
      faultOf('rolling restart', 120_000, restartAll),
      faultOf('full disk', 120_000, fillDisk),
    ],
  };
}

/**
 * Leaders leave a node that has failed for a minute or more, so a random node often leads nothing.
 * Most faults therefore hit a leader of payments. They spare the coordinator if they can, because
 * it then has to repeat what that leader has not answered.
 */
async function chooseNode({ cluster, note }: World, random: SeededRandom): Promise<NodeProcess> {
  const coordinator = await catalogLeaderOf(cluster);
  const leaders = await Promise.all(paymentPartitions.map((partition) => leaderOf(cluster, partition)));
  note(`${coordinator.name} coordinates, and payments has the leaders ${leaders.map(({ name }) => name).join(' ')}`);
  if (random.chance(0.3)) return random.pick(cluster.nodes);
  const others = leaders.filter((leader) => leader !== coordinator);
  return random.pick(others.length > 0 ? others : leaders);
}

function untilHealthy({ model, operator }: World): Promise<void> {
  return model.expect('stuck', 'the cluster is healthy', async () =>
    Boolean(await operator.ask(['cluster', 'status'])),
  );
}

/** Most faults outlast an election, and some end before or during it. */
function letFaultLast({ cluster }: World, random: SeededRandom): Promise<void> {
  return pause(random.below(6000), cluster.stopped);
}

async function kill(world: World, node: NodeProcess, random: SeededRandom): Promise<void> {
  await world.cluster.signal(node, 'SIGKILL');
  await letFaultLast(world, random);
  await world.cluster.start(node);
}

/** A kill alone rarely falls between a commit and its answer. This one does for most writers. */
async function killBeforeAnswers(world: World, node: NodeProcess, random: SeededRandom): Promise<void> {
  const { cluster, network } = world;
  await network.dropAnswers(node.name);
  // After a second of silence, the SDK would look for another node.
  await pause(200 + random.below(600), cluster.stopped);
  await cluster.signal(node, 'SIGKILL');
  await letFaultLast(world, random);
  await network.heal();
  await cluster.start(node);
}

/** Afterwards the node handles late requests, and may believe that it still leads. */
async function pauseProcess(world: World, node: NodeProcess, random: SeededRandom): Promise<void> {
  await world.cluster.signal(node, 'SIGSTOP');
  await letFaultLast(world, random);
  await world.cluster.signal(node, 'SIGCONT');
}

/** Unless the node is unplugged, clients still reach it. */
async function cutLinks(world: World, { name }: NodeProcess, random: SeededRandom): Promise<void> {
  const { cluster, network, note } = world;
  const others = cluster.nodes.map((other) => other.name).filter((other) => other !== name);
  const outgoing = others.map((other) => [name, other] as const);
  const incoming = others.map((other) => [other, name] as const);
  const cuts = {
    'is unplugged': () => network.unplug(name),
    'is cut off from the other nodes': () => network.cut(...outgoing, ...incoming),
    'cannot send to the other nodes': () => network.cut(...outgoing),
    'cannot receive from the other nodes': () => network.cut(...incoming),
    [`is cut off from ${others[0]}`]: () => network.cut(outgoing[0]!, incoming[0]!),
  };
  const [what, cut] = random.pick(Object.entries(cuts));
  note(`${name} ${what}`);
  await cut();
  await letFaultLast(world, random);
  await network.heal();
}

async function restartAll(world: World, first: NodeProcess): Promise<void> {
  const { cluster, model } = world;
  for (const node of new Set([first, ...cluster.nodes])) {
    const status = await cluster.signal(node, 'SIGTERM');
    if (status !== 0) model.report('failedCommands', `${node.name} has ended with status ${status} after SIGTERM`);
    await cluster.start(node);
    await untilHealthy(world);
  }
}

async function fillDisk({ cluster, disks }: World, node: NodeProcess, random: SeededRandom): Promise<void> {
  await disks.of(node).fill();
  await pause(5000 + random.below(10_000), cluster.stopped);
  await disks.of(node).free();
}
