import type { Clock } from '@commitlog/runtime';
import { AuthError } from './errors.js';

/**
 * A security event. Its strings may come from clients, so they are cut to 512 characters, and
 * invisible characters, line feeds included, are written as `\u{a}`. One event is always one line.
 */
export type AuditEvent =
  /** A request that the access-control list does not allow. */
  | {
      readonly kind: 'access-denied';
      readonly subject: string;
      readonly action: string;
      readonly log: string;
      readonly reason: string;
    }
  /**
   * An RPC refused before the policy was checked: without an identity, or by a client or node that
   * may not call it.
   */
  | {
      readonly kind: 'call-refused';
      /** Empty if the caller has no identity. */
      readonly subject: string;
      readonly method: string;
      readonly from: string;
      readonly reason: string;
    }
  /** A connection that was closed because of its certificate. */
  | {
      readonly kind: 'connection-ended';
      readonly subject: string;
      readonly serialNumber: string;
      readonly from: string;
      readonly reason: string;
    }
  /**
   * Changed files were read again, and are in use or refused. After a refusal the old ones stay in
   * use.
   */
  | { readonly kind: 'policy-changed' | 'certificates-changed'; readonly what: string }
  | { readonly kind: 'policy-refused' | 'certificates-refused'; readonly reason: string }
  /**
   * The revocation list of a CA is missing or not newer than the one in use, which stays in use.
   */
  | { readonly kind: 'revocations-kept'; readonly reason: string }
  /** Number of events that were not written because of the rate limit. */
  | { readonly kind: 'suppressed'; readonly count: number };

/** An event with its time, in ms since 1970. */
export type AuditRecord = AuditEvent & { readonly atMs: number };

/** Receives security events. `record` never waits and never throws. */
export interface Audit {
  record(event: AuditEvent): void;
}

export interface AuditTrailSettings {
  /**
   * Maximum number of events written per second, at least 1; default 1,000. The others are only
   * counted. Refused files and kept revocation lists are always written.
   */
  readonly eventsPerSecondMax?: number;
}

/** Enough for the longest subject and log name. */
const textCharactersMax = 512;

/** Events caused by changed files. They are rare, unlike those caused by requests. */
const alwaysWritten: ReadonlySet<AuditEvent['kind']> = new Set([
  'policy-refused',
  'certificates-refused',
  'revocations-kept',
]);

/**
 * Writes security events, with a limit per second: a client that is denied a million times must not
 * fill the disk or slow down others. The number of omitted events is written within a second.
 */
export class AuditTrail implements Audit {
  readonly #eventsPerSecondMax: number;
  readonly #clock: Clock;
  readonly #write: (record: AuditRecord) => void;
  #counts: Partial<Record<AuditEvent['kind'], number>> = {};
  #secondBeganMs = Number.NEGATIVE_INFINITY;
  #writtenInSecond = 0;
  #suppressed = 0;
  #lost = 0;

  /**
   * @param write receives each event. It is called during the request, so it should return quickly
   * @throws AuthError `settings`
   */
  constructor(
    { eventsPerSecondMax = 1000 }: AuditTrailSettings,
    { clock, write }: { readonly clock: Clock; readonly write: (record: AuditRecord) => void },
  ) {
    if (!Number.isInteger(eventsPerSecondMax) || eventsPerSecondMax < 1) {
      throw new AuthError('settings', `eventsPerSecondMax must be an integer of 1 or more, got ${eventsPerSecondMax}`);
    }
    this.#eventsPerSecondMax = eventsPerSecondMax;
    this.#clock = clock;
    this.#write = write;
  }

  /** Number of events of each kind, written or not. */
  get counts(): Readonly<Partial<Record<AuditEvent['kind'], number>>> {
    return this.#counts;
  }

  /** Number of events lost because `write` threw an error. Should stay 0. */
  get lost(): number {
    return this.#lost;
  }

  record(event: AuditEvent): void {
    this.#counts[event.kind] = (this.#counts[event.kind] ?? 0) + 1;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#secondBeganMs >= 1000) {
      this.#secondBeganMs = nowMs;
      this.#writtenInSecond = 0;
    }
    if (this.#writtenInSecond >= this.#eventsPerSecondMax && !alwaysWritten.has(event.kind)) {
      this.#suppressed += 1;
      if (this.#suppressed === 1) this.#clock.after(1000, () => this.#writeSuppressed());
      return;
    }
    this.#writtenInSecond += 1;
    this.#writeDown(event);
  }

  #writeSuppressed(): void {
    const count = this.#suppressed;
    this.#suppressed = 0;
    this.#writeDown({ kind: 'suppressed', count });
  }

  #writeDown(event: AuditEvent): void {
    const shown = Object.entries(event).map(([name, value]) => [
      name,
      typeof value === 'string' ? visible(value) : value,
    ]);
    try {
      this.#write({ atMs: this.#clock.wallMs(), ...(Object.fromEntries(shown) as AuditEvent) });
    } catch {
      // A broken log must not stop the server, nor allow what was denied.
      this.#lost += 1;
    }
  }
}

const invisible = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\p{Bidi_Control}]/gu;

function visible(text: string): string {
  const cut = text.length > textCharactersMax ? `${text.slice(0, textCharactersMax)}…` : text;
  return cut.replace(invisible, (character) => `\\u{${character.codePointAt(0)!.toString(16)}}`);
}
