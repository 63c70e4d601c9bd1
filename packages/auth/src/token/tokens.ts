import { createHash } from 'node:crypto';
import type { Clock, Files, Random } from '@commitlog/runtime';
import { decodeProtectedHeader, errors, type JWSHeaderParameters, type JWTPayload, jwtVerify, SignJWT } from 'jose';
import type { NameKind } from '../acl/names.js';
import { AuthError } from '../errors.js';
import { externalPrefix, externalSubjectProblem } from '../principal.js';
import { Recent } from '../recent.js';
import { IssuerKeys, type IssuerKeysSettings, type IssuerOutage } from './issuer-keys.js';
import type { TokenKeys } from './token-keys.js';
import { hasRight, rightsProblem, type TokenRights } from './token-rights.js';

/** An external issuer of tokens, such as an OpenID Connect provider. */
export interface TokenIssuer extends IssuerKeysSettings {
  /** The claim `iss` of its tokens. */
  readonly issuer: string;
  /** A value that the claim `aud` must contain: its tokens for other services are refused. */
  readonly audience: string;
}

export interface TokensSettings {
  /** Name of the cluster, which accepts no tokens of other clusters. */
  readonly cluster: string;
  readonly issuer?: TokenIssuer | undefined;
}

export interface TokensComponents {
  readonly clock: Clock;
  readonly random: Random;
  /** Without keys, tokens can only come from the external issuer. */
  readonly keys?: TokenKeys | undefined;
  /** Needed if the settings of the external issuer name a file. */
  readonly files?: Files | undefined;
}

/** A new token: who creates it, and what it allows for how long. */
export interface TokenRequest extends TokenRights {
  /** The creator. The policy's rules for this subject apply to the token. */
  readonly subject: string;
  /** 1 s to 90 days. */
  readonly ttlMs: number;
}

export interface CreatedToken {
  readonly token: string;
  /** In ms since 1970. */
  readonly expiresAtMs: number;
}

/** An accepted token. */
export interface VerifiedToken {
  /** Differs for each token. */
  readonly id: string;
  /** Its subject in the policy. */
  readonly subject: string;
  /** In ms since 1970. */
  readonly expiresAtMs: number;
  /**
   * Whether the token itself includes this. The policy decides, too. Returns `false` once the
   * cluster's key that signed it is removed.
   */
  includes(action: string, log: string, kind?: NameKind): boolean;
}

/** A token, or the reason why it is refused. The reason may be told to the sender. */
export type TokenAnswer = { readonly token: VerifiedToken } | { readonly refused: string };

const actions = ['produce', 'consume', 'admin', 'describe'];
const ttlDaysMax = 90;
const ttlMs = { min: 1000, max: ttlDaysMax * 86_400_000 };
const externalAlgorithms = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA'];
/** How far the clock of the external issuer may be ahead. */
const toleranceS = 5;
/**
 * How long a verified signature counts. Then it is checked again, with the issuer's present keys.
 */
const trustedMs = 60_000;
const rememberedMax = 10_000;
/** Length of the claim `jti`, which differs for each token. */
const idBytes = 12;

interface Remembered {
  readonly token: VerifiedToken;
  /** Id of the key that signed a token of this cluster. */
  readonly keyId: string | undefined;
  /** Monotonic time. */
  readonly untilMs: number;
}

/**
 * Creates and verifies tokens: JSON Web Tokens (RFC 7519). This cluster's own are signed with
 * HMAC-SHA-256, and those of an external issuer with a key pair.
 */
export class Tokens {
  readonly #settings: TokensSettings;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #keys: TokenKeys | undefined;
  readonly #externalKeys: IssuerKeys | undefined;
  readonly #remembered: Recent<Remembered> = new Recent(rememberedMax);

  constructor(settings: TokensSettings, { clock, random, keys, files }: TokensComponents) {
    this.#settings = settings;
    this.#clock = clock;
    this.#random = random;
    this.#keys = keys;
    if (settings.issuer !== undefined) this.#externalKeys = new IssuerKeys(settings.issuer, { clock, files });
  }

  /**
   * Reads the files of the external issuer, so that a mistake shows at the start. Fetches nothing.
   *
   * @throws AuthError `file`, `certificates`, `token-keys`
   */
  async checkFiles(): Promise<void> {
    await this.#externalKeys?.checkFiles();
  }

  /** `undefined` unless the keys of the external issuer cannot be loaded at present. */
  get issuerOutage(): IssuerOutage | undefined {
    return this.#externalKeys?.outage;
  }

  /** Ends the attempts to load those keys during an outage. */
  stop(): void {
    this.#externalKeys?.stop();
  }

