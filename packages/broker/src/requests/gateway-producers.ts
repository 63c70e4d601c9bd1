import { Buffer } from 'node:buffer';
import type { RequestProducer } from '@commitlog/replicated-log';
import type { Random } from '@commitlog/runtime';

/** Number of logs whose producers are remembered. */
const logsMax = 10_000;

/** The producers for one log. */
interface Pool {
  /** Those that no request uses. */
  readonly free: RequestProducer[];
  /** The number of all, including those in use. */
  size: number;
}

/** What has become of a request. After `failed`, it is unknown which sequence the log expects. */
export type RequestEnd = 'appended' | 'refused' | 'failed';

/**
 * This node's producers for HTTP requests without a producer, so that these can be repeated, too.
 * Each request has a producer to itself: requests of one log may arrive in any order.
 *
 * Each id takes memory in its log. So if this node loses track of a producer's sequence, it uses
 * the same id again with a higher epoch, and a log sees only as many ids as concurrent requests.
 */
export class GatewayProducers {
  readonly #run: string;
  #lastEpoch = 0;
  /** By the id of their log. The least recently used comes first. */
  readonly #pools: Map<string, Pool> = new Map();

  constructor(random: Random) {
    this.#run = Buffer.from(random.bytes(6)).toString('base64url');
  }

  /** A producer with the number of its next request. The caller must {@link release} it. */
  take(log: string): RequestProducer {
    const pool = this.#pools.get(log) ?? { free: [], size: 0 };
    this.#pools.delete(log);
    if (this.#pools.size >= logsMax) this.#forgetOldest();
    this.#pools.set(log, pool);
    const free = pool.free.pop();
    if (free !== undefined) return free;
    pool.size += 1;
    // The header of an HTTP client cannot begin with a space, so no client can use this producer.
    return this.#inNewEpoch(` ${this.#run}.${pool.size.toString(36)}`);
  }

  release(log: string, { id, epoch, sequence }: RequestProducer, end: RequestEnd): void {
    const { free } = this.#pools.get(log)!;
    if (end === 'failed') free.push(this.#inNewEpoch(id));
    else free.push({ id, epoch, sequence: end === 'appended' ? sequence + 1 : sequence });
  }

  #inNewEpoch(id: string): RequestProducer {
    this.#lastEpoch += 1;
    return { id, epoch: this.#lastEpoch, sequence: 0 };
  }

  /** Keeps the pools with running requests, which a new epoch would fence. */
  #forgetOldest(): void {
    for (const [log, { free, size }] of this.#pools) {
      if (free.length === size) this.#pools.delete(log);
      if (this.#pools.size < logsMax) return;
    }
  }
}

/** Whether a client uses the id of such a producer. */
export function isGatewayProducer({ id }: RequestProducer): boolean {
  return id.startsWith(' ');
}
