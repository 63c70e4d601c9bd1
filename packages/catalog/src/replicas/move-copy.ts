import type { CarriedLog, Housekeeper, MoveWriter } from '@commitlog/replicated-log';
import { type Clock, sleep } from '@commitlog/runtime';
import type { MoveLimits } from './move-rules.js';

export interface MoveCopyComponents {
  /** The log in its carrier. */
  readonly log: CarriedLog;
  readonly writer: MoveWriter;
  readonly housekeeper: Pick<Housekeeper, 'inTurn'>;
  /** Called with the size of each step that is on the disk. */
  readonly onWritten: (bytes: number) => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** How often a founder that waits checks whether the log is frozen. */
export const checkEveryMs = 10;
/** This share of a step may remain to be copied while appends wait. */
const tailSteps = 0.25;
/** After this many steps that have not come closer to its end, the log grows too fast. */
const fruitlessMax = 4;

/** Copies a log from its carrier in steps, while the log grows. */
export class MoveCopy {
  readonly log: CarriedLog;
  readonly signal: AbortSignal;
  readonly #stepBytes: number;
  readonly #with: MoveCopyComponents;
  readonly #source: ReturnType<CarriedLog['moveSource']>;
  /** Whether more than a tail was ever left. */
  #wasBehind = false;

  constructor({ stepBytes }: Pick<MoveLimits, 'stepBytes'>, components: MoveCopyComponents) {
    this.log = components.log;
    this.signal = components.signal;
    this.#stepBytes = stepBytes;
    this.#with = components;
    this.#source = this.log.moveSource(this.signal);
  }

  /** Whether the whole log is only a tail, so that no founder needs to wait for the others. */
  get isShort(): boolean {
    return !this.#wasBehind;
  }

  async begin(): Promise<void> {
    await this.#with.writer.write(this.#source.start, []);
  }

  /**
   * Like {@link catchUp}, as background work. It takes at least one step, so that many small moves
   * have their rests too, and a log is read before it is frozen.
   *
   * @param isAwaited whether another founder waits for this one
   */
  async catchUpInTurns(urgency: number, isAwaited: () => boolean): Promise<void> {
    let isLosing = false;
    const step = async (): Promise<void> => {
      const before = this.#stepsLeft;
      if (isLosing || isAwaited()) await this.#stepInTurn(1, () => this.log.isFrozen);
      else await this.#stepInTurn(urgency, () => this.log.isFrozen || isAwaited());
      // Appends have added half as much as the step has copied.
      isLosing ||= this.#stepsLeft > before - 0.5;
    };
    this.#wasBehind = this.#stepsLeft > tailSteps;
    await step();
    await this.#repeat(step);
  }

  /** Copies until only a tail is left. Ends early if the log is frozen, or outruns the copy. */
  async catchUp(): Promise<void> {
    await this.#repeat(() => this.#step());
  }

  /** Copies the rest of the frozen log. Appends wait for this, so it is no background work. */
  async finish(): Promise<void> {
    await this.#with.writer.finish(this.#source.frozen());
  }

  get #stepsLeft(): number {
    return this.#source.stepsLeft(this.#stepBytes);
  }

  async #repeat(step: () => Promise<unknown>): Promise<void> {
    let [closest, fruitless] = [this.#stepsLeft, 0];
    while (closest > tailSteps && fruitless < fruitlessMax && !this.log.isFrozen) {
      this.#wasBehind = true;
      await step();
      const left = this.#stepsLeft;
      fruitless = left < closest ? 0 : fruitless + 1;
      closest = Math.min(closest, left);
    }
  }

  /** @param isOverdue ends the wait for a turn, without a step */
  async #stepInTurn(urgency: number, isOverdue: () => boolean): Promise<void> {
    const { housekeeper, clock } = this.#with;
    const waiting = new AbortController();
    const { signal } = waiting;
    const watch = async (): Promise<void> => {
      while (!signal.aborted && !this.signal.aborted && !isOverdue()) await sleep(checkEveryMs, clock, signal);
      waiting.abort();
    };
    const stop = (): void => waiting.abort();
    this.signal.addEventListener('abort', stop);
    void watch();
    try {
      await housekeeper.inTurn(
        { kind: 'moving', urgency },
        signal,
        async ({ count }) => void count(await this.#step()),
      );
    } catch (error) {
      if (error !== signal.reason) throw error;
    } finally {
      this.signal.removeEventListener('abort', stop);
      waiting.abort();
    }
    this.signal.throwIfAborted();
  }

  /** @returns the number of bytes that it has copied */
  async #step(): Promise<number> {
    const { start, batches } = await this.#source.takeStep(this.#stepBytes);
    await this.#with.writer.write(start, batches);
    const bytes = batches.reduce((sum, { length }) => sum + length, 0);
    this.#with.onWritten(bytes);
    return bytes;
  }
}
