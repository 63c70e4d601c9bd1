import { ApiError, anonymous, type Security } from '@commitlog/api';
import { AuthError, type Tokens } from '@commitlog/auth/server';
import { addressText } from '@commitlog/cluster/internal';
import { KafkaError, type SaslPlain } from '@commitlog/kafka';
import { type Clock, Wakeup } from '@commitlog/runtime';
import type { Identity } from '../security/grants.js';
import type { KafkaSocket } from './sockets.js';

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
  readonly sasl?: SaslPlain;
}

export interface AuthenticationListeners {
  /** Called when a token is accepted. It replaces the identity of a certificate. */
  readonly onToken: (identity: Identity) => void;
  /** Called when that token has expired, or its key was removed. */
  readonly onEnded: (reason: KafkaError) => void;
}

/** Names Kafka's protocol in the audit log. */
export const auditedMethod = 'Kafka';
/** Interval at which the token of a connection is verified again. */
const verifyEveryMs = 5000;

/**
 * Identifies a client by its certificate, or by a token as the password of SASL PLAIN.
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

  const watch = async (text: string, expiresAtMs: number, signal: AbortSignal): Promise<void> => {
    for (let leftMs = expiresAtMs - clock.wallMs(); leftMs > 0; leftMs = expiresAtMs - clock.wallMs()) {
      await new Wakeup({ clock }).next(Math.min(leftMs, verifyEveryMs), signal);
      signal.throwIfAborted();
      // While the issuer is down, the token counts until it expires.
      const answer = await tokens.verify(text).catch(() => undefined);
      if (answer !== undefined && 'refused' in answer) throw refusal(`the token is refused now: ${answer.refused}`);
    }
    throw refusal('the token is refused now: it has expired');
  };

  const sasl: SaslPlain = {
    isOptional: certificate !== undefined,
    async authenticate({ password }, signal) {
      const answer = await tokens.verify(password).catch((error: unknown) => {
        // Clients give up after a KafkaError, and try again after a closed connection.
        throw error instanceof AuthError ? new ApiError('UNAVAILABLE', error.message) : error;
      });
      if ('refused' in answer) throw refusal(`expected a token as the password, and it is refused: ${answer.refused}`);
      const { token } = answer;
      onToken({ ...place, token, principal: { kind: 'client', subject: token.subject } });
      watch(password, token.expiresAtMs, signal).catch(
        (error: unknown) => signal.aborted || onEnded(error as KafkaError),
      );
      return true;
    },
  };
  if (certificate === undefined) return { sasl };
  const found = security.authenticator.authenticate(certificate);
  if ('principal' in found) return { sasl, identity: { ...place, principal: found.principal } };
  refusal(`the caller's certificate is not accepted: ${found.refused}`);
  return undefined;
}
