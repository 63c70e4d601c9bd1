import { LogError, openJournal, openLog, readJournal, readLog } from '@commitlog/log';
import {
  type DiskImage,
  faults,
  type SeededRandom,
  SimulatedClock,
  SimulatedDisk,
  type Sometimes,
} from '@commitlog/simulation';
import { Violation } from '@commitlog/simulation/cluster';
import { damageJournal } from './damage.js';
import { valuesOf } from './log-user.js';
import { batchOf, differenceOf, type KnownLog, valuesIn, withEarlierEnds, wordOf } from './model.js';
import { dir, journalPath } from './plan.js';

/** What a process leaves behind, and what its users know. */
export interface Remains {
  readonly image: DiskImage;
  readonly logs: readonly KnownLog[];
  /** What `onUse` has stored. */
  readonly isExpected: boolean;
  /** Whether it has closed the journal without an error. */
  readonly isStopped: boolean;
}

/** Cuts the power of copies of a disk, and checks what programs find on them. */
export class Judge {
  crashStates = 0;
  readonly #random: SeededRandom;
  readonly #sometimes: Sometimes;

  constructor(random: SeededRandom, sometimes: Sometimes) {
    this.#random = random;
    this.#sometimes = sometimes;
  }

  /** The disk after a power cut. */
  crashed({ image }: Remains): SimulatedDisk {
    return new SimulatedDisk({}, image).crash(this.#random.pick([...faults, 'lost', 'lost']), this.#random, 4);
  }

  /** @throws Violation */
  async check(remains: Remains): Promise<void> {
    const disk = this.crashed(remains);
    const percent = this.#random.below(100);
    this.crashStates += 1;
    if (remains.isStopped) await this.#checkWithoutJournal(disk, remains);
    else if (percent < 15) await this.#checkReadOnly(disk, remains);
    else if (percent < 55) await this.#checkDamage(disk, remains);
    else if (percent < 60) await this.#checkOtherReplica(disk, remains);
    else if (percent < 70) await this.#checkFullDisk(disk, remains);
    else await this.#checkStart(disk, remains);
  }

  async #checkStart(disk: SimulatedDisk, remains: Remains): Promise<void> {
    const damage = await replay(disk, remains);
    if (damage !== undefined) throw new Violation('a crash is no damage', damage);
    await requireLogs(disk, remains.logs);
  }

  async #checkWithoutJournal(disk: SimulatedDisk, { logs, isExpected }: Remains): Promise<void> {
    const isEmpty = !disk.paths().includes(journalPath) || !Buffer.from(disk.bytesOf(journalPath)).includes('<value');
    if (!isEmpty || isExpected) throw new Violation('a clean stop empties the journal', `${journalPath} is in use`);
    await requireLogs(disk, logs);
  }

  async #checkReadOnly(disk: SimulatedDisk, { logs, isExpected }: Remains): Promise<void> {
    const { files } = disk;
    disk.isReadOnly = true;
    const journal = await readJournal({ dir, isExpected }, { files });
    for (const known of logs.filter(({ allowed }) => allowed.length > 0)) {
      const read = async (withJournal: boolean): Promise<string | undefined> => {
        const log = await readLog({ dir: known.path }, { files, journal: withJournal ? journal : undefined });
        return differenceOf(known, await valuesIn(log.slices()));
      };
      const difference = await read(true).catch(String);
      if (difference !== undefined) throw new Violation('tools see all batches', difference);
      if ((await read(false).catch(String)) !== undefined) this.#sometimes.reached('a replay repeats lost batches');
    }
  }

  async #checkDamage(disk: SimulatedDisk, remains: Remains): Promise<void> {
    if (!disk.paths().includes(journalPath)) return await this.#checkStart(disk, remains);
    const cause = `a power cut and damage: ${await damageJournal(disk, this.#random)}`;
    if ((await replay(disk, remains)) === undefined) {
      const logs = remains.logs.map((known) => withEarlierEnds(known, known.oldCount));
      return await requireLogs(disk, logs, 'a loss of more than the last second is reported', cause);
    }
    this.#sometimes.reached('damage is reported');
    const logs = remains.logs.map((known) => withEarlierEnds(known, known.syncedCount));
    await requireLogs(disk, logs, 'damage only shortens a log, and spares what its segments have', cause);
  }

  /** Another program has taken all free space. The power may fail again during the start. */
  async #checkFullDisk(disk: SimulatedDisk, remains: Remains): Promise<void> {
    let { isExpected } = remains;
    const moments: Remains[] = [];
    disk.onOperation = ({ method, path, bytes = 0 }) => {
      if (method === 'resize' && path === journalPath && bytes > 4096) this.#sometimes.reached('a replay frees space');
      moments.push({ ...remains, image: disk.image(), isExpected });
    };
    disk.capacityBytes = disk.usedBytes;
    const onUse = async (isInUse: boolean): Promise<void> => {
      isExpected = isInUse;
    };
    await replay(disk, remains, onUse).catch((error: unknown) => {
      throw error instanceof LogError ? new Violation('a replay needs no free space', error.message) : error;
    });
    const again = this.#random.pick([...moments, { ...remains, image: disk.image(), isExpected }]);
    await this.#checkStart(this.crashed(again), again);
  }

  /** An operator has put another replica in the place of one. */
  async #checkOtherReplica(disk: SimulatedDisk, remains: Remains): Promise<void> {
    const { files } = disk;
    const { path } = this.#random.pick(remains.logs);
    await files.makeDirectory(path);
    for (const name of await files.list(path)) await files.remove(`${path}/${name}`);
    const other: KnownLog = { path, storageId: 'f'.repeat(32), allowed: [[wordOf(0)]], syncedCount: 1, oldCount: 1 };
    const log = await openLog({ dir: path, storageId: other.storageId }, { files, clock: new SimulatedClock() });
    await log.append(batchOf(wordOf(0), 10_000));
    await log.close();
    this.#sometimes.reached('another replica takes a directory');
    await this.#checkStart(disk, { ...remains, logs: remains.logs.map((each) => (each.path === path ? other : each)) });
  }
}

/** @returns the damage that the journal has reported */
async function replay(
  { files }: SimulatedDisk,
  { isExpected }: Remains,
  onUse: (isInUse: boolean) => Promise<void> = async () => {},
): Promise<string | undefined> {
  let damage: string | undefined;
  const onDamage = async (found: string): Promise<void> => {
    damage = found;
  };
  await openJournal({ dir, isExpected }, { files, clock: new SimulatedClock(), onDamage, onUse });
  return damage;
}

async function requireLogs(
  { files }: SimulatedDisk,
  logs: readonly KnownLog[],
  invariant = 'acknowledged batches stay',
  cause = 'a power cut',
): Promise<void> {
  for (const known of logs.filter(({ allowed }) => allowed.length > 0)) {
    try {
      const log = await openLog({ dir: known.path, create: false }, { files, clock: new SimulatedClock() });
      const difference = differenceOf(known, await valuesOf(log));
      if (difference !== undefined) throw new Violation(invariant, `after ${cause}, ${difference}`);
    } catch (error) {
      throw error instanceof LogError ? new Violation(invariant, error.message) : error;
    }
  }
}
