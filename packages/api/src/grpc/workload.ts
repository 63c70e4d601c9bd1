import { ApiError } from '../errors.js';
import type { Principal } from './security.js';

/**
 * Calls whose handlers have not settled. A call that has ended for its client, by a deadline or a
 * reset, still counts: its handler holds the received messages.
 */
export class Workload {
  readonly #limits: { readonly streamsMax: number; readonly callsMax: number };
  readonly #perConnection = new WeakMap<object, number>();
  readonly #waiting: Array<() => void> = [];
  #size = 0;
  #sizeOfClients = 0;

  constructor(limits: { readonly streamsMax: number; readonly callsMax: number }) {
    this.#limits = limits;
  }

  /**
   * Adds a call of a connection.
   *
   * @param caller calls of nodes do not count towards `callsMax`, so that clients cannot stop a
   * cluster; `streamsMax` limits them per connection
   * @returns a function to call once when the handler has settled
   * @throws ApiError `OVERLOADED`
   */
  enter(connection: object, caller: Principal['kind']): () => void {
    const { streamsMax, callsMax } = this.#limits;
    const ofConnection = this.#perConnection.get(connection) ?? 0;
    if (ofConnection >= streamsMax) throw overloaded(`${streamsMax} calls of this connection`);
    if (caller !== 'node' && this.#sizeOfClients >= callsMax) throw overloaded(`${callsMax} calls`);
    this.#add(connection, caller, 1);
    return () => this.#add(connection, caller, -1);
  }

  /** Resolves when all handlers have settled. */
  settled(): Promise<void> {
    if (this.#size === 0) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #add(connection: object, caller: Principal['kind'], change: 1 | -1): void {
    this.#size += change;
    if (caller !== 'node') this.#sizeOfClients += change;
    this.#perConnection.set(connection, (this.#perConnection.get(connection) ?? 0) + change);
    if (this.#size > 0) return;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

function overloaded(what: string): ApiError {
  return new ApiError('OVERLOADED', `${what} are in progress, which is the limit: try again`, {
    retryAfterMs: 100,
  });
}
