import { Buffer, isUtf8 } from 'node:buffer';
import { KafkaError } from '../errors.js';
import { type DecodedRequest, encodeResponse } from '../messages/frames.js';
import type { Answer } from './dispatch.js';

export interface Credentials {
  readonly username: string;
  readonly password: string;
}

export interface BearerCredentials {
  readonly token: string;
  /** The identity that the client wants to act as. Usually empty, which means the token's own. */
  readonly authorizationId: string;
}

/** Authentication by SASL PLAIN. It sends the password as it is, so offer it only over TLS. */
export interface SaslPlain {
  /**
   * Return true to accept. To refuse, return false, or throw a KafkaError whose message the client
   * shows. Any other error closes the connection without an answer, so that the client tries again.
   */
  authenticate(credentials: Credentials, signal: AbortSignal): boolean | Promise<boolean>;
  /** The client may skip SASL, for example because it has a certificate. Default false. */
  readonly isOptional?: boolean | undefined;
}

/** Adds OAUTHBEARER, and credentials that expire. */
export interface Sasl extends SaslPlain {
  /** Offers OAUTHBEARER. It accepts and refuses in the same way as `authenticate`. */
  authenticateBearer?(credentials: BearerCredentials, signal: AbortSignal): boolean | Promise<boolean>;
  /**
   * The time until the last accepted credentials expire. No request starts after that. With this
   * method, clients may authenticate again (KIP-368), so refuse credentials of another identity.
   * Without it, a client authenticates at most once.
   */
  sessionLeftMs?(): number;
  /** Called when a request comes after the expiry, which closes the connection. */
  onExpired?(): void;
}

/** Clients in JavaScript pass the lifetime to `setTimeout`, which fires at once above this. */
const lifetimeMsMax = 2 ** 31 - 1;
/** The token is sought in this many fields of an OAUTHBEARER message. */
const bearerFieldsMax = 100;
/** Java's client reserves the correlation ids from this one on for SASL. */
const javaCorrelationIdMin = 2 ** 31 - 8;
/**
 * While Java's client authenticates again, it handles one answer for each poll, and then sleeps
 * until its socket is readable, even if its TLS buffers hold more: `Selector` sets
 * `madeReadProgressLastPoll` only for authenticated channels. So a handshake's answer that arrives
 * together with earlier answers can stay unread until a request times out.
 *
 * These blank mechanisms, which Java ignores, make that answer larger than the buffers (33 KiB in
 * total). The socket then stays readable until Java has reached it.
 */
const javaPadding: readonly string[] = [' '.repeat(32_000), ' '.repeat(32_000)];

/** The SASL exchanges of one connection. Every failure closes the connection. */
export class SaslExchange {
  readonly #sasl: Sasl | undefined;
  readonly #signal: AbortSignal;
  #state: 'new' | 'skipped' | 'authenticated';
  /** The handshake whose credentials have not been accepted yet. */
  #begun: { readonly mechanism: string; readonly isBare: boolean } | undefined;

  constructor(sasl: Sasl | undefined, signal: AbortSignal) {
    this.#sasl = sasl;
    this.#signal = signal;
    this.#state = sasl === undefined ? 'skipped' : 'new';
  }

  get allowsRequests(): boolean {
    return this.#state !== 'new' || (this.#begun === undefined && this.#sasl?.isOptional === true);
  }

  /** After a handshake of version 0, the next frame is a token without a request header. */
  get expectsBareToken(): boolean {
    return this.#begun?.isBare === true;
  }

  get #mechanisms(): string[] {
    if (this.#sasl === undefined) return [];
    return this.#sasl.authenticateBearer === undefined ? ['PLAIN'] : ['PLAIN', 'OAUTHBEARER'];
  }

