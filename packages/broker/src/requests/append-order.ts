import { ApiError } from '@commitlog/api';
import type { Features } from '@commitlog/api/peer';
import type { Forwarding } from '@commitlog/cluster';
import type { Appended } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import { Hold, type HoldComponents } from '../routing/hold.js';
import type { LogRouter } from '../routing/log-router.js';
import type { Appender, WantedLog } from '../routing/routes.js';
import type { Admission } from './admission.js';
import { AppendQueue, type QueuedAppend, type Ways } from './append-queue.js';
import { AppendWindow } from './append-window.js';
import { batchWire, type ForwardedBatch, orderedBatchWire } from './append-wires.js';
import { Forwarder } from './forwarder.js';

export interface AppendOrderComponents extends HoldComponents {
  readonly router: LogRouter;
  readonly admission: Admission;
  readonly forwarding: Pick<Forwarding, 'open'>;
  readonly features: Features;
}

/** Maximum number of logs for which a session remembers that its last append has failed. */
const failedLogsMax = 4096;

/** The appends of one session: a queue for each log, and a stream to each node that gets some. */
export class AppendOrder {
  /** For `send` of an append. */
  readonly forwarder: Forwarder<ForwardedBatch, Appended>;
  readonly #with: AppendOrderComponents;
  readonly #caller: Caller;
  /** By the log's name. A queue is removed when it is idle, unless its last append has failed. */
  readonly #queues = new Map<string, AppendQueue>();
  /** The names of those idle queues, the oldest first. */
  readonly #failed = new Set<string>();
  #isClosed = false;

  constructor(caller: Caller, components: AppendOrderComponents) {
    this.#caller = caller;
    this.#with = components;
    const { router, forwarding, features } = components;
    this.forwarder = new Forwarder(router, (node) => {
      const call = forwarding.open(node, caller);
      return features.has('manyLogs') ? batchWire(call) : orderedBatchWire(call);
    });
  }

  /**
   * Sends an append after all earlier ones to its log: at once, if there is nothing to wait for.
   */
  add(log: string, append: QueuedAppend): Promise<Appended> {
    if (this.#isClosed) return Promise.reject(closed());
    return this.#queueOf(log).add(append);
  }

  /** Fails an append at once, so that a later one that needs it fails, too. */
  refuse(log: string, error: ApiError): Promise<never> {
    this.#queueOf(log).skip();
    return Promise.reject(error);
  }

  /** Fails the appends to a log that still wait for their turn. */
  giveUp(log: string, error: ApiError): void {
    this.#queues.get(log)?.giveUp(error);
  }

  /** Appends that still wait for their turn fail. */
  close(): void {
    this.#isClosed = true;
    for (const queue of [...this.#queues.values()]) if (!queue.isIdle) queue.giveUp(closed());
    this.forwarder.close();
  }

  #queueOf(log: string): AppendQueue {
    this.#failed.delete(log);
    return this.#queues.get(log) ?? this.#newQueue(log);
  }

  #newQueue(log: string): AppendQueue {
    const ways: Ways = {
      known: (wanted) => this.#with.admission.knownAppender(log, this.#caller, wanted),
      search: (wanted) => this.#search(log, wanted),
      behind: (taken) => this.#behind(taken),
    };
    const onIdle = (): void => this.#idle(log, queue);
    const hold = new Hold(log, this.#caller, this.#with);
    const queue = new AppendQueue({ ways, hold, window: new AppendWindow(this.#with.clock), onIdle });
    this.#queues.set(log, queue);
    return queue;
  }

  #idle(log: string, queue: AppendQueue): void {
    // A search for an append that was given up may end after its queue.
    if (this.#queues.get(log) !== queue) return;
    if (queue.hasLastFailed) this.#failed.add(log);
    else this.#queues.delete(log);
    if (this.#failed.size <= failedLogsMax) return;
    const [oldest = ''] = this.#failed;
    this.#failed.delete(oldest);
    this.#queues.delete(oldest);
  }

  async #search(log: string, wanted: WantedLog): Promise<Appender> {
    const { signal } = this.#caller;
    signal.throwIfAborted();
    const appender = await this.#with.admission.appenderOf(log, this.#caller, wanted);
    // The search may have waited long for the catalog. After the end of the call, the client may
    // have read the log, and sent the missing records again.
    signal.throwIfAborted();
    return appender;
  }

  /** An append that takes another way could overtake the unanswered ones. */
  #behind({ replica, node }: Appender): (found: Appender) => Appender | undefined {
    if (replica !== undefined) return (found) => (found.replica === replica ? found : undefined);
    const stream = this.forwarder.streamTo(node);
    return (found) => {
      if (found.replica !== undefined || stream?.isOver || this.#with.router.isSilent(node)) return undefined;
      // A node without a replica knows no leader, and finds each node of the log in turn.
      return found.node === node || found.follower === undefined ? { ...found, node } : undefined;
    };
  }
}

function closed(): ApiError {
  return new ApiError('CANCELLED', 'the session was closed before the append');
}
