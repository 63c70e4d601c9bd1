import { isDeepStrictEqual } from 'node:util';
import type { groupsV1 } from '@commitlog/api';
import type { Clock, Timer } from '@commitlog/runtime';
import { invalid } from '../requests.js';
import type { MemberConnection } from '../state/lease.js';

/** Minimum time between two notices, in ms. Each causes a request, and changes can be frequent. */
const noticeGapMs = 10;
/** Further time for each member and log, in ms, because a request costs work for each. */
const noticeGapPerItemMs = 0.2;

/**
 * The members of a stream. After the first message, each side sends only what has changed. Between
 * two requests, a notice tells the process that the next answer would differ.
 */
export class StreamedMembers {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'after'>;
  readonly #send: (notice: groupsV1.SyncStreamResponse) => void;
  #connection = this.#connectionOf(undefined);
  /** False from a notice until the next request, so that unread notices cannot pile up. */
  #mayNotify = false;
  #noticeTimer: Timer | undefined;
  #noticedMs = Number.NEGATIVE_INFINITY;
  #members: groupsV1.GroupMember[] = [];
  /** The logs of all members, in order. */
  #held: readonly groupsV1.HeldLog[] = [];
  #states: readonly groupsV1.MemberState[] = [];

  constructor(clock: Pick<Clock, 'monotonicMs' | 'after'>, send: (notice: groupsV1.SyncStreamResponse) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** The stream, as the connection of the members in its last request. */
  get connection(): MemberConnection {
    return this.#connection;
  }

  close(): void {
    this.#connection.closedMs ??= this.#clock.monotonicMs();
    this.#mayNotify = false;
    this.#noticeTimer?.cancel();
  }

  /**
   * The complete request. It has the same objects as the one before, if only cursors have moved.
   *
   * @throws ApiError `INVALID_REQUEST`
   */
  requestOf({ members, cursors, takesNotices }: groupsV1.SyncStreamRequest): groupsV1.SyncRequest {
    if (members.length > 0) {
      // The answers to other members may differ only in their cursors.
      if (members.some(({ memberId }, at) => memberId !== this.#members[at]?.memberId)) this.#states = [];
      // The stream does not keep members alive that it no longer names.
      const { closedMs } = this.#connection;
      this.close();
      this.#connection = this.#connectionOf(closedMs);
      this.#members = members;
      this.#held = members.flatMap(({ held }) => held);
    } else if (this.#members.length === 0) {
      throw invalid('members', 'expected members in the first request, got none');
    } else for (const log of this.#held) log.cursor = undefined;
    for (const { held, cursor } of cursors) {
      const log = this.#held[held];
      if (log === undefined) {
        throw invalid('cursors', `expected the position of one of ${this.#held.length} logs, from 0, got ${held}`);
      }
      log.cursor = cursor;
    }
    // The answer to this request has all changes so far.
    this.#noticeTimer?.cancel();
    this.#mayNotify = takesNotices === true && this.#connection.closedMs === undefined;
    return { members: this.#members };
  }

  responseOf({ members }: groupsV1.SyncResponse): groupsV1.SyncStreamResponse {
    const before = this.#states;
    const isKnown = members.length === before.length && members.every((state, at) => isSame(state, before[at]!));
    this.#states = members;
    return {
      members: isKnown ? [] : members,
      syncEveryMs: Math.min(...members.map(({ syncEveryMs }) => syncEveryMs)),
    };
  }

  #connectionOf(closedMs: number | undefined): { closedMs: number | undefined; notify(): void } {
    return { closedMs, notify: () => this.#notify() };
  }

  #notify(): void {
    if (!this.#mayNotify) return;
    this.#mayNotify = false;
    const send = (): void => {
      this.#noticedMs = this.#clock.monotonicMs();
      this.#send({ members: [], syncEveryMs: 0, isNotice: true });
    };
    const gapMs = noticeGapMs + noticeGapPerItemMs * (this.#members.length + this.#held.length);
    const leftMs = this.#noticedMs + gapMs - this.#clock.monotonicMs();
    if (leftMs > 0) this.#noticeTimer = this.#clock.after(Math.ceil(leftMs), send);
    else send();
  }
}

/** Whether the answer to a member is the same, apart from cursors. */
function isSame(state: groupsV1.MemberState, before: groupsV1.MemberState): boolean {
  if (state.error !== undefined || before.error !== undefined || state.logs.length !== before.logs.length) return false;
  if (state.ownsHeld !== before.ownsHeld || state.unreadAncestor !== before.unreadAncestor) return false;
  if (state.matchesNoLog !== before.matchesNoLog || state.missingPartition !== before.missingPartition) return false;
  if (!isDeepStrictEqual(state.former, before.former)) return false;
  return state.logs.every(({ logId, epoch, log, progress, jobs }, at) => {
    const other = before.logs[at]!;
    if (!isDeepStrictEqual(jobs, other.jobs)) return false;
    if (progress?.sequence !== other.progress?.sequence) return false;
    if (progress?.data?.length !== other.progress?.data?.length) return false;
    return logId === other.logId && epoch === other.epoch && log === other.log;
  });
}
