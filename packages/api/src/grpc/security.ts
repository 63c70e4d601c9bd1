import type { PeerCertificate } from 'node:tls';

/** The authenticated identity of a caller. */
export type Principal =
  | { readonly kind: 'node'; readonly cluster: string; readonly nodeId: string }
  | { readonly kind: 'client'; readonly subject: string };

/** Maps certificates to identities. */
export interface Authenticator {
  /**
   * Returns the principal of a certificate that TLS has verified. Called for each connection and
   * call, with the same object for all calls of a connection, so that results can be cached by
   * object.
   *
   * Must refuse the nodes of other clusters: methods for nodes accept every node. Must not throw.
   */
  authenticate(certificate: PeerCertificate): { readonly principal: Principal } | { readonly refused: string };
}

/** Decides about permissions. */
export interface Authorizer {
  /**
   * Whether the principal may do this. Synchronous: called for every message that names a log, so
   * it should cache. The implementation audits denials.
   *
   * @param log name of the log, or `*` for the whole cluster
   * @param kind `group` if that is the name of a consumer group, which `join` implies
   */
  isAllowed(principal: Principal, action: string, log: string, kind?: 'log' | 'group'): boolean;

  /**
   * Whether the principal may do at least one of these. Denials are not audited. Default: asks
   * `isAllowed` for each action.
   */
  isAnyAllowed?(principal: Principal, actions: readonly string[], log: string, kind?: 'log' | 'group'): boolean;

  /** Whether a rule denies this, as opposed to no rule allowing it. Not audited. Default: false. */
  isDenied?(principal: Principal, action: string, log: string): boolean;

  /**
   * Calls `listener` after each change of the policy, whereupon open streams are checked again.
   *
   * @returns a function that removes the listener
   */
  onChange(listener: () => void): () => void;
}

/** A refusal for the audit log that did not come from the authorizer. */
export interface Refusal {
  /** For example `/commitlog.membership.v1.MembershipService/Gossip`. */
  readonly method: string;
  /** Address and port. */
  readonly peer: string;
  /** Absent if the caller was not authenticated. */
  readonly principal?: Principal | undefined;
  readonly why: string;
}

/**
 * Authentication and authorization of callers. `'insecure'` accepts every caller, and is allowed
 * only on a loopback address.
 */
export type Security =
  | {
      readonly authenticator: Authenticator;
      readonly authorizer: Authorizer;
      /**
       * Called for callers without an identity, for clients that call methods of nodes, and for
       * refusals by handlers, such as a node that claims another node's id.
       */
      readonly onRefused?: (refusal: Refusal) => void;
    }
  | 'insecure';

/** The caller of every call to a server without security. */
export const anonymous: Principal = { kind: 'client', subject: 'anonymous' };
