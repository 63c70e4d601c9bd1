import { type LogPosition, positionAfter } from '@commitlog/log';
import type { Term } from '@commitlog/raft';
import {
  appendTimeOf,
  baseSequenceOf,
  countOf,
  producerEpochOf,
  producerIdOf,
  setBaseSequence,
  stampBatch,
  termOf,
} from '@commitlog/record';
import { isSelfChosen } from '@commitlog/record/format';
import { ReplicatedLogError } from '../errors.js';
import { changeOf } from '../producers/log-request.js';
import {
  openingOf,
  type Producer,
  type ProducerOwner,
  producerOf,
  type Registration,
  type Verdict,
  verdictOf,
} from '../producers/producer.js';
import { batchesMax, PlacedBatch, ProducerWindow } from '../producers/producer-window.js';
import type { RequestTable, RequestVerdict } from '../producers/request-table.js';
import { widenedSequence } from '../producers/self-registration.js';
import type { LogState } from '../state/log-state.js';
import type { Marker, StoredMarker } from '../transactions/marker.js';
import { type BatchPosition, Flight, type InFlight } from './in-flight.js';
import { ProducerView } from './producer-view.js';

/** Building the views visits the whole flight, so they last while it is replaced this often. */
const viewTurnover = 8;

/** What a caller says about a batch of records. */
export interface BatchTerms {
  readonly subject: string;
  readonly expectedOffset: number | undefined;
  /** Only for a producer that registers itself: the number of bits of its sequences. */
  readonly sequenceBits?: number | undefined;
  /** The first batch of such a producer may have any sequence. */
  readonly beginsAnywhere?: boolean | undefined;
  /** The batch belongs to the open transaction of its producer. */
  readonly isTransactional?: boolean | undefined;
}

/** A leader's decision on a batch that is to be appended. */
export type Judgement =
  /** @property registration must be proposed directly before the batch */
  | { readonly kind: 'propose'; readonly registration?: Registration }
  /** The batch was appended before. The result is its position, or will be. */
  | { readonly kind: 'answer'; readonly result: BatchPosition | Promise<BatchPosition> }
  /**
   * @property after resolves when the entries on which the refusal is based are committed. The
   * refusal is valid only then, and only if this member still leads. Absent if it is based on no
   * uncommitted entries
   */
  | {
      readonly kind: 'refuse';
      readonly error: Error;
      readonly after?: Promise<unknown>;
    };

/** A request that is not appended. */
export class RequestRefusal extends Error {
  readonly verdict: Exclude<RequestVerdict, { outcome: 'next' }>;

  constructor(verdict: RequestRefusal['verdict']) {
    super(`the request was not appended: ${verdict.outcome}`);
    this.verdict = verdict;
  }
}

/** The result of opening a producer. */
export interface Opening {
  readonly registration: Registration;
  /** Offset of the last record that it has appended, in any epoch. */
  readonly lastOffset: number | undefined;
}

/**
 * A leader's view of its log up to the very end, including uncommitted batches: the next offset,
 * and the state of each producer. It begins once everything that the leader found in its log is
 * committed and applied, so that only its own proposals are uncommitted. It is needed only while
 * some of them are in flight.
 */
export class LeaderState {
  readonly term: Term;
  readonly #state: LogState;
  readonly #flight: Flight = new Flight();
  #nextOffset: number;
  /** The position after the last placed batch. Only for carried logs. */
  #placed: LogPosition;
  /** The latest known append time. */
  #appendTime: number;
  /** The views include all proposals. They are built on use, from the state and the flight. */
  #producerView: ProducerView | undefined;
  #requestView: RequestTable | undefined;
  /** Number of proposals that were applied since the views were dropped. */
  #appliedCount = 0;

  /** @param state has every batch that was proposed for the log so far */
  constructor(term: Term, state: LogState) {
    this.term = term;
    this.#state = state;
    this.#placed = state.applied;
    this.#nextOffset = state.applied.nextOffset;
    this.#appendTime = state.applied.appendTime;
  }

