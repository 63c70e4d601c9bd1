import { Buffer } from 'node:buffer';
import { LogError, type LogPosition, origin } from '@commitlog/log';
import type { RaftGroup } from '@commitlog/raft';
import { indexOf } from '@commitlog/record';
import { TaskLimit } from '@commitlog/runtime';
import type { LogAppender } from '../append/log-appender.js';
import type { ReadableLog } from '../carried/carried-batches.js';
import { damaged, ReplicatedLogError } from '../errors.js';
import { HistoryReader } from '../read/history-reader.js';
import { withinHistory } from '../state/history.js';
import type { LogState } from '../state/log-state.js';

/** The current state of the log on this member. */
export interface LogDescription {
  /**
   * Indexes of the first readable batch and of the last one that is known to be committed. If there
   * is none, the former is one above the latter.
   */
  readonly firstIndex: number;
  readonly commitIndex: number;
  /** Index of the last batch on this disk, committed or not. */
  readonly lastIndex: number;
  /** Size of the segments on this disk, in bytes. */
  readonly bytes: number;
  readonly segments: number;
  /** Number of remembered producers. */
  readonly producers: number;
  /** When the last committed batch was appended, in ms since 1970; `undefined` in an empty log. */
  readonly lastAppendTimeMs: number | undefined;
}

export interface TrimOptions {
  /**
   * Begin at the requested record, also inside a batch. Its earlier records are not served, but
   * stay on the disks with it. Every member must run a release with this option. Default: false.
   */
  readonly isExact?: boolean | undefined;
}

export interface AdministrationComponents {
  readonly log: ReadableLog;
  readonly state: LogState;
  readonly group: Pick<RaftGroup, 'read' | 'appliedIndex'>;
  readonly appender: LogAppender;
  /** Requests known damaged batches from other members. */
  readonly reportDamage: () => void;
  /** Throws if the applied entries forbid a trim. Default: they never do. */
  readonly requireTrimmable?: () => void;
}

/** Limited because it is in memory and in every checkpoint and snapshot. */
const metadataBytesMax = 64 * 1024;

/** Operations for administrators of a log, in addition to those for producers and consumers. */
export class Administration {
  readonly #with: AdministrationComponents;
  readonly #changes = new TaskLimit(1);

  constructor(components: AdministrationComponents) {
    this.#with = components;
  }

  /** Sequential, because each change depends on the result of the one before. */
  changeMetadata(change: (current: string) => string): Promise<void> {
    return this.#changes.run(() => this.#change(change));
  }

