import type { logsV1 } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';
import { type CatalogLog, startOf } from '@commitlog/catalog';
import type { CopiedGroups } from '@commitlog/groups';

/** What the leaders have reported about an attempt at a cut. */
export class CutEnds {
  /** By the id of the group's owner, and then of the log. A log that has changed has no value. */
  readonly #groups: Map<string, Map<string, inspectionV1.HeldLog | undefined>> = new Map();

  constructor(responses: Iterable<inspectionV1.ReleaseAppendsResponse>) {
    for (const { ownerId, logs, changed } of responses) {
      const group = this.#groups.getOrInsertComputed(ownerId, () => new Map());
      for (const log of logs) group.set(log.logId, log);
      for (const id of changed) group.set(id, undefined);
    }
  }

  /**
   * @param log from the copy of the store. Only the Raft group that it names counts, because a log
   *   that moves has records in two
   * @returns `undefined` if its end at the instant of the copy is unknown
   */
  of(log: CatalogLog, { isCommitted }: Pick<CopiedGroups, 'isCommitted'>): logsV1.CutEnd | undefined {
    const group = this.#groups.get(log.carrier ?? log.id);
    const held = group?.get(log.id);
    const isEmpty = log.state === 'created' || group?.has(log.id) === false;
    if (held === undefined && !isEmpty) return undefined;
    const { startOffset = 0, endOffset = 0, isClosed = false, open = [], version = '' } = (!isEmpty && held) || {};
    // The own records of a fork begin at a later offset.
    const offsetOf = (offset: number): bigint => BigInt(Math.max(offset, startOf(log)));
    return {
      startOffset: offsetOf(startOffset),
      endOffset: offsetOf(endOffset),
      stableEndOffset: offsetOf(Math.min(endOffset, ...open.map(({ firstOffset }) => firstOffset))),
      isClosed,
      undecided: open
        .filter((transaction) => !isCommitted(transaction))
        .map(({ producerId, firstOffset }) => ({ producerId: BigInt(producerId), firstOffset: BigInt(firstOffset) })),
      version,
    };
  }
}
