import type { Buffer } from 'node:buffer';
import { appendTimeOf, producerIdOf } from './header.js';

/**
 * Producers that register themselves, as Kafka's idempotent producers do, have ids from 2^51 to
 * below 2^52: above every index, and below every random id of an opened producer. So they cannot
 * take the place of a producer that a log has opened, or will open.
 */
export const selfChosenIdMin: number = 2 ** 51;

/** Whether a producer id is in the range of those that register themselves. */
export function isSelfChosen(id: number): boolean {
  return id >= selfChosenIdMin && id < 2 * selfChosenIdMin;
}

/**
 * The timestamp that Kafka clients see for those records of a stamped batch whose time is 0, in ms
 * since the epoch. Records from HTTP, the console and plain gRPC calls are stored with that time.
 * Kafka's producers always give a time, so their 0 is meant.
 */
export function defaultTimeOf(batch: Buffer): number {
  return isSelfChosen(producerIdOf(batch)) ? 0 : appendTimeOf(batch);
}
