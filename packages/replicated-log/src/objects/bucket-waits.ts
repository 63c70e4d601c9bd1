import type { Clock, Timer } from '@commitlog/runtime';

/** Less than the 3.3 s for which the SDK waits by default, before it blames the node. */
const silenceMsMax = 2500;
/** Less than the 10 s after which the SDK and the console give up. */
const requestMsMax = 8000;
const checkMs = 250;

interface Request {
  readonly key: string;
  readonly beganMs: number;
}

/**
 * Ends the waits of readers for a bucket that is silent or very slow, so that their clients learn
 * the cause before their own timeouts. The requests go on, and a later attempt finds their results.
 */
export class BucketWaits {
  readonly #clock: Clock;
  /** The oldest first. */
  readonly #requests: Set<Request> = new Set();
  #heardMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call this whenever the bucket has sent something. */
  noteBytes(): void {
    this.#heardMs = this.#clock.monotonicMs();
  }

  async track<T>(key: string, send: () => Promise<T>): Promise<T> {
    const request = { key, beganMs: this.#clock.monotonicMs() };
    this.#requests.add(request);
    try {
      const result = await send();
      this.noteBytes();
      return result;
    } finally {
      this.#requests.delete(request);
    }
  }

  /** Waits for a part of an object, whose request may still be in a queue. */
  async limit<T>(key: string, part: Promise<T>, errorOf: (problem: string) => Error): Promise<T> {
    const sinceMs = this.#clock.monotonicMs();
    let timer: Timer | undefined;
    const late = new Promise<never>((_, reject) => {
      // It takes two checks, because timers run before I/O after a pause of this process.
      const check = (wasLate: boolean): void => {
        const problem = this.#problemOf(key, sinceMs);
        if (problem !== undefined && wasLate) reject(errorOf(problem));
        else timer = this.#clock.after(checkMs, () => check(problem !== undefined));
      };
      timer = this.#clock.after(checkMs, () => check(false));
    });
    try {
      return await Promise.race([part, late]);
    } finally {
      timer?.cancel();
    }
  }

  /** @param sinceMs when the reader began to wait. The request may be older */
  #problemOf(key: string, sinceMs: number): string | undefined {
    const nowMs = this.#clock.monotonicMs();
    const requests = [...this.#requests];
    const silentMs = nowMs - Math.max(this.#heardMs, requests[0]?.beganMs ?? nowMs);
    if (silentMs >= silenceMsMax) return `no answer for ${Math.round(silentMs / 1000)} s`;
    const tookMs = nowMs - Math.max(sinceMs, requests.find((each) => each.key === key)?.beganMs ?? nowMs);
    return tookMs >= requestMsMax ? `no complete answer after ${Math.round(tookMs / 1000)} s` : undefined;
  }
}
