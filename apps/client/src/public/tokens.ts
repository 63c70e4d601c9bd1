import type { Duration } from './duration.js';

/**
 * What a token allows: to read, to append, to create and delete logs, or to see their settings and
 * offsets. `describe` also shows the consumer groups whose names match `logs`.
 */
export type TokenAction = 'consume' | 'produce' | 'admin' | 'describe';

/** Settings of a new token. */
export interface TokenSettings {
  /**
   * Names of logs, and prefixes followed by `*`, such as `chat/*`. The name of an existing
   * partitioned log, such as `orders`, means `orders/*`.
   */
  readonly logs: string | readonly string[];
  readonly allow: TokenAction | readonly TokenAction[];
  /** The consumer groups that a Kafka client may join with it: names, and prefixes with `*`. */
  readonly groups?: string | readonly string[];
  /**
   * The consumer groups that it may administer, without any permission for the logs with these
   * names. Names, and prefixes with `*`.
   */
  readonly adminGroups?: string | readonly string[];
  /** How long the token is valid, up to 90 days; default one hour. */
  readonly ttl?: Duration;
}

/** A token for HTTP requests and Kafka's clients. */
export interface Token {
  /** For the header `Authorization: Bearer TOKEN`, or as the password of SASL PLAIN. */
  readonly token: string;
  /** In milliseconds since 1970-01-01T00:00:00Z. */
  readonly expireTimeMs: number;
  /** The names and prefixes that the token is for, in the order of the settings. */
  readonly logs: readonly string[];
}
