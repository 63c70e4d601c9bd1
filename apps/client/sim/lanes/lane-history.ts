import type { StoredCursor } from '@commitlog/agent/components';
import type { groupsV1 } from '@commitlog/api/client';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { decodeProgress, type LaneKind, laneHashOf } from '../../src/group/progress.js';
import type { LetterHistory } from '../letter-history.js';
import type { LogModel } from '../log-model.js';
import type { Plan } from '../plan.js';
import type { Outcome } from './workload.js';

export interface LaneHistoryComponents {
  readonly world: World<Plan>;
  readonly sometimes: Sometimes;
  readonly letters: LetterHistory;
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
  #released: Knowledge | undefined;
  #stored: StoredCursor | undefined;
  /** The records after the cursor that the stored progress calls finished. */
  #claimed: readonly number[] = [];

  constructor(log: LogModel, components: LaneHistoryComponents) {
    this.#log = log;
    this.#with = components;
  }

  /** Whether the owner searches for a record that ends its process. */
  get isSearching(): boolean {
    return this.#stored?.crashes !== undefined;
  }

  /** Whether the store says that a record is finished. */
  isSaved(offset: number): boolean {
    return offset < (this.#stored?.cursor ?? 0) || this.#claimed.includes(offset);
  }

  /** A member sends a request. */
  reported(member: string, { epoch, isReleased }: groupsV1.HeldLog): void {
    const owner = this.#owners.get(member);
    if (isReleased && owner?.epoch === epoch) owner.isOrderly ??= owner.savesProgress;
  }

  /** A member receives an answer. */
  assigned(member: string, assigned: groupsV1.AssignedLog): void {
    this.#assignments.set(member, assigned);
    const owner = this.#owners.get(member);
    if (owner?.epoch !== assigned.epoch || owner.savesProgress || assigned.progress === undefined) return;
    owner.savesProgress = true;
    this.#with.sometimes.reached('an upgrade let an owner store progress');
  }

  /** A member begins to work on its last assignment. */
  begun(member: string, by: LaneKind): void {
    const { epoch, cursor, progress } = this.#assignments.get(member)!;
    const firstOffset = Number(cursor);
    const known = this.#handedOver.get(epoch) ?? this.#noKnowledge(member);
    if ([...known.finished].some((offset) => offset > firstOffset))
      this.#with.sometimes.reached('finished records were handed over');
    for (const offset of this.#finishedIn(progress?.data, by, firstOffset)) known.finished.add(offset);
    this.#owners.set(member, { epoch, by, firstOffset, known, savesProgress: progress !== undefined });
  }

  sought(member: string, offset: number): void {
    const owner = this.#owners.get(member)!;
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
    const lane = by === 'record' ? [offset] : this.#log.offsetsOf(this.#log.keys[offset]!);
    const earlier = lane.find((at) => at >= owner.firstOffset && at < offset && this.#isOpen(at, known.finished));
    if (earlier !== undefined) this.#violated('a key is processed in order', offset, `starts before #${earlier} ends`);
    if (known.finished.has(offset)) this.#violated('an orderly handover repeats nothing', offset, 'starts again');
    this.#checkRetry(owner, offset, attempt);
    // A member may not know of a reset yet.
    if (epoch === this.#stored?.epoch) for (const at of lane) if (at >= offset) this.#finished.delete(at);
    this.#checkProgress();
    return (outcome) => {
      const { attempts = 0 } = known.retries.get(offset) ?? {};
      if (outcome === 'handled') {
        known.finished.add(offset);
        if (epoch === this.#stored?.epoch) this.#finished.add(offset);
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
      this.#released = undefined;
    } else if (now.owner !== before.owner || now.epoch !== before.epoch) this.#moved(before, now);
    const { data = '', format = '' } = now.progress?.epoch === now.epoch ? now.progress : {};
    this.#claimed = this.#finishedIn(Buffer.from(data, 'base64'), format.split('/')[0] as LaneKind, now.cursor);
    this.#checkProgress();
    const { world } = this.#with;
    if (now.epoch === before.epoch && (now.progress?.sequence ?? 0) < (before.progress?.sequence ?? 0))
      world.violated('progress never goes back', this.#log.id);
    if (now.progress !== undefined && world.nowMs < world.plan.storesProgressMs)
      world.violated('progress is stored only after the upgrade', this.#log.id);
  }

  #moved(before: StoredCursor, now: StoredCursor): void {
    if (before.owner !== '') {
      const former = this.#owners.get(before.owner);
      const isLost = (now.crashes?.losses ?? 0) > (before.crashes?.losses ?? 0);
      this.#released = former?.epoch === before.epoch && former.isOrderly && !isLost ? former.known : undefined;
    }
    if (now.owner === '' || this.#released === undefined) return;
    if (this.#released.format === this.#with.formats.get(now.owner)) this.#handedOver.set(now.epoch, this.#released);
    else this.#with.sometimes.reached('an owner had another format of progress');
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
  #finishedIn(data: Uint8Array | undefined, by: LaneKind, cursor: number): number[] {
    const { front = 0, lanes = [] } = (data && decodeProgress(data)) ?? {};
    const finished: number[] = [];
    for (let offset = cursor; offset < front; offset += 1) {
      const hash = laneHashOf(by, { offset, key: Buffer.from(this.#log.keys[offset]!) });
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
