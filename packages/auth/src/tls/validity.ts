import type { X509Certificate } from 'node:crypto';
import { keyDigest } from '../crl/certificate-name.js';

/** Validity period of a certificate, in ms since 1970. Both ends are included. */
export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

export function validityOf({ validFrom, validTo }: X509Certificate): Validity {
  return { fromMs: Date.parse(validFrom), untilMs: Date.parse(validTo) };
}

/** The period that ends first; `undefined` for an empty list. */
export function firstToEnd(all: readonly Validity[]): Validity | undefined {
  return all.toSorted((one, other) => one.untilMs - other.untilMs)[0];
}

export function isInDate({ fromMs, untilMs }: Validity, nowMs: number): boolean {
  return fromMs <= nowMs && nowMs <= untilMs;
}

/**
 * Returns the validity periods of each CA, by {@link keyDigest}. A renewed CA has several for a
 * while, with the same key. What it has signed before stays valid.
 */
export function validitiesOf(authorities: readonly X509Certificate[]): ReadonlyMap<string, readonly Validity[]> {
  const all = new Map<string, Validity[]>();
  for (const authority of authorities) {
    const key = keyDigest(authority);
    all.set(key, [...(all.get(key) ?? []), validityOf(authority)]);
  }
  return all;
}