  /** `undefined` without credentials that expire. */
  get #leftMs(): number | undefined {
    return this.#state === 'authenticated' ? this.#sasl?.sessionLeftMs?.() : undefined;
  }

  /** Lets an ordinary request pass, or throws. After one, the client's identity cannot change. */
  admit(name: string): void {
    if (!this.allowsRequests) {
      const advice = `configure the client for SASL ${this.#mechanisms.join(' or ')}`;
      throw new KafkaError('ILLEGAL_SASL_STATE', `expected authentication, found ${name}: ${advice}`);
    }
    if (this.#state === 'new') this.#state = 'skipped';
    const leftMs = this.#leftMs;
    if (leftMs === undefined || leftMs > 0) return;
    this.#sasl?.onExpired?.();
    throw refused(`expected re-authentication, found ${name}: the credentials have expired`);
  }

  handshake(request: DecodedRequest<'SaslHandshake'>): Answer {
    const { mechanism } = request.body;
    const mechanisms = this.#mechanisms;
    const isBare = request.version === 0;
    const mayBegin = this.#state === 'new' || (this.#leftMs !== undefined && !isBare);
    let failure: KafkaError | undefined;
    if (!mayBegin || this.#begun !== undefined) failure = this.#unexpected(request.name);
    else if (mechanisms.includes(mechanism)) this.#begun = { mechanism, isBare };
    else {
      const message = `unsupported SASL mechanism: use ${mechanisms.join(' or ')}`;
      failure = new KafkaError('UNSUPPORTED_SASL_MECHANISM', message);
    }
    const isRenewal = failure === undefined && this.#state === 'authenticated';
    if (isRenewal && request.correlationId >= javaCorrelationIdMin) mechanisms.push(...javaPadding);
    return { parts: encodeResponse(request, { ...failure?.fields, mechanisms }), failure };
  }

  async authenticate(request: DecodedRequest<'SaslAuthenticate'>): Promise<Answer> {
    const failure =
      this.#begun === undefined ? this.#unexpected(request.name) : await this.#verify(request.body.authBytes);
    // Also for OAUTHBEARER: kafkajs would take the error challenge of RFC 7628 for a success.
    if (failure !== undefined) return { parts: encodeResponse(request, failure.fields), failure };
    const leftMs = this.#leftMs;
    // A lifetime of 0 means that the session never ends.
    const sessionLifetimeMs = leftMs === undefined ? 0 : Math.min(Math.max(Math.floor(leftMs), 1), lifetimeMsMax);
    return { parts: encodeResponse(request, { sessionLifetimeMs }) };
  }

  /** Success is an empty frame. There is no answer for a failure. */
  async bareToken(token: Buffer): Promise<Answer> {
    const failure = await this.#verify(token);
    return { parts: failure === undefined ? [Buffer.alloc(4)] : [], failure };
  }

  async #verify(message: Buffer): Promise<KafkaError | undefined> {
    const sasl = this.#sasl!;
    const isPlain = this.#begun!.mechanism === 'PLAIN';
    try {
      const isAccepted = isPlain
        ? await sasl.authenticate(plainCredentialsOf(message), this.#signal)
        : await sasl.authenticateBearer!(bearerCredentialsOf(message), this.#signal);
      if (!isAccepted) return refused(isPlain ? 'wrong username or password' : 'the token is not valid');
    } catch (error) {
      if (error instanceof KafkaError) return error;
      throw error;
    }
    this.#state = 'authenticated';
    this.#begun = undefined;
    return undefined;
  }

  #unexpected(name: string): KafkaError {
    let advice = 'authenticate once, before other requests';
    if (this.#sasl === undefined) advice = 'this listener does not use SASL';
    if (this.#leftMs !== undefined) advice = 'begin a re-authentication with one SaslHandshake of version 1';
    return new KafkaError('ILLEGAL_SASL_STATE', `unexpected ${name}: ${advice}`);
  }
}

/** RFC 4616, section 2. @throws KafkaError */
function plainCredentialsOf(message: Buffer): Credentials {
  const [actingAs, username = '', password, extra] = message.toString().split('\0', 4);
  if (!password || extra !== undefined || !isUtf8(message)) throw refused('expected a username and a password');
  if (actingAs !== '' && actingAs !== username) throw refused('expected no authorization id, or the username');
  return { username, password };
}

/** RFC 7628, section 3.1. Extensions (KIP-342) are ignored. @throws KafkaError */
function bearerCredentialsOf(message: Buffer): BearerCredentials {
  const text = message.toString();
  const [first = '', ...pairs] = text.split('\x01', bearerFieldsMax);
  const header = /^[ny],(?:a=([^,]+))?,$/.exec(first);
  const token = /^auth=Bearer +(\S+)\s*$/i.exec(pairs.find((pair) => pair.startsWith('auth=')) ?? '')?.[1];
  if (header === null || token === undefined || !text.endsWith('\x01\x01') || !isUtf8(message)) {
    throw refused('expected a bearer token in the format of RFC 7628');
  }
  return { token, authorizationId: (header[1] ?? '').replaceAll('=2C', ',').replaceAll('=3D', '=') };
}

function refused(reason: string): KafkaError {
  return new KafkaError('SASL_AUTHENTICATION_FAILED', `authentication failed: ${reason}`);
}
