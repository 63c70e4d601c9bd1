import { selfChosenIdMin } from '@commitlog/record/format';
import type { Random } from '@commitlog/runtime';

/*
 * Producers that bring their own id and epoch, as Kafka's idempotent producers do. They are not
 * opened: each log registers them with their first batch.
 */

/** Kafka's sequences begin again after 2^31 − 1. */
export const sequenceBitsDefault = 31;

/** One of 2^51 ids for a producer that appends with `registersProducer`. */
export function randomProducerId(random: Pick<Random, 'uint32'>): number {
  return selfChosenIdMin + (random.uint32() % 2 ** 19) * 2 ** 32 + random.uint32();
}

/**
 * Converts a sequence with fewer bits to the log's 32 bits: of all that end with these bits, the
 * one that is nearest to `expected`.
 */
export function widenedSequence(sequence: number, bits: number, expected: number): number {
  // The shifts extend the sign of the difference.
  const ahead = ((sequence - expected) << (32 - bits)) >> (32 - bits);
  return (expected + ahead) >>> 0;
}
