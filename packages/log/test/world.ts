import { type Log, LogError, type LogPosition, type LogSettings, openLog } from '@commitlog/log';
import { batches, indexOf, stampBatch } from '@commitlog/record';
import { SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { valuesFrom, valuesIn } from '../src/conformance/script.js';

export { appendBig, appendEach, batchOf, big, refused, valuesIn, words } from '../src/conformance/script.js';

export const dir = '/log';

/** The smallest valid segment size: three batches of {@link big} fit, four do not. */
const smallSegmentBytes = 4096;

/** A simulated disk and clock, with a log in the directory `/log`. */
export class World {
  readonly disk: SimulatedDisk;
  readonly clock: SimulatedClock = new SimulatedClock();

  constructor(disk: SimulatedDisk = new SimulatedDisk()) {
    this.disk = disk;
  }

  /** Opens the log, by default with small segments. */
  async open(settings: Partial<LogSettings> = {}): Promise<Log> {
    const { files } = this.disk;
    return await openLog({ dir, segmentBytes: smallSegmentBytes, ...settings }, { files, clock: this.clock });
  }

  /** The content of every file in the log's directory, by name. */
  get snapshot(): Record<string, string> {
    return Object.fromEntries(this.names.map((name) => [name, this.bytesOf(name).toString('hex')]));
  }

  /** The names of the files in the log's directory. */
  get names(): string[] {
    return this.disk
      .paths()
      .filter((path) => path.startsWith(`${dir}/`))
      .map((path) => path.slice(dir.length + 1));
  }

  bytesOf(name: string): Buffer {
    return Buffer.from(this.disk.bytesOf(`${dir}/${name}`));
  }

  place(name: string, bytes: Uint8Array): void {
    this.disk.place(`${dir}/${name}`, bytes);
  }

  async remove(name: string): Promise<void> {
    await this.disk.files.remove(`${dir}/${name}`);
    await this.disk.files.syncDirectory(dir);
  }

  /** Flips the lowest bit of a byte. */
  flip(name: string, byte: number): void {
    this.disk.flipBit(`${dir}/${name}`, byte * 8);
  }

  /** Returns the file that contains a batch of the log, and the position of the batch in it. */
  placeOf(log: Log, index: number): { readonly name: string; readonly at: number; readonly segmentId: number } {
    const segment = log.segments.find(({ end }) => end.index >= index)!;
    const name = segmentName(segment.base.index, segment.id);
    const bytes = this.bytesOf(name);
    let at = 64;
    for (const batch of batches(bytes.subarray(64, segment.bytes), { isChecked: true })) {
      if (indexOf(batch) === index) return { name, at, segmentId: segment.id };
      at += batch.length;
    }
    throw new Error(`no batch ${index} in ${name}`);
  }

  /** Damages the header or the body of a batch. */
  damage(log: Log, index: number, part: 'header' | 'body'): void {
    const { name, at } = this.placeOf(log, index);
    this.flip(name, at + (part === 'header' ? 20 : 70));
  }
}

function segmentName(baseIndex: number, id: number): string {
  return `${String(baseIndex + 1).padStart(20, '0')}-${id}.log`;
}

/** Returns a copy of a batch, stamped as a leader would stamp it after a position. */
export function stampedAfter(
  { index, term, nextOffset, appendTime }: LogPosition,
  batch: Buffer,
  change: { index?: number; term?: number; baseOffset?: number; appendTime?: number } = {},
): Buffer {
  const stamped = Buffer.from(batch);
  stampBatch(stamped, { index: index + 1, term: Math.max(1, term), baseOffset: nextOffset, appendTime, ...change });
  return stamped;
}

/**
 * Returns the position after `index` batches of one record each, in term 2, to which a log can be
 * reset.
 */
export function behind(index: number): LogPosition {
  return { index, term: 2, nextOffset: index, appendTime: 0 };
}

/** Returns the first word of every record's value, by default from the start. */
export async function valuesOf(log: Log, from: Parameters<Log['read']>[0]['from'] = 'start'): Promise<string[]> {
  return await valuesFrom(log, { from });
}

/**
 * Reads everything from an index on, and returns the values and the indexes of unreadable batches.
 */
export async function readAround(log: Log, from = log.start.index + 1): Promise<{ values: string[]; holes: number[] }> {
  const values: string[] = [];
  const holes: number[] = [];
  for (let index = from; index <= log.durable.index;) {
    try {
      const { bytes, next } = await log.read({ from: { index }, maxBytes: 1 });
      values.push(...valuesIn(bytes));
      index = next.index;
    } catch (error) {
      if (!(error instanceof LogError) || error.damage === undefined) throw error;
      const { firstIndex, lastIndex } = error.damage;
      if (firstIndex > index || lastIndex < index) throw new Error(`index ${index} is not damaged by ${error.message}`);
      for (; index <= error.damage.lastIndex; index += 1) holes.push(index);
    }
  }
  return { values, holes };
}

/** Returns the bytes of every batch in the log, by index. */
export async function batchesOf(log: Log): Promise<Map<number, Buffer>> {
  const found = new Map<number, Buffer>();
  for await (const { bytes } of log.slices({ from: { index: log.firstOnDisk.index + 1 } })) {
    for (const batch of batches(bytes)) found.set(indexOf(batch), Buffer.from(batch));
  }
  return found;
}

/** Waits until all pending promise callbacks have run. A simulated disk answers at once. */
export async function quiet(): Promise<void> {
  for (let turn = 0; turn < 500; turn += 1) await Promise.resolve();
}
