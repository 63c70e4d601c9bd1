/**
 * The rules by which a leader proposes an append, answers it as a retry, or refuses it. Their order
 * decides which error a client gets. The rules for sequences, transactions and expected offsets are
 * in `LeaderState`, because they depend on the proposals in flight.
 */
import { plainLengthOf, producerIdOf } from '@commitlog/record';
import type { Trim } from '../entries/control-batches.js';
import { frozen, metadataMismatch, ReplicatedLogError, removed } from '../errors.js';
import { type Expiry, producersGranted } from '../producers/expiry.js';
import { isShared, type ProducerOwner } from '../producers/producer.js';
import type { Marker } from '../transactions/marker.js';
import type { ChainLink } from './append-chain.js';
import type { BatchTerms, Judgement, LeaderState } from './leader-state.js';
import type { AppendedLog, Leadership } from './leadership.js';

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
export type Wanted =
  | DataToAppend
  | { readonly kind: 'open'; readonly owner: ProducerOwner }
  | { readonly kind: 'expiry'; readonly expiry: Expiry }
  | { readonly kind: 'marker'; readonly marker: Marker }
  | ({ readonly kind: 'trim' } & Trim)
  /** Computes the new metadata from the current one when the entry is proposed. */
  | { readonly kind: 'metadata'; readonly change: (current: string) => string };

/** @param carrier knows the number of producers in all carried logs of the Raft group */
export function judgeAppend(
  { log, wanted }: { readonly log: AppendedLog; readonly wanted: Wanted },
  leaderState: LeaderState,
  leadership: Leadership,
  carrier: { readonly isCrowded: (isNamed: boolean) => boolean },
): Judgement {
  if (linkOf(wanted)?.mayFollow(leaderState.term) === false) return { kind: 'refuse', error: brokenChain() };
  if (log.isFrozen?.() === true) return { kind: 'refuse', error: frozen() };
  const judgement = applyRulesOfKind(log, wanted, leaderState);
  // Any batch would create the log again. The log need not be closed on this member: a snapshot
  // may have replaced both the closing and the removal. A retry of records keeps its answer.
  if (log.isRemoved?.() === true && (wanted.kind !== 'data' || judgement.kind === 'propose')) {
    return { kind: 'refuse', error: removed(log.state.applied.nextOffset) };
  }
  if (judgement.kind !== 'propose') return judgement;

  // The log accepts the entry. The remaining rules are those of its whole Raft group.
  if (wanted.kind === 'data' && leadership.isExpiring(wanted.batch, leaderState)) {
    return { kind: 'refuse', error: expiring() };
  }
  const isCarried = log.entryOf !== undefined;
  const isNamed = wanted.kind === 'open' && wanted.owner.isTemporary !== true && isShared(wanted.owner);
  const isFull = isCarried && carrier.isCrowded(isNamed) && log.state.producerCount >= producersGranted;
  return isFull && addsProducer(wanted, leaderState) ? { kind: 'refuse', error: crowded() } : judgement;
}

export function linkOf(wanted: Wanted): ChainLink | undefined {
  return wanted.kind === 'data' ? wanted.link : undefined;
}

function applyRulesOfKind(log: AppendedLog, wanted: Wanted, leaderState: LeaderState): Judgement {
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
