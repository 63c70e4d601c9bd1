import { type Log, openLog } from '@commitlog/log';
import { batchTypes, encodeBatch, encodeControlBatch } from '@commitlog/record';
import { directBlockBytes } from '@commitlog/runtime';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { derivedAt, emptyState, type LogState, tailOf, withBatches } from './model.js';

export const dir = '/log';
/**
 * Small enough that a workload of a hundred batches rolls often, and large enough that one group
 * spans several pages.
 */
export const segmentBytes = 16 * 1024;

/**
 * Operates a log on a simulated disk and knows the states that a power cut at this moment may
 * leave.
 */
export class Workload {
  readonly #random: SeededRandom;
  readonly #watch: (disk: SimulatedDisk) => void;
  #disk = new SimulatedDisk();
  #clock = new SimulatedClock();
  #log!: Log;
  /** The content of the log once all requested operations are done. */
  #target: LogState = emptyState;
  #allowed: readonly LogState[] = [];

  /**
   * @param watch called with the disk, and with each disk that replaces it, before its first use
   */
  constructor(seed: number, watch: (disk: SimulatedDisk) => void) {
    this.#watch = watch;
    watch(this.#disk);
    this.#random = new SeededRandom(seed).fork('workload');
  }

  /** The states that a recovery may show now. Empty until the log is first opened. */
  get allowed(): readonly LogState[] {
    return this.#allowed;
  }

  /**
   * Runs all operations, in an order in which each operation encounters files left by the others.
   */
  async run(): Promise<void> {
    await this.#open('create');
    for (let count = 0; count < 3; count += 1) await this.#append('append', [this.#batch(200)]);
    await this.#append('append a group', this.#batches(6, 1500));
    await this.#appendIntoPadding();
    await this.#saveHardState({ term: 1, vote: 'a', commitHint: 3, storageId: 'a1'.repeat(16) });
    await this.#appendUntilRoll('roll');
    await this.#append('append a group', this.#batches(5, 1200));
    await this.#wait();
    await this.#trim('trim inside a segment', 5);
    await this.#rest();
    await this.#append('append after a rest', [encodeControlBatch(batchTypes.noop, Buffer.alloc(0))]);
    await this.#appendUntilRoll('roll');
    await this.#appendUntilRoll('roll');
    await this.#trim('trim whole segments', this.#log.segments[1]!.base.index + 2);
    await this.#truncate('truncate the last segment', tailOf(this.#target).index - 2);
    await this.#append('append after a truncation', this.#batches(3, 900));
    await this.#truncate('truncate sealed segments', this.#log.segments.at(-3)!.base.index + 3);
    await this.#append('append after a truncation', this.#batches(4, 3000), 2);
    await this.#rest();
    await this.#saveHardState({ term: 2, vote: null, commitHint: 20, storageId: 'a1'.repeat(16) });
    await this.#appendUntilRoll('roll');
    await this.#rest();
    await this.#truncate('truncate to a boundary', this.#log.segments.at(-1)!.base.index);
    await this.#append('append after a truncation', this.#batches(2, 400), 3);
    await this.#close();
    await this.#open('open');
    await this.#append('append', [this.#batch(2500)]);
    await this.#appendIntoPadding();
    await this.#killAndReopen();
    await this.#appendUntilRoll('roll');
    await this.#mend();
    await this.#append('append', this.#batches(3, 2000));
    await this.#truncate('truncate everything', this.#target.startIndex);
    await this.#append('append after a truncation', this.#batches(3, 700), 4);
    await this.#reset();
    await this.#append('append after a reset', this.#batches(8, 1900), 9);
    await this.#appendUntilRoll('roll');
    await this.#trim('trim everything', tailOf(this.#target).index + 1);
    await this.#append('append', [this.#batch(100)]);
    await this.#close();
    await this.#appendDirectly();
  }

  /** Writes without the page cache, then with it for a reader, and then without it again. */
  async #appendDirectly(): Promise<void> {
    const directBytesPerSecond = 400;
    await this.#open('open', directBytesPerSecond);
    await this.#append('append directly', this.#batches(3, 1500));
    await this.#append('append directly', [this.#batch(directBytesPerSecond)]);
    this.#requireDirect(true);
    await this.#log.read({ from: 'start' });
    await this.#append('append after a direct append', [this.#batch(4200)]);
    this.#requireDirect(false);
    // Periods without a reader.
    for (let count = 0; count < 8; count += 1) await this.#append('append', [this.#batch(directBytesPerSecond)]);
    await this.#appendUntilRoll('roll with direct appends');
    this.#requireDirect(true);
    await this.#close();
  }

