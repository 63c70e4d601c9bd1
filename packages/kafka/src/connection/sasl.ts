import { Buffer, isUtf8 } from 'node:buffer';
import { KafkaError } from '../errors.js';
import { type DecodedRequest, encodeResponse } from '../messages/frames.js';
import type { Answer } from './dispatch.js';

export interface Credentials {
  readonly username: string;
  readonly password: string;
}

/** Authentication by SASL PLAIN. It sends the password as it is, so offer it only over TLS. */
export interface SaslPlain {
  /**
   * Called at most once per connection. Return true to accept. To refuse, return false, or throw a
   * KafkaError whose message the client shows. Any other error closes the connection without an
   * answer, so that the client tries again.
   */
  authenticate(credentials: Credentials, signal: AbortSignal): boolean | Promise<boolean>;
  /** The client may skip SASL, for example because it has a certificate. Default false. */
  readonly isOptional?: boolean | undefined;
}

/** The SASL exchange of one connection. Every failure closes the connection. */
export class SaslExchange {
  readonly #plain: SaslPlain | undefined;
  readonly #signal: AbortSignal;
  #expected: 'handshake' | 'bare-token' | 'authenticate' | 'requests';

  constructor(plain: SaslPlain | undefined, signal: AbortSignal) {
    this.#plain = plain;
    this.#signal = signal;
    this.#expected = plain === undefined ? 'requests' : 'handshake';
  }

  get allowsRequests(): boolean {
    return this.#expected === 'requests' || (this.#expected === 'handshake' && this.#plain?.isOptional === true);
  }

  /** After a handshake of version 0, the next frame is a token without a request header. */
  get expectsBareToken(): boolean {
    return this.#expected === 'bare-token';
  }

  /** Lets an ordinary request pass, or throws. After one, the client's identity cannot change. */
  admit(name: string): void {
    if (!this.allowsRequests) {
      throw new KafkaError(
        'ILLEGAL_SASL_STATE',
        `expected authentication, found ${name}: configure the client for SASL PLAIN`,
      );
    }
    this.#expected = 'requests';
  }

  handshake(request: DecodedRequest<'SaslHandshake'>): Answer {
    let failure: KafkaError | undefined;
    if (this.#expected !== 'handshake') failure = this.#unexpected(request.name);
    else if (request.body.mechanism === 'PLAIN') this.#expected = request.version === 0 ? 'bare-token' : 'authenticate';
    else failure = new KafkaError('UNSUPPORTED_SASL_MECHANISM', 'unsupported SASL mechanism: use PLAIN');
    const mechanisms = this.#plain === undefined ? [] : ['PLAIN'];
    return { parts: encodeResponse(request, { ...failure?.fields, mechanisms }), failure };
  }

  async authenticate(request: DecodedRequest<'SaslAuthenticate'>): Promise<Answer> {
    const failure =
      this.#expected === 'authenticate' ? await this.#verify(request.body.authBytes) : this.#unexpected(request.name);
    return { parts: encodeResponse(request, { ...failure?.fields }), failure };
  }

  /** Success is an empty frame. There is no answer for a failure. */
  async bareToken(token: Buffer): Promise<Answer> {
    const failure = await this.#verify(token);
    return { parts: failure === undefined ? [Buffer.alloc(4)] : [], failure };
  }

  /** RFC 4616, section 2. */
  async #verify(token: Buffer): Promise<KafkaError | undefined> {
    const [actingAs, username = '', password, extra] = token.toString().split('\0', 4);
    if (!password || extra !== undefined || !isUtf8(token)) return refused('expected a username and a password');
    if (actingAs !== '' && actingAs !== username) return refused('expected no authorization id, or the username');
    try {
      if (!(await this.#plain!.authenticate({ username, password }, this.#signal)))
        return refused('wrong username or password');
    } catch (error) {
      if (error instanceof KafkaError) return error;
      throw error;
    }
    this.#expected = 'requests';
    return undefined;
  }

  #unexpected(name: string): KafkaError {
    const advice =
      this.#plain === undefined ? 'this listener does not use SASL' : 'authenticate once, before other requests';
    return new KafkaError('ILLEGAL_SASL_STATE', `unexpected ${name}: ${advice}`);
  }
}

function refused(reason: string): KafkaError {
  return new KafkaError('SASL_AUTHENTICATION_FAILED', `authentication failed: ${reason}`);
}
