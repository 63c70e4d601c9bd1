import { type Expiry, hasExpired, kindOf, type ProducerSummary, producersGranted } from '../producers/expiry.js';
import type { CarriedLogs } from './carried-logs.js';

/** The producers that do not expire, in the order in which a crowded group gives them up. */
const lastingKinds = ['unmarked', 'http', 'named'] as const;
/** The share of such producers that the fullest logs give up at a time. */
const shedShare = 1 / 4;
/** Members apply an expiry in one turn, so it names at most this number of logs. */
const logsPerExpiryMax = 256;

interface LogSummary {
  readonly id: string;
  readonly summary: ProducerSummary;
}

/** Counts the producers of the logs that share a Raft group, and finds those to forget. */
export class CarriedProducers {
  readonly #carried: CarriedLogs;
  /** Only of the logs that have producers. */
  readonly #counts: Map<string, number> = new Map();
  /** The logs that may have producers or sequences that expire. Searches visit no others. */
  readonly #watched: Set<string> = new Set();
  #count = 0;

  constructor(carried: CarriedLogs) {
    this.#carried = carried;
  }

  get count(): number {
    return this.#count;
  }

  /** Number of the last sequences of expired producers. Visits the logs that may have some. */
  countSequences(): number {
    return sumOf(Array.from(this.#summariesOf(this.#watched), ({ summary }) => summary.sequences));
  }

  /** Call this when a log has changed, or was removed. */
  onChanged(id: string): void {
    const state = this.#carried.has(id) ? this.#carried.of(id).state : undefined;
    const count = state?.producerCount ?? 0;
    this.#count += count - (this.#counts.get(id) ?? 0);
    if (count > 0) this.#counts.set(id, count);
    else this.#counts.delete(id);
    if (count > 0 || (state?.transactions ?? state?.producerSummary.sequencesMs) !== undefined) this.#watched.add(id);
    else this.#watched.delete(id);
  }

  /** The entries that apply an expiry to all logs in which it forgets a producer. */
  expiries(expiry: Expiry): readonly Expiry[] {
    const due: string[] = [];
    for (const { id, summary } of this.#summariesOf(this.#watched)) {
      if (hasExpired(summary, expiry)) due.push(id);
      else if ((summary.temporarySeenMs ?? summary.kafkaSeenMs ?? summary.sequencesMs) === undefined)
        this.#watched.delete(id);
    }
    const expiries: Expiry[] = [];
    while (due.length > 0) expiries.push({ ...expiry, logs: due.splice(0, logsPerExpiryMax) });
    return expiries;
  }

  /**
   * The entry that forgets the oldest of the producers that do not expire, if there are more than
   * `lastingMax`. It spares each kind that has at most a third of that number.
   *
   * @param idleBeforeMs producers that were seen since then are kept. Those of HTTP have no times,
   * so logs without a batch since then give them up first
   */
  shedding(lastingMax: number, idleBeforeMs: number): Expiry | undefined {
    if (this.#count <= lastingMax) return undefined;
    const all = [...this.#summariesOf(this.#counts.keys())];
    const totals = lastingKinds.map((kind) => sumOf(all.map(({ summary }) => summary[kind])));
    if (sumOf(totals) <= lastingMax) return undefined;
    const at = totals.findIndex((total) => total > lastingMax / lastingKinds.length);
    const kind = lastingKinds[at]!;
    if (kind === 'http') {
      const isIdle = (id: string): boolean => this.#carried.of(id).state.applied.appendTime < idleBeforeMs;
      const idle = all.filter(({ id, summary }) => summary.http > producersGranted && isIdle(id));
      return { seenBeforeMs: {}, httpShare: shedShare, logs: fullestOf(idle.length > 0 ? idle : all, kind) };
    }
    const logs = fullestOf(all, kind);
    const producers = logs.flatMap((id) => [...this.#carried.of(id).state.producers]);
    const ofKind = producers.filter((producer) => kindOf(producer) === kind);
    const seenMs = Float64Array.from(ofKind, ({ batches }) => batches.seenMs).sort();
    const beforeMs = Math.min(seenMs[Math.floor(seenMs.length * shedShare)]! + 1, idleBeforeMs);
    return seenMs[0]! < beforeMs ? { seenBeforeMs: { [kind]: beforeMs }, logs } : undefined;
  }

  /** Leaves out frozen logs, which take their producers to another group. */
  *#summariesOf(ids: Iterable<string>): Generator<LogSummary> {
    for (const id of ids) {
      const log = this.#carried.of(id);
      if (log.stage === 'open') yield { id, summary: log.state.producerSummary };
    }
  }
}

/** The ids of the logs with the most producers of a kind. None is below the mean. */
function fullestOf(logs: readonly LogSummary[], kind: (typeof lastingKinds)[number]): readonly string[] {
  const mean = sumOf(logs.map(({ summary }) => summary[kind])) / logs.length;
  return logs
    .filter(({ summary }) => summary[kind] >= mean)
    .sort((one, other) => other.summary[kind] - one.summary[kind])
    .slice(0, logsPerExpiryMax)
    .map(({ id }) => id);
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0);
}
