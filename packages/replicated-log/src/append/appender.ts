import type { MemberId, ProposalOutcome, RaftGroup, Role, Term } from '@commitlog/raft';
import { indexOf, plainLengthOf, producerIdOf } from '@commitlog/record';
import type { BatchFormat } from '../entries/batch-format.js';
import { encodeExpiry, encodeMetadata, encodeRegistration, encodeTrim, type Trim } from '../entries/control-batches.js';
import { closed, frozen, metadataMismatch, notLeader, outcomeError, ReplicatedLogError, removed } from '../errors.js';
import { type Expiry, producersGranted } from '../producers/expiry.js';
import { isShared, type ProducerOwner, type Registration } from '../producers/producer.js';
import type { Go, Wait } from '../space/admission.js';
import type { LogState } from '../state/log-state.js';
import { encodeMarker, type Marker, type StoredMarker } from '../transactions/marker.js';
import type { ChainLink } from './append-chain.js';
import { type BatchPosition, InFlight } from './in-flight.js';
import type { BatchTerms, Judgement, LeaderState, Opening } from './leader-state.js';
import { type AppendedLog, Leadership } from './leadership.js';

export interface DataToAppend extends BatchTerms {
  readonly kind: 'data';
  readonly batch: Buffer;
  readonly expectedMetadata: string | undefined;
  readonly refusalIfNew?: Error | undefined;
  /** The batch contains an HTTP request. */
  readonly isRequest?: boolean;
  readonly link?: ChainLink | undefined;
}

/** A requested entry. */
type Wanted =
  | DataToAppend
  | { readonly kind: 'open'; readonly owner: ProducerOwner }
  | { readonly kind: 'expiry'; readonly expiry: Expiry }
  | { readonly kind: 'marker'; readonly marker: Marker }
  | ({ readonly kind: 'trim' } & Trim)
  /** Computes the new metadata from the current one when the entry is proposed. */
  | { readonly kind: 'metadata'; readonly change: (current: string) => string };

/** Position of an entry, and the producer that it opened, if any. */
export interface Appended extends BatchPosition {
  readonly isDuplicate: boolean;
  readonly opening?: Opening;
}

interface Waiting {
  readonly log: AppendedLog;
  readonly wanted: Wanted;
  readonly bytes: number;
  readonly resolve: (appended: Appended) => void;
  readonly reject: (error: unknown) => void;
  isProposed: boolean;
  isOver: boolean;
}

/** A batch that will be proposed. */
interface Accepted {
  readonly leaderState: LeaderState;
  readonly item: InFlight;
  readonly batch: Buffer;
  /** The group's entry: the batch itself, or an entry that contains it. */
  readonly entry: Buffer;
  link: ChainLink | undefined;
}

export interface AppenderComponents {
  readonly group: RaftGroup;
  readonly format: BatchFormat;
  /** Maximum size of the appends that wait or are in flight, in bytes. */
  readonly pendingBytesMax: number;
  /** Number of aborted ranges in a page. */
  readonly pageRanges: number;
  /** Returns the id of a new producer; 0 for the index of its registration. */
  readonly newProducerId: () => number;
  /** Whether all members know temporary producers. */
  readonly canExpireProducers: () => boolean;
  /** Whether the carried logs are at their limit of producers, which is higher for named ones. */
  readonly isCrowded: (isNamed: boolean) => boolean;
  /** Only for programs that pass the deprecated `AppendTurns`. */
  readonly turns?: { take(bytes: number): Promise<void> | undefined } | undefined;
  /** Whether the disks let records go on, and how many may be in flight. */
  readonly admit: () => Go | Wait;
}

/** Cost of a proposal in addition to its bytes. */
const feeBytes = 64;

/**
 * Appends at the leader, to all logs of a Raft group. Appends wait until its term has begun, and
 * are checked in order and proposed together. A set is checked only when the positions of the
 * previous one are known, because a proposal that Raft refuses must not leave a gap.
 *
 * The caller decides what a set is: all that it appends before `propose`, or before it yields.
 */
