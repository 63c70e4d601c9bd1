import { addressesOf } from '@commitlog/agent/sim/network/gossip.js';
import { ChannelCredentials } from '@commitlog/api/client';
import { ClientScope } from '../../src/connection/scopes.js';
import { CommitlogError } from '../../src/errors.js';
import { Client as CommitlogClient } from '../../src/handles/client.js';
import { bytes } from '../../src/public/codec.js';
import type { Commitlog } from '../../src/public/commitlog.js';
import type { Producer } from '../../src/public/producer.js';
import { type Client, type ClientComponents, mebibyte } from './client.js';
import { ClusterChannel } from './cluster-channel.js';
import type { Attempt } from './history.js';

export interface SdkClientInit {
  readonly name: string;
  /** Default: longer than any fault. */
  readonly deadlineMs?: number;
  /** Whether it calls `log.append`, which continues after a failure. Default: it uses producers. */
  readonly isIndependent?: boolean;
}

/** Of each producer. */
export const pendingBytesMax: number = 4 * mebibyte;

/** The real SDK, used through its public interface. Only its gRPC channel is simulated. */
export class SdkClient implements Client {
  readonly name: string;
  readonly #isIndependent: boolean;
  readonly #commitlog: Commitlog;
  readonly #producers = new Map<string, Producer<Uint8Array>>();

  constructor({ name, deadlineMs = 60_000, isIndependent = false }: SdkClientInit, components: ClientComponents) {
    const { clock, random } = components.world;
    this.name = name;
    this.#isIndependent = isIndependent;
    const servers = components.fleet.nodes.map(({ node }) => addressesOf(node).address);
    const scope = new ClientScope(
      { servers, deadlineMs, pendingBytesMax },
      {
        clock,
        backgroundClock: clock,
        random: random.fork(name),
        host: name,
        defer: (work) => void clock.after(0, work),
        credentials: ChannelCredentials.createInsecure(),
        openChannel: (cluster) => new ClusterChannel(name, cluster, components),
      },
    );
    this.#commitlog = new CommitlogClient(scope, bytes());
  }

  async append(log: string, { value, settle }: Attempt): Promise<void> {
    const producer = this.#isIndependent ? undefined : this.#producerOf(log);
    void (producer ?? this.#commitlog.log(log)).append(value).then(
      ({ offset }) => settle(offset),
      (error: unknown) => {
        if (!(error instanceof CommitlogError)) throw error;
        settle(error.outcome === 'not-applied' ? 'not-applied' : 'unknown', `${error.code}: ${error.message}`);
      },
    );
    // The append reports the same error.
    await producer?.ready.catch(() => {});
  }

  close(): Promise<void> {
    for (const producer of this.#producers.values()) producer.abort(new Error('the program ends'));
    return this.#commitlog.close();
  }

  #producerOf(log: string): Producer<Uint8Array> {
    const producer = this.#producers.get(log) ?? this.#commitlog.log(log).producer();
    this.#producers.set(log, producer);
    return producer;
  }
}
