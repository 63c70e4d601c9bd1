import { ApiError } from '@commitlog/api';
import type { Clock, Timer } from '@commitlog/runtime';
import type { World } from '@commitlog/simulation/cluster';

/** A process at one end of a connection. */
export interface Endpoint {
  readonly node: string;
  /** Its timers wait while the process is paused, and end with the process. */
  readonly clock: Clock;
  readonly isDead: boolean;
  /** Default: it is a node. */
  readonly isClient?: boolean;
}

/** As in `ApiChannel`: a connection without answers to its pings is closed after this time. */
const silentMsMax = 5000;
const retransmitMs = 250;

/**
 * One direction of a TCP connection. Messages arrive once and in order. A lost packet or a cut link
 * delays them.
 */
export class Pipe {
  readonly #from: Endpoint;
  readonly #to: Endpoint;
  readonly #world: World;
  /** Messages that wait for a cut link. */
  readonly #unsent: (() => void)[] = [];
  readonly #inFlight: (() => void)[][] = [];
  #lastDueMs = 0;
  #isClosed = false;

  constructor(from: Endpoint, to: Endpoint, world: World) {
    this.#from = from;
    this.#to = to;
    this.#world = world;
  }

  /** @param arrive runs in the receiving process */
  send(arrive: () => void): void {
    if (this.#unsent.push(arrive) === 1) this.#transmit();
  }

  /** Messages that are on their way still arrive. */
  close(): void {
    this.#isClosed = true;
  }

  #transmit(): void {
    const world = this.#world;
    const { random, plan, nowMs } = world;
    if (this.#isClosed || this.#from.isDead) return;
    if (world.isCut(this.#from.node, this.#to.node)) {
      world.clock.after(retransmitMs, () => this.#transmit());
      return;
    }
    const isLost = !world.isHealed && random.chance(plan.lossRate);
    const delayMs = 1 + random.below(plan.networkMsMax) + (isLost ? retransmitMs : 0);
    this.#inFlight.push(this.#unsent.splice(0));
    this.#lastDueMs = Math.max(this.#lastDueMs, nowMs + delayMs);
    this.#to.clock.after(this.#lastDueMs - nowMs, () => {
      for (const arrive of this.#inFlight.shift()!) arrive();
    });
  }
}

/** The TCP connection of one call. It breaks when a process has ended, or after a long cut. */
export class Connection {
  readonly toServer: Pipe;
  readonly toClient: Pipe;
  readonly #client: Endpoint;
  readonly #server: Endpoint;
  readonly #world: World;
  readonly #onBroken: (side: 'client' | 'server', error: ApiError) => void;
  #timer: Timer;

  constructor(
    { client, server }: { readonly client: Endpoint; readonly server: Endpoint },
    world: World,
    onBroken: (side: 'client' | 'server', error: ApiError) => void,
  ) {
    this.toServer = new Pipe(client, server, world);
    this.toClient = new Pipe(server, client, world);
    this.#client = client;
    this.#server = server;
    this.#world = world;
    this.#onBroken = onBroken;
    this.#timer = this.#watch(0);
  }

  /** Each side notices at another time, so the server may work on after the client's error. */
  break(): void {
    const { random } = this.#world;
    this.close();
    const tell = (side: 'client' | 'server', code: 'UNAVAILABLE' | 'CANCELLED') => () =>
      this.#onBroken(side, new ApiError(code, 'the connection was lost'));
    this.#client.clock.after(random.pick([0, 20]), tell('client', 'UNAVAILABLE'));
    this.#server.clock.after(random.pick([0, 20, 500]), tell('server', 'CANCELLED'));
  }

  close(): void {
    this.#timer.cancel();
    this.toServer.close();
    this.toClient.close();
  }

  #watch(silentMs: number): Timer {
    const [world, client, server] = [this.#world, this.#client, this.#server];
    return world.clock.after(retransmitMs, () => {
      const isCut = world.isCut(client.node, server.node) || world.isCut(server.node, client.node);
      const hasEnded = client.isDead || server.isDead;
      // The kernel resets the connections of an ended process, unless the power was cut.
      const isReset = hasEnded && !isCut && silentMs === 0 && world.random.chance(0.7);
      if (isReset || silentMs >= silentMsMax) this.break();
      else this.#timer = this.#watch(isCut || hasEnded ? silentMs + retransmitMs : 0);
    });
  }
}
