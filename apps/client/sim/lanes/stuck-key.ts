import { laneHashOf, lanesMax } from '@commitlog/api/client';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { LaneSettings } from '../../src/group/lanes/lanes.js';
import type { History } from '../history.js';
import type { LogModel } from '../log-model.js';
import type { Logs } from '../logs.js';
import type { Plan } from '../plan.js';
import { collidingKeys, keyless } from './workload.js';

export interface StuckKeyComponents {
  readonly world: World<Plan>;
  readonly history: History;
  readonly sometimes: Sometimes;
  readonly logs: Logs;
  /** Closes all processes, and starts others. */
  readonly restart: () => Promise<void>;
  /** Replaces the processes that have died. */
  readonly supervise: () => void;
}

/** Time within which a few healthy records are finished and saved, in ms. */
const healthyMsMax = 60_000;
/** The same if one of them ends each process that handles it. */
const searchMsMax = 180_000;

/**
 * Follows the faults. One key waits for an hour, while the other keys must get through a
 * deployment, past a record that ends its process, and past keys that are retried without a pause.
 * Unless they count as one key, records without a key must also get past each other.
 */
export async function checkStuckKey(log: LogModel, lanes: LaneSettings, components: StuckKeyComponents): Promise<void> {
  const { world, history, sometimes, logs, restart } = components;
  const hashes = new Set(collidingKeys.map((key) => laneHashOf('key', { offset: 0, key: Buffer.from(key) })));
  if (hashes.size === 1) sometimes.reached('two keys had the same hash');
  const healthy = ['busy', 'busy', 'busy', 'key 0', 'key 1', ...collidingKeys];
  // Without an order, each stuck record would take a lane.
  const mixed = lanes.by !== 'record' ? healthy.flatMap((key) => ['stuck', 'stuck', key]) : healthy;
  logs.write(log, ['stuck']);
  await finish(log, mixed, healthyMsMax, components);
  await restart();
  await finish(log, mixed, healthyMsMax, components);
  if (!world.plan.hasSeeks) {
    await finish(log, [...mixed, 'fatal', ...mixed], searchMsMax, components);
    sometimes.reached('a crash was found behind a stuck key');
  }
  if (lanes.by !== 'key') {
    logs.write(log, [keyless('stuck')]);
    await finish(log, [...healthy.map(keyless), ...mixed], healthyMsMax, components);
  }
  // Up to two lanes are stuck, and the healthy ones need another.
  const restlessCount = Math.min(7, (lanes.unfinished ?? lanesMax) - (lanes.by === 'key' ? 2 : 3));
  logs.write(
    log,
    Array.from({ length: restlessCount }, (_, at) => `restless ${at}`),
  );
  await finish(log, ['flaky', 'flaky', ...mixed], healthyMsMax, components);
  if (!(await world.until(() => !history.lanesOf(log.id)!.isSearching, healthyMsMax)))
    world.violated('the search for a crash ends', `it continues in ${log.id}`);
}

/** Appends records, and waits until the store calls all but the stuck ones finished. */
async function finish(
  log: LogModel,
  keys: readonly string[],
  withinMs: number,
  { world, history, logs, supervise }: StuckKeyComponents,
): Promise<void> {
  let open = keys.flatMap((key, at) => (key === 'stuck' ? [] : log.end + at));
  logs.write(log, keys);
  for (const endMs = world.nowMs + withinMs; open.length > 0; await world.pass(500)) {
    if (world.nowMs > endMs) world.violated('healthy keys continue', `${log.id} does not finish ${open.join(', ')}`);
    supervise();
    open = open.filter((offset) => !history.lanesOf(log.id)!.isSaved(offset));
  }
}
