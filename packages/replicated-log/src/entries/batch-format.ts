import type { Buffer } from 'node:buffer';
import { type LogPosition, positionAfter } from '@commitlog/log';
import type { Entry, EntryFormat, EntryType, Index, Term } from '@commitlog/raft';
import {
  type AdmitOptions,
  admitBatch,
  appendTimeOf,
  BatchError,
  type BatchLimits,
  batchTypes,
  checkHeader,
  encodeControlBatch,
  headerBytes,
  indexOf,
  lengthOf,
  stampBatch,
  termOf,
  typeOf,
} from '@commitlog/record';
import { bufferOf, type Clock } from '@commitlog/runtime';
import { type CarriedRecord, encodeCarried } from './carried-batch.js';
import { entryTypeOf, isEssential } from './entries.js';

export interface BatchFormatComponents {
  /** Provides append times. */
  readonly clock: Pick<Clock, 'wallMs'>;
  /** The end of the log on disk, including everything that was written. */
  readonly tail: () => LogPosition;
  /** Whether a full disk must accept a batch of records. Default: never. */
  readonly isEssentialData?: ((batch: Buffer) => boolean) | undefined;
  /**
   * Whether older records are still to come, as in `ReplicatedLog.restore`. Entries without records
   * then get the time of the previous one, because append times never decrease. Default: false.
   */
  readonly isRestoring?: (() => boolean) | undefined;
}

/** Types that may be proposed. Other code decides who may propose them. */
const proposed = [
  batchTypes.data,
  batchTypes.trim,
  batchTypes.producer,
  batchTypes.metadata,
  batchTypes.closing,
  batchTypes.kept,
  batchTypes.switch,
  batchTypes.marker,
];
const requestTypes = [batchTypes.data, batchTypes.closing];

/**
 * Raft entries that are record batches. A proposal is an unstamped data batch. The leader sets its
 * index, term, base offset and append time. From then on its bytes are sent, stored, replicated and
 * read. No-ops and configurations are control batches.
 *
 * The position of a batch follows from the one before. It advances when an entry is appended, not
 * when it is committed. After a truncation the position is taken from the disk, which has the whole
 * log of a new leader.
 */
export class BatchFormat implements EntryFormat {
  readonly #limits: BatchLimits;
  readonly #proposable: AdmitOptions;
  readonly #ofRequests: AdmitOptions;
  readonly #ofRestores: AdmitOptions;
  readonly #with: BatchFormatComponents;
  readonly #admitted: WeakSet<Buffer> = new WeakSet();
  /** The append times of restored batches. */
  #keptTimes: WeakMap<Buffer, number> | undefined;
  /**
   * The position after the last batch; `undefined` if the log was truncated or replaced, or if
   * nothing was appended yet.
   */
  #end: LogPosition | undefined;

  constructor(limits: BatchLimits, components: BatchFormatComponents) {
    this.#limits = limits;
    this.#proposable = { ...limits, types: proposed };
    this.#ofRequests = { ...limits, types: requestTypes };
    this.#ofRestores = { ...limits, allowsBlank: true };
    this.#with = components;
  }

