import type { ClientScope } from '../connection/scopes.js';
import { closed } from '../failures.js';
import type { Codec } from '../public/codec.js';
import type { Consumer, WorkerSettings } from '../public/consumer.js';
import { settledOrLate } from '../waiting/settled-or-late.js';
import { ConnectedWorld } from './connected-world.js';
import { CursorReading, type CursorReadingInit } from './cursor-reading.js';
import { type GroupComponents, GroupConsumer } from './group-consumer.js';
import { GroupSyncs } from './membership/syncs.js';
import { ReadTurns } from './reading/read-turns.js';
import { checkedSettings } from './settings.js';

const clients = new WeakMap<ClientScope, Consumers>();

/** The one that all handles of a client share. */
export function consumersOf(scope: ClientScope): Consumers {
  const known = clients.get(scope);
  if (known !== undefined) return known;
  const consumers = new Consumers(scope);
  clients.set(scope, consumers);
  scope.onClosing(() => consumers.close());
  return consumers;
}

/** The consumers of a client. They share one call per second to the cluster. */
class Consumers {
  readonly #scope: ClientScope;
  readonly #shared: GroupComponents;
  readonly #consumers = new Set<{ close(): Promise<void>; abandon(): void }>();

  constructor(scope: ClientScope) {
    const world = new ConnectedWorld(scope);
    this.#scope = scope;
    const turns = new ReadTurns(world.clock);
    this.#shared = { world, syncs: new GroupSyncs(world), turns, observerOf: scope.components.consumerObserver };
  }

  /** @throws CommitlogError `INVALID_ARGUMENT`, `CLOSED` */
  open<T>(settings: WorkerSettings<T>, codec: Codec<T>): Consumer<T> {
    const checked = checkedSettings(settings, codec);
    if (this.#scope.isClosed) throw closed('the client');
    const consumer: GroupConsumer<T> = new GroupConsumer(checked, this.#shared, () => this.#consumers.delete(consumer));
    this.#consumers.add(consumer);
    return consumer;
  }

  /** A read that continues where the last one with the same cursor ended. */
  read<T>(init: CursorReadingInit<T>): CursorReading<T> {
    const reading: CursorReading<T> = new CursorReading(init, {
      ...this.#shared,
      onOver: () => this.#consumers.delete(member),
    });
    const abandon = (): void => reading.abandon();
    const close = (): Promise<void> => {
      // The loop must not take this for the end of the log.
      abandon();
      return reading.close();
    };
    const member = { close, abandon };
    this.#consumers.add(member);
    return reading;
  }

  /** Stops all consumers. Handlers that run longer than the deadline are left behind. */
  async close(): Promise<void> {
    const { clock } = this.#shared.world;
    const consumers = [...this.#consumers];
    const ended = Promise.all(consumers.map((consumer) => consumer.close()));
    await settledOrLate(ended, this.#scope.init.deadlineMs, clock);
    for (const consumer of this.#consumers) consumer.abandon();
    this.#shared.syncs.close();
  }
}
