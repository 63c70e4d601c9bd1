import { faults, type Operation, type SimulatedDisk, type Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Fleet } from '../fleet.js';
import type { SimulatedNode } from '../node.js';
import { dataPath, logsPath } from '../node-service.js';

export interface PowerComponents {
  readonly world: World;
  readonly fleet: Fleet;
  readonly sometimes: Sometimes;
}

export const powerStates = {
  step: 'a node lost power between two syncs of a chore',
  start: 'a node lost power again while it started with a damaged journal',
  acceptance: 'a node lost power again before it had completed an acceptance',
  accepted: 'a node lost power again right after an acceptance',
} as const;

/** Syncs take time, so that a power cut can come between them. */
const speed = { threads: 4, syncMs: 1 };
const acceptedPath = `${dataPath}/ACCEPTED`;
/**
 * No start is interrupted at a sync below these. Other runs cover the logs. Before the sync of
 * `set-aside/`, the simulated disk could lose both names of a moved file, unlike ext4 or XFS.
 */
const sparedPaths = [logsPath, `${dataPath}/system`, `${dataPath}/set-aside`];
const withinMs = 4000;

/** Starts nodes, and finds the moments at which a power cut is most harmful. */
export class Power {
  readonly #with: PowerComponents;

  constructor(components: PowerComponents) {
    this.#with = components;
  }

  /** Call this for a node that was not started here. */
  slowDown(node: SimulatedNode): void {
    node.slowDownDisk(speed);
  }

  async start(node: SimulatedNode, onOperation?: (operation: Operation) => void): Promise<void> {
    const starting = this.#with.fleet.start(node);
    node.slowDownDisk(speed);
    const unwatch = onOperation && watch(node.disk, onOperation);
    await starting;
    unwatch?.();
  }

  /** The operating system writes back all segments, as it does after some seconds. */
  async syncSegments(): Promise<void> {
    for (const { disk } of this.#with.fleet.nodes) {
      for (const path of disk.paths().filter((each) => each.endsWith('.log'))) {
        // The node may have removed it meanwhile.
        const file = await disk.files.open(path, 'write').catch(() => undefined);
        await file?.sync();
        await file?.close();
      }
    }
  }

  /**
   * Waits until a chore has reached a step, and a little longer. Cut the power of these nodes next,
   * because their disks may complete no further sync.
   *
   * @param isStep default: a node replaces a snapshot, or removes a segment of a named log
   */
  async untilStep(
    nodes: readonly SimulatedNode[],
    isStep: (operation: Operation) => boolean = dropsRecords,
  ): Promise<void> {
    const { world, fleet, sometimes } = this.#with;
    let hasBegun = false;
    let syncsLeft = world.random.below(world.random.pick(isStep === dropsRecords ? [3, 12, 60] : [10]));
    const isExact = world.random.chance(0.7);
    const unwatch = fleet.nodes.map((node) =>
      watch(node.disk, (operation) => {
        hasBegun ||= isStep(operation);
        if (!isExact || !hasBegun || !nodes.includes(node) || !operation.method.startsWith('sync')) return;
        syncsLeft -= 1;
        if (syncsLeft < 0) node.disk.stallSyncs();
      }),
    );
    await world.until(() => hasBegun, withinMs);
    await world.until(() => isExact && syncsLeft < 0, world.random.below(1500));
    if (isExact && syncsLeft < 0) sometimes.reached(powerStates.step);
    for (const end of unwatch) end();
  }

  /** Most faults keep nearly all unsynced bytes, and then no log needs the journal. */
  async cut(node: SimulatedNode): Promise<void> {
    const { random } = this.#with.world;
    const { disk } = node;
    await node.cutPower();
    if (random.chance(0.6)) node.disk = disk.crash('lost', random);
  }

  /** Starts a node that has a damaged journal, and cuts its power again at one of three times. */
  async interruptStart(node: SimulatedNode): Promise<void> {
    const { world, sometimes } = this.#with;
    let earlier: SimulatedDisk | undefined;
    let count = 0;
    await this.start(node, ({ method, path }) => {
      if (!method.startsWith('sync') || sparedPaths.some((spared) => path.startsWith(spared))) return;
      count += 1;
      if (world.random.below(count) === 0) earlier = node.disk.clone();
    });
    if (earlier !== undefined && world.random.chance(0.3)) {
      // The node has not talked to others yet, so it can go back to a moment of its start.
      await node.kill();
      node.disk = earlier.crash(world.random.pick(faults), world.random);
      return sometimes.reached(powerStates.start);
    }
    const isAccepting = (): boolean => node.disk.paths().includes(acceptedPath);
    const wasAccepting = isAccepting();
    // The removal of the mark is durable after the sync that follows it.
    let [isRemoved, isDurable] = [false, false];
    watch(node.disk, ({ method, path }) => {
      if (isDurable && method === 'sync') node.disk.stallSyncs();
      isDurable ||= isRemoved && method === 'syncDirectory' && path === dataPath;
      isRemoved ||= method === 'remove' && path === acceptedPath;
    });
    await world.until(() => isDurable, world.random.pick([world.random.below(withinMs), withinMs]));
    if (wasAccepting) sometimes.reached(isAccepting() ? powerStates.acceptance : powerStates.accepted);
    await node.cutPower();
  }
}

function dropsRecords({ method, path, to }: Operation): boolean {
  if (!path.startsWith(logsPath) || path.startsWith(`${logsPath}/default/`)) return false;
  return method === 'remove' ? path.endsWith('.log') : to?.endsWith('/SNAPSHOT') === true;
}

/** Adds an observer to the one that the node has. @returns removes it */
function watch(disk: SimulatedDisk, observer: (operation: Operation) => void): () => void {
  const { onOperation } = disk;
  disk.onOperation = (operation) => {
    onOperation?.(operation);
    observer(operation);
  };
  return () => {
    disk.onOperation = onOperation;
  };
}