export class Appender {
  readonly #with: AppenderComponents;
  #waiting: Waiting[] = [];
  /** Size of the appends that wait or are in flight. */
  #pendingBytes = 0;
  /** The largest batch that found no room. Smaller ones leave that much, or it would starve. */
  #refusedBytes = 0;
  #leadership: Leadership | undefined;
  #watchers: Set<() => void> | undefined;
  #isNotifying = false;
  #isRunning = false;
  #end: ReplicatedLogError | undefined;

  constructor(components: AppenderComponents) {
    this.#with = components;
  }

  /** See `ServedLog.watchAppends`. */
  watch(listener: () => void): () => void {
    this.#watchers ??= new Set();
    this.#watchers.add(listener);
    return () => void this.#watchers?.delete(listener);
  }

  /** Called when a refused append may get another answer. A refusal itself is no such event. */
  notify(): void {
    if (this.#isNotifying || !this.#watchers?.size) return;
    // One call for all appends of a commit, and outside of Raft's step.
    this.#isNotifying = true;
    queueMicrotask(() => {
      this.#isNotifying = false;
      for (const listener of this.#watchers!) listener();
    });
  }

  /** See `ServedLog.askForRoom`. */
  askForRoom(batchBytes: number): boolean {
    const isLeading = this.#end === undefined && this.#with.group.isLeader;
    return !isLeading || this.#shortageOf(true, feeBytes + batchBytes) === undefined;
  }

  /** Called when role, term or leader changed. */
  onRole(role: Role, term: Term, leader: MemberId | null): void {
    if (role === 'leader' && this.#leadership?.term === term) return;
    this.#leadership = undefined;
    if (role !== 'leader') this.#refuseWaiting(notLeader(leader));
    this.notify();
  }

  /** Called when more entries of a log are applied. */
  onApplied(log: AppendedLog): void {
    this.#leadership?.applied(log);
  }

  /** Whether the leader's view of a log refers to the tables of its state. */
  holdsTablesOf(log: AppendedLog): boolean {
    return this.#leadership?.hasStateOf(log) === true;
  }

  /** Called when a log has left the group. */
  forget(log: AppendedLog): void {
    this.#leadership?.forget(log);
  }

  /** Frees memory that the next append can derive again. */
  rest(): void {
    this.#leadership?.rest();
  }

  /** Refuses further appends. The end of the group settles those in flight. */
  end(error: ReplicatedLogError): void {
    this.#end ??= error;
    this.#refuseWaiting(this.#end);
    this.notify();
  }

  /** @throws BatchError if it is not an unstamped data batch */
  append(log: AppendedLog, wanted: Wanted, signal?: AbortSignal): Promise<Appended> {
    const bytes = feeBytes + (wanted.kind === 'data' ? wanted.batch.length : 0);
    try {
      signal?.throwIfAborted();
      this.#admit(wanted, bytes);
    } catch (error) {
      linkOf(wanted)?.refuse();
      return Promise.reject(error);
    }
    let waiting!: Waiting;
    const appended = new Promise<Appended>((resolve, reject) => {
      waiting = { log, wanted, bytes, resolve, reject, isProposed: false, isOver: false };
    });
    const result = signal === undefined ? appended : abortable(appended, waiting, signal);
    this.#enqueue(waiting);
    return result;
  }

  /** See `ServedLog.proposeAppends`. Some registrations divide a set, but its parts do not wait. */
  propose(): void {
    while (this.#leadership !== undefined && this.#waiting.length > 0) this.#proposePart(this.#leadership);
  }

  #admit(wanted: Wanted, bytes: number): void {
    const { group, format } = this.#with;
    if (this.#end !== undefined) throw this.#end;
    if (!group.isLeader) throw notLeader(group.leader);
    const shortage = this.#shortageOf(wanted.kind === 'data', bytes);
    if (shortage !== undefined) throw overloaded(shortage);
    if (this.#pendingBytes === 0 || bytes >= this.#refusedBytes) this.#refusedBytes = 0;
    if (wanted.kind === 'data') format.admitData(wanted.batch, wanted.isRequest);
  }

  /** Why there is no room for an entry, if there is none. */
  #shortageOf(isData: boolean, bytes: number): string | undefined {
    const admission = isData ? this.#with.admit() : undefined;
    if (admission?.kind === 'wait') return admission.reason;
    const ofLog = admission?.pendingBytesMax ?? Number.POSITIVE_INFINITY;
    const pendingBytesMax = Math.min(this.#with.pendingBytesMax, ofLog);
    // A log's own limit can be below one batch, which must fit into the quarter that others leave.
    const countedBytes = ofLog < this.#with.pendingBytesMax ? Math.min(bytes, ofLog / 4) : bytes;
    const neededBytes = isData ? Math.max(countedBytes, this.#refusedBytes) : bytes;
    // If nothing is waiting, accept a batch of any size. Otherwise the limit could refuse a batch
    // in every attempt.
    if (this.#pendingBytes === 0 || this.#pendingBytes + neededBytes <= pendingBytesMax) return undefined;
    this.#refusedBytes = Math.min(Math.max(bytes, this.#refusedBytes), pendingBytesMax / 4);
    return `${pendingBytesMax} bytes of appends are waiting`;
  }

  #enqueue(waiting: Waiting): void {
    this.#waiting.push(waiting);
    this.#pendingBytes += waiting.bytes;
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      // Also without turns: the appends of the same turn of the event loop join this set.
      await this.#with.turns?.take(this.#waiting.reduce((sum, { bytes }) => sum + bytes, 0));
      // The appends may have been proposed or refused meanwhile.
      if (this.#waiting.length > 0 && this.#leadership === undefined) await this.#begin();
      this.propose();
    }
    this.#isRunning = false;
  }

  /**
   * Begins the leadership of the current term, once everything that the leader found in its log is
   * committed and applied, unless it has ended before. If entries are still pending, a linearizable
   * read waits for them, because the leader's first entry follows the entries of earlier leaders
   * (Raft §8).
   */
  async #begin(): Promise<void> {
    const { group } = this.#with;
    const { term, lastIndex } = group.status;
    try {
      const hasBegun = group.isLeader && group.appliedIndex === lastIndex;
      const confirmed = hasBegun ? term : await this.#confirmedTerm();
      if (confirmed === term) this.#leadership = new Leadership(term);
      else if (confirmed === undefined) this.#refuseWaiting(notLeader(group.leader));
    } catch (error) {
      this.#refuseWaiting(error as ReplicatedLogError);
    }
  }

  /**
   * Returns the term in which a quorum has confirmed this member as the leader. Everything that was
   * committed at the time of the call is applied then.
   *
   * @returns `undefined` if another member is the leader
   */
  async #confirmedTerm(): Promise<Term | undefined> {
    const { group } = this.#with;
    try {
      await group.read();
    } catch (cause) {
      throw this.#end ?? unconfirmed(cause);
    }
    return group.isLeader ? group.status.term : undefined;
  }

  /**
   * Checks the waiting appends, up to the first that opens a producer whose id is its position,
   * which is not known yet. Producers with random ids share a proposal, and so its messages.
   */
  #proposePart(leadership: Leadership): void {
    const judged: Accepted[] = [];
    let taken = 0;
    for (const each of this.#waiting) {
      if (judged.at(-1)?.item.registration?.id === 0) break;
      taken += 1;
      try {
        if (each.isOver) this.#drop(each);
        else this.#judge(each, leadership, judged);
      } catch (error) {
        // One append must not stop those of all logs in the group.
        this.#drop(each);
        each.reject(error);
      }
    }
    this.#waiting = this.#waiting.slice(taken);
    const placed = this.#with.group.proposeAll(judged.map(({ entry }) => entry));
    const itemsOf = new Map<LeaderState, InFlight[]>();
    for (const [at, { leaderState, item, batch, entry, link }] of judged.entries()) {
      const { index: entryIndex, outcome } = placed[at]!;
      if (entryIndex === null) link?.refuse();
      else if (entry !== batch) leaderState.place(batch, entry);
      const index = entryIndex === null ? null : indexOf(batch);
      item.proposed(batch, index);
      outcome.then(
        (result) => (result.kind === 'committed' ? item.committed() : item.failed(this.#errorOf(result))),
        (error: unknown) => item.failed(error),
      );
      const items = itemsOf.get(leaderState);
      if (items === undefined) itemsOf.set(leaderState, [item]);
      else items.push(item);
    }
    for (const [leaderState, items] of itemsOf) leaderState.proposed(items);
  }

  /** @param judged receives the batches to propose, unless the append has its answer without one */
  #judge(waiting: Waiting, leadership: Leadership, judged: Accepted[]): void {
    const { log, wanted } = waiting;
    const leaderState = leadership.stateOf(log);
    waiting.isProposed = true;
    const judgement = this.#judgementOf(waiting, leadership, leaderState);
    if (judgement.kind === 'answer') this.#settle(waiting, Promise.resolve(judgement.result), asDuplicate);
    if (judgement.kind === 'refuse') {
      linkOf(wanted)?.refuse();
      this.#refused(judgement, leadership.term).catch((error: unknown) => this.#fail(waiting, error));
    }
    if (judgement.kind !== 'propose') {
      if (wanted.kind === 'data') this.#with.format.release(wanted.batch);
      if (leaderState.isIdle) leadership.forget(log);
      return;
    }
    const opening = wanted.kind === 'open' ? this.#openingOf(wanted.owner, leaderState) : undefined;
    const registration = opening?.registration;
    const marker = wanted.kind === 'marker' ? leaderState.withPage(wanted.marker, this.#with.pageRanges) : undefined;
    // This may throw, so it comes before the leader's state counts any batch.
    const accepted = acceptedOf(
      log,
      leaderState,
      batchOf(wanted, registration, marker, log.state),
      registration,
      marker,
    );
    const first = judgement.registration;
    if (first !== undefined) accept(acceptedOf(log, leaderState, encodeRegistration(first), first), judged);
    accepted.link = linkOf(wanted);
    accept(accepted, judged);
    const { item } = accepted;
    if (wanted.kind === 'expiry') leadership.addExpiry(item, wanted.expiry, log);
    this.#settle(waiting, item.outcome, ({ baseOffset, term, appendTime }) => {
      const appended = { baseOffset, term, appendTime, isDuplicate: false };
      if (opening === undefined) return appended;
      const registered = { ...registration!, id: registration!.id || item.index };
      return { ...appended, opening: { ...opening, registration: registered } };
    });
  }

  /** Adds the rules of the whole group to those of one log. */
  #judgementOf(waiting: Waiting, leadership: Leadership, leaderState: LeaderState): Judgement {
    const { log, wanted } = waiting;
    const judgement = judgementOf(waiting, leaderState);
    if (judgement.kind !== 'propose') return judgement;
    if (wanted.kind === 'data' && leadership.isExpiring(wanted.batch, leaderState))
      return { kind: 'refuse', error: expiring() };
    const isCarried = log.entryOf !== undefined;
    const isNamed = wanted.kind === 'open' && wanted.owner.isTemporary !== true && isShared(wanted.owner);
    const isFull = isCarried && this.#with.isCrowded(isNamed) && log.state.producerCount >= producersGranted;
    return isFull && addsProducer(wanted, leaderState) ? { kind: 'refuse', error: crowded() } : judgement;
  }

  #openingOf(owner: ProducerOwner, leaderState: LeaderState): Opening {
    const { canExpireProducers, newProducerId } = this.#with;
    const opening = leaderState.opening(owner, newProducerId);
    // Earlier releases ignore both fields, and all members need the same table.
    const registration: Registration = canExpireProducers()
      ? { ...opening.registration, isDated: true }
      : { ...opening.registration, isTemporary: undefined };
    return { ...opening, registration };
  }

  /**
   * A former leader that does not know of its successor checks against an outdated log, and
   * proposals that will be truncated. So a refusal that depends on the log is valid only once that
   * part is committed and this member is still the leader.
   */
  async #refused({ error, after }: Extract<Judgement, { kind: 'refuse' }>, term: Term): Promise<never> {
    if (after === undefined) throw error;
    await after;
    if ((await this.#confirmedTerm()) !== term) throw notLeader(this.#with.group.leader);
    throw error;
  }

  #settle(waiting: Waiting, outcome: Promise<BatchPosition>, resultOf: (position: BatchPosition) => Appended): void {
    outcome.then(
      (position) => {
        this.#pendingBytes -= waiting.bytes;
        waiting.resolve(resultOf(position));
        this.notify();
      },
      (error: unknown) => this.#fail(waiting, error),
    );
  }

  #fail(waiting: Waiting, error: unknown): void {
    this.#pendingBytes -= waiting.bytes;
    waiting.reject(error);
  }

