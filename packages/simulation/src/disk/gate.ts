import { type Failure, InjectedFailure } from './failure.js';
import type { Operation, OperationMethod, OperationSubject } from './operation.js';

/**
 * Every operation of a disk passes here before it takes effect: it is numbered, reported, and may
 * be made to fail.
 */
export class Gate {
  label = '';
  onOperation: ((operation: Operation) => void) | undefined;
  #count = 0;
  #isPowerCut = false;
  #failures: InjectedFailure[] = [];
  #stall: SyncStall | undefined;

  get operationCount(): number {
    return this.#count;
  }

  /** Returns the failure that this operation should get, if any. */
  pass(method: OperationMethod, path: string, subject: OperationSubject = {}): Failure | undefined {
    this.throwIfPowerCut();
    const number = ++this.#count;
    if (this.onOperation === undefined && this.#failures.length === 0) return undefined;
    const operation = { number, method, path, ...subject, label: this.label };
    this.onOperation?.(operation);
    this.throwIfPowerCut();
    return this.#failures.find((injected) => injected.strikes(operation))?.failure;
  }

  inject(failure: Failure): InjectedFailure {
    const injected = new InjectedFailure(failure);
    this.#failures.push(injected);
    return injected;
  }

  stallSyncs(): SyncStall {
    this.#stall ??= new SyncStall(() => {
      this.#stall = undefined;
    });
    return this.#stall;
  }

  /** Whether a sync must wait before it takes effect. */
  get isStalled(): boolean {
    return this.#stall !== undefined;
  }

  async stallEnd(): Promise<void> {
    await this.#stall?.wait();
    this.throwIfPowerCut();
  }

  cutPower(): void {
    this.#isPowerCut = true;
    this.#stall?.end();
  }

  throwIfPowerCut(): void {
    if (this.#isPowerCut) throw new PowerCutError();
  }
}

/** A period in which no sync returns. */
export class SyncStall {
  readonly ended: Promise<void>;
  readonly #release: () => void;
  #waitingCount = 0;

  constructor(onEnd: () => void) {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.ended = promise;
    this.#release = () => {
      onEnd();
      resolve();
    };
  }

  /** Number of syncs that have waited in it. */
  get waitingCount(): number {
    return this.#waitingCount;
  }

  /** Completes the waiting syncs and lets later ones pass. */
  end(): void {
    this.#release();
  }

  wait(): Promise<void> {
    this.#waitingCount++;
    return this.ended;
  }
}

/** The disk has no power: the operation had no effect. */
export class PowerCutError extends Error {
  readonly code = 'POWER_CUT';

  constructor() {
    super('the power of this disk was cut: look at what is left with `crashStates` or `crash`');
    this.name = 'PowerCutError';
  }
}
