// Predicts when a disk is full. Retention, compaction and the archive make its use a sawtooth, and
// the slope of one tooth says nothing about the future. So the prediction follows the high-water
// mark, which stands still while the teeth return to the same height.

import type { Clock, Files } from '@commitlog/runtime';

/** A directory on the disk. */
export interface DiskPlace {
  readonly dir: string;
  readonly files: Pick<Files, 'freeBytes' | 'space'>;
}

/** The last measurement of a disk, and where it is heading. */
export interface DiskOutlook {
  /** Bytes in use on the file system, also by other programs. */
  readonly usedBytes: number;
  readonly freeBytes: number;
  /**
   * Time from the measurement until the disk is full. `undefined` if its use does not grow
   * steadily, or has not grown for long enough to look that far ahead.
   */
  readonly fullInMs: number | undefined;
}

/** The highest use of the disk that was known at a time. */
interface Mark {
  readonly atMs: number;
  bytes: number;
}

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
/** Short periods notice fast growth early. Long ones notice growth that is slow, or has pauses. */
const periodsMs: readonly number[] = [minuteMs / 4, 2 * minuteMs, 15 * minuteMs, hourMs];
/** The mark must rise in this many consecutive periods, so that a single jump is not a trend. */
const periodsMin = 4;
/** Growth is extrapolated to at most this multiple of the time for which it was observed. */
const reachFactor = 12;
/** A peak counts for this long, which covers work that runs once a day. */
const peakMemoryMs = 26 * hourMs;
/** The status of a node must not wait for a disk that hangs. */
const lookMsMax = 200;

/** Measures the whole file system for operators, and tells when it will be full. It has no loop. */
export class DiskForecast {
  readonly #place: DiskPlace | undefined;
  readonly #clock: Clock;
  readonly #trend = new DiskTrend();
  readonly #listeners: Set<(outlook: DiskOutlook) => void> = new Set();
  #looking: Promise<DiskOutlook | undefined> | undefined;

  /** @param place without one, there is never an outlook */
  constructor(place: DiskPlace | undefined, clock: Clock) {
    this.#place = place;
    this.#clock = clock;
  }

  /** `undefined` before the first measurement. */
  get outlook(): DiskOutlook | undefined {
    return this.#trend.outlook;
  }

  /**
   * Calls `listener` with the present outlook, if any, and with each new one.
   *
   * @returns a function that ends the calls
   */
  watchOutlook(listener: (outlook: DiskOutlook) => void): () => void {
    this.#listeners.add(listener);
    if (this.outlook !== undefined) listener(this.outlook);
    return () => void this.#listeners.delete(listener);
  }

  /** Measures the disk now. Returns `undefined` if it fails, or does not answer in time. */
  async lookAhead(): Promise<DiskOutlook | undefined> {
    const place = this.#place;
    if (place?.files.space === undefined) return undefined;
    this.#looking ??= new Promise((resolve) => {
      const timer = this.#clock.after(lookMsMax, () => resolve(undefined));
      void place.files.space!(place.dir)
        .then((space) => {
          this.#trend.add(space, this.#clock.monotonicMs());
          for (const listener of this.#listeners) listener(this.outlook!);
          return this.outlook;
        })
        // The next write reports a failed disk.
        .catch(() => undefined)
        .then((outlook) => {
          timer.cancel();
          this.#looking = undefined;
          resolve(outlook);
        });
    });
    return await this.#looking;
  }
}

/** Turns the measurements of one disk into its outlook. It has no I/O, and keeps under 50 marks. */
export class DiskTrend {
  /** The highest use in each hour, oldest first. */
  readonly #peaks: Mark[] = [];
  readonly #growths: readonly Growth[] = periodsMs.map((periodMs) => new Growth(periodMs));
  #outlook: DiskOutlook | undefined;

  /** `undefined` before the first measurement. */
  get outlook(): DiskOutlook | undefined {
    return this.#outlook;
  }

  /** Adds a measurement. The intervals between measurements may vary. */
  add({ usedBytes, freeBytes }: Pick<DiskOutlook, 'usedBytes' | 'freeBytes'>, monotonicMs: number): void {
    const bytes = this.#highWaterBytes(usedBytes, monotonicMs);
    for (const growth of this.#growths) growth.add({ atMs: monotonicMs, bytes });
    const predictionsMs = this.#growths.flatMap((growth) => growth.fullInMs(usedBytes, freeBytes) ?? []);
    const fullInMs = predictionsMs.length === 0 ? undefined : Math.min(...predictionsMs);
    this.#outlook = { usedBytes, freeBytes, fullInMs };
  }

  #highWaterBytes(usedBytes: number, nowMs: number): number {
    const peaks = this.#peaks;
    const last = peaks.at(-1);
    if (last === undefined || nowMs - last.atMs >= hourMs) peaks.push({ atMs: nowMs, bytes: usedBytes });
    else last.bytes = Math.max(last.bytes, usedBytes);
    while (nowMs - peaks[0]!.atMs > peakMemoryMs) peaks.shift();
    return Math.max(...peaks.map(({ bytes }) => bytes));
  }
}

/** The growth of the high-water mark over the last few periods of one length. */
class Growth {
  readonly #periodMs: number;
  /** The borders of the periods, oldest first. */
  readonly #marks: Mark[] = [];

  constructor(periodMs: number) {
    this.#periodMs = periodMs;
  }

  add(mark: Mark): void {
    const last = this.#marks.at(-1);
    if (last !== undefined && mark.atMs - last.atMs < this.#periodMs) return;
    this.#marks.push(mark);
    if (this.#marks.length > periodsMin + 1) this.#marks.shift();
  }

  /** Extrapolates the period with the slowest growth. */
  fullInMs(usedBytes: number, freeBytes: number): number | undefined {
    const marks = this.#marks;
    // The second condition ends a prediction as soon as the growth is undone, as by a trim.
    if (marks.length <= periodsMin || usedBytes <= marks[0]!.bytes) return undefined;
    const rates = marks.slice(1).map(({ atMs, bytes }, at) => (bytes - marks[at]!.bytes) / (atMs - marks[at]!.atMs));
    const bytesPerMs = Math.min(...rates);
    if (bytesPerMs <= 0) return undefined;
    const fullInMs = Math.round(freeBytes / bytesPerMs);
    return fullInMs <= reachFactor * periodsMin * this.#periodMs ? fullInMs : undefined;
  }
}
