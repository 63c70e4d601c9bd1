/** What a visitor does: read a stream, append to it or close it, or create and delete it. */
export type StreamAction = 'consume' | 'produce' | 'admin';

/** Who sends a request, and what it may do. */
export interface Visitor {
  /** The subject of the token, or `anonymous`. */
  readonly subject: string;
  /** Asked at the start of each request, and before each event of a live read. */
  may(action: StreamAction, stream: string): boolean;
  /** Whether it may send `HEAD` even without `consume`. Default: false. */
  mayDescribe?(stream: string): boolean;
  /**
   * Tells why `may` has refused: `true` if the visitor's token does not include the action, `false`
   * if it does and an access rule denies it. Absent without a token.
   */
  tokenLacks?(action: StreamAction, stream: string): boolean;
  /** When the token expires, in ms since 1970. A live read ends then. Absent without a token. */
  readonly expiresAtMs?: number;
  /** Called once, when the request has ended or its client is gone. */
  done(): void;
}

/**
 * Refuses a request at once: 401 for an invalid token, 429 beyond a limit, 503 if the token cannot
 * be checked at present.
 */
export interface Refusal {
  readonly status: 401 | 429 | 503;
  /** For example `www-authenticate` and `retry-after`. */
  readonly headers: Readonly<Record<string, string>>;
  /** Sent to the client. */
  readonly reason: string;
}

/** What is known about a request before its body is read. */
export interface Visit {
  readonly method: string;
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** The IP address that the connection comes from. */
  readonly remoteAddress: string;
}

/** Called once for each request, before its body is read. */
export type Authorize = (visit: Visit) => Visitor | Refusal | Promise<Visitor | Refusal>;
