import type { groupsV1 } from '@commitlog/api/client';
import {
  allSlots,
  decodeProgress,
  frontOf,
  hasSlot,
  type LaneKind,
  laneHashOf,
  laneKindOf,
  type Progress,
  slotOf,
  slotsIn,
} from '@commitlog/api/client';
import type { StoredCursor } from '@commitlog/groups';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { LetterHistory } from '../letter-history.js';
import type { LogModel } from '../log-model.js';
import type { Plan } from '../plan.js';
import { lossesIn, type Share, sharesAt, sharesIn, sharesOnlyIn } from '../shares.js';
import { isOrdered } from './promised-order.js';
import type { Outcome } from './workload.js';

export interface LaneHistoryComponents {
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  readonly letters: LetterHistory;
  /** A seek skips the records before this offset. */
  readonly onSought: (offset: number) => void;
  /** The progress format of each member. */
  readonly formats: ReadonlyMap<string, string | undefined>;
}

/** What an owner knows of its records, by their offsets. An orderly handover passes it on. */
interface Knowledge {
  readonly format: string | undefined;
  readonly finished: Set<number>;
  readonly retries: Map<number, { readonly attempts: number; readonly dueMs: number; readonly epoch: number }>;
}

/** A member's work on the log in one epoch. */
interface Ownership {
  readonly epoch: number;
  readonly by: LaneKind;
  readonly slots: number;
  /** The offsets of the lanes that it has got. */
  listed: readonly number[];
  /** It has got progress with other lanes, which it cannot pass on together with its own. */
  readonly hasInherited: boolean;
  /** Its first cursor, or the target of its last seek. */
  firstOffset: number;
  known: Knowledge;
  /** Whether an answer has told the member that progress is stored. */
  savesProgress: boolean;
  /** Set when it releases the log: whether that request has its progress. */
  isOrderly?: boolean;
}

/** Checks the order of keys in one log, its stored progress, and what a handover keeps. */
export class LaneHistory {
  readonly #log: LogModel;
  readonly #with: LaneHistoryComponents;
  /** When a record runs again, the later ones of its key are no longer finished. */
  readonly #finished: Set<number> = new Set();
  /** The last assignment that each member has received, and the last that it has begun. */
  readonly #assignments: Map<string, groupsV1.AssignedLog> = new Map();
  readonly #owners: Map<string, Ownership> = new Map();
  /** What the owner in each epoch must know from the start. */
  readonly #handedOver: Map<number, Knowledge> = new Map();
  /** By slot. */
  readonly #released: Map<number, Knowledge> = new Map();
  #stored: StoredCursor | undefined;
  /** The records after the cursor that the stored progress calls finished. */
  #claimed: readonly number[] = [];

  constructor(log: LogModel, components: LaneHistoryComponents) {
    this.#log = log;
    this.#with = components;
  }

