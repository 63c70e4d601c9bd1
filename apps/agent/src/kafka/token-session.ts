import { ApiError } from '@commitlog/api';
import { AuthError, type Tokens, type VerifiedToken } from '@commitlog/auth/server';
import type { BearerCredentials, Credentials, KafkaError, Sasl } from '@commitlog/kafka';
import { type Clock, Wakeup } from '@commitlog/runtime';

export interface TokenSessionComponents {
  readonly tokens: Pick<Tokens, 'verify'>;
  readonly clock: Clock;
  /** Audits a refusal, and returns its error. */
  readonly refusal: (reason: string) => KafkaError;
  readonly onAccepted: (token: VerifiedToken, isFirst: boolean) => void;
  readonly onEnded: (reason: KafkaError) => void;
}

/** Interval at which the token of a connection is verified again. */
const verifyEveryMs = 5000;
/**
 * How long a silent connection stays open after its token has expired. Java and kafkajs renew a
 * token only before their next request, and a JoinGroup may still wait for its answer.
 */
const expiredMsMax = 600_000;
const expired = 'the token is refused now: it has expired';

/** The token of one connection. The client may replace it by one of the same subject (KIP-368). */
export class TokenSession implements Sasl {
  readonly isOptional: boolean;
  readonly #with: TokenSessionComponents;
  #current: { readonly text: string; readonly token: VerifiedToken } | undefined;

  constructor({ isOptional }: { readonly isOptional: boolean }, components: TokenSessionComponents) {
    this.isOptional = isOptional;
    this.#with = components;
  }

  async authenticate({ password }: Credentials, signal: AbortSignal): Promise<boolean> {
    this.#accept(password, await this.#verify(password, 'a token as the password'), signal);
    return true;
  }

  async authenticateBearer({ token: text, authorizationId }: BearerCredentials, signal: AbortSignal): Promise<boolean> {
    const token = await this.#verify(text, 'a bearer token');
    // A client knows the claim `sub`, without the policy's prefix for external subjects.
    if (authorizationId !== '' && ![authorizationId, `jwt:${authorizationId}`].includes(token.subject)) {
      throw this.#with.refusal("expected no authorization id, or the token's subject");
    }
    this.#accept(text, token, signal);
    return true;
  }

  sessionLeftMs(): number {
    return this.#current!.token.expiresAtMs - this.#with.clock.wallMs();
  }

  onExpired(): void {
    this.#with.refusal(expired);
  }

  async #verify(text: string, expected: string): Promise<VerifiedToken> {
    const { tokens, clock, refusal } = this.#with;
    const answer = await tokens.verify(text).catch((error: unknown) => {
      // Clients give up after a KafkaError, and try again after a closed connection.
      throw error instanceof AuthError ? new ApiError('UNAVAILABLE', error.message) : error;
    });
    if ('refused' in answer) throw refusal(`expected ${expected}, and it is refused: ${answer.refused}`);
    if (clock.wallMs() < answer.token.expiresAtMs) return answer.token;
    // `verify` tolerates a few seconds after the expiry, but no request could begin in them. By the
    // client's clock the token may still be valid, so the client should try again.
    throw new ApiError('UNAVAILABLE', refusal(expired).message);
  }

  #accept(text: string, token: VerifiedToken, signal: AbortSignal): void {
    const { refusal, onAccepted, onEnded } = this.#with;
    signal.throwIfAborted();
    const subject = this.#current?.token.subject;
    const isFirst = subject === undefined;
    if (!isFirst && subject !== token.subject) {
      throw refusal(`expected another token of "${subject}", found one of "${token.subject}": open a new connection`);
    }
    this.#current = { text, token };
    onAccepted(token, isFirst);
    if (isFirst) this.#watch(signal).catch((error: unknown) => signal.aborted || onEnded(error as KafkaError));
  }

  /** @throws KafkaError when the connection has to end */
  async #watch(signal: AbortSignal): Promise<never> {
    const { tokens, clock, refusal } = this.#with;
    while (this.sessionLeftMs() > -expiredMsMax) {
      await new Wakeup({ clock }).next(verifyEveryMs, signal);
      signal.throwIfAborted();
      const { text } = this.#current!;
      const isInUse = (): boolean => text === this.#current!.text && this.sessionLeftMs() > 0;
      if (!isInUse()) continue;
      // While the issuer is down, the token counts until it expires.
      const answer = await tokens.verify(text).catch(() => undefined);
      if (answer && 'refused' in answer && isInUse()) throw refusal(`the token is refused now: ${answer.refused}`);
    }
    throw refusal(expired);
  }
}
