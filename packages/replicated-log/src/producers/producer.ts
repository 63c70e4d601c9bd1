import type { LastSequence } from './last-sequences.js';
import { type ProducerBatch, ProducerWindow } from './producer-window.js';

/* The rules for one producer, which the table of a log and the view of its leader share. */

/**
 * The owner of a producer: the subject that may use it, and its name, which is empty if it has
 * none.
 */
export interface ProducerOwner {
  readonly subject: string;
  readonly name: string;
  /** The epoch of the consumer group that owns it: it cannot be opened with a lower one. */
  readonly groupEpoch?: number | undefined;
  /** Whether the log forgets it when it is idle. Absent if its client does not say. */
  readonly isTemporary?: boolean | undefined;
}

/** The content of a registration batch, after it has its position in the log. */
export interface Registration extends ProducerOwner {
  readonly id: number;
  readonly epoch: number;
  /** Whether it counts as a use of the producer. Absent while a member would not note its time. */
  readonly isDated?: true | undefined;
}

export interface Producer extends Registration {
  /** The newest batches. */
  readonly batches: ProducerWindow;
}

/** How a producer's batch relates to those in the log. */
export type Verdict =
  | { readonly kind: 'next' }
  | { readonly kind: 'duplicate'; readonly of: ProducerBatch }
  /** The id is unknown, or belongs to another subject. */
  | { readonly kind: 'unknown' }
  /** The producer was opened again, and has a higher epoch now. */
  | { readonly kind: 'fenced'; readonly epoch: number }
  /** Batches before it are missing. */
  | { readonly kind: 'gap'; readonly expected: number }
  /** It is older than the remembered batches, or has other boundaries. */
  | { readonly kind: 'stale'; readonly expected: number };

const sequences = 2 ** 32;
const epochMax = 0xffff;

/** A class for the same reason as `PlacedBatch`. */
class KnownProducer implements Producer {
  readonly id: number;
  readonly epoch: number;
  readonly subject: string;
  readonly name: string;
  readonly groupEpoch: number | undefined;
  readonly isTemporary: boolean | undefined;
  readonly batches: ProducerWindow;

  constructor(registration: Registration, batches: ProducerWindow) {
    this.id = registration.id;
    this.epoch = registration.epoch;
    this.subject = registration.subject;
    this.name = registration.name;
    this.groupEpoch = registration.groupEpoch;
    this.isTemporary = registration.isTemporary;
    this.batches = batches;
  }
}

/** Gives all producers one shape. A spread would take longer, and more memory. */
export function producerOf(registration: Registration, batches: ProducerWindow): Producer {
  return new KnownProducer(registration, batches);
}

/**
 * The result of opening a producer: a new id, represented by 0, or a higher epoch.
 *
 * @param holder the producer that has the owner's name
 */
export function openingOf(owner: ProducerOwner, holder: Producer | undefined): Registration {
  const { subject, name, groupEpoch, isTemporary } = owner;
  const isNew = holder === undefined || holder.epoch === epochMax;
  return { id: isNew ? 0 : holder.id, epoch: isNew ? 0 : holder.epoch + 1, subject, name, groupEpoch, isTemporary };
}

/**
 * The window with which a registered producer begins.
 *
 * @param holder the producer that had its name
 * @param last where it had stopped, if it has expired before
 */
export function windowAfter(
  { epoch }: Registration,
  holder: Producer | undefined,
  last: LastSequence | undefined,
): ProducerWindow {
  if (last?.epoch === epoch) return ProducerWindow.before(last.nextSequence);
  return holder?.batches.reopened() ?? ProducerWindow.empty;
}

/** Decides whether a batch may follow those of a producer, is one of them, or is wrong. */
export function verdictOf(
  producer: Producer | undefined,
  { subject, epoch }: Pick<Registration, 'subject' | 'epoch'>,
  { sequence, count }: Pick<ProducerBatch, 'sequence' | 'count'>,
): Verdict {
  if (producer === undefined || producer.subject !== subject || epoch > producer.epoch) return { kind: 'unknown' };
  if (epoch < producer.epoch) return { kind: 'fenced', epoch: producer.epoch };
  const expected = producer.batches.nextSequence;
  if (sequence === expected) return { kind: 'next' };
  for (const of of producer.batches) {
    if (of.sequence === sequence && of.count === count) return { kind: 'duplicate', of };
  }
  // Half of the sequence range counts as ahead.
  const ahead = (sequence - expected + sequences) % sequences;
  return { kind: ahead < sequences / 2 ? 'gap' : 'stale', expected };
}

/**
 * Whether several programs may open a producer. If a program names none, the SDK draws a name.
 * Earlier SDKs do not say so, which leaves only the form of that name.
 */
export function isShared({ name, groupEpoch, isTemporary }: ProducerOwner): boolean {
  const isDrawn = isTemporary !== false && /^[0-9a-f]{32}$/.test(name);
  return groupEpoch !== undefined || (name !== '' && !isDrawn);
}
