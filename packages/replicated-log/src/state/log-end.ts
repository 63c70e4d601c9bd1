import type { LogState } from './log-state.js';

/** What a member has applied of a log, as far as a backup depends on it. */
export interface LogEnd {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly isClosed: boolean;
  /** The open transactions that have records, the earliest first. */
  readonly open: readonly {
    readonly id: string;
    readonly producerId: number;
    readonly number: number;
    readonly firstOffset: number;
  }[];
  /** Identifies the last applied entry, with or without records. */
  readonly version: string;
}

export function endOf({ firstOffset, applied, isClosed, transactions }: LogState): LogEnd {
  const open = (transactions?.open ?? []).flatMap(({ id, producerId, number, before }) =>
    before === undefined ? [] : { id, producerId, number, firstOffset: before.nextOffset },
  );
  const version = `${applied.index}-${applied.term}-${applied.appendTime}`;
  return { startOffset: firstOffset, endOffset: applied.nextOffset, isClosed, open, version };
}
