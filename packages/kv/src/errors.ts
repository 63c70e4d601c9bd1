import type { MemberId } from '@commitlog/raft';
import type { Refusal } from './state/command.js';
import type { KvErrorCode } from './types.js';

/** The error class of a store. An aborted signal throws its own reason instead. */
export class KvError extends Error {
  readonly code: KvErrorCode;
  /** With `not-leader`: the member that leads, or null if it is not known. */
  declare readonly leader?: MemberId | null;

  constructor(code: KvErrorCode, message: string, { leader, ...options }: KvErrorOptions = {}) {
    super(message, options);
    this.name = 'KvError';
    this.code = code;
    if (leader !== undefined) this.leader = leader;
  }
}

export interface KvErrorOptions extends ErrorOptions {
  readonly leader?: MemberId | null;
}

export function notLeader(leader: MemberId | null): KvError {
  const hint = leader === null ? 'no leader is known: try again in a moment' : `ask ${leader}`;
  return new KvError('not-leader', `this member is not the leader, so nothing was written: ${hint}`, { leader });
}

export function closed(): KvError {
  return new KvError('closed', 'the store was closed on this member: open it again, or ask another member');
}

export function failed(cause: unknown): KvError {
  return new KvError('failed', 'this member has failed permanently: use another one', { cause });
}

export function invalid(message: string): KvError {
  return new KvError('invalid', message);
}

/** The error for a command that was applied and changed nothing. */
export function refusedFor(reason: Refusal): KvError {
  switch (reason) {
    case 'full':
      return new KvError('full', 'the state has reached its limit, so nothing was written: delete some keys');
    case 'lease-expired':
      return new KvError('lease-expired', 'the lease has ended, or never existed, so nothing was written');
    case 'session-expired':
      return new KvError(
        'session-expired',
        'the session has ended, or never existed, so nothing was written now. Whether an earlier attempt took effect is unknown: read the state, and open a new session',
      );
    case 'too-large':
      return new KvError(
        'invalid',
        'the keys that this transaction reads are too large for one answer, so nothing was written: read them with get',
      );
    case 'already-answered':
      return new KvError(
        'invalid',
        'the session has said that it has the answer to this write (firstOpen): use the next number for a new write',
      );
  }
}