  /** Whether the owner searches for a record that ends its process. */
  get isSearching(): boolean {
    return lossesIn(this.#stored) > 0;
  }

  /** Whether the store says that a record is finished. */
  isSaved(offset: number): boolean {
    return offset < (this.#stored?.cursor ?? 0) || this.#claimed.includes(offset);
  }

  /** A member sends a request. */
  reported(member: string, { epoch, isReleased }: groupsV1.HeldLog): void {
    const owner = this.#owners.get(member);
    if (isReleased && owner?.epoch === epoch) owner.isOrderly ??= owner.savesProgress && !owner.hasInherited;
  }

  /** A member receives an answer. */
  assigned(member: string, assigned: groupsV1.AssignedLog): void {
    this.#assignments.set(member, assigned);
    const owner = this.#owners.get(member);
    if (owner?.epoch === assigned.epoch) this.#noted(owner, assigned);
    if (owner?.epoch !== assigned.epoch || owner.savesProgress || assigned.progress === undefined) return;
    owner.savesProgress = true;
  }

  /** A member begins to work on its last assignment, and may continue a seek there. */
  begun(member: string, by: LaneKind, soughtOffset: number | undefined): void {
    const assigned = this.#assignments.get(member)!;
    const { epoch, cursor, progress, slots = allSlots } = assigned;
    const firstOffset = Number(cursor);
    const known = this.#handedOver.get(epoch) ?? this.#noKnowledge(member);
    if ([...known.finished].some((offset) => offset > firstOffset))
      this.#with.sometimes.reached('finished records were handed over');
    const formerBy = laneKindOf(progress?.format) ?? by;
    const former = progress?.data && decodeProgress(progress.data);
    for (const offset of this.#finishedIn(former, formerBy, firstOffset, slots)) known.finished.add(offset);
    const listed = former?.lanes.map(({ offset }) => offset) ?? [];
    const [savesProgress, hasInherited] = [progress !== undefined, formerBy !== by];
    const owner = { epoch, by, slots, listed, hasInherited, firstOffset, known, savesProgress };
    if (former?.fronts !== undefined) this.#with.sometimes.reached('shares with different fronts were joined');
    this.#owners.set(member, owner);
    this.#noted(owner, assigned);
    if (soughtOffset !== undefined) this.sought(member, soughtOffset);
  }

  sought(member: string, offset: number): void {
    const owner = this.#owners.get(member)!;
    // Such a seek waits for a later assignment.
    if (owner.slots !== allSlots || owner.isOrderly !== undefined) return;
    this.#with.onSought(offset);
    owner.listed = [];
    owner.firstOffset = offset;
    owner.known = this.#noKnowledge(member);
    for (let skipped = 0; skipped < offset; skipped += 1) this.#finished.add(skipped);
    if (this.#claimed.length > 0) this.#with.sometimes.reached('a seek outdated stored progress');
  }

  /** A handler starts. @returns the function for its outcome, unless it is interrupted */
  started(member: string, offset: number, attempt: number): (outcome: Outcome) => void {
    const { world } = this.#with;
    const owner = this.#owners.get(member)!;
    const { epoch, by, known } = owner;
    const key = this.#log.keys[offset];
    const lane = isOrdered(by, key) ? this.#log.offsetsOf(key) : [offset];
    const earlier = lane.find((at) => at >= owner.firstOffset && at < offset && this.#isOpen(at, known.finished));
    if (earlier !== undefined) this.#violated('a key is processed in order', offset, `starts before #${earlier} ends`);
    if (known.finished.has(offset)) this.#violated('an orderly handover repeats nothing', offset, 'starts again');
    if (!hasSlot(owner.slots, this.#slotOf(by, offset)))
      this.#violated('one owner at a time', offset, 'is in another share');
    if (by === 'key-or-record' && key === undefined && owner.slots !== allSlots)
      this.#with.sometimes.reached('records without a key were shared');
    this.#checkRetry(owner, offset, attempt);
    // A member may not know of a reset yet.
    if (this.#counts(member, epoch))
      for (const at of lane) if (at >= offset && !known.finished.has(at)) this.#finished.delete(at);
    this.#checkProgress();
    return (outcome) => {
      if (outcome === 'handled' && this.#counts(member, epoch)) this.#finished.add(offset);
      // The outcome of a kept job is lost if its member dies before the next call.
      if (owner.isOrderly !== undefined) return;
      const { attempts = 0 } = known.retries.get(offset) ?? {};
      if (outcome === 'handled') {
        known.finished.add(offset);
      } else if (typeof outcome === 'object') {
        known.retries.set(offset, { attempts, dueMs: world.nowMs + outcome.afterMs, epoch });
      } else if (outcome === 'failed' && attempt < world.plan.maxAttempts) {
        known.retries.set(offset, { attempts: attempts + 1, dueMs: world.nowMs + world.plan.retryMs.first, epoch });
      }
    };
  }

  /** The coordinator has stored the log's cursor. */
  stored(now: StoredCursor): void {
    const before = this.#stored ?? now;
    this.#stored = now;
    if (now.resetEpoch !== before.resetEpoch) {
      this.#finished.clear();
      this.#released.clear();
    } else this.#moved(before, now);
    this.#claimed = sharesIn(now).flatMap((share) => this.#claimedBy(share, now));
    this.#checkProgress();
    const { world } = this.#with;
    if (slotsIn(allSlots).some((slot) => sharesAt(now, slot).length !== 1))
      world.violated('each slot is in one share', this.#log.id);
    for (const { owner, epoch, progress } of sharesIn(now)) {
      const former = sharesIn(before).find((each) => each.owner === owner && each.epoch === epoch && owner !== '');
      if ((progress?.sequence ?? 0) < (former?.progress?.sequence ?? 0))
        world.violated('progress never goes back', this.#log.id);
    }
    const by = laneKindOf(now.sharedFormat ?? now.kept?.[0]?.format);
    if ((now.shares ?? now.kept) !== undefined && by === 'key-or-record' && world.nowMs < world.plan.upgradedMs)
      world.violated('shares are stored only after the upgrade', this.#log.id);
  }

  /** Whether the store has this member's share, or its kept jobs. */
  #counts(member: string, epoch: number): boolean {
    const { kept = [], resetEpoch = 0 } = this.#stored ?? {};
    const isKept = epoch >= resetEpoch && kept.some((job) => job.member === member && job.epoch === epoch);
    return isKept || sharesIn(this.#stored).some((share) => share.owner === member && share.epoch === epoch);
  }

  #noted({ known, listed }: Ownership, { jobs }: groupsV1.AssignedLog): void {
    for (const { offset, outcome } of (jobs?.notes ?? []).filter((note) => listed.includes(Number(note.offset)))) {
      this.#with.sometimes.reached(outcome!.kind === 'handled' ? 'a kept job was handled' : 'a kept job failed');
      if (outcome!.kind === 'handled') known.finished.add(Number(offset));
      else if (!known.retries.has(Number(offset)))
        known.retries.set(Number(offset), { attempts: outcome!.attempts, dueMs: 0, epoch: 0 });
    }
  }

  #moved(before: StoredCursor, now: StoredCursor): void {
    const { sometimes } = this.#with;
    if (now.shares !== undefined) sometimes.reached('a log was split');
    for (const { owner, epoch, slots = allSlots } of sharesOnlyIn(before, now)) {
      const former = this.#owners.get(owner);
      const isLost = lossesIn(now, slots) > lossesIn(before, slots);
      if (isLost && slots !== allSlots) sometimes.reached('the owner of a share was lost');
      for (const slot of slotsIn(slots)) {
        if (former?.epoch === epoch && former.isOrderly && !isLost) this.#released.set(slot, former.known);
        else this.#released.delete(slot);
      }
    }
    for (const share of sharesOnlyIn(now, before)) this.#handedOver.set(share.epoch, this.#knowledgeFor(share));
  }

  #knowledgeFor({ owner, slots = allSlots }: Share): Knowledge {
    const known = this.#noKnowledge(owner);
    for (const former of new Set(this.#released.values())) {
      if (former.format !== known.format) {
        this.#with.sometimes.reached('an owner had another format of progress');
        continue;
      }
      const isPassed = (offset: number): boolean => {
        const slot = this.#slotOf(laneKindOf(known.format)!, offset);
        return hasSlot(slots, slot) && this.#released.get(slot) === former;
      };
      for (const offset of former.finished) if (isPassed(offset)) known.finished.add(offset);
      for (const [offset, retry] of former.retries) if (isPassed(offset)) known.retries.set(offset, retry);
    }
    return known;
  }

  #claimedBy({ slots = allSlots, epoch, cursor, progress }: Share, stored: StoredCursor): number[] {
    const { data = '', format = stored.sharedFormat } = progress?.epoch === epoch ? progress : {};
    const by = laneKindOf(format) ?? 'log';
    return [
      ...this.#finishedIn({ front: cursor, lanes: [] }, by, stored.cursor, slots),
      ...this.#finishedIn(decodeProgress(Buffer.from(data, 'base64')), by, cursor, slots),
    ];
  }

  #hashOf(by: LaneKind, offset: number): number {
    const key = this.#log.keys[offset];
    return laneHashOf(by, { offset, key: key === undefined ? key : Buffer.from(key) });
  }

  #slotOf(by: LaneKind, offset: number): number {
    return slotOf(this.#hashOf(by, offset));
  }

  #checkRetry({ known, epoch }: Ownership, offset: number, attempt: number): void {
    const { world, sometimes } = this.#with;
    const retry = known.retries.get(offset);
    if (retry === undefined) return;
    if (retry.epoch !== epoch) sometimes.reached('a retry was handed over');
    if (attempt <= retry.attempts) this.#violated('attempts are kept', offset, `has attempt ${attempt} again`);
    // Stored times are whole milliseconds.
    const earlyMs = retry.dueMs - world.nowMs;
    if (earlyMs > 1) this.#violated('delays are kept', offset, `starts ${earlyMs} ms early`);
  }

  #checkProgress(): void {
    const open = this.#claimed.find((offset) => this.#isOpen(offset, this.#finished));
    if (open !== undefined) this.#violated('stored progress skips no record', open, 'is unfinished');
  }

  /** The records from the cursor on that this progress calls finished. */
  #finishedIn(progress: Progress | undefined, by: LaneKind, cursor: number, slots: number): number[] {
    const { front = 0, lanes = [] } = progress ?? {};
    const finished: number[] = [];
    for (let offset = cursor; offset < front; offset += 1) {
      const hash = this.#hashOf(by, offset);
      if (!hasSlot(slots, slotOf(hash)) || offset >= frontOf(progress!, slotOf(hash))) continue;
      if (!lanes.some((lane) => lane.hash === hash && lane.offset <= offset)) finished.push(offset);
    }
    return finished;
  }

  #isOpen(offset: number, finished: ReadonlySet<number>): boolean {
    const { id, start, removed } = this.#log;
    return (
      !finished.has(offset) && offset >= start && !removed.has(offset) && !this.#with.letters.has(`${id}#${offset}`)
    );
  }

  #noKnowledge(member: string): Knowledge {
    return { format: this.#with.formats.get(member), finished: new Set(), retries: new Map() };
  }

  #violated(invariant: string, offset: number, what: string): void {
    this.#with.world.violated(invariant, `${this.#log.id}#${offset} ${what}`);
  }
}
