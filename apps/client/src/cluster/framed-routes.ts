import type { FramedRoute } from '@commitlog/api/client';
import type { Clock } from '@commitlog/runtime';
import { type CallRole, roleKey, serverKey } from './balancer.js';
import type { Directory } from './directory.js';
import { roleOf } from './resolver.js';

export interface FramedRoutesComponents {
  readonly cluster: Pick<Directory, 'connected' | 'coordinator'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** See `ApiChannel.connectFrames`. */
  readonly connectFrames: (server: string, lane: string) => Promise<boolean>;
}

/** A client is busy from this rate of calls on. Fewer would not repay another handshake. */
const busy = { calls: 16, withinMs: 1000 };
/** These calls must wait neither for a quota on appends, nor behind the responses of reads. */
const lane = 'requests';

/**
 * Puts the unary calls of a busy client on frames, to the servers that the balancer would choose.
 * A call never waits for such a connection, but uses gRPC until it is open.
 */
export class FramedRoutes {
  readonly #with: FramedRoutesComponents;
  readonly #turns: Map<CallRole, number> = new Map();
  #calls = 0;
  #countedSinceMs: number = Number.NEGATIVE_INFINITY;

  constructor(components: FramedRoutesComponents) {
    this.#with = components;
  }

  routeOf(method: string, metadata: Readonly<Record<string, string>> = {}): FramedRoute | undefined {
    const { cluster, connectFrames } = this.#with;
    if (!this.#isBusy()) return undefined;
    const framedTo = metadata[serverKey] ?? this.#serverFor(roleOf(method, metadata[roleKey]));
    if (framedTo === undefined || !cluster.connected.has(framedTo)) return undefined;
    void connectFrames(framedTo, lane);
    return { framedTo, lane };
  }

  /** Counts a call. A client that has been busy keeps its connections, and so stays on them. */
  #isBusy(): boolean {
    if (this.#calls === busy.calls) return true;
    const nowMs = this.#with.clock.monotonicMs();
    if (nowMs - this.#countedSinceMs > busy.withinMs) [this.#calls, this.#countedSinceMs] = [0, nowMs];
    this.#calls += 1;
    return false;
  }

  #serverFor(role: CallRole): string | undefined {
    const { connected, coordinator } = this.#with.cluster;
    if (role === 'coordinator' && coordinator !== undefined) return coordinator;
    const turn = this.#turns.get(role) ?? 0;
    this.#turns.set(role, (turn + 1) % 0x4000_0000);
    return [...connected][turn % connected.size];
  }
}