  /** Whether no proposal is in flight, so that the state of the log says the same. */
  get isIdle(): boolean {
    return this.#flight.size === 0;
  }

  /** The producer of a batch after all proposals, if it is known. */
  senderOf(batch: Buffer): Producer | undefined {
    return this.#producers.get(producerIdOf(batch));
  }

  /** The producer that has an owner's name after all proposals. */
  holderOf(owner: ProducerOwner): Producer | undefined {
    return this.#producers.named(owner);
  }

  /** Decides on an HTTP request that would follow all proposals. */
  judgeRequest(batch: Buffer): Judgement {
    const change = changeOf(batch);
    if (change === undefined) return { kind: 'refuse', error: misplaced('expected a batch from encodeRequest') };
    const verdict = this.#requests.judge(change, countOf(batch) > 0);
    if (verdict.outcome === 'next') return { kind: 'propose' };
    return { kind: 'refuse', error: new RequestRefusal(verdict), after: this.#tail };
  }

  /** Decides on a batch that would follow all proposals. */
  judge(batch: Buffer, terms: BatchTerms): Judgement {
    const { subject, expectedOffset, sequenceBits, beginsAnywhere = false } = terms;
    if (changeOf(batch) !== undefined) {
      return { kind: 'refuse', error: misplaced('the batch contains an HTTP request, which only servers append') };
    }
    const judgement =
      sequenceBits === undefined
        ? this.#judgeProducer(batch, subject, this.senderOf(batch))
        : this.#judgeSelfRegistering(batch, subject, sequenceBits, beginsAnywhere);
    if (judgement.kind === 'answer') return judgement;
    const outside = this.#judgeTransaction(batch, terms);
    if (outside !== undefined || judgement.kind === 'refuse') return outside ?? judgement;
    const { isClosed } = this.#requests;
    if (isClosed) return { kind: 'refuse', error: logClosed(this.#nextOffset), after: this.#tail };
    if (expectedOffset === undefined || this.#endsAt(expectedOffset)) return judgement;
    const actual = this.#nextOffset;
    const message = `the next record gets offset ${actual}, not ${expectedOffset}, so nothing was appended: read the last records, then try again`;
    const error = new ReplicatedLogError('offset-mismatch', message, { expected: expectedOffset, actual });
    return { kind: 'refuse', error, after: this.#tail };
  }

  /** A closed log takes no further transaction, but those that it has must end. */
  judgeMarker({ kind }: Marker): Judgement {
    if (kind !== 'begin' || !this.#requests.isClosed) return { kind: 'propose' };
    return { kind: 'refuse', error: logClosed(this.#nextOffset), after: this.#tail };
  }

  /** Adds a page to a marker if one is due. So pages need no job, and no entries of their own. */
  withPage(marker: Marker, pageRanges: number): StoredMarker {
    const page = this.#state.transactions?.aborted.nextPage(pageRanges);
    return { ...marker, page: page && !this.#flight.hasPage ? page : undefined };
  }

  /** Refuses to open a producer that its consumer group has opened in a later epoch. */
  judgeOpening(owner: ProducerOwner): Judgement {
    const { groupEpoch: actual } = owner;
    const { groupEpoch: expected = 0 } = this.holderOf(owner) ?? {};
    if (actual === undefined || actual >= expected) return { kind: 'propose' };
    const message = `the consumer group has given this producer to another member in epoch ${expected}, and epoch ${actual} is over: stop`;
    const error = new ReplicatedLogError('fenced', message, { expected, actual });
    return { kind: 'refuse', error, after: this.#tail };
  }

  /** The result of opening a producer after all proposals. */
  opening(owner: ProducerOwner, newId: () => number): Opening {
    const holder = this.holderOf(owner);
    const registration = openingOf(owner, holder);
    return {
      registration: { ...registration, id: registration.id || newId() },
      lastOffset: holder?.batches.lastOffset,
    };
  }

  /** Adds a batch that will be proposed. The next one is judged as if it were in the log. */
  add(item: InFlight, batch: Buffer): void {
    if (item.change !== undefined) this.#requests.apply(item.change);
    // Without an id, it gets its index as one: see `proposed`.
    if (item.registration?.id) item.applyTo(this.#producers);
    this.#flight.add(item);
    const [id, count, baseOffset] = [producerIdOf(batch), countOf(batch), this.#nextOffset];
    this.#nextOffset += count;
    if (id === 0) return;
    // The append time is not known yet. It is not read from here: see `#applied`.
    const position = { baseOffset, term: this.term, appendTime: this.#appendTime };
    this.#producers.appended(id, producerEpochOf(batch), new PlacedBatch(baseSequenceOf(batch), count, position));
  }

  /**
   * Stamps a batch of a carried log with the position that all members will derive from the group's
   * log. Called in the order of the entries, and only for accepted ones.
   */
  place(batch: Buffer, entry: Buffer): void {
    const { index, nextOffset: baseOffset } = this.#placed;
    stampBatch(batch, { index: index + 1, term: termOf(entry), baseOffset, appendTime: appendTimeOf(entry) });
    this.#placed = positionAfter(batch);
  }

  /** Updates the state after these batches were proposed. Refused ones have no effect. */
  proposed(items: readonly InFlight[]): void {
    for (const item of items) if (item.registration?.id === 0 && item.index > 0) item.applyTo(this.#producers);
    for (const { appendTime } of items) this.#appendTime = Math.max(this.#appendTime, appendTime);
    if (items.every((item) => item.index > 0)) return;
    const refused = new Set(items.filter((item) => item.index === 0));
    this.#flight.remove(refused);
    this.dropViews();
    this.#nextOffset = this.#flight.last?.nextOffset ?? this.#state.applied.nextOffset;
  }

  /** Call this when the producers have changed in another way than by the proposals. */
  dropViews(): void {
    this.#producerView = undefined;
    this.#requestView = undefined;
    this.#appliedCount = 0;
  }

  /** Handles newly applied entries. */
  applied(): void {
    const { size } = this.#flight;
    this.#flight.applied(this.#state.applied);
    this.#appliedCount += size - this.#flight.size;
    // Otherwise the views of a log that never rests would collect all of its producers.
    if (this.#appliedCount > viewTurnover * this.#flight.size) this.dropViews();
  }

  /**
   * Members take a batch for a part of its producer's open transaction, and otherwise for a plain
   * one. So a batch that arrives after its transaction must be refused (KIP-890).
   *
   * @returns `undefined` if the batch will be taken for what its sender says
   */
  #judgeTransaction(batch: Buffer, { subject, isTransactional = false }: BatchTerms): Judgement | undefined {
    const id = producerIdOf(batch);
    // Raft may still refuse the marker, so the batch cannot be judged by it.
    if (this.#flight.isMarking(id)) return { kind: 'refuse', error: marking(id) };
    const open = this.#state.transactions?.openOf(id);
    if (open === undefined && !isTransactional) return undefined;
    const epoch = producerEpochOf(batch);
    if (isTransactional && open?.epoch === epoch && open.subject === subject) return undefined;
    return { kind: 'refuse', error: outsideTransaction(id, epoch, open?.epoch, isTransactional), after: this.#tail };
  }

  /**
   * Writers expect the offset after the last record that they have read, and read no aborted one.
   */
  #endsAt(offset: number): boolean {
    if (offset >= this.#nextOffset) return offset === this.#nextOffset;
    const { transactions, applied } = this.#state;
    return applied.nextOffset === this.#nextOffset && offset >= (transactions?.unabortedEnd ?? this.#nextOffset);
  }

  /**
   * Registers a new id or a higher epoch, but only with its first batch. If the first one was
   * refused and the second one accepted, librdkafka would report both as delivered.
   */
  #judgeSelfRegistering(batch: Buffer, subject: string, sequenceBits: number, beginsAnywhere: boolean): Judgement {
    const [id, epoch, sequence] = [producerIdOf(batch), producerEpochOf(batch), baseSequenceOf(batch)];
    if (id === 0) return { kind: 'propose' };
    if (!isSelfChosen(id)) return { kind: 'refuse', error: foreignId(id) };
    const registered = this.#producers.get(id);
    const known = registered ?? this.#expired(id, subject);
    const isNew = known === undefined || (known.subject === subject && epoch > known.epoch);
    const isFirst = sequence === 0 || (beginsAnywhere && known === undefined);
    if (isNew && isFirst) return { kind: 'propose', registration: { id, epoch, subject, name: '' } };
    if (isNew && known !== undefined) {
      const error = refusal({ id, epoch, sequence }, { kind: 'gap', expected: 0 });
      return { kind: 'refuse', error, after: this.#tail };
    }
    const judgement = this.#judgeContinuing(batch, known, { subject, sequenceBits, beginsAnywhere });
    const isBack = judgement.kind === 'propose' && registered === undefined;
    return isBack ? { kind: 'propose', registration: { id, epoch, subject, name: '' } } : judgement;
  }

  /** Decides on a batch of such a producer that does not begin an epoch. */
  #judgeContinuing(
    batch: Buffer,
    known: Producer | undefined,
    {
      subject,
      sequenceBits,
      beginsAnywhere,
    }: { readonly subject: string; readonly sequenceBits: number; readonly beginsAnywhere: boolean },
  ): Judgement {
    if (known?.epoch === producerEpochOf(batch)) {
      const { size, nextSequence } = known.batches;
      // A registration may be committed without the batch that follows it.
      const isUnused = known.subject === subject && size === 0 && nextSequence === 0;
      if (isUnused && beginsAnywhere) return { kind: 'propose' };
      setBaseSequence(batch, widenedSequence(baseSequenceOf(batch), sequenceBits, nextSequence));
    }
    return this.#judgeProducer(batch, subject, known);
  }

  /** An expired Kafka producer. It has no batches, so a retry is refused as too old. */
  #expired(id: number, subject: string): Producer | undefined {
    const last = this.#state.producers.lastSequences.get(id);
    return last && producerOf({ id, epoch: last.epoch, subject, name: '' }, ProducerWindow.before(last.nextSequence));
  }

  #judgeProducer(batch: Buffer, subject: string, producer: Producer | undefined): Judgement {
    const [id, epoch] = [producerIdOf(batch), producerEpochOf(batch)];
    if (id === 0) return { kind: 'propose' };
    const numbers = { sequence: baseSequenceOf(batch), count: countOf(batch) };
    const verdict = verdictOf(producer, { subject, epoch }, numbers);
    if (verdict.kind === 'duplicate') {
      return {
        kind: 'answer',
        result: this.#flight.find(id, epoch, numbers.sequence)?.outcome ?? this.#applied(id, verdict),
      };
    }
    if (verdict.kind !== 'next') {
      const error = refusal({ id, epoch, sequence: numbers.sequence }, verdict);
      return { kind: 'refuse', error, after: this.#tail };
    }
    const oldest = producer?.batches.oldestOfAll;
    const oldestInFlight = oldest && this.#flight.find(id, epoch, oldest.sequence);
    if (oldestInFlight === undefined || oldestInFlight.isCommitted) return { kind: 'propose' };
    const message = `producer ${id} has ${batchesMax} batches in flight, and a retry of more would not be recognised: wait for one of them`;
    return { kind: 'refuse', error: new ReplicatedLogError('overloaded', message) };
  }

  /** Returns the position of a batch that is no longer in flight. */
  #applied(id: number, { of }: Extract<Verdict, { kind: 'duplicate' }>): BatchPosition {
    const batches = this.#state.producers.get(id)?.batches ?? [];
    const found = [...batches].find(({ sequence }) => sequence === of.sequence);
    if (found === undefined) throw new Error(`batch ${of.sequence} of producer ${id} is neither in flight nor applied`);
    const { baseOffset, term, appendTime } = found;
    return { baseOffset, term, appendTime };
  }

  /** Resolves when all proposals are committed. */
  get #tail(): Promise<unknown> {
    return this.#flight.last?.outcome ?? Promise.resolve();
  }

  get #requests(): RequestTable {
    if (this.#requestView === undefined) {
      this.#requestView = this.#state.requests.view();
      for (const { change } of this.#flight) if (change !== undefined) this.#requestView.apply(change);
    }
    return this.#requestView;
  }

  get #producers(): ProducerView {
    if (this.#producerView === undefined) {
      this.#producerView = new ProducerView(this.#state.producers);
      for (const item of this.#flight) item.applyTo(this.#producerView);
    }
    return this.#producerView;
  }
}

function misplaced(message: string): ReplicatedLogError {
  return new ReplicatedLogError('invalid', message);
}

function foreignId(id: number): ReplicatedLogError {
  const message = `expected a producer id from 2^51 to below 2^52, found ${id}; nothing was appended: start the producer again, so that it gets a new id`;
  return new ReplicatedLogError('invalid', message);
}

function marking(id: number): ReplicatedLogError {
  const message = `a transaction of producer ${id} is beginning or ending, so nothing was appended: try again in a moment`;
  return new ReplicatedLogError('overloaded', message);
}

function outsideTransaction(
  id: number,
  actual: number,
  expected: number | undefined,
  isTransactional: boolean,
): ReplicatedLogError {
  const message = isTransactional
    ? `producer ${id} has no open transaction with epoch ${actual} in this log, so nothing was appended: it has ended or timed out, or has not added the log`
    : `producer ${id} has an open transaction in this log, but the batch is not transactional, so nothing was appended: end the transaction first`;
  return new ReplicatedLogError('fenced', message, { expected: expected ?? actual, actual });
}

function logClosed(end: number): ReplicatedLogError {
  const message = `the log was closed at offset ${end}, so nothing was appended: use another log`;
  return new ReplicatedLogError('log-closed', message, { end });
}

/**
 * Returns the error for a batch that the producer table refuses, with the values that the producer
 * needs to continue.
 */
function refusal(
  { id, epoch, sequence }: { readonly id: number; readonly epoch: number; readonly sequence: number },
  verdict: Exclude<Verdict, { kind: 'next' | 'duplicate' }>,
): ReplicatedLogError {
  switch (verdict.kind) {
    case 'unknown':
      return new ReplicatedLogError(
        'unknown-producer',
        `producer ${id} with epoch ${epoch} is unknown for this subject, or was forgotten; nothing was appended: open the producer again`,
      );
    case 'fenced':
      return new ReplicatedLogError(
        'fenced',
        `producer ${id} was opened again and now has epoch ${verdict.epoch}, but the batch has epoch ${epoch}; nothing was appended: stop this producer`,
        { expected: verdict.epoch, actual: epoch },
      );
    case 'gap':
      return new ReplicatedLogError(
        'sequence-gap',
        `expected sequence ${verdict.expected} from producer ${id}, found ${sequence}; nothing was appended: send the missing batches first`,
        { expected: verdict.expected, actual: sequence },
      );
    case 'stale':
      return new ReplicatedLogError(
        'sequence-stale',
        `expected sequence ${verdict.expected} from producer ${id}, found ${sequence}, which is not the start of one of its last ${batchesMax} batches: read the log to find out whether the batch was appended`,
        { expected: verdict.expected, actual: sequence },
      );
  }
}
