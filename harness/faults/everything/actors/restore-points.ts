import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Commitlog } from '@commitlog/client';
import type { SeededRandom } from '@commitlog/simulation';
import { runCommand } from '../../../cluster/command-line.js';
import { clusterName, ProcessCluster } from '../../../cluster/process-cluster.js';
import { connectSdk, loadSdk } from '../../../cluster/sdk.js';
import type { Numbered } from '../../../load/ledger.js';
import { pause } from '../../../load/load.js';
import type { Part, World } from '../actor.js';
import { patienceMs } from '../model.js';
import { brokenRulesOf, type Point, readState } from '../point-rules.js';
import { changesAt, judgeSchedule } from '../schedule-rules.js';

interface StoredPoint extends Point {
  /** When its backup began, in ms since 1970. */
  readonly beganMs: number;
}

/** Apart from the scheduled backup, whose `--keep-within` removes the points before their check. */
const place = 'all-points';
/** One point is restored for this much of the run, so that a short run stays short. */
const runPerPointMs = 15_000;
/** The fault begins after a rush of about a second, and may meet any step of the backup. */
const delayMsMax = 1500;

/** Begins a backup with each fault. At the end, restores some points and judges them by rule 5. */
export async function restorePoints(world: World, random: SeededRandom): Promise<Part> {
  const { cluster, model, operator, note } = world;
  const points: StoredPoint[] = [];
  let running: Promise<void> | undefined;
  let failure: string | undefined = 'no backup has run';

  const backUp = async (): Promise<void> => {
    const owed = model.tickets.ledger.records('acknowledged');
    const beganMs = Date.now();
    note(`commitlog backup ${place}`);
    try {
      const { point: time, isCut } = JSON.parse(await operator.ask(['backup', place, '--json']));
      note(`commitlog backup ${place} has stored the point ${time}`);
      if (isCut) points.push({ time, owed, beganMs });
      else model.report('withoutEffect', `a backup has exited with 0, but its point ${time} is not a cut`);
      failure = undefined;
    } catch (error) {
      note(`commitlog backup ${place} has failed: ${error}`);
      failure = `${error}`;
    }
  };
  world.beforeFault.push(async () => {
    running ??= pause(random.below(delayMsMax), cluster.stopped)
      .then(backUp)
      .finally(() => {
        running = undefined;
      });
  });

  const finish = async (): Promise<void> => {
    await running;
    // A fault excuses a failed run, but the next one must succeed on the healthy cluster.
    if (failure !== undefined) await backUp();
    if (failure !== undefined) model.report('failedCommands', `commitlog backup ${place}: ${failure}`);
    // The oldest points are the harder ones, because later runs have added to their copies.
    const count = Math.min(points.length, Math.ceil(world.durationMs / runPerPointMs));
    for (let at = 0; at < count; at += 1) await judgePoint(world, points[Math.floor((at * points.length) / count)]!);
    if (model.checkedPoints === 0) model.report('impossiblePoints', 'no restore point was checked');
  };
  return { finish };
}

/** The restored cluster of a wrong point stays in the directory of the run. */
async function judgePoint({ cluster, model, note }: World, point: StoredPoint): Promise<void> {
  const { time, beganMs } = point;
  const dir = join(cluster.dir, `restored-${Date.parse(time)}`);
  note(`restoring the point ${time}`);
  const changes = changesAt(model.scheduleChanges, beganMs, Date.parse(time));
  const [state, schedule] = await restore(join(cluster.dir, place), time, dir, (client) =>
    Promise.all([readState(client), judgeSchedule(client, changes)]),
  );
  const broken = [...brokenRulesOf(state, point), ...schedule.broken];
  for (const { rule, records } of broken) model.reportRecords('impossiblePoints', `at ${time}, ${rule}`, records);
  model.checkedPoints += 1;
  const sizes = Object.entries(state.logs).map(([log, records]) => `${records.length} ${log}`);
  sizes.push(`${schedule.delivered} deliveries`);
  note(`the point ${time} has ${sizes.join(', ')}, and the cursors ${JSON.stringify(state.cursors)}`);
  if (broken.length === 0) await rm(dir, { recursive: true });
}

/** Restores a point as a cluster of one node, and reads it. */
async function restore<Result>(
  backup: string,
  time: string,
  dir: string,
  read: (client: Commitlog<Numbered>) => Promise<Result>,
): Promise<Result> {
  await mkdir(join(dir, 'data'), { recursive: true });
  const restored = await ProcessCluster.create({ dir, nodes: 1 });
  try {
    const args = ['restore', backup, restored.dataDir('n1'), '--node-id', 'n1', '--cluster-name', clusterName];
    await runCommand(restored, [...args, '--at', time], { kill: AbortSignal.timeout(patienceMs) });
    await restored.startAll();
    await using client = await connectSdk(restored, { deadlineMs: patienceMs });
    return await read(client.withCodec((await loadSdk()).json<Numbered>()));
  } finally {
    await restored.stop();
  }
}
