import type { CallContext, Principal, Security } from '@commitlog/api';
import { defaultLog } from '@commitlog/api';
import { groupRuleName, type VerifiedToken } from '@commitlog/auth/server';
import type { Caller } from '@commitlog/broker';

/** An authenticated client of HTTP or Kafka's protocol. */
export interface Identity {
  readonly principal: Principal;
  /** Absent if the client has a certificate, or no identity. */
  readonly token?: VerifiedToken | undefined;
  /** The protocol or request, for the audit log. */
  readonly method: string;
  /** The client's address, for the audit log. */
  readonly peer: string;
}

/** The permissions of a client: what both its token and the policy allow. */
export function grantsOf({ principal, token, method, peer }: Identity, security: Security): Caller['mayUse'] {
  return (log, actions = ['produce', 'consume'], isRequired = false, kind = 'log') => {
    const included = token === undefined ? actions : actions.filter((action) => token.includes(action, log, kind));
    if (security === 'insecure') return included.length > 0;
    if (included.length === 0) {
      const why = `the token does not include ${actions.join(' or ')} on "${kind === 'group' ? groupRuleName(log) : log}"`;
      if (isRequired) security.onRefused?.({ method, peer, principal, why });
      return false;
    }
    const { authorizer } = security;
    // Only `isAllowed` audits a denial.
    if (!isRequired && authorizer.isAnyAllowed !== undefined)
      return authorizer.isAnyAllowed(principal, included, log, kind);
    return included.some((action) => authorizer.isAllowed(principal, action, log, kind));
  };
}

/**
 * The caller of a long connection. Without an identity, it may do nothing.
 *
 * @param identityNow its token may change, but not its principal
 */
export function connectedCaller(
  identityNow: () => Identity | undefined,
  security: Security,
  signal: AbortSignal,
): Caller {
  return {
    principal: identityNow()?.principal ?? { kind: 'client', subject: '' },
    mayUse(log, actions, isRequired, kind) {
      const identity = identityNow();
      return identity !== undefined && grantsOf(identity, security)(log, actions, isRequired, kind);
    },
    tokenLacks: (action, name, kind) => identityNow()?.token?.includes(action, name, kind) === false,
    ...{ signal, deadlineMs: Number.POSITIVE_INFINITY, timesForwarded: 0 },
  };
}

/** For a log whose permission another node has checked. */
export function checkedElsewhere(caller: CallContext, log: string): CallContext {
  const mayUse: Caller['mayUse'] = (name, actions, isRequired, kind) =>
    (kind !== 'group' && name === (log || defaultLog)) || caller.mayUse(name, actions, isRequired, kind);
  return { ...caller, mayUse };
}
