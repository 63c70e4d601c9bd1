import type { CatalogLog } from '@commitlog/catalog';
import { inUseMs } from '@commitlog/cluster';
import { type Clock, sleep, type Timer } from '@commitlog/runtime';

export interface StreamUsesComponents {
  readonly clock: Clock;
  /** Tells the leader of the catalog that clients have used these logs. */
  readonly report: (logIds: readonly string[]) => Promise<void>;
}

/** A use is reported again after this part of the time to live. */
const reportsPerTtl = 10;
const againMs = 100;
/** Below the longest delay of a timer, which is 24 days. */
const holdMsMax = 86_400_000;
/** Number of logs whose last report is remembered. */
const rememberedMax = 50_000;

/**
 * Reports the uses of logs: a time to live starts again, and missing replicas are copied first.
 */
export class StreamUses {
  readonly #with: StreamUsesComponents;
  readonly #reportedAtMs: Map<string, number> = new Map();
  #waiting: Set<string> = new Set();
  #isReporting = false;
  #isStopped = false;

  constructor(components: StreamUsesComponents) {
    this.#with = components;
  }

  /** A client reads a log or appends to it. */
  use({ id, stream, founders }: CatalogLog): void {
    const everyMs = Math.min(
      pauseMs(stream?.ttlSeconds ?? Number.POSITIVE_INFINITY),
      founders === undefined ? Number.POSITIVE_INFINITY : inUseMs / 3,
    );
    if (everyMs === Number.POSITIVE_INFINITY) return;
    const nowMs = this.#with.clock.monotonicMs();
    const sinceMs = nowMs - (this.#reportedAtMs.get(id) ?? Number.NEGATIVE_INFINITY);
    if (sinceMs < everyMs) return;
    if (this.#reportedAtMs.size >= rememberedMax) this.#reportedAtMs.clear();
    this.#reportedAtMs.set(id, nowMs);
    this.#waiting.add(id);
    if (!this.#isReporting) void this.#report();
  }

  /** The log is in use until the returned function is called. */
  hold(log: CatalogLog): () => void {
    const ttlSeconds = log.stream?.ttlSeconds;
    this.use(log);
    if (ttlSeconds === undefined) return () => {};
    let timer: Timer | undefined;
    const useAgain = (): void => {
      this.use(log);
      const delayMs = Math.min(Math.max(pauseMs(ttlSeconds), againMs), holdMsMax);
      timer = this.#with.clock.after(delayMs, useAgain);
    };
    useAgain();
    return () => timer?.cancel();
  }

  /** Reports nothing more. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Never throws. While there is no leader, it tries again. */
  async #report(): Promise<void> {
    const { clock, report } = this.#with;
    this.#isReporting = true;
    while (this.#waiting.size > 0 && !this.#isStopped) {
      const ids = [...this.#waiting];
      this.#waiting = new Set();
      try {
        await report(ids);
      } catch {
        for (const id of ids) this.#waiting.add(id);
        await sleep(againMs, clock);
      }
    }
    this.#isReporting = false;
  }
}

function pauseMs(ttlSeconds: number): number {
  return (ttlSeconds * 1000) / reportsPerTtl;
}
