import type { Features } from '@commitlog/api/peer';
import type { CatalogLog } from '@commitlog/catalog';
import type { Forwarding } from '@commitlog/cluster';
import type { ExpiredTombstones, Marker } from '@commitlog/replicated-log';
import type { Logger, Random } from '@commitlog/runtime';
import { AppendScheduler } from './append/scheduler.js';
import type { MarkedLog, WaitObserver } from './calls/append-types.js';
import type { Call, Caller } from './calls/call.js';
import type { CheckedKeys } from './calls/read-types.js';
import { Rates, type RatesComponents } from './quotas/rates.js';
import { Throttle, type Traffic } from './quotas/throttle.js';
import { HiddenValues, type HiddenValuesComponents } from './reads/hidden-values.js';
import { KeyIndexes, type KeyIndexesComponents } from './reads/key-index/key-indexes.js';
import { KeyLookups } from './reads/key-lookups.js';
import { LogReader, type LogReaderComponents } from './reads/log-reader.js';
import { StrayKeys } from './reads/stray-keys.js';
import { TimeSearches } from './reads/time-searches.js';
import { Admission } from './requests/admission.js';
import { JsonChecks } from './requests/json-checks.js';
import { LogMarkers } from './requests/log-markers.js';
import { LogRequests } from './requests/log-requests.js';
import { OpenAttempts } from './requests/open-attempts.js';
import { PlacementChecks } from './requests/placement-checks.js';
import { StreamUses, type StreamUsesComponents } from './requests/stream-uses.js';
import { LogLeaders } from './routing/log-leaders.js';
import type { LogRouterComponents } from './routing/log-router.js';
import { LogRouter } from './routing/log-router.js';
import { ClosedTargets } from './schedules/closed-targets.js';
import { ScheduleAdmission } from './schedules/schedule-admission.js';
import { ScheduleLists } from './schedules/schedule-lists.js';
import { Schedulers, type SchedulersComponents } from './schedules/schedulers.js';
import { Session, type SessionComponents } from './session.js';

export interface BrokerComponents
  extends LogRouterComponents,
    RatesComponents,
    Pick<KeyIndexesComponents, 'keyIndexBytesMax'>,
    Pick<SchedulersComponents, 'confirmedMs' | 'isNeededByBackup' | 'onScheduleTrim'>,
    Pick<LogReaderComponents, 'catalogReplica' | 'security'> {
  readonly forwarding: Pick<Forwarding, 'open' | 'openStream'>;
  /** What all nodes of the cluster can do. */
  readonly features: Features;
  /** Whether this node gives up its leaderships, because it stops. */
  readonly isStopping: () => boolean;
  /** Tells the leader of the catalog that clients have used these logs. */
  readonly reportUse: StreamUsesComponents['report'];
  readonly random: Random;
  /** Gets problems with misplaced keys and with the indexes of keys. Default: none. */
  readonly logger?: Pick<Logger, 'warn'>;
  /** For metrics. Default: none. */
  readonly observeWait?: WaitObserver | undefined;
}

/** The way to the logs of the cluster. A node has one, which all its listeners share. */
export class Broker {
  /** What each subject has used of its quotas. */
  readonly rates: Rates;
  /** Deliver the scheduled records. Tell them of changes of leaders. */
  readonly schedulers: Schedulers;
  readonly #parts: SessionComponents;
  readonly #uses: StreamUses;
  readonly #markers: LogMarkers;
  readonly #strayKeys: StrayKeys;
  readonly #indexes: KeyIndexes;
  readonly #placements: PlacementChecks;
  readonly #searchParts: Omit<HiddenValuesComponents, 'signal'>;

