/*
 * The life of one transactional id, without a store or a clock. Each rule returns the id's next
 * state, which is its argument if nothing changes, or throws a TransactionError.
 */
import {
  type InitRequest,
  type Outcome,
  type ProducerClaim,
  type ProducerEpoch,
  type RequestAttempt,
  type RequestResult,
  TransactionError,
  type TransactionLog,
  type TransactionState,
  type TransactionStatus,
} from './transaction-calls.js';
import type { GroupOffsets, PendingCommit, StoredId, StoredTransaction } from './transaction-records.js';

/** Kafka's field has 16 bits, and its clients treat the highest value as exhausted. */
const epochMax = 32_766;

/** An id whose latest transaction is neither decided nor finished. */
export type OpenId = StoredId & { readonly unfinished: StoredTransaction };

export function isOpen(stored: StoredId | undefined): stored is OpenId {
  return stored?.unfinished !== undefined && stored.unfinished.outcome === undefined;
}

/** Whether the latest transaction has an outcome, but lacks final markers. */
export function isFinishing(stored: StoredId | undefined): boolean {
  return stored?.unfinished?.outcome !== undefined;
}

/** Gives the id to a producer, and aborts the open transaction of the former one. */
export function initialized(
  stored: StoredId | undefined,
  { id, subject, timeoutMs, current }: InitRequest,
  { wallMs, newProducerId }: { readonly wallMs: number; readonly newProducerId: () => number },
): StoredId {
  const settings = { subject, timeoutMs, usedMs: wallMs };
  if (stored === undefined) return { producerId: newProducerId(), epoch: 0, number: 0, ...settings };
  if (stored.request !== undefined) {
    throw new TransactionError('invalid-id', `the SDK uses the transactional id ${JSON.stringify(id)}: choose another`);
  }
  if (current !== undefined) {
    const claim = { ...current, id, subject };
    // Without the outcome, a late abort cannot take the granted epoch back.
    if (canRecover(stored, claim)) return stored.outcome === 'abort' ? { ...stored, outcome: undefined } : stored;
    if (stored.subject !== subject || !isSame(current, stored)) throw fenced(stored, claim);
  }
  // In a log, a producer id belongs to one subject.
  const next =
    stored.subject === subject ? successorOf(stored, newProducerId) : { producerId: newProducerId(), epoch: 0 };
  return { ...abandoned(stored), ...next, ...settings, previous: current, outcome: undefined };
}

/** Gives an id of the SDK to a later attempt, unless its request is committed. */
export function started(
  stored: StoredId | undefined,
  { id, subject, number, attempt, logs }: RequestAttempt,
  { wallMs, newProducerId }: { readonly wallMs: number; readonly newProducerId: () => number },
): StoredId {
  const last = stored?.request;
  if (last === undefined || stored?.subject !== subject) {
    const message = `"${subject}" has no transactional id ${JSON.stringify(id.slice(0, 64))}, or it was forgotten: create another`;
    throw new TransactionError('unknown-id', message);
  }
  if (number === last.number && last.results !== undefined) return stored;
  if ((number - last.number || attempt - last.attempt) <= 0) {
    const message = `expected an attempt after ${last.attempt} of request ${last.number}, got ${attempt} of ${number}`;
    throw new TransactionError('fenced', message);
  }
  return {
    ...abandoned(stored),
    ...successorOf(stored, newProducerId),
    previous: undefined,
    outcome: undefined,
    usedMs: wallMs,
    request: { number, attempt, logs: logs.length },
  };
}

/** The commit of a request. A retry gets these results. */
export function committed(
  stored: StoredId,
  results: readonly RequestResult[],
  groups: readonly GroupOffsets[],
): StoredId {
  const withCursors = isOpen(stored) ? { ...stored, unfinished: { ...stored.unfinished, groups } } : stored;
  return { ...ended(withCursors, 'commit', undefined), request: { ...stored.request!, results } };
}

/** Checks that a call comes from the id's present producer. */
export function requireProducer(stored: StoredId | undefined, claim: ProducerClaim): StoredId {
  const isKnown = [stored?.producerId, stored?.previous?.producerId].includes(claim.producerId);
  if (stored === undefined || stored.subject !== claim.subject || !isKnown) {
    const message = `the transactional id ${JSON.stringify(claim.id)} has no producer ${claim.producerId} of "${claim.subject}": initialize the producer again`;
    throw new TransactionError('unknown-id', message);
  }
  if (!isSame(claim, stored)) throw fenced(stored, claim);
  return stored;
}

/** Opens the next transaction, unless one is open. The former one must be finished. */
export function opened(stored: StoredId, wallMs: number): OpenId {
  if (isOpen(stored)) return stored;
  const { producerId, epoch, subject, timeoutMs, number } = stored;
  const times = { startedMs: wallMs, deadlineMs: wallMs + timeoutMs };
  const unfinished = { producerId, epoch, subject, ...times, logs: [], groups: [] };
  return { ...stored, number: number + 1, usedMs: wallMs, previous: undefined, outcome: undefined, unfinished };
}

