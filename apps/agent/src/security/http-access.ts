import type { CallContext, Security } from '@commitlog/api';
import {
  AuthError,
  anonymous,
  type Principal,
  type TokenAnswer,
  type Tokens,
  type VerifiedToken,
} from '@commitlog/auth/server';
import type { Caller } from '@commitlog/broker';
import { isIp } from '@commitlog/cluster';
import type { Caller as HttpCaller, Refusal, Visit, Visitor } from '@commitlog/http';
import { isLoopback } from '@commitlog/membership/core';
import type { Clock } from '@commitlog/runtime';
import type { Configuration } from '../configuration/settings.js';
import { grantsOf } from './grants.js';
import { RequestLimits } from './request-limits.js';

export interface HttpAccessComponents {
  readonly tokens: Pick<Tokens, 'verify'>;
  readonly security: Security;
  readonly clock: Clock;
}

/** A visitor whose rights can also be asked for without an audit event. */
export interface HttpVisitor extends Visitor {
  /** Whether the visitor may do at least one of these, to a log or a consumer group. */
  readonly mayUse: CallContext['mayUse'];
  readonly tokenLacks?: NonNullable<Caller['tokenLacks']>;
}

/** The caller of the broker for a request that {@link HttpAccess} has admitted. */
export function httpCaller({ subject, signal, visitor }: HttpCaller, deadlineMs: number): Caller {
  const { mayUse, tokenLacks } = visitor as HttpVisitor;
  return { principal: { kind: 'client', subject }, mayUse, tokenLacks, signal, deadlineMs, timesForwarded: 0 };
}

const anyone: Principal = { kind: 'client', subject: anonymous };
/** When to try again if the keys of an external issuer cannot be fetched. */
const issuerRetryS = 5;

/** Decides who may do what over HTTP: by token, policy, origin and limits. */
export class HttpAccess {
  readonly #configuration: Configuration;
  readonly #with: HttpAccessComponents;
  readonly #limits: RequestLimits;
  /** The last host that was accepted. Most requests have the same one. */
  #lastHost: string | undefined;

  constructor(configuration: Configuration, components: HttpAccessComponents) {
    this.#configuration = configuration;
    this.#with = components;
    const { 'http.max-requests': perSecondMax, 'http.max-open-requests': openMax } = configuration;
    this.#limits = new RequestLimits({ perSecondMax, openMax }, components);
  }

  /** Admits or refuses a request. */
  async authorize(visit: Visit): Promise<HttpVisitor | Refusal> {
    let answer: TokenAnswer | undefined;
    try {
      answer = await this.#answerOf(visit);
    } catch (error) {
      if (!(error instanceof AuthError)) throw error;
      return { status: 503, headers: { 'retry-after': `${issuerRetryS}` }, reason: error.message };
    }
    const token = answer !== undefined && 'token' in answer ? answer.token : undefined;
    const admission = this.#limits.admit(token?.id ?? visit.remoteAddress);
    if ('retryAfterS' in admission) {
      const sender = token === undefined ? 'from this address' : 'with this token';
      const headers = { 'retry-after': `${admission.retryAfterS}` };
      return { status: 429, headers, reason: `too many requests ${sender}` };
    }
    const refused =
      answer === undefined ? this.#problemOfPage(visit) : 'refused' in answer ? answer.refused : undefined;
    if (refused === undefined) return this.#visitor(visit, token, admission.done);
    admission.done();
    const { security } = this.#with;
    if (security !== 'insecure') {
      security.onRefused?.({ method: `HTTP ${visit.method}`, peer: visit.remoteAddress, why: refused });
    }
    if (answer === undefined) return { status: 401, headers: { 'www-authenticate': 'Bearer' }, reason: refused };
    const headers = { 'www-authenticate': 'Bearer error="invalid_token"' };
    return { status: 401, headers, reason: `the token is refused: ${refused}` };
  }

  /** Whether everyone may read a log, so that shared caches may keep it. */
  isPublic(log: string): boolean {
    return grantsOf({ principal: anyone, method: 'HTTP', peer: '' }, this.#with.security)(log, ['consume']);
  }

  /** Whether pages of an origin may read responses (CORS). */
  isTrustedOrigin(origin: string): boolean {
    const { 'http.origins': origins } = this.#configuration;
    return origins.includes('*') || origins.includes(origin) || (this.#isLocal && isLocalHost(hostnameOf(origin)));
  }

  /** Whether only programs on this machine have access, and need no identity. */
  get #isLocal(): boolean {
    return this.#configuration.insecure && !this.#configuration['insecure-remote'];
  }

  /** @throws AuthError `issuer` */
  async #answerOf({ headers }: Visit): Promise<TokenAnswer | undefined> {
    const { authorization: written } = headers;
    if (written === undefined) return undefined;
    const [, token] = /^Bearer +(\S+)$/i.exec(String(written)) ?? [];
    if (token === undefined) return { refused: 'expected the header "Authorization: Bearer TOKEN"' };
    return await this.#with.tokens.verify(token);
  }

  #visitor({ method, remoteAddress: peer }: Visit, token: VerifiedToken | undefined, done: () => void): HttpVisitor {
    const subject = token?.subject ?? anonymous;
    const principal: Principal = { kind: 'client', subject };
    const mayUse = grantsOf({ principal, token, method: `HTTP ${method}`, peer }, this.#with.security);
    return {
      subject,
      may: (action, log) => mayUse(log, [action], true),
      mayDescribe: (log) => mayUse(log, ['describe']),
      mayUse,
      ...(token !== undefined && {
        expiresAtMs: token.expiresAtMs,
        tokenLacks: (action, name, kind) => !token.includes(action, name, kind),
      }),
      done,
    };
  }

  /**
   * Why a page may not send requests without a token. A browser sends them for any page on the
   * internet, also to addresses that only its user can reach.
   */
  #problemOfPage({ headers }: Visit): string | undefined {
    const host = String(headers.host ?? headers[':authority'] ?? '');
    // The name of another site may have been made to point here (DNS rebinding).
    if (this.#isLocal && host !== this.#lastHost) {
      const name = hostnameOf(`http://${host}`);
      const isListed = name !== '' && this.#configuration['http.origins'].some((each) => hostnameOf(each) === name);
      if (!isListed && !isNumericOrLocalhost(name)) {
        return 'use localhost or an IP address as the host. Behind a proxy, add its origin to http.origins';
      }
      this.#lastHost = host;
    }
    const { origin } = headers;
    if (typeof origin !== 'string' || this.isTrustedOrigin(origin)) return undefined;
    // A proxy may have rewritten the host. Pages cannot set this header.
    if (headers['sec-fetch-site'] === 'same-origin') return undefined;
    if (URL.canParse(origin) && new URL(origin).host === host) return undefined;
    return 'pages of this origin need a token. To allow them without one, add the origin to http.origins';
  }
}

/** Returns the host of a URL without its port; an empty text if it is not a URL. */
function hostnameOf(url: string): string {
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : '';
}

function isLocalHost(host: string): boolean {
  return host !== '' && isLoopback(host);
}

function isNumericOrLocalhost(host: string): boolean {
  return host === 'localhost' || isIp({ host });
}