  #errorOf(outcome: Exclude<ProposalOutcome, { kind: 'committed' }>): ReplicatedLogError {
    const isStopped = outcome.kind === 'not-applied' && outcome.reason === 'stopped';
    return isStopped ? (this.#end ?? closed()) : outcomeError(outcome);
  }

  #refuseWaiting(error: ReplicatedLogError): void {
    for (const waiting of this.#waiting.splice(0)) {
      this.#drop(waiting);
      if (!waiting.isOver) waiting.reject(error);
    }
  }

  #drop({ wanted, bytes }: Waiting): void {
    this.#pendingBytes -= bytes;
    linkOf(wanted)?.refuse();
    if (wanted.kind === 'data') this.#with.format.release(wanted.batch);
  }
}

function abortable(appended: Promise<Appended>, waiting: Waiting, signal: AbortSignal): Promise<Appended> {
  const abort = (): void => {
    waiting.isOver = true;
    waiting.reject(waiting.isProposed ? aborted(signal) : signal.reason);
  };
  signal.addEventListener('abort', abort, { once: true });
  return appended.finally(() => signal.removeEventListener('abort', abort));
}

/** @throws BatchError if the batch does not fit into an entry of the group */
function acceptedOf(
  log: AppendedLog,
  leaderState: LeaderState,
  batch: Buffer,
  registration: Registration | undefined,
  marker?: StoredMarker,
): Accepted {
  const entry = log.entryOf?.(batch) ?? batch;
  return { leaderState, batch, entry, item: new InFlight(batch, registration, marker), link: undefined };
}

