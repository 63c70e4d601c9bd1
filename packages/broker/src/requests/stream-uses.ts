import type { CatalogLog } from '@commitlog/catalog';
import { inUseMs } from '@commitlog/cluster';
import { type Clock, sleep, type Timer } from '@commitlog/runtime';

export interface StreamUsesComponents {
  readonly clock: Clock;
  /** Tells the leader of the catalog that clients have used these logs. */
  readonly report: (logIds: readonly string[]) => Promise<void>;
}

/** A log with live readers. */
interface HeldLog {
  log: CatalogLog;
  holders: number;
  timer: Timer | undefined;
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
  /** By their ids. */
  readonly #held: Map<string, HeldLog> = new Map();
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
    const { id } = log;
    const held = this.#held.get(id) ?? { log, holders: 0, timer: undefined };
    this.#held.set(id, held);
    held.holders += 1;
    if (held.holders === 1) this.#keepUsing(held);
    else this.use(log);
    let isReleased = false;
    return () => {
      if (isReleased) return;
      isReleased = true;
      held.holders -= 1;
      if (held.holders > 0) return;
      held.timer?.cancel();
      this.#held.delete(id);
    };
  }

  /** Call this when a log has changed in the catalog: its time to live may be shorter now. */
  note(log: CatalogLog): void {
    const held = this.#held.get(log.id);
    if (held === undefined || held.log.stream?.ttlSeconds === log.stream?.ttlSeconds) return;
    held.log = log;
    this.#keepUsing(held);
  }

  /** Reports nothing more. */
  stop(): void {
    this.#isStopped = true;
  }

  #keepUsing(held: HeldLog): void {
    const ttlSeconds = held.log.stream?.ttlSeconds;
    held.timer?.cancel();
    this.use(held.log);
    if (ttlSeconds === undefined) return;
    const delayMs = Math.min(Math.max(pauseMs(ttlSeconds), againMs), holdMsMax);
    held.timer = this.#with.clock.after(delayMs, () => this.#keepUsing(held));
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
