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
import { valuesOf } from './log-user.js';
import { batchOf, differenceOf, type KnownLog, valuesIn, wordOf } from './model.js';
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

const blockBytes = 4096;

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
    else if (percent < 35) await this.#checkDamage(disk, remains);
    else if (percent < 40) await this.#checkOtherReplica(disk, remains);
    else await this.#checkStart(disk, remains);
  }

  async #checkStart(disk: SimulatedDisk, remains: Remains): Promise<void> {
    const damage = await replay(disk, remains);
    if (damage !== undefined) throw new Violation('a crash is no damage', damage);
    await requireLogs(disk, remains.logs);
  }

  async #checkWithoutJournal(disk: SimulatedDisk, { logs, isExpected }: Remains): Promise<void> {
    const isEmpty = !disk.paths().includes(journalPath) || disk.bytesOf(journalPath).every((byte) => byte === 0);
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

  /** The newest round is left alone, because its decay cannot be told from a torn write. */
  async #checkDamage(disk: SimulatedDisk, remains: Remains): Promise<void> {
    if (!disk.paths().includes(journalPath)) return;
    const bytes = Buffer.from(disk.bytesOf(journalPath));
    const starts = Array.from({ length: Math.floor(bytes.length / blockBytes) }, (_, at) => at * blockBytes);
    const sequenceAt = (start: number): number => bytes.readUInt32LE(start + 8);
    // A torn round may have a header, but no valid block.
    const newest = Math.max(...starts.map(sequenceAt)) - 1;
    const older = starts.filter((start) => sequenceAt(start) > 0 && sequenceAt(start) < newest);
    if (older.length === 0 || this.#random.chance(0.2)) await disk.files.remove(journalPath);
    else disk.flipBit(journalPath, 8 * this.#random.pick(older) + this.#random.below(8 * 200));
    if ((await replay(disk, remains)) === undefined) return await requireLogs(disk, remains.logs, 'damage is reported');
    this.#sometimes.reached('damage is reported');
    await requireLogs(disk, remains.logs.map(withEarlierEnds), 'a log without its journal only ends earlier');
  }

  /** An operator has put another replica in the place of one. */
  async #checkOtherReplica(disk: SimulatedDisk, remains: Remains): Promise<void> {
    const { files } = disk;
    const { path } = this.#random.pick(remains.logs);
    await files.makeDirectory(path);
    for (const name of await files.list(path)) await files.remove(`${path}/${name}`);
    const other: KnownLog = { path, storageId: 'f'.repeat(32), allowed: [[wordOf(0)]] };
    const log = await openLog({ dir: path, storageId: other.storageId }, { files, clock: new SimulatedClock() });
    await log.append(batchOf(wordOf(0), 10_000));
    await log.close();
    this.#sometimes.reached('another replica takes a directory');
    await this.#checkStart(disk, { ...remains, logs: remains.logs.map((each) => (each.path === path ? other : each)) });
  }
}

function withEarlierEnds(known: KnownLog): KnownLog {
  return {
    ...known,
    allowed: known.allowed.flatMap((values) => [values, ...values.map((_, end) => values.slice(0, end))]),
  };
}

/** @returns the damage that the journal has reported */
async function replay({ files }: SimulatedDisk, { isExpected }: Remains): Promise<string | undefined> {
  let damage: string | undefined;
  const onDamage = async (found: string): Promise<void> => {
    damage = found;
  };
  await openJournal({ dir, isExpected }, { files, clock: new SimulatedClock(), onDamage });
  return damage;
}

async function requireLogs(
  { files }: SimulatedDisk,
  logs: readonly KnownLog[],
  invariant = 'acknowledged batches stay',
): Promise<void> {
  for (const known of logs.filter(({ allowed }) => allowed.length > 0)) {
    try {
      const log = await openLog({ dir: known.path, create: false }, { files, clock: new SimulatedClock() });
      const difference = differenceOf(known, await valuesOf(log));
      if (difference !== undefined) throw new Violation(invariant, `after a power cut, ${difference}`);
    } catch (error) {
      throw error instanceof LogError ? new Violation(invariant, error.message) : error;
    }
  }
}