function accept(accepted: Accepted, judged: Accepted[]): void {
  accepted.leaderState.add(accepted.item, accepted.batch);
  judged.push(accepted);
}

function linkOf(wanted: Wanted): ChainLink | undefined {
  return wanted.kind === 'data' ? wanted.link : undefined;
}

function judgementOf({ log, wanted }: Waiting, leaderState: LeaderState): Judgement {
  if (linkOf(wanted)?.mayFollow(leaderState.term) === false) return { kind: 'refuse', error: brokenChain() };
  if (log.isFrozen?.() === true) return { kind: 'refuse', error: frozen() };
  const judgement = judgementByContent(log, wanted, leaderState);
  // Any batch would create the log again. The log need not be closed on this member: a snapshot
  // may have replaced both the closing and the removal. A retry of records keeps its answer.
  const isRefused = log.isRemoved?.() === true && (wanted.kind !== 'data' || judgement.kind === 'propose');
  return isRefused ? { kind: 'refuse', error: removed(log.state.applied.nextOffset) } : judgement;
}

function judgementByContent(log: AppendedLog, wanted: Wanted, leaderState: LeaderState): Judgement {
  if (wanted.kind === 'open') return leaderState.judgeOpening(wanted.owner);
  if (wanted.kind === 'marker') return leaderState.judgeMarker(wanted.marker);
  if (wanted.kind !== 'data') return { kind: 'propose' };
  const { batch, expectedMetadata = log.state.metadata, isRequest } = wanted;
  if (expectedMetadata !== log.state.metadata) return { kind: 'refuse', error: metadataMismatch() };
  const judgement = isRequest ? leaderState.judgeRequest(batch) : leaderState.judge(batch, wanted);
  // A batch that is in the log already keeps its result, even if the rules are stricter now.
  const error = judgement.kind === 'propose' ? (wanted.refusalIfNew ?? sizeRefusalOf(log, batch)) : undefined;
  // A newer leader may have appended an earlier copy, or raised the limit. With `after`, this
  // member first confirms that it is still the leader.
  return error === undefined ? judgement : { kind: 'refuse', error, after: Promise.resolve() };
}