  /** Checks how the last group was written: a direct write ends with a whole block. */
  #requireDirect(isExpected: boolean): void {
    const { length } = this.#disk.bytesOf(this.#activePath);
    if ((length % directBlockBytes === 0) === isExpected) return;
    throw new Error(`expected a ${isExpected ? 'direct' : 'cached'} write, found a file of ${length} bytes`);
  }

  get #activePath(): string {
    const { id } = this.#log.segments.at(-1)!;
    return this.#disk.paths().find((found) => found.endsWith(`-${id}.log`))!;
  }

  async #open(label: string, directBytesPerSecond = 0): Promise<void> {
    this.#disk.label = label;
    if (this.#allowed.length === 0) this.#allowed = [emptyState];
    this.#log = await openLog(
      {
        dir,
        segmentBytes,
        directBytesPerSecond,
        checkpoint: ({ index }) => Buffer.from(derivedAt(this.#target, index)),
      },
      { files: this.#disk.files, clock: this.#clock },
    );
  }

  async #close(): Promise<void> {
    this.#disk.label = 'close';
    await this.#log.close();
  }

  /** Closes the files. The next operation opens those that it needs. */
  async #rest(): Promise<void> {
    this.#disk.label = 'rest';
    await this.#log.rest();
  }

  /** Kills the process without a power cut: the next process finds everything in the page cache. */
  async #killAndReopen(): Promise<void> {
    this.#disk = this.#disk.clone();
    this.#clock = new SimulatedClock({ wallMs: this.#clock.wallMs() });
    this.#watch(this.#disk);
    await this.#open('open after a kill');
  }

  async #append(label: string, batches: readonly Buffer[], term?: number): Promise<void> {
    this.#disk.label = label;
    const before = this.#target;
    const prefixes = [before];
    const done = batches.map((batch) => {
      const appended = this.#log.append(batch, term === undefined ? {} : { term });
      // The log stamps the batch in place and owns it until it is durable, so copy it.
      this.#target = withBatches(this.#target, Buffer.from(batch));
      prefixes.push(this.#target);
      return appended;
    });
    this.#allowed = prefixes;
    await Promise.all(
      done.map(async (appended, at) => {
        await appended;
        const acknowledged = before.batches.length + at + 1;
        this.#allowed = this.#allowed.filter((state) => state.batches.length >= acknowledged);
      }),
    );
  }

  /** Short groups: the first one writes zeros behind itself, and the others overwrite them. */
  async #appendIntoPadding(): Promise<void> {
    await this.#append('append with padding', [this.#batch(20)]);
    await this.#append('append into padding', this.#batches(2, 20));
    const { bytes } = this.#log.segments.at(-1)!;
    const path = this.#activePath;
    if (this.#disk.bytesOf(path).length === bytes) throw new Error(`expected padding in ${path}, found none`);
  }

  async #appendUntilRoll(label: string): Promise<void> {
    const segments = this.#log.segments.length;
    while (this.#log.segments.length === segments) await this.#append(label, this.#batches(2, 2200));
  }

  async #saveHardState(hardState: LogState['hardState']): Promise<void> {
    await this.#change('save hard state', { ...this.#target, hardState }, () => this.#log.saveHardState(hardState));
  }

  async #trim(label: string, index: number): Promise<void> {
    await this.#change(label, { ...this.#target, startIndex: index - 1 }, () => this.#log.trimBefore(index));
  }

  async #truncate(label: string, index: number): Promise<void> {
    const batches = this.#target.batches.slice(0, index - this.#target.base.index);
    await this.#change(label, { ...this.#target, batches }, () => this.#log.truncateAfter(index));
  }

  async #reset(): Promise<void> {
    const base = { index: 500, term: 9, nextOffset: 1234, appendTime: this.#clock.wallMs() };
    const target = { ...this.#target, base, baseDerived: 'a snapshot', batches: [], startIndex: 500 };
    await this.#change('reset', target, () => this.#log.reset(base, Buffer.from('a snapshot')));
  }

  /**
   * Damages a batch in the middle of a sealed segment, and mends it with the batch from the model,
   * which acts as a replica.
   */
  async #mend(): Promise<void> {
    const segment = this.#log.segments.at(-2)!;
    const damagedIndex = segment.base.index + 2;
    const name = this.#disk.paths().find((path) => path.endsWith(`-${segment.id}.log`))!;
    const at = Buffer.from(this.#disk.bytesOf(name)).indexOf(
      this.#target.batches[damagedIndex - this.#target.base.index - 1]!,
    );
    this.#disk.label = 'mend';
    this.#disk.flipBit(name, (at + 70) * 8);
    const whole = this.#target;
    this.#target = { ...whole, damaged: new Set([damagedIndex]) };
    this.#allowed = [this.#target];
    const batches = this.#target.batches;
    const firstIndex = this.#target.base.index + 1;
    await this.#change('mend', whole, () =>
      this.#log.mend(segment.id, async function* (first, last) {
        for (let index = first; index <= last; index += 1) yield batches[index - firstIndex]!;
      }),
    );
  }

  /** Advances the clock to the timer of SYNCED, and waits until the disk is idle. */
  async #wait(): Promise<void> {
    this.#disk.label = 'save how far it is synced';
    this.#clock.advance(1500);
    for (let before = -1; before !== this.#disk.operationCount;) {
      before = this.#disk.operationCount;
      for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
    }
  }

  /** Makes a change that is either done or not done after a crash. */
  async #change(label: string, target: LogState, change: () => Promise<void>): Promise<void> {
    this.#disk.label = label;
    this.#allowed = [...this.#allowed, target];
    await change();
    this.#target = target;
    this.#allowed = [target];
  }

  #batches(count: number, bytes: number): Buffer[] {
    return Array.from({ length: count }, () => this.#batch(bytes));
  }

  #batch(bytes: number): Buffer {
    const value = Buffer.from(this.#random.bytes(Math.floor(bytes / 2)));
    return encodeBatch([{ value }, { value, key: Buffer.from('key') }]);
  }
}
