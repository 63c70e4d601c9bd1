import { anonymous, type Security } from '@commitlog/api';
import type { Tokens, VerifiedToken } from '@commitlog/auth/server';
import { addressText } from '@commitlog/cluster';
import { KafkaError, type Sasl } from '@commitlog/kafka';
import type { Clock } from '@commitlog/runtime';
import type { Identity } from '../security/grants.js';
import type { KafkaSocket } from './sockets.js';
import { TokenSession } from './token-session.js';

export interface AuthenticationComponents {
  readonly security: Security;
  readonly tokens: Pick<Tokens, 'verify'>;
  readonly clock: Clock;
}

/** How a connection gets its identity. */
export interface Authentication {
  /** Absent until SASL has succeeded. */
  readonly identity?: Identity;
  /** Absent without TLS, because the token would travel as plain text. */
  readonly sasl?: Sasl;
}

export interface AuthenticationListeners {
  /**
   * Called when a token is accepted. The first replaces the identity of a certificate. Later ones
   * have the same subject, but may include other permissions.
   */
  readonly onToken: (identity: Identity, isFirst: boolean) => void;
  /** Called when the token's key was removed, or the client has not replaced an expired token. */
  readonly onEnded: (reason: KafkaError) => void;
}

/** Names Kafka's protocol in the audit log. */
export const auditedMethod = 'Kafka';

/**
 * Identifies a client by its certificate, or by a token in SASL OAUTHBEARER or PLAIN.
 *
 * @returns `undefined` for a certificate that proves no identity, which is audited
 */
export function authenticationOf(
  { certificate, from }: KafkaSocket,
  { onToken, onEnded }: AuthenticationListeners,
  { security, tokens, clock }: AuthenticationComponents,
): Authentication | undefined {
  const place = { method: auditedMethod, peer: addressText(from) };
  if (security === 'insecure') return { identity: { ...place, principal: anonymous } };
  const refusal = (reason: string): KafkaError => {
    security.onRefused?.({ ...place, why: reason });
    return new KafkaError('SASL_AUTHENTICATION_FAILED', reason);
  };

  const onAccepted = (token: VerifiedToken, isFirst: boolean): void => {
    const identity: Identity = { ...place, token, principal: { kind: 'client', subject: token.subject } };
    onToken(identity, isFirst);
  };
  const isOptional = certificate !== undefined;
  const sasl = new TokenSession({ isOptional }, { tokens, clock, refusal, onAccepted, onEnded });
  if (certificate === undefined) return { sasl };
  const found = security.authenticator.authenticate(certificate);
  if ('principal' in found) return { sasl, identity: { ...place, principal: found.principal } };
  refusal(`the caller's certificate is not accepted: ${found.refused}`);
  return undefined;
}
