import type { Forwarding } from '@commitlog/cluster';
import { ofThisNode } from '@commitlog/cluster';
import type { Marker } from '@commitlog/replicated-log';
import { hasErrorCode } from '@commitlog/runtime';
import { type AppendPolicy, policies } from '../append/policy.js';
import type { AppendScheduler } from '../append/scheduler.js';
import type { Obstacle } from '../append/wait.js';
import type { MarkedLog, WaitReason } from '../calls/append-types.js';
import type { Caller } from '../calls/call.js';
import { withApiErrors } from '../routing/errors.js';
import type { EventSources } from '../routing/log-events.js';
import type { LogRouter } from '../routing/log-router.js';
import type { Appender, LocatedLog } from '../routing/routes.js';
import { settled } from '../routing/settling.js';
import type { Admission } from './admission.js';
import { type ForwardedMarker, markerWire } from './append-wires.js';
import { Forwarder, type ForwardingStream } from './forwarder.js';
import { RoutedAppend } from './routed-append.js';

export interface LogMarkersComponents extends EventSources {
  readonly scheduler: AppendScheduler;
  readonly router: LogRouter;
  readonly admission: Admission;
  readonly forwarding: Pick<Forwarding, 'openStream'>;
}

type MarkerForwarder = Forwarder<ForwardedMarker, 'marked'>;

/** Appends the markers of transactions, from any node. No session can reach this class. */
export class LogMarkers {
  readonly #with: LogMarkersComponents;
  readonly #forwarder: MarkerForwarder;

  constructor(components: LogMarkersComponents) {
    this.#with = components;
    const { router, forwarding } = components;
    // All markers for another node share a stream, which does not end with one of them.
    this.#forwarder = new Forwarder(router, (node) => markerWire(forwarding.openStream(node, ofThisNode)));
  }

  /** See `Broker.mark`. */
  async mark(log: MarkedLog, marker: Marker, call: Pick<Caller, 'signal' | 'timesForwarded'>): Promise<void> {
    const { scheduler } = this.#with;
    // An error may reach a client, so it must not suggest the names of other logs.
    const caller = {
      principal: ofThisNode.principal,
      mayUse: () => false,
      deadlineMs: Number.POSITIVE_INFINITY,
      ...call,
    };
    try {
      await scheduler.client().submit(new MarkerAppend(log, marker, caller, this.#forwarder, this.#with));
    } catch (error) {
      if (marker.kind === 'begin' || !hasErrorCode(error, 'LOG_NOT_FOUND')) throw error;
    }
  }
}

/**
 * How a marker reaches a replica or another node. `begin` finds its log as a batch does. A final
 * marker also reaches a deleted log, because forks read it, and an undeletion may bring it back.
 */
class MarkerAppend extends RoutedAppend<unknown> {
  readonly policy: AppendPolicy;
  readonly bytes: number = 0;
  readonly #logId: string;
  readonly #marker: Marker;
  readonly #forwarder: MarkerForwarder;
  readonly #with: LogMarkersComponents;

  constructor(
    log: MarkedLog,
    marker: Marker,
    caller: Caller,
    forwarder: MarkerForwarder,
    components: LogMarkersComponents,
  ) {
    super(log.name, { logId: log.id }, caller, components.admission);
    this.policy = caller.timesForwarded === 0 ? policies.marker : policies.forwardedRequest;
    this.#logId = log.id;
    this.#marker = marker;
    this.#forwarder = forwarder;
    this.#with = components;
  }

  override async search(onWait: (reason: WaitReason) => void): Promise<Appender> {
    if (this.#marker.kind === 'begin') return await super.search(onWait);
    const { router } = this.#with;
    const locateAgain = (): Promise<LocatedLog> => router.locateStored(this.#logId);
    const found = await settled(await locateAgain(), { locateAgain, onWait, signal: this.caller.signal }, this.#with);
    return router.appenderAt(found, this.caller);
  }

  override streamTo(node: string): ForwardingStream | undefined {
    return this.#forwarder.streamTo(node);
  }

  /** A fence holds back only records. */
  override obstacleBefore(appender: Appender): Obstacle | undefined {
    return appender.replica === undefined ? super.obstacleBefore(appender) : undefined;
  }

  send(appender: Appender): Promise<unknown> {
    const { log, caller } = this;
    const { signal, timesForwarded } = caller;
    const marker = this.#marker;
    if (appender.replica !== undefined) return withApiErrors(appender.replica.mark(marker, { signal }));
    const passed = { log, logId: this.#logId, marker, isRepeatable: true, timesForwarded: timesForwarded + 1 };
    return this.#forwarder.passOn(appender, passed, caller, signal);
  }
}