/** @param wanted has passed the checks of its log */
function addsProducer(wanted: Wanted, leaderState: LeaderState): boolean {
  if (wanted.kind === 'open') return leaderState.holderOf(wanted.owner) === undefined;
  return wanted.kind === 'data' && producerIdOf(wanted.batch) !== 0 && leaderState.senderOf(wanted.batch) === undefined;
}

function sizeRefusalOf(log: AppendedLog, batch: Buffer): ReplicatedLogError | undefined {
  // Another client may send a batch that compression has made longer.
  const actual = Math.max(plainLengthOf(batch), batch.length);
  const expected = log.bytesMax();
  if (actual <= expected) return undefined;
  const message = `the batch has ${actual} bytes, and this log accepts at most ${expected}: nothing was appended`;
  return new ReplicatedLogError('too-large', message, { expected, actual });
}

function batchOf(
  wanted: Wanted,
  registration: Registration | undefined,
  marker: StoredMarker | undefined,
  state: LogState,
): Buffer {
  switch (wanted.kind) {
    case 'data':
      return wanted.batch;
    case 'trim':
      return encodeTrim(wanted.start, wanted.cutOffset, wanted.archive);
    case 'metadata':
      return encodeMetadata(wanted.change(state.metadata));
    case 'expiry':
      return encodeExpiry(wanted.expiry);
    case 'marker':
      return encodeMarker(marker!);
    case 'open':
      return encodeRegistration(registration!);
  }
}

