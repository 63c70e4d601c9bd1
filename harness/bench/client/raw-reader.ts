import { type ApiChannel, ApiError, logV1 } from '@commitlog/api';
import { batches, records } from '@commitlog/record';
import { rateSince } from '../../../scripts/kit/load.js';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';

/** Reads without the SDK: a plain loop over a follower's stream, without any recovery. */
export class RawReader {
  readonly #followers: readonly ApiChannel[];

  constructor(cluster: ProcessCluster, leader: NodeProcess) {
    const channelOf = (node: NodeProcess): ApiChannel => cluster.channel(cluster.addressOf(node));
    this.#followers = cluster.nodes.filter((node) => node !== leader).map(channelOf);
  }

  /**
   * Resolves when every follower has all committed records, so that reads measure no catching up.
   */
  async caughtUp(): Promise<void> {
    for (const follower of this.#followers) {
      for (let tries = 1; ; tries += 1) {
        try {
          for await (const _ of lastOf(follower, 1)) {
            // What it says does not matter.
          }
          break;
        } catch (error) {
          if (tries === 24 || !(error instanceof ApiError) || error.code !== 'NO_LEADER') throw error;
        }
      }
    }
  }

  /** Reads the last `count` records. Returns records per second. */
  async read(count: number): Promise<number> {
    const beganMs = performance.now();
    let [found, bytes] = [0, 0];
    for await (const { batches: received } of lastOf(this.#followers[0]!, count)) {
      const stored = Buffer.from(received.buffer, received.byteOffset, received.length);
      for (const batch of batches(stored)) {
        for (const record of records(batch)) {
          found += 1;
          bytes += record.value.length;
        }
      }
    }
    if (found < count || bytes < count) throw new Error(`read ${found} records, expected ${count}`);
    return rateSince(beganMs, found);
  }
}

function lastOf(server: ApiChannel, count: number): AsyncIterable<logV1.ReadResponse> {
  const from = { $case: 'last', value: BigInt(count) } as const;
  const consistency = logV1.Consistency.LINEARIZABLE;
  return server.client(logV1.LogDefinition).read({ log: '', from, follow: false, consistency, responseBytesMax: 0 });
}
