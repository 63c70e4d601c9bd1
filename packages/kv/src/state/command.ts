import type { RequestId } from '../types.js';
import type { Entry } from './entry.js';

/**
 * The types of a transaction, with values as `Bytes`: callers pass a `Uint8Array`, and the state
 * stores a `ByteText`.
 */
export interface TransactionOf<Bytes> {
  readonly if?: readonly ConditionOf<Bytes>[];
  readonly do?: readonly OperationOf<Bytes>[];
  readonly else?: readonly OperationOf<Bytes>[];
}

export type ConditionOf<Bytes> =
  { readonly key: string; readonly modRevision: number } | { readonly key: string; readonly value: Bytes };

export type OperationOf<Bytes> =
  | { readonly kind: 'get'; readonly key: string }
  | { readonly kind: 'put'; readonly key: string; readonly value: Bytes; readonly lease?: number }
  | { readonly kind: 'delete'; readonly key: string }
  | { readonly kind: 'delete-prefix'; readonly prefix: string };

/** A change of the state. Every member applies the same commands in the same order. */
export type Command<Bytes> =
  | {
      readonly kind: 'transact';
      readonly transaction: TransactionOf<Bytes>;
      readonly request?: Required<RequestId> | undefined;
    }
  | { readonly kind: 'open-session'; readonly ttlMs: number }
  | { readonly kind: 'grant-lease'; readonly ttlMs: number }
  /** The lease was revoked, or the leader saw that it has expired. */
  | { readonly kind: 'end-lease'; readonly lease: number };

/** What the log says about a command. All members use these values instead of their own. */
export interface Moment {
  /** Identifies the command: higher than the ids of all earlier ones, and at least 1. */
  readonly id: number;
  /** When the leader appended the command, in ms since 1970. It never decreases along the log. */
  readonly timeMs: number;
  /** Maximum size of the state, as the leader's settings say. */
  readonly stateBytesMax: number;
}

/** Why a command changed nothing. */
export type Refusal =
  | 'full'
  | 'lease-expired'
  | 'session-expired'
  /** The keys that the transaction reads are too large together. */
  | 'too-large'
  /** The client has said that it has the answer to this write. */
  | 'already-answered';

interface Refused {
  readonly kind: 'refused';
  readonly reason: Refusal;
}

export type Result = { readonly found: Entry | undefined } | { readonly changed: number };

/** The answer to a transaction. A session keeps it for retries. */
export type TransactionAnswer =
  | {
      readonly kind: 'done';
      readonly succeeded: boolean;
      readonly revision: number;
      readonly results: readonly Result[];
    }
  | Refused;

export type Answer =
  | TransactionAnswer
  /** The id of the new session or lease. */
  | { readonly kind: 'created'; readonly id: number }
  | { readonly kind: 'ended' };

export function refused(reason: Refusal): Refused {
  return { kind: 'refused', reason };
}
