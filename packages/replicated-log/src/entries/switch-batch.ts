import { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import { batchTypes, encodeControlBatch } from '@commitlog/record';

/* The control batch that ends a step of a compaction, as JSON. `state/history.ts` applies it. */

/** The content of a switch entry. */
export interface SwitchFields {
  /** The new start of Raft's log. Its index is the `run` of the kept entries. */
  readonly boundary: LogPosition;
  /** Number of kept entries. */
  readonly parts: number;
  /** The log's first offset when the run began. */
  readonly copiedFrom: number;
  readonly purgedOffset: number;
  /** The offset of a new mark, which gets the time of the switch. */
  readonly markOffset: number;
  /** The earlier marks that are still needed. */
  readonly marks: readonly Mark[];
  readonly stats?: Omit<CompactionRun, 'timeMs'>;
  /** The log's end when the run began. Default: that of the boundary. */
  readonly endOffset?: number;
  /** Only in a run of several steps. The history keeps its parts after the boundary. */
  readonly step?: {
    /** The generation of that history. */
    readonly after: number;
    /** Number of these parts. */
    readonly otherParts: number;
    /** See `History`. Absent in the last step. */
    readonly unfinishedSince?: number;
  };
}

/** From `timeMs` on, no tombstone below `offset` had an earlier value of its key in the log. */
export interface Mark {
  readonly offset: number;
  readonly timeMs: number;
}

/** A finished compaction. */
export interface CompactionRun {
  /** When it ended, in ms since 1970. */
  readonly timeMs: number;
  readonly durationMs: number;
  readonly recordsBefore: number;
  readonly recordsAfter: number;
  readonly bytesBefore: number;
  readonly bytesAfter: number;
  /** Number of replaced records that stayed because of the minimum age. */
  readonly heldBack: number;
  /** Number of tombstones that stayed. */
  readonly tombstones: number;
}

export function encodeSwitch(fields: Pick<SwitchFields, 'boundary' | 'parts'> & Partial<SwitchFields>): Buffer {
  const { index, term, nextOffset, appendTime } = fields.boundary;
  const defaults = { copiedFrom: 0, purgedOffset: 0, markOffset: 0, marks: [] };
  const content: SwitchFields = { ...defaults, ...fields, boundary: { index, term, nextOffset, appendTime } };
  return encodeControlBatch(batchTypes.switch, Buffer.from(JSON.stringify(content)));
}
