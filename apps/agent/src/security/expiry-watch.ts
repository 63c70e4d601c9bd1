import type { Validity } from '@commitlog/auth/server';
import type { Alarm, AlarmLogging, AlarmWatch } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';

type Credential = 'certificate' | 'authority' | 'revocations' | 'http';

export interface ExpiryWatchComponents {
  /** Those of the credentials that are in use now. */
  readonly validities: () => { readonly [credential in Credential]?: Validity | undefined };
  readonly clock: Clock;
}

interface Rule {
  readonly credential: Credential;
  readonly subject: string;
  /** The alerts for Prometheus have the same thresholds. */
  readonly noticeDays: number;
  readonly remedy: string;
}

const rules: readonly Rule[] = [
  {
    credential: 'certificate',
    subject: 'The certificate in tls.cert',
    noticeDays: 14,
    remedy: 'Run `commitlog cert renew FILE` with that file, and copy certificate and key to the node.',
  },
  {
    credential: 'authority',
    subject: 'A CA certificate in tls.ca',
    noticeDays: 60,
    remedy: 'Replace it with one from `commitlog cert ca`: see "A new CA" in docs/secure.md.',
  },
  {
    credential: 'revocations',
    subject: 'A revocation list in tls.crl',
    noticeDays: 5,
    remedy: 'Run `commitlog cert revoke` without a name, and copy the list to all nodes.',
  },
  {
    credential: 'http',
    subject: 'The certificate in http.tls-cert',
    noticeDays: 14,
    remedy: 'Renew it at its issuer or with `commitlog cert renew FILE`, and copy certificate and key to the node.',
  },
];

const dayMs = 86_400_000;
/** Tools such as cert-manager renew earlier than this: when a third of the lifetime is left. */
const overdueShare = 1 / 4;

/** Warns of certificates and revocation lists that expire soon. */
export class ExpiryWatch implements AlarmWatch {
  readonly logging: AlarmLogging = { ended: 'no certificate or revocation list expires soon any more' };
  readonly #with: ExpiryWatchComponents;
  /** The first end that was seen of each credential. A later one shows that it gets renewed. */
  readonly #firstUntilMs: Map<Credential, number> = new Map();

  constructor(components: ExpiryWatchComponents) {
    this.#with = components;
  }

  alarms(): Alarm[] {
    const validities = this.#with.validities();
    return rules.flatMap((rule) => {
      const validity = validities[rule.credential];
      return (validity && this.#alarmOf(rule, validity)) ?? [];
    });
  }

  #alarmOf({ credential, subject, noticeDays, remedy }: Rule, { fromMs, untilMs }: Validity): Alarm | undefined {
    if (!this.#firstUntilMs.has(credential)) this.#firstUntilMs.set(credential, untilMs);
    const leftMs = untilMs - this.#with.clock.wallMs();
    if (leftMs >= noticeDays * dayMs) return undefined;
    // A short-lived credential would otherwise warn all its life.
    const wasRenewed = untilMs > this.#firstUntilMs.get(credential)!;
    if (wasRenewed && leftMs >= overdueShare * (untilMs - fromMs)) return undefined;
    const hasExpired = leftMs < 0;
    const date = `${new Date(untilMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
    const state = `${hasExpired ? 'expired' : 'expires'} on ${date}`;
    return {
      kind: `${credential}-expiry`,
      // The log also reports the expiry itself, and a replacement that expires soon too.
      subject: state,
      message: `${subject} ${state}. ${remedy}`,
      // An expired CA may be unused, and an expired list stays in force.
      isWarning: !hasExpired || credential === 'authority' || credential === 'revocations',
    };
  }
}
