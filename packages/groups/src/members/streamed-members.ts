import { isDeepStrictEqual } from 'node:util';
import type { groupsV1 } from '@commitlog/api';
import type { Clock } from '@commitlog/runtime';
import { invalid } from '../requests.js';
import type { MemberConnection } from '../state/lease.js';

/** The members of a stream. After the first message, each side sends only what has changed. */
export class StreamedMembers {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #connection: { closedMs: number | undefined } = { closedMs: undefined };
  #members: groupsV1.GroupMember[] = [];
  /** The logs of all members, in order. */
  #held: readonly groupsV1.HeldLog[] = [];
  #states: readonly groupsV1.MemberState[] = [];

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** The stream, as the connection of the members in its last request. */
  get connection(): MemberConnection {
    return this.#connection;
  }

  close(): void {
    this.#connection.closedMs ??= this.#clock.monotonicMs();
  }

  /**
   * The complete request. It has the same objects as the one before, if only cursors have moved.
   *
   * @throws ApiError `INVALID_REQUEST`
   */
  requestOf({ members, cursors }: groupsV1.SyncStreamRequest): groupsV1.SyncRequest {
    if (members.length > 0) {
      // The answers to other members may differ only in their cursors.
      if (members.some(({ memberId }, at) => memberId !== this.#members[at]?.memberId)) this.#states = [];
      // The stream does not keep members alive that it no longer names.
      const { closedMs } = this.#connection;
      this.close();
      this.#connection = { closedMs };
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