  constructor(components: BrokerComponents) {
    this.rates = new Rates(components);
    const routed = { ...components, router: new LogRouter(components) };
    this.#uses = new StreamUses({ clock: components.clock, report: components.reportUse });
    this.#strayKeys = new StrayKeys(routed);
    this.#indexes = new KeyIndexes(components);
    this.#placements = new PlacementChecks({ ...routed, strayKeys: this.#strayKeys });
    const schedulers = new Schedulers({ ...components, openSession: (caller) => this.session(caller) });
    this.schedulers = schedulers;
    const reader = new LogReader(routed);
    const closedTargets = new ClosedTargets({ ...components, reader });
    const scheduleAdmission = new ScheduleAdmission({ ...components, schedulers, closedTargets });
    const admission = new Admission({ ...routed, uses: this.#uses, placements: this.#placements, scheduleAdmission });
    const scheduler = new AppendScheduler(routed);
    this.#searchParts = { ...components, reader, strayKeys: this.#strayKeys };
    this.#markers = new LogMarkers({ ...routed, admission, scheduler });
    this.#parts = {
      ...routed,
      admission,
      scheduleAdmission,
      scheduleLists: new ScheduleLists({ ...routed, schedulers }),
      uses: this.#uses,
      scheduler,
      followed: { partitions: 0 },
      attempts: new OpenAttempts(components.clock),
      leaders: new LogLeaders(routed),
      reader,
      times: new TimeSearches({ ...routed, reader }),
      keys: new KeyLookups({ ...routed, reader, indexes: this.#indexes }),
      strayKeys: this.#strayKeys,
      requests: new LogRequests({ ...routed, admission, scheduleAdmission, scheduler }),
    };
  }

  /** Call this for each log that changes in the catalog. */
  noteLog(log: CatalogLog): void {
    this.schedulers.note(log);
    this.#uses.note(log);
  }

  /** Opens a session for a connection, a stream or a single request. That needs no I/O. */
  session(caller: Caller): Session {
    return new Session(caller, this.#parts);
  }

  /**
   * Appends a marker of a transaction, and resolves when it is committed. Repeating it is harmless.
   * `begin` has the nodes of a new log chosen. A final marker also reaches a deleted log, and
   * resolves if the log no longer exists. No permission is checked, so only a node may call this.
   *
   * @param timesForwarded how often other nodes have passed the marker on
   * @throws ApiError `FAILED_PRECONDITION` until all nodes know transactions; for `begin`,
   *   `LOG_NOT_FOUND` and `LOG_CLOSED`. After any other, try again. The signal's reason
   */
  mark(log: MarkedLog, marker: Marker, signal: AbortSignal, timesForwarded = 0): Promise<void> {
    return this.#markers.mark(log, marker, { signal, timesForwarded });
  }

  /**
   * Makes the appends and markers of some logs wait on this node. Those in flight go on.
   *
   * @returns a function that ends the wait
   */
  holdAppends(isHeld: (log: string) => boolean): () => void {
    return this.#parts.scheduler.hold(isHeld);
  }

  /** Searches a partition for misplaced keys, for another node. Checks no permission. */
  checkKeys(call: Call, fromOffset: number, caller: Caller): Promise<CheckedKeys> {
    return this.#strayKeys.check(call, fromOffset, caller);
  }

  /** Makes a log that has become one of JSON refuse other values, for another node. */
  fenceJson(call: Call, caller: Caller): Promise<void> {
    return new JsonChecks(this.#parts).fence(call, caller);
  }

  /** The offsets of a partition's tombstones that hide a value in another partition. */
  findHiding(log: CatalogLog, tombstones: ExpiredTombstones, signal: AbortSignal): Promise<readonly number[]> {
    return new HiddenValues(log, tombstones, { ...this.#searchParts, signal }).search();
  }

  /** Opens a throttle, through which a front end passes the records of a client. */
  throttle(traffic: Traffic, caller: Caller): Throttle {
    return new Throttle(traffic, caller, { rates: this.rates, clock: this.#parts.clock });
  }

  /** Stops the work in the background. Calls end with the signals of their callers. */
  stop(): void {
    this.schedulers.stop();
    this.#uses.stop();
    this.#placements.stop();
    this.#indexes.stop();
    this.rates.stop();
  }
}
