import type { RaftGroup, Term } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import type { CarriedProducers } from '../carried/carried-producers.js';
import type { Jobs } from '../housekeeping/housekeeper.js';
import type { Step } from '../housekeeping/job.js';
import { type Expiry, hasExpired } from '../producers/expiry.js';
import type { LogState } from '../state/log-state.js';

/** When a leader lets its logs forget producers. All values are positive. */
export interface ProducerExpirySettings {
  /** How long a temporary producer may be idle, in ms. Default: an hour. */
  readonly temporaryMs?: number;
  /** The same for a producer that registers itself, as Kafka's do. Default: a day. */
  readonly kafkaMs?: number;
  /** How long clients can still retry after an election or a clock jump, in ms. Default: 25,000. */
  readonly graceMs?: number;
  /** Number of producers in all logs that share the Raft group. Default: 1,000,000. */
  readonly carriedMax?: number;
}

export interface ProducerExpiryComponents {
  readonly state: LogState;
  readonly carried: CarriedProducers;
  readonly group: Pick<RaftGroup, 'isLeader' | 'term'>;
  readonly clock: Clock;
  readonly jobs: Pick<Jobs, 'add'>;
  readonly isClockTrusted: () => boolean;
  readonly commit: (expiry: Expiry) => Promise<unknown>;
}

const hourMs = 3_600_000;
/** A search visits all producers that expire, so it runs only this often in `temporaryMs`. */
const searchesPerLifetime = 4;
/** Producers that do not expire may take this share of `carriedMax`. The rest frees itself. */
const lastingShare = 3 / 4;
/** Named producers may exceed `carriedMax` by this share, so that others cannot lock them out. */
const namedReserve = 1 / 10;
/** The last sequence of a Kafka producer stays this long after `kafkaMs`, if there is room. */
const lastSequenceMs = 6 * 24 * hourMs;

/**
 * Forgets idle producers. The leader decides, by its settings and its clock, and tells the others
 * through the log. It proposes nothing unless a producer is due, so a sleeping group stays asleep.
 */
export class ProducerExpiry {
  readonly #settings: Required<ProducerExpirySettings>;
  readonly #with: ProducerExpiryComponents;
  /** The clocks at an earlier check. */
  #reading: { readonly term: Term; readonly wallMs: number; readonly monotonicMs: number } | undefined;
  #searchedMs = Number.NEGATIVE_INFINITY;
  #shedMs = Number.NEGATIVE_INFINITY;

  /** @throws TypeError for an invalid setting */
  constructor(settings: ProducerExpirySettings, components: ProducerExpiryComponents) {
    const { temporaryMs = hourMs, kafkaMs = 24 * hourMs, graceMs = 25_000, carriedMax = 1_000_000 } = settings;
    this.#settings = { temporaryMs, kafkaMs, graceMs, carriedMax };
    for (const [name, value] of Object.entries(this.#settings)) {
      if (Number.isSafeInteger(value) && value > 0) continue;
      throw new TypeError(`producerExpiry.${name} must be a positive integer, got ${value}`);
    }
    this.#with = components;
    components.jobs.add({ kind: 'expiry', next: () => this.#next() });
  }

  /** Whether this member has recently made logs forget producers that do not expire. */
  get hasShed(): boolean {
    return this.#with.clock.wallMs() - this.#shedMs < 24 * hourMs;
  }

  /** Whether the carried logs have reached their limit of producers, and time will make room. */
  isCrowded(isNamed: boolean): boolean {
    const { carried, state, clock } = this.#with;
    const countMax = this.#settings.carriedMax * (isNamed ? 1 + namedReserve : 1);
    if (carried.count < countMax) return false;
    // Append times never decrease. If a wrong clock has set them ahead, no producer becomes idle.
    return state.applied.appendTime <= clock.wallMs() + this.#settings.temporaryMs;
  }

  #next(): Step | undefined {
    const { group, isClockTrusted } = this.#with;
    const nowMs = group.isLeader && isClockTrusted() ? this.#settledMs() : undefined;
    return nowMs === undefined ? undefined : { run: () => this.#expire(nowMs).then(() => this.#shed(nowMs)) };
  }

  /**
   * The time that this leader's clock showed at least `graceMs` ago. After a jump of the clock or a
   * long outage, all producers look idle, also those with a retry on its way.
   */
  #settledMs(): number | undefined {
    const { group, clock } = this.#with;
    const now = { term: group.term, wallMs: clock.wallMs(), monotonicMs: clock.monotonicMs() };
    const earlier = this.#reading?.term === now.term ? this.#reading : undefined;
    if (earlier !== undefined && now.monotonicMs - earlier.monotonicMs < this.#settings.graceMs) return undefined;
    this.#reading = now;
    return earlier && Math.min(earlier.wallMs, now.wallMs);
  }

  async #expire(nowMs: number): Promise<void> {
    const { state, carried, commit } = this.#with;
    const { temporaryMs, kafkaMs, carriedMax } = this.#settings;
    const isDue = Math.abs(nowMs - this.#searchedMs) >= temporaryMs / searchesPerLifetime;
    if (!isDue && carried.count < carriedMax) return;
    // Kafka's producers can make room early, because their last sequences still refuse a retry.
    const isShortOfRoom = carried.count > carriedMax * lastingShare;
    const kafkaIdleMs = isShortOfRoom ? Math.min(temporaryMs, kafkaMs) : kafkaMs;
    const expiry: Expiry = {
      seenBeforeMs: { temporary: nowMs - temporaryMs, kafka: nowMs - kafkaIdleMs },
      sequencesBeforeMs: nowMs - kafkaMs - (carried.countSequences() > carriedMax ? 0 : lastSequenceMs),
    };
    if (hasExpired(state.producerSummary, expiry)) await commit(expiry);
    for (const each of carried.expiries(expiry)) await commit(each);
    this.#searchedMs = nowMs;
  }

  /** Makes room among the producers that do not expire, for as long as their number falls. */
  async #shed(nowMs: number): Promise<void> {
    const { carried, commit } = this.#with;
    const { temporaryMs, carriedMax } = this.#settings;
    let countBefore = Number.POSITIVE_INFINITY;
    while (carried.count < countBefore) {
      countBefore = carried.count;
      const shedding = carried.shedding(carriedMax * lastingShare, nowMs - temporaryMs);
      if (shedding === undefined) return;
      await commit(shedding);
      this.#shedMs = nowMs;
    }
  }
}