export function withLogs(stored: OpenId, logs: readonly TransactionLog[]): OpenId {
  const all = new Map([...stored.unfinished.logs, ...logs].map(({ name, id }) => [id, { name, id }]));
  if (all.size === stored.unfinished.logs.length) return stored;
  return { ...stored, unfinished: { ...stored.unfinished, logs: [...all.values()] } };
}

export function withGroup(stored: OpenId, name: string): OpenId {
  const { groups } = stored.unfinished;
  if (groups.some((group) => group.name === name)) return stored;
  return { ...stored, unfinished: { ...stored.unfinished, groups: [...groups, { name, commits: [] }] } };
}

/** A later offset for the same log replaces the earlier one. */
export function withOffsets(stored: StoredId, name: string, commits: readonly PendingCommit[]): OpenId {
  const added = stored.unfinished?.groups.find((group) => group.name === name);
  if (!isOpen(stored) || added === undefined) {
    const message = `expected an open transaction with the group ${JSON.stringify(name)}: add the group before its offsets`;
    throw new TransactionError('invalid-state', message);
  }
  const all = [...added.commits, ...commits];
  const changed = { name, commits: [...new Map(all.map((commit) => [commit.log, commit])).values()] };
  const groups = stored.unfinished.groups.map((group) => (group === added ? changed : group));
  return { ...stored, unfinished: { ...stored.unfinished, groups } };
}

/** The producer's decision. */
export function ended(stored: StoredId, outcome: Outcome, number: number | undefined): StoredId {
  if (number !== undefined && number !== stored.number) {
    const message = `expected the end of transaction ${stored.number}, got that of ${number}: try again`;
    throw new TransactionError('other-transaction', message, { number: stored.number });
  }
  if (isOpen(stored)) return decided(stored, outcome);
  if (stored.outcome === outcome) return stored;
  throw notOpen(stored);
}

/**
 * Aborts a transaction without its producer. The new epoch keeps that from continuing as if its
 * earlier batches still counted.
 */
export function timedOut(stored: StoredId, newProducerId: () => number): StoredId {
  if (!isOpen(stored)) throw notOpen(stored);
  const previous = { producerId: stored.producerId, epoch: stored.epoch };
  return { ...decided(stored, 'abort'), ...successorOf(stored, newProducerId), previous };
}

/**
 * For a producer that aborts a transaction which has timed out. It then expects nothing of its
 * earlier batches, so it gets its epoch back. Java's producer does not always ask for a new one.
 */
export function resumed(stored: StoredId | undefined, claim: ProducerClaim): StoredId | undefined {
  if (stored?.outcome !== 'abort' || !canRecover(stored, claim)) return stored;
  return { ...stored, producerId: claim.producerId, epoch: claim.epoch, previous: undefined };
}

export function statusOf(id: string, stored: StoredId): TransactionStatus {
  const { subject, producerId, epoch, timeoutMs, number, unfinished } = stored;
  const { startedMs, deadlineMs, logs = [], groups = [] } = unfinished ?? {};
  return {
    ...{ id, subject, producerId, epoch, state: stateOf(stored), timeoutMs, number, startedMs, deadlineMs, logs },
    groups: groups.map(({ name }) => name),
  };
}

function stateOf({ outcome, unfinished }: StoredId): TransactionState {
  if (unfinished === undefined) return outcome === undefined ? 'empty' : finalStates[outcome];
  return unfinished.outcome === undefined ? 'open' : finishingStates[unfinished.outcome];
}

const finishingStates = { commit: 'committing', abort: 'aborting' } as const;
const finalStates = { commit: 'committed', abort: 'aborted' } as const;

function decided(stored: OpenId, outcome: Outcome): StoredId {
  const groups = outcome === 'commit' ? stored.unfinished.groups : [];
  return { ...stored, outcome, unfinished: { ...stored.unfinished, groups, outcome } };
}

/** A new owner of the id never continues the transaction of the former one. */
function abandoned(stored: StoredId): StoredId {
  return isOpen(stored) ? decided(stored, 'abort') : stored;
}

function successorOf({ producerId, epoch }: ProducerEpoch, newProducerId: () => number): ProducerEpoch {
  return epoch < epochMax ? { producerId, epoch: epoch + 1 } : { producerId: newProducerId(), epoch: 0 };
}

function isSame(one: ProducerEpoch, other: ProducerEpoch | undefined): boolean {
  return one.producerId === other?.producerId && one.epoch === other.epoch;
}

function canRecover({ subject, previous }: StoredId, claim: ProducerClaim): boolean {
  return subject === claim.subject && isSame(claim, previous);
}

function fenced(stored: StoredId, claim: ProducerClaim): TransactionError {
  const details = { canRecover: canRecover(stored, claim) };
  const reason = details.canRecover
    ? 'its transaction has timed out or was aborted by an operator'
    : 'another producer has taken the id';
  const message = `expected the epoch ${stored.epoch} of the transactional id ${JSON.stringify(claim.id)}, got ${claim.epoch}: ${reason}`;
  return new TransactionError('fenced', message, details);
}

export function notOpen(stored: StoredId): TransactionError {
  const state = stateOf(stored);
  const found = state === 'empty' ? 'its producer has not begun one' : `the latest one is ${state}`;
  return new TransactionError('invalid-state', `expected an open transaction of this id, but ${found}`);
}
