/** `append` and `read` limit the bytes per second of a subject. `logs` limits a number of logs. */
export type QuotaKind = 'append' | 'read' | 'logs';

export interface Quota {
  readonly kind: QuotaKind;
  /** As in {@link Quotas.set}. */
  readonly name: string;
  readonly limit: number;
  /** Only for `logs`: how many there are. */
  readonly used?: number;
}

/** A subject that a node has slowed down in the last 10 seconds. */
export interface ThrottledSubject {
  readonly kind: 'append' | 'read';
  readonly subject: string;
  readonly node: string;
  /** The length of its last pause. */
  readonly pauseMs: number;
}

export interface QuotaList {
  /** Ordered by kind and name. */
  readonly quotas: readonly Quota[];
  /** Up to 100 of each node that is up. */
  readonly throttled: readonly ThrottledSubject[];
  /** The nodes that did not answer, so that `throttled` lacks their subjects. */
  readonly silentNodes: readonly string[];
}

/**
 * The quotas of a cluster. All calls need the permission `admin` for `*`. Each call settles within
 * `deadlineMs` and fails only with a `CommitlogError`.
 */
export interface Quotas {
  /**
   * Adds a quota, or changes its limit. All nodes apply it within about a second.
   *
   * ```ts
   * await client.quotas.set('append', 'importer', 10_000_000);
   * await client.quotas.set('logs', 'shop/*', 1000);
   * ```
   *
   * @param name for a rate: a subject, or `*` for each subject without a quota of this kind. For
   * `logs`: the beginning of names, followed by `*`
   * @param limit bytes per second on each node, at least 1,000; or the number of logs and partitions
   */
  set(kind: QuotaKind, name: string, limit: number): Promise<void>;
  list(): Promise<QuotaList>;
  /** @returns false if there was no such quota, which a lost answer and a retry can also cause */
  delete(kind: QuotaKind, name: string): Promise<boolean>;
}
