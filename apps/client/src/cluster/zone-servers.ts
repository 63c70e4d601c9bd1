import type { logV1 } from '@commitlog/api/client';
import type { Clock, Timer } from '@commitlog/runtime';
import { CommitlogError } from '../errors.js';
import { settledOrLate } from '../waiting/settled-or-late.js';
import { answerOf, type Directory } from './directory.js';

export interface ZoneServersComponents {
  /** Asks a server which servers are in sync, another one each time if possible. */
  readonly ask: () => Promise<logV1.GetServersResponse>;
  readonly cluster: Pick<Directory, 'connected' | 'onConnected' | 'update'>;
  readonly clock: Clock;
  /** A clock whose timers do not keep the process alive. */
  readonly backgroundClock: Clock;
  readonly warn?: ((problem: CommitlogError) => void) | undefined;
}

const askEveryMs = 5000;
/** A server may be down, be cut off, or run a release that does not know the question. */
const askedMax = 3;
/** How long the first reads wait for an answer, and for the connections to the zone. */
const firstWaitMsMax = 2000;

/** Which servers are in the client's zone, and which are in sync. It asks only during reads. */
export class ZoneServers {
  readonly #zone: string;
  readonly #with: ZoneServersComponents;
  readonly #listeners = new Set<() => void>();
  #servers: readonly logV1.Server[] = [];
  /** Absent while it does not ask. */
  #informed: Promise<void> | undefined;
  #onConnected: (() => void) | undefined;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(zone: string, components: ZoneServersComponents) {
    this.#zone = zone;
    this.#with = components;
    components.cluster.onConnected(() => this.#onConnected?.());
  }

  /**
   * The best servers for a read: those in sync in the zone, otherwise those in sync, otherwise all.
   * It leaves out servers without a connection.
   */
  bestOf(addresses: readonly string[]): readonly string[] {
    const ready = addresses.filter((address) => this.#with.cluster.connected.has(address));
    const inSync = this.#servers.filter(({ rpcAddr, isInSync }) => isInSync && ready.includes(rpcAddr));
    const near = inSync.filter(({ zone }) => zone === this.#zone);
    return [near, inSync].find(({ length }) => length > 0)?.map(({ rpcAddr }) => rpcAddr) ?? ready;
  }

  /** Calls `listener` after each round of questions. Returns a function that unsubscribes. */
  watch(listener: () => void): () => void {
    this.#listeners.add(listener);
    // The questions may have stopped while the only read was between two attempts.
    void this.untilInformed();
    return () => this.#listeners.delete(listener);
  }

  /** Begins to ask, and resolves when a read can choose its server. Never throws. */
  untilInformed(): Promise<void> {
    this.#informed ??= settledOrLate(
      this.#ask().then(() => this.#untilConnected()),
      firstWaitMsMax,
      this.#with.clock,
    );
    return this.#informed;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#onConnected?.();
  }

  async #ask(): Promise<void> {
    const { ask, backgroundClock } = this.#with;
    for (let asked = 0; asked < askedMax && !this.#isClosed; asked += 1) {
      // Without an answer, the last one stays valid. Reads report their own failures.
      const response = await ask().catch(() => undefined);
      if (!response?.servers.some(({ isInSync }) => isInSync !== undefined)) continue;
      this.#learn(response);
      break;
    }
    if (this.#isClosed) return;
    for (const listener of [...this.#listeners]) listener();
    this.#timer = backgroundClock.after(askEveryMs, () => {
      if (this.#listeners.size === 0) this.#informed = undefined;
      else void this.#ask();
    });
  }

  #learn(response: logV1.GetServersResponse): void {
    const { cluster, warn } = this.#with;
    this.#servers = response.servers;
    cluster.update(answerOf(response));
    const zones = [...new Set(response.servers.flatMap(({ zone }) => zone ?? []))].sort();
    if (zones.includes(this.#zone)) return;
    const found = zones.length === 0 ? 'no node has the setting `zone`' : `the zones are ${zones.join(', ')}`;
    const message = `zone: no node is in the zone "${this.#zone}", so reads use any node: ${found}`;
    warn?.(new CommitlogError('INVALID_ARGUMENT', message));
  }

  #untilConnected(): Promise<void> {
    const { cluster } = this.#with;
    const isAwaited = ({ zone, isInSync, rpcAddr }: logV1.Server): boolean =>
      zone === this.#zone && isInSync === true && !cluster.connected.has(rpcAddr);
    return new Promise((resolve) => {
      this.#onConnected = () => {
        if (this.#isClosed || !this.#servers.some(isAwaited)) resolve();
      };
      this.#onConnected();
    });
  }
}