  /** @throws AuthError `token` for invalid rights or times; `token-keys` without keys */
  async create({ subject, logs, allow, join, adminGroups, ttlMs: wantedMs }: TokenRequest): Promise<CreatedToken> {
    if (this.#keys === undefined) throw new AuthError('token-keys', 'this cluster has no keys for tokens');
    const problem = rightsProblem({ logs, allow, join, adminGroups }, actions);
    if (problem !== undefined) throw new AuthError('token', problem);
    if (!(wantedMs >= ttlMs.min && wantedMs <= ttlMs.max)) {
      throw new AuthError('token', `expected a time to live of 1 s to ${ttlDaysMax} days, got ${wantedMs} ms`);
    }
    const { id, secret } = this.#keys.signing;
    const expiresAtS = Math.ceil((this.#clock.wallMs() + wantedMs) / 1000);
    // Claims without a value are omitted.
    const token = await new SignJWT({ logs, allow, join, admin_groups: adminGroups })
      .setProtectedHeader({ alg: 'HS256', typ: 'JWT', kid: id })
      .setIssuer(this.#settings.cluster)
      .setSubject(subject)
      // Without it, tokens of the same second would be the same, and share their limits.
      .setJti(Buffer.from(this.#random.bytes(idBytes)).toString('base64url'))
      .setExpirationTime(expiresAtS)
      .sign(secret);
    return { token, expiresAtMs: expiresAtS * 1000 };
  }

  /** @throws AuthError `issuer` if the token needs keys of the external issuer that cannot be fetched */
  async verify(text: string): Promise<TokenAnswer> {
    const nowMs = this.#clock.monotonicMs();
    const key = createHash('sha256').update(text).digest('base64');
    const remembered = this.#remembered.get(key);
    if (remembered !== undefined && this.#isTrusted(remembered, nowMs)) return { token: remembered.token };
    try {
      const { token, keyId } = await this.#verify(text, key);
      this.#remembered.set(key, { token, keyId, untilMs: nowMs + trustedMs });
      return { token };
    } catch (error) {
      if (error instanceof AuthError && error.code === 'issuer') throw error;
      return { refused: reasonOf(error) };
    }
  }

  #isTrusted({ token, keyId, untilMs }: Remembered, nowMs: number): boolean {
    const hasKey = keyId === undefined || this.#keys?.find(keyId) !== undefined;
    return hasKey && nowMs < untilMs && this.#clock.wallMs() < token.expiresAtMs;
  }

  async #verify(text: string, id: string): Promise<Pick<Remembered, 'token' | 'keyId'>> {
    const { alg, kid } = decodeProtectedHeader(text);
    const currentDate = new Date(this.#clock.wallMs());
    const required = { currentDate, requiredClaims: ['exp', 'sub'] };
    if (alg === 'HS256') {
      const secret = this.#keys?.find(kid)?.secret;
      if (secret === undefined) throw new AuthError('token', 'it is signed with an unknown key');
      const options = { ...required, algorithms: ['HS256'], issuer: this.#settings.cluster };
      const { payload } = await jwtVerify(text, secret, options);
      const token = verifiedOf(id, payload, subjectIn(payload));
      // A live read verifies its token once, and asks this before each event.
      const includes = (action: string, log: string, kind?: NameKind): boolean =>
        this.#keys?.find(kid) !== undefined && token.includes(action, log, kind);
      return { token: { ...token, includes }, keyId: kid };
    }
    const { issuer: external } = this.#settings;
    const keys = this.#externalKeys;
    if (external === undefined || keys === undefined) {
      throw new AuthError('token', `its algorithm is ${alg}, and this cluster accepts only its own tokens`);
    }
    const { issuer, audience } = external;
    const options = { ...required, algorithms: externalAlgorithms, clockTolerance: toleranceS, issuer, audience };
    const { payload } = await jwtVerify(text, (header: JWSHeaderParameters) => keys.keyFor(header), options);
    const subject = `${externalPrefix}${subjectIn(payload)}`;
    const problem = externalSubjectProblem(subject);
    if (problem !== undefined) throw new AuthError('token', `its subject cannot be used: ${problem}`);
    return { token: verifiedOf(id, payload, subject), keyId: undefined };
  }
}

/** jose checks only that the claim is present. @throws AuthError `token` */
function subjectIn({ sub }: JWTPayload): string {
  if (typeof sub === 'string' && sub !== '') return sub;
  throw new AuthError('token', 'its claim "sub" is empty or not a string');
}

function verifiedOf(id: string, { exp, ...claims }: JWTPayload, subject: string): VerifiedToken {
  const rights = {
    logs: textsIn(claims, 'logs'),
    allow: textsIn(claims, 'allow'),
    join: textsIn(claims, 'join'),
    adminGroups: textsIn(claims, 'admin_groups'),
  };
  const problem = rightsProblem(rights, actions);
  if (problem !== undefined) throw new AuthError('token', problem);
  return {
    id,
    subject,
    expiresAtMs: exp! * 1000,
    includes: (action, log, kind) => hasRight(rights, action, log, kind),
  };
}

/** @throws AuthError `token` */
function textsIn(claims: JWTPayload, name: string): readonly string[] | undefined {
  const claim = claims[name];
  if (claim === undefined) return undefined;
  const values: readonly unknown[] = Array.isArray(claim) ? claim : [claim];
  if (values.every((value) => typeof value === 'string')) return values;
  throw new AuthError('token', `its claim "${name}" is not a list of strings`);
}

/** Why a token is refused. */
function reasonOf(error: unknown): string {
  if (error instanceof AuthError) return error.message;
  if (error instanceof errors.JWTExpired) return 'it has expired';
  if (error instanceof errors.JWTClaimValidationFailed) {
    return error.claim === 'nbf' && error.reason === 'check_failed'
      ? 'it is not valid yet: compare the clocks of its issuer and this node'
      : `its claim "${error.claim}" is missing or not accepted`;
  }
  if (error instanceof errors.JWSSignatureVerificationFailed) return 'its signature is not valid';
  if (error instanceof errors.JWKSNoMatchingKey) return 'it is signed with an unknown key';
  if (error instanceof errors.JWKSMultipleMatchingKeys) return 'it does not name its key';
  if (error instanceof errors.JWKSInvalid) return 'its issuer has published a private key instead of the public one';
  return 'it is not a valid JSON Web Token';
}
