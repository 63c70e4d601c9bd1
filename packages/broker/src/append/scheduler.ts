import { ApiError } from '@commitlog/api';
import { logsMax } from '@commitlog/catalog';
import { watchAbort } from '../routing/log-events.js';
import { AppendMemory, ClientMemory } from './memory.js';
import { ClientPace, Pacer } from './pacer.js';
import { type Append, AppendQueue, type QueueComponents, type QueueOwner } from './queue.js';

/**
 * The one place in a node where appends wait. Each takes its memory from one budget (`memory.ts`),
 * and enters a queue that keeps its order (`queue.ts`). One loop drains the queues of all clients
 * (`pacer.ts`), and the groups propose what it sends in rounds (`rounds.ts`). If a log cannot take
 * an append, its queue sleeps until an event (`wait.ts`), as far as the kind of client allows that
 * (`policy.ts`).
 */
export class AppendScheduler {
  readonly #shared: QueueComponents;

  constructor({ router, logs, wakeup, clock, observeWait }: Omit<QueueComponents, 'memory' | 'pacer'>) {
    this.#shared = { router, logs, wakeup, clock, observeWait, memory: new AppendMemory(), pacer: new Pacer(clock) };
  }

  /** See {@link Pacer.hold}. */
  hold(isHeld: (log: string) => boolean): () => void {
    return this.#shared.pacer.hold(isHeld);
  }

  /** Adds a connection, a stream or a single request. The scheduler keeps no idle client. */
  client(): ScheduledClient {
    return new ScheduledClient(this.#shared);
  }
}

/** The queues of one client. They share its turns, its window and its part of the memory. */
export class ScheduledClient implements QueueOwner {
  readonly pace: ClientPace = new ClientPace();
  readonly memory: ClientMemory = new ClientMemory();
  readonly #with: QueueComponents;
  /** The ordered queues that have appends, by the name of their log. */
  readonly #queues = new Map<string, AppendQueue>();
  /** The other logs whose last append has failed, the oldest first. */
  readonly #failed = new Set<string>();
  #isClosed = false;
  #stopWatching: (() => void) | undefined;

  constructor(components: QueueComponents) {
    this.#with = components;
  }

  /** @param append if it is ordered, it has the same caller as the client's other ordered ones */
  submit<Result>(append: Append<Result>): Promise<Result> {
    const { log, policy, caller } = append;
    const { signal } = caller;
    if (this.#isClosed && policy.isOrdered) return Promise.reject(closed());
    if (signal.aborted) return Promise.reject(signal.reason);
    const refusal = this.#with.memory.take(this.memory, append);
    if (refusal !== undefined) return policy.isOrdered ? this.refuse(log, refusal) : Promise.reject(refusal);
    if (policy.isOrdered) return this.#queueOf(log, signal).add(append);
    const queue = new AppendQueue(log, this, this.#with);
    return queue.add(append).finally(watchAbort(signal, () => queue.giveUp(signal.reason)));
  }

  /** Fails an ordered append at once, so that a later one that needs it fails, too. */
  refuse(log: string, error: ApiError): Promise<never> {
    const queue = this.#queues.get(log);
    if (queue === undefined) this.#rememberFailure(log);
    else queue.skip();
    return Promise.reject(error);
  }

  /** Fails the ordered appends to a log that still wait. */
  giveUp(log: string, error: ApiError): void {
    this.#queues.get(log)?.giveUp(error);
  }

  /** Fails all ordered appends that still wait, and all later ones. */
  close(): void {
    this.#isClosed = true;
    if (this.#queues.size > 0) this.#giveUpAll(closed());
  }

  onIdle(queue: AppendQueue): void {
    // A search for an append that was given up may end after its queue.
    if (this.#queues.get(queue.log) !== queue) return;
    this.#queues.delete(queue.log);
    if (this.#queues.size === 0) this.#stopWatching?.();
    if (queue.hasLastFailed) this.#rememberFailure(queue.log);
  }

  #giveUpAll(error: unknown): void {
    for (const queue of this.#queues.values()) queue.giveUp(error);
  }

  #queueOf(log: string, signal: AbortSignal): AppendQueue {
    // A front end that has stopped reading notices the end of its call only after the next answer.
    if (this.#queues.size === 0) this.#stopWatching = watchAbort(signal, () => this.#giveUpAll(signal.reason));
    let queue = this.#queues.get(log);
    if (queue === undefined) {
      queue = new AppendQueue(log, this, this.#with);
      this.#queues.set(log, queue);
      if (this.#failed.delete(log)) queue.skip();
    }
    return queue;
  }

  #rememberFailure(log: string): void {
    this.#failed.add(log);
    if (this.#failed.size > logsMax) this.#failed.delete(this.#failed.values().next().value!);
  }
}

function closed(): ApiError {
  return new ApiError('CANCELLED', 'the session was closed before the append');
}
