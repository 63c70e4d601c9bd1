import type { CallContext } from '@commitlog/api';
import type { CatalogEntry } from '@commitlog/catalog';

/** A client that a front end has authenticated. The context of a gRPC call is one. */
export interface Caller extends Pick<CallContext, 'principal' | 'mayUse' | 'timesForwarded' | 'signal' | 'deadlineMs'> {
  /**
   * Whether the client has a token that does not include an action, even if the policy allows it.
   * It only chooses the words of a denial: `mayUse` decides.
   */
  readonly tokenLacks?: ((action: string, name: string, kind?: 'log' | 'group') => boolean) | undefined;
}

/** The log that a call is for. */
export interface Call {
  /** Its name. Empty means `default`. */
  readonly log: string;
  /** Only the log with this id: a name can be used again after a deletion. Default: any. */
  readonly logId?: string | undefined;
  /** The log, if the caller has just found it. A read then needs no second lookup. */
  readonly entry?: CatalogEntry | undefined;
  /**
   * What to do if another node should answer. With `redirect`, an append fails with `NOT_LEADER`,
   * and a read of `default` stays on this node. Default: `forward`.
   */
  readonly elsewhere?: 'forward' | 'redirect';
}
