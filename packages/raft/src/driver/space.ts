import type { Clock, Timer } from '@commitlog/runtime';
import type { RaftStorage } from './storage.js';

const awakeMs = 1000;
/** A member that sleeps for this time is idle. Some wake for an append every few seconds. */
const asleepMs = 3000;
/**
 * On a node that is short of processor time, it sleeps longer by this many times the backlog. Busy
 * logs wait seconds for their next turn there, and to close their files each time would add work.
 */
const asleepBacklogs = 8;
/**
 * For a member without work, which needs no space: with thousands of them, the checks would take
 * much time.
 */
const idleCheckMsDefault = 300_000;

export interface SpaceSettings {
  /** See `GroupInit.idleCheckMs`. */
  readonly idleCheckMs?: number;
}

export interface SpaceComponents {
  readonly storage: Pick<RaftStorage, 'hasSpace'>;
  readonly clock: Clock;
  readonly isAsleep: () => boolean;
  /** See `NodeView.backlogMs`. */
  readonly backlogMs: () => number;
}

export interface SpaceEvents {
  /**
   * Called after every check.
   *
   * @param isIdle the member has slept since the check before
   */
  readonly checked: (hasSpace: boolean, isIdle: boolean) => void;
  readonly failed: (error: unknown) => void;
}

/**
 * Asks the storage at intervals whether the disk has space. So a full disk is noticed before a
 * write fails, and free space soon after it appears.
 */
export class Space {
  readonly #idleCheckMs: number;
  readonly #with: SpaceComponents;
  readonly #events: SpaceEvents;
  #timer: Timer | null = null;
  /** Whether the member has slept since the timer was set. */
  #hasSlept = false;
  #isEnded = false;

  constructor({ idleCheckMs = idleCheckMsDefault }: SpaceSettings, components: SpaceComponents, events: SpaceEvents) {
    this.#idleCheckMs = idleCheckMs;
    this.#with = components;
    this.#events = events;
  }

  start(): void {
    this.#arm(false);
  }

  /** The member has work again, so the next check is due soon. */
  hurry(): void {
    if (!this.#hasSlept) return;
    this.#timer?.cancel();
    this.#arm(false);
  }

  end(): void {
    this.#isEnded = true;
    this.#timer?.cancel();
  }

  #arm(isIdle: boolean): void {
    if (this.#isEnded) return;
    this.#hasSlept = this.#with.isAsleep();
    const backlogMs = this.#with.backlogMs();
    const sleepingMs = isIdle ? this.#idleCheckMs : asleepMs + asleepBacklogs * backlogMs;
    const delayMs = this.#hasSlept ? sleepingMs : awakeMs + backlogMs;
    this.#timer = this.#with.clock.after(delayMs, () => void this.#check());
  }

  async #check(): Promise<void> {
    const isIdle = this.#hasSlept;
    this.#hasSlept = false;
    try {
      const hasSpace = await this.#with.storage.hasSpace();
      if (!this.#isEnded) this.#events.checked(hasSpace, isIdle);
      this.#arm(isIdle);
    } catch (error) {
      this.#events.failed(error);
    }
  }
}
