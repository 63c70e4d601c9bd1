import type { Clock } from '@commitlog/runtime';

/** The state of a log on this node, at the time of a scrape. */
export interface LogSample {
  readonly id: string;
  readonly name: string;
  /** In ms since 1970. */
  readonly createdMs: number;
  readonly isLeader: boolean;
  /** Offset after the last committed record. */
  readonly endOffset: number;
  /** Size on this disk. */
  readonly bytes: number;
}

/** The metrics of one log, or of several together. */
export interface LogValues {
  /** The log's name, or `(others)`. */
  readonly log: string;
  /** Number of records that this node has appended as the leader. */
  readonly appended: number;
  readonly bytes: number;
}

/** What is remembered of each log between two scrapes. */
interface Observed {
  isLeader: boolean;
  endOffset: number;
  /** Recently appended records; older ones count less. */
  busyness: number;
  /** The number of the last scrape that has found the log. */
  scrape: number;
}

/** A log that may get metrics of its own. */
interface Candidate {
  readonly log: LogSample;
  readonly rank: number;
  readonly sizeRank: number;
  /** Records that this node has appended since the last scrape. */
  readonly added: number;
}

/** Number of logs that have metrics of their own because they are busy, or large. */
const busiestMax = 100;
const largestMax = 20;
/** No log can have this name. */
const otherLogs = '(others)';
/** After this time, an append counts half as much. */
const halfLifeMs = 3_600_000;
/** A log replaces a named one only if it is more than twice as busy, so that few names change. */
const lead = 2;
/** The same for its size. */
const sizeLead = 1.1;

/**
 * Sums up the logs of this node for metrics: the busiest and the largest ones have a name, and the
 * others are added up. So thousands of logs need few time series.
 */
export class LogActivity {
  readonly #clock: Clock;
  readonly #startMs: number;
  #observedMs: number;
  #scrapes = 0;
  readonly #logs: Map<string, Observed> = new Map();
  /** Appended records of the named logs, by log id, counted while they were named. */
  #named: ReadonlyMap<string, number> = new Map();
  #appendedToOthers = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startMs = clock.wallMs();
    this.#observedMs = clock.monotonicMs();
  }

  /** Call this at each scrape. */
  observe(samples: Iterable<LogSample>): readonly LogValues[] {
    const nowMs = this.#clock.monotonicMs();
    const weight = 0.5 ** ((nowMs - this.#observedMs) / halfLifeMs);
    this.#observedMs = nowMs;
    this.#scrapes += 1;
    const candidates: Candidate[] = [];
    const largest: Candidate[] = [];
    let bytes = 0;
    for (const log of samples) {
      const candidate = this.#note(log, weight);
      bytes += log.bytes;
      // An idle log gets a name only if too few others are there.
      if (candidate.rank > 0 || candidates.length < busiestMax) candidates.push(candidate);
      keepIfLarge(largest, candidate);
    }
    for (const [id, { scrape }] of this.#logs) if (scrape !== this.#scrapes) this.#logs.delete(id);
    candidates.sort((one, other) => other.rank - one.rank);
    const named = [...new Set([...candidates.slice(0, busiestMax), ...largest])];
    this.#named = new Map(named.map(({ log: { id }, added }) => [id, (this.#named.get(id) ?? 0) + added]));
    for (const { log, added } of candidates) if (!this.#named.has(log.id)) this.#appendedToOthers += added;
    const values = named.map(({ log }) => ({ log: log.name, appended: this.#named.get(log.id)!, bytes: log.bytes }));
    if (this.#logs.size === named.length && this.#appendedToOthers === 0) return values;
    for (const { log } of named) bytes -= log.bytes;
    return [...values, { log: otherLogs, appended: this.#appendedToOthers, bytes }];
  }

  #note(log: LogSample, weight: number): Candidate {
    const known = this.#logs.get(log.id);
    // The records of an older log were appended before this node started, or by another leader.
    const isNew = known === undefined && log.createdMs >= this.#startMs;
    const grown = Math.max(log.endOffset - (known?.endOffset ?? (isNew ? 0 : log.endOffset)), 0);
    const hasLed = log.isLeader && (known?.isLeader ?? isNew);
    const busyness = (known?.busyness ?? 0) * weight + grown;
    const observed = { isLeader: log.isLeader, endOffset: log.endOffset, busyness, scrape: this.#scrapes };
    // In place, so that a scrape leaves no garbage in the old generation of the heap.
    if (known === undefined) this.#logs.set(log.id, observed);
    else Object.assign(known, observed);
    const isNamed = this.#named.has(log.id);
    const sizeRank = log.bytes * (isNamed ? sizeLead : 1);
    return { log, rank: busyness * (isNamed ? lead : 1), sizeRank, added: hasLed ? grown : 0 };
  }
}

/** @param largest is sorted, the largest first. Most logs cost only one comparison */
function keepIfLarge(largest: Candidate[], candidate: Candidate): void {
  if (candidate.sizeRank <= (largest[largestMax - 1]?.sizeRank ?? 0)) return;
  largest.splice(largest.findLastIndex(({ sizeRank }) => sizeRank >= candidate.sizeRank) + 1, 0, candidate);
  if (largest.length > largestMax) largest.pop();
}
