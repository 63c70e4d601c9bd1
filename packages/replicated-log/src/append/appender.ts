import type { MemberId, ProposalOutcome, RaftGroup, Role, Term } from '@commitlog/raft';
import { indexOf } from '@commitlog/record';
import type { BatchFormat } from '../entries/batch-format.js';
import { encodeExpiry, encodeMetadata, encodeRegistration, encodeTrim } from '../entries/control-batches.js';
import { closed, notLeader, outcomeError, ReplicatedLogError } from '../errors.js';
import type { ProducerOwner, Registration } from '../producers/producer.js';
import type { Go, Wait } from '../space/admission.js';
import type { LogState } from '../state/log-state.js';
import { encodeMarker, type StoredMarker } from '../transactions/marker.js';
import type { ChainLink } from './append-chain.js';
import { judgeAppend, linkOf, type Wanted } from './append-rules.js';
import { type BatchPosition, InFlight } from './in-flight.js';
import type { Judgement, LeaderState, Opening } from './leader-state.js';
import { type AppendedLog, Leadership } from './leadership.js';
import { PendingBytes } from './pending-bytes.js';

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
  /** Whether it was checked, so that it may be in the log. */
  isProposed: boolean;
  isAborted: boolean;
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

type Refusal = Extract<Judgement, { kind: 'refuse' }>;

export interface AppenderComponents {
  readonly group: RaftGroup;
  readonly format: BatchFormat;
  /** Maximum size of the appends that wait or are in flight, in bytes. */
  readonly pendingBytesMax: number;
  /** Number of aborted ranges in a page. */
  readonly pageRanges: number;
  /** Returns the id of a new producer; 0 for the index of its registration. */
  readonly newProducerId: () => number;
  /** Whether the carried logs are at their limit of producers, which is higher for named ones. */
  readonly isCrowded: (isNamed: boolean) => boolean;
  /** Whether the disks let records go on, and how many may be in flight. */
  readonly admit: () => Go | Wait;
}

/** Cost of a proposal in addition to its bytes. */
const feeBytes = 64;

/**
 * Appends at the leader, to all logs of a Raft group. An append takes four steps:
 *
 * 1. It is admitted if this member leads and has room for it (`PendingBytes`).
 * 2. It waits for the rest of its set, and until the leader's term has begun. The caller decides
 *    what a set is: all that it appends before `propose`, or before it yields.
 * 3. The appends of a set are checked in order (`append-rules.ts`), and proposed together. A set is
 *    checked only when the positions of the previous one are known, because a proposal that Raft
 *    refuses must not leave a gap.
 * 4. It is settled when Raft knows the outcome of its entry.
 */
export class Appender {
  readonly #with: AppenderComponents;
  readonly #pending: PendingBytes;
  #waiting: Waiting[] = [];
  #leadership: Leadership | undefined;
  #watchers: Set<() => void> | undefined;
  #isNotifying = false;
  #isRunning = false;
  #end: ReplicatedLogError | undefined;

