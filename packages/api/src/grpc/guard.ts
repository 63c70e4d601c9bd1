import type { PeerCertificate } from 'node:tls';
import { ApiError } from '../errors.js';
import { requireLogName } from '../log-name.js';
import type { Requirement } from '../service.js';
import type { Forwarded } from './forwarded.js';
import { anonymous, type Principal, type Security } from './security.js';

/** A call before it is admitted. */
export interface Attempt {
  readonly method: string;
  readonly requirement: Requirement;
  readonly peer: string;
  /** Absent on a connection without TLS. */
  readonly certificate: PeerCertificate | undefined;
  /** Present if a node passes on the call of a client. */
  readonly forwarded?: Forwarded | undefined;
}

/** Maximum number of logs that a stream may name. Each is checked again when the policy changes. */
const logsMax = 1024;
/** Nodes pass this call on although it names no log: only each node knows its own alarms. */
const statusMethod = '/commitlog.admin.v1.AdminService/GetClusterStatus';

/** Checks the permissions of one call. */
export class Guard {
  readonly #security: Security;
  readonly #attempt: Attempt;
  #principal: Principal | undefined;
  /** Whether another node has checked the permissions. */
  #isForwarded = false;
  /** Logs that the caller's messages have named. They are checked again when the policy changes. */
  readonly #logs = new Set<string>();
  /** Checks of the handler, which also run when the policy changes. */
  #checks: Set<() => void> | undefined;

  constructor(security: Security, attempt: Attempt) {
    this.#security = security;
    this.#attempt = attempt;
  }

  /** The client, also if a node passes on its call. Undefined until the call is admitted. */
  get principal(): Principal | undefined {
    return this.#principal;
  }

  /**
   * Checks the caller before any message is read.
   *
   * @throws ApiError `UNAUTHENTICATED`, `PERMISSION_DENIED`
   */
  admitCall(): void {
    const principal = this.#authenticate();
    this.#principal = principal;
    const { requirement, method, forwarded } = this.#attempt;
    if (forwarded !== undefined && requirement.kind !== 'node') {
      if (principal.kind !== 'node' && this.#security !== 'insecure') {
        throw this.#refused('PERMISSION_DENIED', `only nodes pass on calls, and ${nameOf(principal)} is a client`);
      }
      if (requirement.kind === 'granted' && !requirement.namesLog && method !== statusMethod) {
        throw this.#refused('PERMISSION_DENIED', `nodes pass on only calls that name a log, not ${method}`);
      }
      this.#isForwarded = true;
      this.#principal = { kind: 'client', subject: forwarded.subject };
      return;
    }
    if (this.#security === 'insecure') return;
    if (requirement.kind === 'node' && principal.kind !== 'node') {
      throw this.#refused('PERMISSION_DENIED', `${method} is for nodes, and ${nameOf(principal)} is a client`);
    }
    if (requirement.kind === 'granted' && !requirement.namesLog) this.#requireGrant('*');
  }

  /**
   * Checks a message of the caller.
   *
   * @throws ApiError `INVALID_LOG_NAME`, `PERMISSION_DENIED`; `INVALID_REQUEST` for more than 1,024
   * logs on one stream
   */
  admitMessage(message: object): void {
    const { requirement } = this.#attempt;
    if (requirement.kind !== 'granted' || !requirement.namesLog) return;
    const log = requireLogName((message as { log: string }).log);
    this.#requireGrant(log);
    if (this.#logs.size === logsMax && !this.#logs.has(log)) {
      throw new ApiError(
        'INVALID_REQUEST',
        `a stream may name ${logsMax} logs, and this is one more: open another stream`,
      );
    }
    this.#logs.add(log);
  }

  /**
   * Whether the caller has a grant for at least one of these actions on a log.
   *
   * @param isRequired whether the call is refused without a grant, so that the denial is audited
   */
  mayUse(
    log: string,
    actions: readonly string[] = ['produce', 'consume'],
    isRequired = false,
    kind?: 'log' | 'group',
  ): boolean {
    if (this.#security === 'insecure' || this.#isForwarded) return true;
    const principal = this.#principal;
    if (principal === undefined) return false;
    const { authorizer } = this.#security;
    if (authorizer.isAnyAllowed !== undefined && !isRequired)
      return authorizer.isAnyAllowed(principal, actions, log, kind);
    return actions.some((action) => authorizer.isAllowed(principal, action, log, kind));
  }

  /** Adds a step to {@link recheck}. Returns a function that removes it. */
  addCheck(check: () => void): () => void {
    this.#checks ??= new Set();
    const checks = this.#checks.add(check);
    return () => void checks.delete(check);
  }

  /** Number of policy decisions on which the call depends. */
  get decisions(): number {
    const { requirement } = this.#attempt;
    const checks = this.#checks?.size ?? 0;
    if (requirement.kind !== 'granted') return checks;
    return checks + (requirement.namesLog ? this.#logs.size : 1);
  }

  /**
   * Checks an admitted call again, one log per step.
   *
   * @throws ApiError `PERMISSION_DENIED`, and errors of the authorizer
   */
  *recheck(): Generator<undefined> {
    for (const check of this.#checks ?? []) {
      check();
      yield;
    }
    const { requirement } = this.#attempt;
    if (requirement.kind !== 'granted') return;
    for (const log of requirement.namesLog ? this.#logs : ['*']) {
      this.#requireGrant(log);
      yield;
    }
  }

  /** The message is the same whether the log exists or not. */
  #requireGrant(log: string): void {
    const { requirement } = this.#attempt;
    const principal = this.#principal;
    if (this.#isForwarded) return;
    if (this.#security === 'insecure' || requirement.kind !== 'granted' || principal === undefined) return;
    if (requirement.action === 'describe' && this.mayUse(log, ['describe'])) return;
    // Administrators describe a log before each change, so `admin` is enough. A denial names it.
    const action = requirement.action === 'describe' ? 'admin' : requirement.action;
    if (this.#security.authorizer.isAllowed(principal, action, log)) return;
    const where = log === '*' ? 'this cluster' : `log "${log}"`;
    throw new ApiError('PERMISSION_DENIED', `${nameOf(principal)} may not ${action} on ${where}`, {
      metadata: { action, log },
    });
  }

  #authenticate(): Principal {
    if (this.#security === 'insecure') return anonymous;
    const { certificate } = this.#attempt;
    if (certificate === undefined) throw this.#refused('UNAUTHENTICATED', 'the caller has presented no certificate');
    const found = this.#security.authenticator.authenticate(certificate);
    if ('principal' in found) return found.principal;
    throw this.#refused('UNAUTHENTICATED', `the caller's certificate is not accepted: ${found.refused}`);
  }

  #refused(code: 'UNAUTHENTICATED' | 'PERMISSION_DENIED', why: string): ApiError {
    const { method, peer } = this.#attempt;
    if (this.#security !== 'insecure') this.#security.onRefused?.({ method, peer, principal: this.#principal, why });
    return new ApiError(code, why);
  }
}

function nameOf(principal: Principal): string {
  return principal.kind === 'node' ? `node "${principal.nodeId}"` : `"${principal.subject}"`;
}
