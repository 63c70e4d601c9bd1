import type { Log, LogPosition, RetentionPolicy } from '@commitlog/log';
import { indexOf } from '@commitlog/record';
import type { ArchivedObject } from '../archive/archive-types.js';
import { withinHistory } from '../state/history.js';
import type { LogState } from '../state/log-state.js';

export interface RetainedArchiveComponents {
  readonly log: Pick<Log, 'read' | 'sizeOf' | 'durable'>;
  readonly state: LogState;
  /** The objects of the archive, with the children of its first index if these are known. */
  readonly archivedObjects: () => readonly ArchivedObject[];
}

/** Finds the first object of an archive of which a policy keeps a record. It makes no request. */
export class RetainedArchive {
  readonly #with: RetainedArchiveComponents;
  /** The size of the local batches, so that a log without appends causes no disk operation. */
  #local: { readonly startIndex: number; readonly endOffset: number; readonly bytes: number } | undefined;

  constructor(components: RetainedArchiveComponents) {
    this.#with = components;
  }

  /**
   * @returns the position of a trim; `undefined` if it would remove no record
   * @throws LogError for damage, or if the log is trimmed or closed meanwhile
   */
  async find({ ageMsMax, bytesMax }: RetentionPolicy, nowMs: number): Promise<LogPosition | undefined> {
    const objects = this.#with.archivedObjects();
    if (objects.length === 0) return undefined;
    let laterBytes = bytesMax === undefined ? 0 : await this.#localBytes();
    for (const { nextOffset, appendTime, bytes } of objects.toReversed()) {
      const isOld = ageMsMax !== undefined && appendTime < nowMs - ageMsMax;
      // The size never removes the newest record.
      const isExcess = bytesMax !== undefined && laterBytes > 0 && laterBytes >= bytesMax;
      if (isOld || isExcess) return withinHistory(nextOffset);
      laterBytes += bytes;
    }
    return undefined;
  }

  /** Batches after the newest record do not count, or each trim would displace further records. */
  async #localBytes(): Promise<number> {
    const { log, state } = this.#with;
    const { start, applied } = state;
    const endOffset = Math.min(applied.nextOffset, log.durable.nextOffset);
    if (endOffset <= start.nextOffset) return 0;
    if (this.#local?.startIndex !== start.index || this.#local.endOffset !== endOffset) {
      const newest = await log.read({ from: { offset: endOffset - 1 }, maxBytes: 1 });
      this.#local = { startIndex: start.index, endOffset, bytes: await log.sizeOf(start.index, indexOf(newest.bytes)) };
    }
    return this.#local.bytes;
  }
}