  constructor(components: AppenderComponents) {
    this.#with = components;
    this.#pending = new PendingBytes(components);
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
      waiting = { log, wanted, bytes, resolve, reject, isProposed: false, isAborted: false };
    });
    const result = signal === undefined ? appended : abortable(appended, waiting, signal);
    this.#enqueue(waiting);
    return result;
  }

  /** See `ServedLog.proposeAppends`. Some registrations divide a set, but its parts do not wait. */
  propose(): void {
    while (this.#leadership !== undefined && this.#waiting.length > 0) this.#proposePart(this.#leadership);
  }

  /** See `ServedLog.askForRoom`. */
  askForRoom(batchBytes: number): boolean {
    const isLeading = this.#end === undefined && this.#with.group.isLeader;
    return !isLeading || this.#pending.shortageOf(true, feeBytes + batchBytes) === undefined;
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

  #admit(wanted: Wanted, bytes: number): void {
    const { group, format } = this.#with;
    if (this.#end !== undefined) throw this.#end;
    if (!group.isLeader) throw notLeader(group.leader);
    const shortage = this.#pending.shortageOf(wanted.kind === 'data', bytes);
    if (shortage !== undefined) throw overloaded(shortage);
    this.#pending.admitted(bytes);
    if (wanted.kind === 'data') format.admitData(wanted.batch, wanted.isRequest);
  }

  #enqueue(waiting: Waiting): void {
    this.#waiting.push(waiting);
    this.#pending.add(waiting.bytes);
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      // The appends of the same turn of the event loop join this set.
      await Promise.resolve();
      // The appends may have been proposed or refused meanwhile.
      if (this.#waiting.length > 0 && this.#leadership === undefined) await this.#beginLeadership();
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
  async #beginLeadership(): Promise<void> {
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
    const proposal: Accepted[] = [];
    let taken = 0;
    for (const each of this.#waiting) {
      if (proposal.at(-1)?.item.registration?.id === 0) break;
      taken += 1;
      try {
        if (each.isAborted) this.#drop(each);
        else this.#take(each, leadership, proposal);
      } catch (error) {
        // One append must not stop those of all logs in the group.
        this.#drop(each);
        each.reject(error);
      }
    }
    this.#waiting = this.#waiting.slice(taken);
    this.#submit(proposal);
  }

  /** Passes the entries to Raft, and tells each log's `LeaderState` where they were placed. */
  #submit(proposal: readonly Accepted[]): void {
    const placed = this.#with.group.proposeAll(proposal.map(({ entry }) => entry));
    const itemsOf = new Map<LeaderState, InFlight[]>();
    for (const [at, { leaderState, item, batch, entry, link }] of proposal.entries()) {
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

  /** Answers an append, or adds its batches to the proposal. */
  #take(waiting: Waiting, leadership: Leadership, proposal: Accepted[]): void {
    const { log, wanted } = waiting;
    const leaderState = leadership.stateOf(log);
    waiting.isProposed = true;
    const judgement = judgeAppend(waiting, leaderState, leadership, this.#with);
    if (judgement.kind === 'propose') {
      this.#accept(waiting, judgement.registration, leadership, leaderState, proposal);
      return;
    }
    if (judgement.kind === 'answer') this.#settle(waiting, Promise.resolve(judgement.result), asDuplicate);
    else this.#refuse(waiting, judgement, leadership.term);
    if (wanted.kind === 'data') this.#with.format.release(wanted.batch);
    if (leaderState.isIdle) leadership.forget(log);
  }

  /** @param first the registration of a producer that registers itself, which precedes its batch */
  #accept(
    waiting: Waiting,
    first: Registration | undefined,
    leadership: Leadership,
    leaderState: LeaderState,
    proposal: Accepted[],
  ): void {
    const { log, wanted } = waiting;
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
    if (first !== undefined) addTo(proposal, acceptedOf(log, leaderState, encodeRegistration(first), first));
    accepted.link = linkOf(wanted);
    addTo(proposal, accepted);
    const { item } = accepted;
    if (wanted.kind === 'expiry') leadership.addExpiry(item, wanted.expiry, log);
    this.#settle(waiting, item.outcome, ({ baseOffset, term, appendTime }) => {
      const appended = { baseOffset, term, appendTime, isDuplicate: false };
      if (opening === undefined) return appended;
      const registered = { ...registration!, id: registration!.id || item.index };
      return { ...appended, opening: { ...opening, registration: registered } };
    });
  }

  #openingOf(owner: ProducerOwner, leaderState: LeaderState): Opening {
    const { newProducerId } = this.#with;
    const opening = leaderState.opening(owner, newProducerId);
    const registration: Registration = { ...opening.registration, isDated: true };
    return { ...opening, registration };
  }

  #refuse(waiting: Waiting, refusal: Refusal, term: Term): void {
    linkOf(waiting.wanted)?.refuse();
    this.#confirmRefusal(refusal, term).catch((error: unknown) => this.#fail(waiting, error));
  }

  /**
   * A former leader that does not know of its successor checks against an outdated log, and
   * proposals that will be truncated. So a refusal that depends on the log is valid only once that
   * part is committed and this member is still the leader.
   */
  async #confirmRefusal({ error, after }: Refusal, term: Term): Promise<never> {
    if (after === undefined) throw error;
    await after;
    if ((await this.#confirmedTerm()) !== term) throw notLeader(this.#with.group.leader);
    throw error;
  }

  #settle(waiting: Waiting, outcome: Promise<BatchPosition>, resultOf: (position: BatchPosition) => Appended): void {
    outcome.then(
      (position) => {
        this.#pending.remove(waiting.bytes);
        waiting.resolve(resultOf(position));
        this.notify();
      },
      (error: unknown) => this.#fail(waiting, error),
    );
  }

  #fail(waiting: Waiting, error: unknown): void {
    this.#pending.remove(waiting.bytes);
    waiting.reject(error);
  }

  #errorOf(outcome: Exclude<ProposalOutcome, { kind: 'committed' }>): ReplicatedLogError {
    const isStopped = outcome.kind === 'not-applied' && outcome.reason === 'stopped';
    return isStopped ? (this.#end ?? closed()) : outcomeError(outcome);
  }

  #refuseWaiting(error: ReplicatedLogError): void {
    for (const waiting of this.#waiting.splice(0)) {
      this.#drop(waiting);
      if (!waiting.isAborted) waiting.reject(error);
    }
  }

  #drop({ wanted, bytes }: Waiting): void {
    this.#pending.remove(bytes);
    linkOf(wanted)?.refuse();
    if (wanted.kind === 'data') this.#with.format.release(wanted.batch);
  }
}

function abortable(appended: Promise<Appended>, waiting: Waiting, signal: AbortSignal): Promise<Appended> {
  const abort = (): void => {
    waiting.isAborted = true;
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

function addTo(proposal: Accepted[], accepted: Accepted): void {
  accepted.leaderState.add(accepted.item, accepted.batch);
  proposal.push(accepted);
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

function unconfirmed(cause: unknown): ReplicatedLogError {
  const message = 'no quorum confirmed that this member is the leader, so nothing was appended: try again in a moment';
  return new ReplicatedLogError('not-leader', message, { leader: null, cause });
}

function aborted(signal: AbortSignal): ReplicatedLogError {
  const message =
    'aborted after it was proposed, so it may be in the log or not. Append it again, with the same producer and sequence';
  return new ReplicatedLogError('unknown', message, { cause: signal.reason });
}
