import type { Member, ServedLog } from '@commitlog/replicated-log';
import type { Clock, Timer } from '@commitlog/runtime';

const kib = 1024;
/** Number of small sets in a round. They share a frame to each other node. */
const setsMax = 32;
/** A larger set counts as several, because a connection drops what exceeds its queue. */
const setWeight = { bytesPerUnit: 32 * kib, max: setsMax / 4 };
/** With this much, a round or a queue is worth its own messages and fsync. */
const largeBytes = 64 * kib;
/**
 * The longest wait for a round, for each batch that its groups have in flight. That is about their
 * CPU time on a small machine, so a node at a modest rate does not wait for its network or disk.
 */
const waitMs = { perBatch: 3, max: 50 };
/** A group does not wait for groups that take this many times as long to commit. */
const slowFactor = 3;
/** After a round with this many batches, the next one waits at most this long for their callers. */
const gathering = { batchesMin: 3, msMax: 8 };

/** What the node knows about the speed of a Raft group that it leads. */
interface Group {
  /** The time that its last commit took. */
  commitMs: number;
  unanswered: number;
  /** When it last stored a batch, or ceased to be idle. */
  progressMs: number;
}

/** The batches that a group gets in one round. They share a proposal. */
export interface BatchSet {
  readonly round: Round;
  readonly group: Group;
  /** Any of the group's logs. */
  readonly replica: ServedLog;
  weight: number;
}

interface Round {
  readonly beganMs: number;
  /** Number of batches that its groups have in flight, also from earlier rounds. */
  batches: number;
  bytes: number;
  weight: number;
  /** The time that its fastest group is expected to take. */
  commitMs: number;
  /** Set by its first answer: the next round begins with this many queues, or at that time. */
  next?: { readonly queues: number; readonly dueMs: number } | undefined;
}

/**
 * Forms the sets of a node. Each message between nodes and each fsync costs far more than a small
 * batch, so all groups propose together, in a round. Meanwhile, the batches for the next one wait.
 *
 * That wait ends with the round's first answer. Groups with the same nodes commit together, because
 * they share their packets, and a slow or stalled group then delays no other.
 */
export class Rounds<Queue extends { readonly waitingBytes: number }> {
  readonly #clock: Clock;
  readonly #schedule: (queue: Queue) => void;
  readonly #groups = new WeakMap<Member, Group>();
  /** The round that is being formed, and its sets. */
  #next: Round | undefined;
  readonly #sets = new Map<Member, BatchSet>();
  /** The round for which small batches wait. */
  #awaited: Round | undefined;
  readonly #held = new Set<Queue>();
  #timer: Timer | undefined;

  /** @param schedule called when a queue is no longer held */
  constructor(clock: Clock, schedule: (queue: Queue) => void) {
    this.#clock = clock;
    this.#schedule = schedule;
  }

  /** If a thousand groups wrote at once, Raft would take their delay for a stalled disk. */
  get isFull(): boolean {
    return this.#next !== undefined && this.#next.weight >= setsMax;
  }

  /** Whether a queue must keep its batches for the next round. If so, it is scheduled then. */
  holds(queue: Queue, member: Member): boolean {
    const round = this.#awaited;
    if (round === undefined || queue.waitingBytes >= largeBytes) return false;
    if (slowFactor * expectedMsOf(this.#groupOf(member), round) < round.commitMs) return false;
    if (round.next !== undefined && this.#held.size + 1 >= round.next.queues) return false;
    if (this.#timer === undefined) {
      const dueMs = round.next?.dueMs ?? round.beganMs + Math.min(round.batches * waitMs.perBatch, waitMs.max);
      const leftMs = dueMs - this.#clock.monotonicMs();
      if (leftMs <= 0) return false;
      this.#timer = this.#clock.after(leftMs, this.#release);
    }
    this.#held.add(queue);
    return true;
  }

  forget(queue: Queue): void {
    this.#held.delete(queue);
  }

  /** Adds a batch that a replica has got to the next round. All held queues join that round. */
  add(replica: ServedLog, bytes: number, nowMs: number): BatchSet {
    if (this.#next === undefined) {
      this.#next = {
        beganMs: nowMs,
        batches: 0,
        bytes: 0,
        weight: 0,
        commitMs: Number.POSITIVE_INFINITY,
        next: undefined,
      };
      this.#release();
    }
    const round = this.#next;
    const set = this.#sets.get(replica.member) ?? this.#beginSet(round, replica);
    const weight = Math.min(bytes / setWeight.bytesPerUnit, setWeight.max - set.weight);
    set.weight += weight;
    set.group.unanswered += 1;
    round.weight += weight;
    round.batches += 1;
    round.bytes += bytes;
    return set;
  }

  /** Has each group propose its set. A large round is not awaited, so that large rounds overlap. */
  propose(): void {
    const round = this.#next;
    if (round === undefined) return;
    if (!this.isFull && round.bytes < largeBytes) this.#awaited = round;
    this.#next = undefined;
    for (const { replica } of this.#sets.values()) replica.proposeAppends();
    this.#sets.clear();
  }

  answered({ round, group }: BatchSet, isStored: boolean, nowMs: number): void {
    group.unanswered -= 1;
    if (isStored) {
      group.commitMs = nowMs - round.beganMs;
      group.progressMs = nowMs;
    }
    if (round !== this.#awaited || round.next !== undefined) return;
    // Timers fire up to 1 ms late.
    const leftMs = Math.min(nowMs - round.beganMs, gathering.msMax) - 1;
    if (!isStored || round.batches < gathering.batchesMin || leftMs <= 0) {
      this.#release();
      return;
    }
    round.next = { queues: this.#held.size + round.batches, dueMs: nowMs + leftMs };
    this.#timer?.cancel();
    this.#timer = this.#held.size === 0 ? undefined : this.#clock.after(leftMs, this.#release);
  }

  #beginSet(round: Round, replica: ServedLog): BatchSet {
    const group = this.#groupOf(replica.member);
    if (group.unanswered === 0) group.progressMs = round.beganMs;
    round.commitMs = Math.min(round.commitMs, expectedMsOf(group, round));
    round.weight += 1;
    round.batches += group.unanswered;
    const set = { round, group, replica, weight: 1 };
    this.#sets.set(replica.member, set);
    return set;
  }

  #groupOf(member: Member): Group {
    let group = this.#groups.get(member);
    if (group === undefined) {
      group = { commitMs: 0, unanswered: 0, progressMs: 0 };
      this.#groups.set(member, group);
    }
    return group;
  }

  readonly #release = (): void => {
    this.#awaited = undefined;
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#timer = undefined;
    for (const queue of this.#held) this.#schedule(queue);
    this.#held.clear();
  };
}

/** The time that a group needs for a commit. A stalled group's last one may have been quick. */
function expectedMsOf({ commitMs, unanswered, progressMs }: Group, { beganMs }: Round): number {
  return unanswered === 0 ? commitMs : Math.max(commitMs, beganMs - progressMs);
}
