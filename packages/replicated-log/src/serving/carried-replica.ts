import type { Buffer } from 'node:buffer';
import { type Log, Watermark } from '@commitlog/log';
import type { RaftGroup } from '@commitlog/raft';
import { untilAborted } from '@commitlog/runtime';
import type { Appender } from '../append/appender.js';
import type { AppendedLog } from '../append/leadership.js';
import { LogAppender } from '../append/log-appender.js';
import { CarriedBatches } from '../carried/carried-batches.js';
import type { CarriedLogState } from '../carried/carried-logs.js';
import type { BatchFormat } from '../entries/batch-format.js';
import { moved, type ReplicatedLogError } from '../errors.js';
import type { DataSlice } from '../read/data-slices.js';
import type { ReadOptions } from '../read/read.js';
import { Reader } from '../read/reader.js';
import type { LogState } from '../state/log-state.js';
import { Administration } from './administration.js';
import type { ServedLog, ServedLogComponents } from './served-log.js';

/** Knows where logs are that leave a shared Raft group for one of their own. */
export interface LogMoves {
  /**
   * Whether another group may have appended to a frozen log. The answer must include everything
   * that happened before the call.
   */
  hasMoved(id: string): Promise<boolean>;
  /** The member of the log's new group on this node, if there is one. */
  successorOf(id: string): Promise<ServedLog | undefined>;
}

/** What all logs of a carrier share. */
export interface CarriedLogComponents {
  readonly format: BatchFormat;
  /** Default: logs move nowhere. */
  readonly moves?: LogMoves | undefined;
  /** Returns the size of the largest batch that may be appended at present. */
  readonly bytesMax: () => number;
  readonly group: RaftGroup;
  /** The log of the group. */
  readonly groupLog: Pick<Log, 'readEach'>;
  /** The index of the last applied entry of the group. */
  readonly applied: Watermark;
  /** Appends to all logs of the group. */
  readonly appender: Appender;
  /** Requests known damaged entries from other members. */
  readonly reportDamage: () => void;
}

/**
 * What this member has done or learned about a move. The stage that all members agree on is in
 * `CarriedLogState`.
 */
type Move =
  /** `freeze` waits for earlier appends. */
  | { readonly stage: 'draining'; readonly frozen: Promise<void> }
  /** This member has proposed to freeze the log, so no append may follow. */
  | { readonly stage: 'freezing'; readonly frozen: Promise<void> }
  /** Another group serves the log. `successor` is its member on this node, once that is known. */
  | { readonly stage: 'moved'; readonly successor?: ServedLog };

/** What the reads in progress share. */
interface Reads {
  readonly reader: Reader;
  readonly committed: Watermark;
  count: number;
}

/**
 * Connects a `CarriedLog` to its carrier on this member. Most logs are idle, so the objects that
 * serve a call exist only while it runs.
 */
export class CarriedReplica implements ServedLogComponents, AppendedLog {
  readonly carried: CarriedLogState;
  readonly log: CarriedBatches;
  move: Move | undefined;
  /** Number of removals that this member has proposed, except those that failed. */
  removals = 0;
  readonly #with: CarriedLogComponents;
  #end: ReplicatedLogError | undefined;
  #reads: Reads | undefined;
  /** Changes of the metadata share an `Administration`, which makes them one after the other. */
  #changes: { readonly administration: Administration; count: number } | undefined;

  constructor(carried: CarriedLogState, components: CarriedLogComponents) {
    const { groupLog, applied, reportDamage } = components;
    this.carried = carried;
    this.log = new CarriedBatches({ carried, groupLog, applied, reportDamage });
    this.#with = components;
  }

  get state(): LogState {
    return this.carried.state;
  }

  get group(): RaftGroup {
    return this.#with.group;
  }

  get appender(): LogAppender {
    return new LogAppender(this.#with.appender, this);
  }

  get reader(): Pick<Reader, 'batches'> {
    return this;
  }

  get administration(): Administration {
    const { log, state, appender } = this;
    return new Administration({ log, state, group: this, appender, reportDamage: this.#with.reportDamage });
  }

  /** The index of the last applied batch of this log. */
  get appliedIndex(): number {
    return this.state.applied.index;
  }

  get hasMoved(): boolean {
    return this.move?.stage === 'moved';
  }

  get isEnded(): boolean {
    return this.#end !== undefined;
  }

  bytesMax(): number {
    return this.#with.bytesMax();
  }

  entryOf(batch: Buffer): Buffer {
    return this.#with.format.carry({ kind: 'append', log: this.carried.id, batch });
  }

  isFrozen(): boolean {
    return this.carried.stage !== 'open' || this.move?.stage === 'freezing' || this.hasMoved;
  }

  isRemoved(): boolean {
    return this.removals > 0 || this.isEnded;
  }

  hasLeft(): boolean {
    return this.isEnded || this.carried.stage === 'released';
  }

  /**
   * Like `RaftGroup.read`: waits until this member has everything that was appended to the log.
   *
   * @throws ReplicatedLogError if another group may have appended to it
   */
  async read(): Promise<number> {
    const { group, moves } = this.#with;
    const { carried } = this;
    const index = this.hasMoved ? 0 : await group.read();
    if (!this.hasMoved && carried.stage !== 'open' && (await moves?.hasMoved(carried.id)) === true) this.leave();
    if (this.hasMoved) throw moved();
    return index;
  }

  async *batches(options: ReadOptions): AsyncGenerator<DataSlice, void, undefined> {
    // After a restart, entries that are not applied yet may say that the log begins after offset 0.
    // If that wait fails, the reader makes its own checks, and reports what is wrong.
    if (this.carried.isNew) await untilAborted(this.group.readLocally(), options.signal).catch(() => {});
    this.#reads ??= this.#newReads();
    const reads = this.#reads;
    reads.count += 1;
    try {
      yield* reads.reader.batches(options);
    } finally {
      reads.count -= 1;
      if (reads.count === 0) this.#reads = undefined;
    }
  }

  async changeMetadata(change: (current: string) => string): Promise<void> {
    this.#changes ??= { administration: this.administration, count: 0 };
    const changes = this.#changes;
    changes.count += 1;
    try {
      await changes.administration.changeMetadata(change);
    } finally {
      changes.count -= 1;
      if (changes.count === 0) this.#changes = undefined;
    }
  }

  /** See `CarriedLog.leave`. */
  leave(): void {
    if (!this.hasMoved) this.move = { stage: 'moved' };
    this.#reads?.reader.end(moved());
  }

  /** See `CarriedLog.onApplied`. */
  onApplied(): void {
    const { appender } = this.#with;
    appender.onApplied(this);
    this.#reads?.committed.set(this.appliedIndex);
    if (this.carried.stage !== 'released') return;
    this.leave();
    appender.forget(this);
  }

  /** See `CarriedLog.end`. */
  end(error: ReplicatedLogError): void {
    this.#end ??= error;
    this.log.end(error);
    this.#reads?.reader.end(error);
    this.#with.appender.forget(this);
  }

  #newReads(): Reads {
    const { log, state } = this;
    const committed = new Watermark(this.appliedIndex);
    const { newest } = this.carried;
    const reader = new Reader({ log, newest, state, group: this, committed, reportDamage: this.#with.reportDamage });
    const end = this.hasMoved ? moved() : this.#end;
    if (end !== undefined) reader.end(end);
    return { reader, committed, count: 0 };
  }
}
