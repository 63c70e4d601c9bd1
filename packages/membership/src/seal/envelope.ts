import type { Address } from '@commitlog/runtime';

/** An incoming packet without its envelope. */
export type Opened =
  /** A payload from a member of this cluster, delivered once. */
  | { readonly kind: 'payload'; readonly payload: Uint8Array }
  /**
   * A packet to send back before there is a payload. It is never longer than the incoming packet.
   */
  | { readonly kind: 'reply'; readonly packet: Uint8Array }
  /** Not from a member of this cluster. It is not answered. */
  | { readonly kind: 'refused' };

/** Encloses packets. */
export interface Envelope {
  /** Encloses a payload for `to`. */
  seal(to: Address, payload: Uint8Array): Uint8Array;
  open(from: Address, packet: Uint8Array): Opened;
  readonly counters: Readonly<EnvelopeCounters>;
}

/** Counts of refused packets since the start. */
export interface EnvelopeCounters {
  /** Too short, of an unknown form or version, or from another cluster. */
  foreign: number;
  /** Encrypted with an unknown key, or modified. */
  unauthenticated: number;
  /** Received before. */
  replayed: number;
  /**
   * Encrypted by a member that has not yet proved that it is alive now. It was sent a challenge,
   * except for those that count as `unasked`.
   */
  unproven: number;
  /**
   * Of these, the number without a challenge: the packet was too short, or too many challenges were
   * sent within the same second.
   */
  unasked: number;
}

export function zeroEnvelopeCounters(): EnvelopeCounters {
  return { foreign: 0, unauthenticated: 0, replayed: 0, unproven: 0, unasked: 0 };
}

/** The first byte of each packet. */
export const forms = { plain: 1, encrypted: 2, challenge: 3 } as const;
