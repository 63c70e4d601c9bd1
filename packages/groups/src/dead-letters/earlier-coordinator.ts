import { ApiError, fromStatus, groupsV1 } from '@commitlog/api';
import type { IndexedLog } from '../logs/log-index.js';
import type { StoredCursor } from '../state/group-records.js';
import type { MemberReport } from '../state/member.js';

/** Calls to the coordinator on another node, in the name of the client. */
export interface CoordinatorCalls {
  sync(request: groupsV1.SyncRequest): Promise<groupsV1.SyncResponse>;
  describeGroup(request: groupsV1.DescribeGroupRequest): Promise<groupsV1.DescribeGroupResponse>;
}

/** A log that a member has. */
export type Assignment = Pick<StoredCursor, 'cursor' | 'epoch' | 'resetEpoch' | 'skipped'>;

/**
 * A coordinator of the release `2df7f95f`, which cannot replay. The node that got the call appends
 * the letters to their source, and keeps its cursor there like any other member.
 */
export class EarlierCoordinator {
  readonly #calls: CoordinatorCalls;

  constructor(calls: CoordinatorCalls) {
    this.#calls = calls;
  }

  /** @throws ApiError `GROUP_NOT_FOUND`, `PERMISSION_DENIED` */
  async cursorOf(group: string, { id, name }: IndexedLog): Promise<number | undefined> {
    // Each described log costs a request to its leader. No name lies between this text and `name`.
    const after = `${name.slice(0, -1)}${String.fromCharCode(name.charCodeAt(name.length - 1) - 1)}~`;
    const [found] = (await this.#calls.describeGroup({ group, after, limit: 1 })).logs;
    return found?.logId === id ? Number(found.cursor) : undefined;
  }

  /** Sends the request of a member that reads one log. @returns the log if the member has it */
  async sync(group: string, { id, name }: IndexedLog, report: MemberReport): Promise<Assignment | undefined> {
    const { id: memberId, isLeaving, host, outputLog } = report;
    const held = report.held.map(({ log: logId, epoch, cursor = 0, skipped, isReleased }) => {
      return groupsV1.HeldLog.fromPartial({
        logId,
        epoch,
        cursor: BigInt(cursor),
        skipped: BigInt(skipped),
        isReleased,
      });
    });
    const member = groupsV1.GroupMember.fromPartial({ group, memberId, logs: [name], isLeaving, host });
    const [state] = (await this.#calls.sync({ members: [{ ...member, held, outputLog }] })).members;
    if (state?.error !== undefined) throw fromStatus(state.error);
    const assigned = state?.logs[0];
    if (assigned === undefined) return undefined;
    const { logId, cursor, epoch, resetEpoch, skipped } = assigned;
    if (logId === id) return { cursor: Number(cursor), epoch, resetEpoch, skipped: Number(skipped) };
    throw new ApiError('LOG_NOT_FOUND', `the log "${name}" was deleted during the replay`, { metadata: { log: name } });
  }
}