/** The position of a batch that was sent before. */
function asDuplicate(first: BatchPosition): Appended {
  return { ...first, isDuplicate: true };
}

function overloaded(why: string): ReplicatedLogError {
  return new ReplicatedLogError('overloaded', `${why}, so nothing was appended: try again in a moment`);
}

function expiring(): ReplicatedLogError {
  const message = 'the log is forgetting idle producers, so nothing was appended: try again in a moment';
  return new ReplicatedLogError('overloaded', message);
}

function crowded(): ReplicatedLogError {
  const message =
    'the small logs of this Raft group have too many producers for a new one: keep clients open for longer, and try again when idle producers have expired';
  return new ReplicatedLogError('overloaded', message);
}

function brokenChain(): ReplicatedLogError {
  const message = 'an earlier append was refused, or may be, so this one was not appended: send both again';
  return new ReplicatedLogError('not-applied', message);
}

function unconfirmed(cause: unknown): ReplicatedLogError {
  const message = 'no quorum confirmed that this member is the leader, so nothing was appended: try again in a moment';
  return new ReplicatedLogError('not-leader', message, { leader: null, cause });
}

function aborted(signal: AbortSignal): ReplicatedLogError {
  const message =
    'aborted after it was proposed, so it may be in the log or not. Append it again, with the same producer and sequence';
  return new ReplicatedLogError('unknown', message, { cause: signal.reason });
}