  async #change(change: (current: string) => string): Promise<void> {
    const { appender } = this.#with;
    let refused: { readonly error: unknown } | undefined;
    await appender.changeMetadata((current) => {
      try {
        return checked(change(current));
      } catch (error) {
        refused = { error };
        return current;
      }
    });
    if (refused !== undefined) throw refused.error;
    await this.confirm();
  }

  async trim(beforeOffset: number, { isExact = false }: TrimOptions = {}): Promise<number> {
    const { appender, state, reportDamage, requireTrimmable } = this.#with;
    if (!Number.isSafeInteger(beforeOffset) || beforeOffset < 0) {
      const message = `beforeOffset: expected a whole number from 0 to 2^53-1, got ${beforeOffset}`;
      throw new ReplicatedLogError('invalid', message);
    }
    await this.confirm();
    // The new start is not after the applied entries, so later ones are safe.
    requireTrimmable?.();
    const { applied } = state;
    if (beforeOffset > applied.nextOffset) {
      const bounds = { first: state.firstOffset, end: applied.nextOffset };
      const message = `offset ${beforeOffset} is past the log's end, ${bounds.end}: nothing was trimmed`;
      throw new ReplicatedLogError('out-of-range', message, { requested: beforeOffset, ...bounds });
    }
    requireStable(beforeOffset, state);
    if (beforeOffset > state.firstOffset) {
      const finding = beforeOffset === applied.nextOffset ? this.#end() : this.#startAt(beforeOffset);
      const start = await finding.catch((error: unknown) => {
        if (!(error instanceof LogError) || error.damage === undefined) throw error;
        reportDamage();
        throw damaged(error.damage, error);
      });
      if (start !== undefined) {
        const isInArchive = state.archive !== undefined && start.index === 0;
        const isCut = isInArchive || (isExact && start.nextOffset < beforeOffset);
        await appender.trim(start, isCut ? beforeOffset : undefined);
      }
      await this.confirm();
    }
    return state.firstOffset;
  }

  /** The position before the batch with a record; `undefined` if that was trimmed meanwhile. */
  async #startAt(offset: number): Promise<LogPosition | undefined> {
    const { log, state } = this.#with;
    if (offset <= state.start.nextOffset) return await this.#startInHistory(offset);
    try {
      return await positionBefore(log, offset);
    } catch (error) {
      // This throws if the log has moved to another group meanwhile.
      await this.confirm();
      if (offset > state.start.nextOffset) throw error;
      return await this.#startInHistory(offset);
    }
  }

  /** The same for a record that is not after Raft's start. */
  async #startInHistory(offset: number): Promise<LogPosition | undefined> {
    const { state } = this.#with;
    // Only the bucket knows where an archived batch begins, so such a trim is always exact.
    if (state.archive !== undefined) return withinHistory(offset);
    const reader = new HistoryReader(this.#with);
    while (state.history !== undefined && offset > state.firstOffset) {
      const batchStart = await reader.batchStartOf(state.history, offset);
      if (batchStart !== undefined) return withinHistory(batchStart);
    }
    return undefined;
  }

  /**
   * The position after everything that is applied, including no-ops. The derived state ignores
   * them, but they share segments with records.
   */
  async #end(): Promise<LogPosition> {
    const { group, log, state } = this.#with;
    const { applied } = state;
    const last = await log.positionAt(group.appliedIndex).catch(() => applied);
    return last.nextOffset === applied.nextOffset ? last : applied;
  }

  describe(): LogDescription {
    const { log, state } = this.#with;
    const isEmpty = state.applied.nextOffset === origin.nextOffset;
    return {
      firstIndex: state.start.index + 1,
      commitIndex: state.applied.index,
      lastIndex: log.durable.index,
      bytes: log.segments.reduce((sum, { bytes }) => sum + bytes, 0),
      segments: log.segments.length,
      producers: state.openedProducers,
      lastAppendTimeMs: isEmpty ? undefined : state.applied.appendTime,
    };
  }

  /** Waits until everything that is committed now is applied here. */
  async confirm(): Promise<void> {
    try {
      await this.#with.group.read();
    } catch (cause) {
      const message = 'no leader has confirmed the end of the log: try again';
      throw new ReplicatedLogError('unconfirmed', message, { cause });
    }
  }
}

function requireStable(requested: number, { stableEnd, firstOffset: first, transactions }: LogState): void {
  const end = stableEnd.nextOffset;
  if (requested <= end) return;
  const name = JSON.stringify(transactions?.open[0]?.id);
  const message = `the transaction ${name} is open from offset ${end} on, so nothing was trimmed: trim up to there, or wait until it has ended`;
  throw new ReplicatedLogError('out-of-range', message, { requested, first, end });
}

/** The position before the batch that contains a record. */
async function positionBefore(log: ReadableLog, offset: number) {
  const { bytes } = await log.read({ from: { offset }, maxBytes: 1 });
  return await log.positionAt(indexOf(bytes) - 1);
}

function checked(metadata: string): string {
  const bytes = typeof metadata === 'string' ? Buffer.byteLength(metadata) : undefined;
  if (bytes !== undefined && bytes <= metadataBytesMax) return metadata;
  const got = bytes === undefined ? typeof metadata : `${bytes} bytes`;
  throw new ReplicatedLogError('invalid', `metadata: expected text of at most ${metadataBytesMax} bytes, got ${got}`);
}
