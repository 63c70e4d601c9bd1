import type { Clock, Timer } from '@commitlog/runtime';
import type { ByName } from '../by-name.js';
import type { ClusterServer } from '../cluster/directory.js';

/** Returns the same list for equal lists of servers. Thousands of logs have only a few. */
export type ShareServers = (servers: readonly ClusterServer[]) => readonly ClusterServer[];

interface Sleeper {
  /** @returns whether the scope was idle, and sleeps now */
  trySleep(share: ShareServers): boolean;
}

const sweepEveryMs = 10_000;
/** This number of scopes stay awake when they are idle, so a client with few logs has no sweeps. */
const awakeMin = 8;
/**
 * How long, and how many, sleeping scopes are kept without a handle. Many programs get a new handle
 * for each append, and would otherwise open a new producer each time.
 */
const keptMax = { ms: 3_600_000, scopes: 100_000 };

/**
 * The scopes of a client's logs. A client may use any number of logs in its life, so idle
 * scopes go to sleep, and are later left to the garbage collector. A scope keeps its name
 * while the program has a handle of it, so all handles of a name keep one order.
 */
export class ScopeTable<Scope extends Sleeper> {
  /** The newest shared scope of each log. */
  readonly byName: ByName<Scope>;
  readonly #clock: Clock;
  /** Includes those that are closing. */
  readonly #awake: Set<Scope> = new Set();
  /** When each went to sleep, by the monotonic clock; oldest first. */
  readonly #sleeping: Map<Scope, number> = new Map();
  #timer: Timer | undefined;

  /** @param clock its timers must not keep the process alive */
  constructor(byName: ByName<Scope>, clock: Clock) {
    this.byName = byName;
    this.#clock = clock;
  }

  get all(): readonly Scope[] {
    return [...new Set([...this.#awake, ...this.byName.values()])];
  }

  get awake(): ReadonlySet<Scope> {
    return this.#awake;
  }

  noteAwake(scope: Scope): void {
    this.#sleeping.delete(scope);
    this.#awake.add(scope);
    this.#sweepLater();
  }

  noteClosed(scope: Scope): void {
    this.#sleeping.delete(scope);
    this.#awake.delete(scope);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #sweepLater(): void {
    if (this.#awake.size <= awakeMin && this.#sleeping.size === 0) return;
    this.#timer ??= this.#clock.after(sweepEveryMs, () => {
      this.#timer = undefined;
      this.#sweep();
      this.#sweepLater();
    });
  }

  #sweep(): void {
    const nowMs = this.#clock.monotonicMs();
    const share = serverSharing();
    for (const scope of this.#awake) {
      if (this.#awake.size <= awakeMin) break;
      if (!scope.trySleep(share)) continue;
      this.#awake.delete(scope);
      this.#sleeping.set(scope, nowMs);
    }
    for (const [scope, sinceMs] of this.#sleeping) {
      if (nowMs - sinceMs < keptMax.ms && this.#sleeping.size <= keptMax.scopes) break;
      this.#sleeping.delete(scope);
    }
  }
}

function serverSharing(): ShareServers {
  const lists = new Map<string, readonly ClusterServer[]>();
  return (servers) => {
    const key = JSON.stringify(servers);
    if (!lists.has(key)) lists.set(key, servers);
    return lists.get(key)!;
  };
}
