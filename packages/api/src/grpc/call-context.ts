import type { Principal } from './security.js';

/** Information about a call for its handler. */
export interface CallContext {
  /** For example `/log.v1.Log/Produce`. */
  readonly method: string;
  /** The client, also if a node has passed on its call. */
  readonly principal: Principal;
  /** Address and port of the client. */
  readonly peer: string;
  /** The call's deadline, in milliseconds since 1970-01-01T00:00:00Z; `Infinity` if it has none. */
  readonly deadlineMs: number;
  /**
   * Aborted with an `ApiError` when the call ends before its handler: the client cancelled, the
   * deadline passed, the grant was revoked, or the server stops.
   */
  readonly signal: AbortSignal;
  /**
   * Whether the caller has a grant for at least one of these actions on a log. Default: `produce`
   * and `consume`.
   *
   * @param isRequired audits a denial. For handlers that refuse a single request of a call then: an
   * error that ends the call is audited in any case. Default: false
   * @param kind `group` if `log` is the name of a consumer group
   */
  readonly mayUse: (log: string, actions?: readonly string[], isRequired?: boolean, kind?: 'log' | 'group') => boolean;
  /**
   * Runs `check` after each change of the policy, for handlers that check permissions themselves.
   * Other work runs between checks, so each should make one decision. An exception ends the call.
   * Absent if the call did not come through a gRPC server.
   *
   * @returns a function that removes the check
   */
  readonly onPolicyChange?: (check: () => void) => () => void;
  /** How many nodes have passed on this call. 0 for a call that came from the client itself. */
  readonly timesForwarded: number;
}