  /**
   * Checks the body and the records of a proposal, unless `admitData` has checked them.
   *
   * @throws BatchError if it is not an unstamped batch of a type that this package proposes
   */
  admit(payload: Uint8Array): void {
    const batch = bufferOf(payload);
    if (!this.#admitted.delete(batch)) admitBatch(batch, this.#proposable);
  }

  /**
   * Checks a producer's batch before it is proposed. It must not be changed in between.
   *
   * @param isRequest a batch with an HTTP request may also be one that closes the log
   * @throws BatchError if it is not an unstamped data batch, or is waiting to be proposed already
   */
  admitData(batch: Buffer, isRequest = false): void {
    if (this.#admitted.has(batch))
      throw new BatchError('stamped', 'this batch is being appended already: encode it again');
    if (this.#keptTimes?.has(batch)) admitBatch(batch, this.#ofRestores);
    else admitBatch(batch, isRequest ? this.#ofRequests : this.#limits);
    this.#admitted.add(batch);
  }

  /**
   * Encodes an entry for a carried log. Its batch must have passed `admitData`, unless this package
   * has encoded it.
   *
   * @throws BatchError `too-large`
   */
  carry(record: CarriedRecord): Buffer {
    if ('batch' in record) this.release(record.batch);
    const entry = encodeCarried(record, this.#limits);
    this.#admitted.add(entry);
    return entry;
  }

  /** Call this for a batch that passed `admitData`, but is not proposed. */
  release(batch: Buffer): void {
    this.#admitted.delete(batch);
  }

  /**
   * Marks a batch that is about to be proposed as restored. It gets this append time instead of the
   * clock's, and may be a blank.
   */
  keepTime(batch: Buffer, appendTime: number): void {
    this.#keptTimes ??= new WeakMap();
    this.#keptTimes.set(batch, appendTime);
  }

  isEssential(payload: Uint8Array): boolean {
    const batch = bufferOf(payload);
    return isEssential(batch) || this.#with.isEssentialData?.(batch) === true;
  }

  /**
   * Stamps a batch in place, or encodes an entry of Raft itself as a control batch.
   *
   * @throws BatchError `stamped` for a batch that is already in the log, or on the way there: the
   *   same bytes cannot be two entries
   */
  place(type: EntryType, payload: Uint8Array, index: Index, term: Term): Buffer {
    const { nextOffset: baseOffset, appendTime } = this.#endBefore(index);
    const batch = type === 'data' ? bufferOf(payload) : encodeControlBatch(batchTypes[type], payload, this.#limits);
    const found = indexOf(batch);
    if (found !== 0) {
      const message = `this batch is entry ${found} already: encode it again to append it once more`;
      throw new BatchError('stamped', message, { expected: 0, found });
    }
    stampBatch(batch, { index, term, baseOffset, appendTime: Math.max(appendTime, this.#timeFor(batch)) });
    return batch;
  }

  /**
   * Returns the argument of `place`: the whole batch of a data entry, or the body of a control
   * batch.
   *
   * @throws BatchError if the header does not match this entry. The body is checked when it is
   *   written
   */
  payloadOf({ index, term, type, data }: Entry): Buffer {
    const batch = bufferOf(data);
    checkHeader(batch, 0, this.#limits);
    requireSame('length', lengthOf(batch), batch.length);
    requireSame('index', indexOf(batch), index);
    requireSame('term', termOf(batch), term);
    if (entryTypeOf(batch) !== type) {
      throw new BatchError('type', `expected a batch for a ${type} entry, found one for ${entryTypeOf(batch)}`);
    }
    return type === 'data' ? batch : batch.subarray(headerBytes);
  }

  /** The time at which the term's leader was elected. */
  stampOf({ type, data }: Entry): number | undefined {
    return type === 'noop' ? appendTimeOf(bufferOf(data)) : undefined;
  }

  appended({ data }: Entry): void {
    this.#end = positionAfter(bufferOf(data));
  }

  truncated(): void {
    this.#end = undefined;
  }

  replaced(): void {
    this.#end = undefined;
  }

  #timeFor(batch: Buffer): number {
    const { clock, isRestoring } = this.#with;
    if (typeOf(batch) === batchTypes.data) return this.#keptTimes?.get(batch) ?? clock.wallMs();
    return isRestoring?.() ? 0 : clock.wallMs();
  }

  #endBefore(index: Index): LogPosition {
    const end = this.#end ?? this.#with.tail();
    if (end.index === index - 1) return end;
    throw new Error(`entry ${index} cannot follow a log that ends with ${end.index}: Raft and its storage disagree`);
  }
}

function requireSame(field: 'length' | 'index' | 'term', found: number, expected: number): void {
  if (found === expected) return;
  const code = field === 'length' ? 'length' : 'number';
  throw new BatchError(code, `${field} of the batch is ${found}, expected ${expected}`, { expected, found });
}
