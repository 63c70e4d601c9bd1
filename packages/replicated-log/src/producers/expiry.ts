import { isSelfChosen } from '@commitlog/record/format';
import type { LastSequences } from './last-sequences.js';
import { isShared, type Producer } from './producer.js';

/**
 * Decides how long a log remembers a producer.
 *
 * - `temporary`: its client has said that it opens the producer again if the log forgets it.
 * - `kafka`: it has registered itself.
 * - `unmarked`: it seems to belong to one process, but its client has not said so.
 * - `named`: a program or a consumer group may rely on it for fencing.
 */
export type ProducerKind = 'temporary' | 'kafka' | 'unmarked' | 'named';

/**
 * The entry with which logs forget producers. It has the leader's times, so members agree without
 * looking at their clocks or settings.
 */
export interface Expiry {
  /** Forgets the producers of each kind that were last seen before this time, in ms since 1970. */
  readonly seenBeforeMs: Readonly<Partial<Record<ProducerKind, number>>>;
  /** Forgets the `LastSequences` from before this time, in ms since 1970. Default: 0. */
  readonly sequencesBeforeMs?: number;
  /** Forgets this share of the HTTP producers, oldest first. They have no times. Default: 0. */
  readonly httpShare?: number;
  /** The carried logs to which it applies. Default: the group's own log. */
  readonly logs?: readonly string[];
}

/** What a leader must know of a log to decide on an {@link Expiry}, without its whole state. */
export interface ProducerSummary {
  /** When the oldest temporary producer was last seen, in ms since 1970. */
  readonly temporarySeenMs: number | undefined;
  /** The same for Kafka's producers. */
  readonly kafkaSeenMs: number | undefined;
  /** The time of the oldest of the `LastSequences`. */
  readonly sequencesMs: number | undefined;
  /** Their number. */
  readonly sequences: number;
  /** The numbers of the producers that do not expire. */
  readonly unmarked: number;
  readonly named: number;
  readonly http: number;
}

/** A carried log may have this number of producers, however many the other logs have. */
export const producersGranted = 16;

export function kindOf(producer: Producer): ProducerKind {
  if (producer.isTemporary === true) return 'temporary';
  if (isSelfChosen(producer.id)) return 'kafka';
  return isShared(producer) ? 'named' : 'unmarked';
}

export function isExpired(producer: Producer, { seenBeforeMs }: Expiry): boolean {
  return producer.batches.seenMs < (seenBeforeMs[kindOf(producer)] ?? 0);
}

/** Whether an expiry would forget a temporary producer, a Kafka producer or a last sequence. */
export function hasExpired(summary: ProducerSummary, { seenBeforeMs, sequencesBeforeMs }: Expiry): boolean {
  const isBefore = (timeMs: number | undefined, limitMs = 0): boolean => timeMs !== undefined && timeMs < limitMs;
  return (
    isBefore(summary.temporarySeenMs, seenBeforeMs.temporary) ||
    isBefore(summary.kafkaSeenMs, seenBeforeMs.kafka) ||
    isBefore(summary.sequencesMs, sequencesBeforeMs)
  );
}

/** @param http the number of HTTP producers */
export function summaryOf(
  producers: Iterable<Producer>,
  http: number,
  { oldestMs: sequencesMs, size: sequences }: LastSequences,
): ProducerSummary {
  const oldestMs: Partial<Record<ProducerKind, number>> = {};
  const counts = { unmarked: 0, named: 0 };
  for (const producer of producers) {
    const kind = kindOf(producer);
    if (kind === 'unmarked' || kind === 'named') counts[kind] += 1;
    else oldestMs[kind] = Math.min(oldestMs[kind] ?? Number.POSITIVE_INFINITY, producer.batches.seenMs);
  }
  const { unmarked, named } = counts;
  return {
    temporarySeenMs: oldestMs.temporary,
    kafkaSeenMs: oldestMs.kafka,
    sequencesMs,
    sequences,
    unmarked,
    named,
    http,
  };
}
