import type { SeededRandom } from '@commitlog/simulation';
import { pause } from '../../../load/load.js';
import type { Action, Part, World } from '../actor.js';

/** Faults of one node at a time. After each, the cluster must become healthy again. */
export async function machines({ cluster, disks, model, operator, note }: World): Promise<Part> {
  const untilHealthy = (): Promise<void> =>
    model.expect('stuck', 'the cluster is healthy', async () => Boolean(await operator.ask(['cluster', 'status'])));
  const faultOf = (name: string, everyMs: number, cause: (random: SeededRandom) => Promise<void>): Action => {
    const run = async (random: SeededRandom): Promise<void> => {
      note(`fault: ${name}`);
      await cause(random);
      await untilHealthy();
      note(`healthy after: ${name}`);
    };
    return { name, everyMs, run: (random) => operator.disturb(() => run(random)) };
  };

  const kill = async (random: SeededRandom): Promise<void> => {
    const node = random.pick(cluster.nodes);
    await cluster.signal(node, 'SIGKILL');
    await pause(random.below(6000), cluster.stopped);
    await cluster.start(node);
  };
  const restartAll = async (): Promise<void> => {
    for (const node of cluster.nodes) {
      const status = await cluster.signal(node, 'SIGTERM');
      if (status !== 0) model.report('failedCommands', `${node.name} has ended with status ${status} after SIGTERM`);
      await cluster.start(node);
      await untilHealthy();
    }
  };
  const fillDisk = async (random: SeededRandom): Promise<void> => {
    const disk = disks.of(random.pick(cluster.nodes));
    await disk.fill();
    await pause(5000 + random.below(10_000), cluster.stopped);
    await disk.free();
  };
  return {
    actions: [
      faultOf('kill', 35_000, kill),
      faultOf('rolling restart', 120_000, restartAll),
      faultOf('full disk', 120_000, fillDisk),
    ],
  };
}
