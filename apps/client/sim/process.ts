import type { Clock, Timer } from '@commitlog/runtime';
import type { World } from '@commitlog/simulation/cluster';

/** Time between two callbacks after a pause, so that promises settle between them. */
const betweenMs = 0.01;
/** Time that a notice of the coordinator takes. */
const noticeMs = 10;

/**
 * A process that can be paused and killed. After a pause it runs the timers that were due and the
 * answers that have arrived, one by one. So it acts on old knowledge before it learns the time.
 */
export class SimulatedProcess {
  readonly name: string;
  isDead = false;
  /** Whether another node passes its calls on to the coordinator. */
  isForwarded = false;
  /** Whether its members name no format of progress, like a read with a cursor. */
  namesNoFormat = false;
  /** Its connection to the coordinator, as the coordinator sees it. */
  connection: { closedMs: number | undefined; notify(): void } = this.#connect();
  /** Hears the notices of the coordinator. Absent: it takes none, like an earlier SDK. */
  onNotice: (() => void) | undefined;
  readonly #world: World;
  #held: (() => void)[] | undefined;

  constructor(name: string, world: World) {
    this.name = name;
    this.#world = world;
  }

  get isPaused(): boolean {
    return this.#held !== undefined;
  }

  /** The machine's clock. Its timers end with the process. */
  get clock(): Clock {
    const { clock } = this.#world;
    return {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs, callback) => this.#after(delayMs, callback),
    };
  }

  /** Runs a callback of the process: now, after its pause, or never. */
  run(callback: () => void): void {
    if (this.isDead) return;
    if (this.#held === undefined) callback();
    else this.#held.push(callback);
  }

  /** The outcome of something outside, which the process learns when it runs. */
  hear<T>(outcome: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      outcome.then(
        (value) => this.run(() => resolve(value)),
        (error: Error) => this.run(() => reject(error)),
      );
    });
  }

  /** What the process does for `leastMs`, and for up to `msMax` further whole milliseconds. */
  work(msMax: number, leastMs = 0): Promise<void> {
    return new Promise((resolve) => void this.clock.after(leastMs + this.#world.random.below(msMax + 1), resolve));
  }

  pause(ms: number): void {
    if (this.isDead || this.isPaused) return;
    this.#world.trace('pause', { process: this.name, ms });
    this.#held = [];
    this.#world.clock.after(ms, () => {
      const held = this.#held!;
      this.#held = undefined;
      for (const [at, callback] of held.entries()) this.#world.clock.after(at * betweenMs, () => this.run(callback));
    });
  }

  reconnect(): void {
    this.connection.closedMs ??= this.#world.nowMs;
    this.connection = this.#connect();
  }

  /** The operating system closes its connection. */
  kill(): void {
    this.#world.trace('kill', { process: this.name });
    this.isDead = true;
    this.connection.closedMs ??= this.#world.nowMs;
  }

  /** Its machine is lost, so its connection seems to stay open. */
  vanish(): void {
    this.#world.trace('vanish', { process: this.name });
    this.isDead = true;
  }

  #connect(): SimulatedProcess['connection'] {
    return { closedMs: undefined, notify: () => void this.#after(noticeMs, () => this.onNotice?.()) };
  }

  #after(delayMs: number, callback: () => void): Timer {
    let isCancelled = false;
    const timer = this.#world.clock.after(delayMs, () =>
      this.run(() => {
        if (!isCancelled) callback();
      }),
    );
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }
}
