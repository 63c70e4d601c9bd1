import { ApiError, groupsV1 } from '@commitlog/api/client';
import { expect, test, vi } from 'vitest';
import { SyncStream } from '../../src/group/membership/sync-stream.js';

const log = { log: 'orders', logId: 'id1', epoch: 1, cursor: 0n, skipped: 0n, resetEpoch: 1 };
const state = { error: undefined, logs: [log], leaseMs: 3000, syncEveryMs: 1000 };

/** A stream that answers each request with the next response. */
function answering(...responses: readonly groupsV1.SyncStreamResponse[]) {
  const requests: groupsV1.SyncStreamRequest[] = [];
  const onNotice = vi.fn<() => void>();
  let wake = (): void => {};
  const stream = new SyncStream(
    {
      write: async (request) => {
        requests.push(request);
        wake();
      },
      end() {},
      cancel: () => wake(),
      unsentBytes: 0,
      async *[Symbol.asyncIterator]() {
        let answers = 0;
        for (const response of responses) {
          if (!response.isNotice) answers += 1;
          while (requests.length < answers) await new Promise<void>((resolve) => (wake = resolve));
          yield response;
        }
        throw new ApiError('STOPPING', 'this node is stopping');
      },
    },
    onNotice,
  );
  return { stream, requests, onNotice };
}

function requestAt(cursor: bigint | undefined): groupsV1.SyncRequest {
  const held = [{ logId: 'id1', epoch: 1, cursor, skipped: 0n, isReleased: false }];
  return { members: [groupsV1.GroupMember.fromPartial({ group: 'billing', memberId: 'm1', held })] };
}

test('sends the members once, and then only cursors that have moved', async () => {
  const { stream, requests } = answering({ members: [state], syncEveryMs: 900 }, { members: [], syncEveryMs: 1000 });
  expect(await stream.sync(requestAt(undefined))).toEqual({ members: [{ ...state, syncEveryMs: 900 }] });
  expect(await stream.sync(requestAt(7n))).toEqual({ members: [state] });
  expect(requests).toEqual([
    { members: requestAt(undefined).members, cursors: [], takesNotices: true },
    { members: [], cursors: [{ held: 0, cursor: 7n }], takesNotices: true },
  ]);
});

test('passes a notice on between two calls, and does not take it for an answer', async () => {
  const notice = { members: [], syncEveryMs: 0, isNotice: true };
  const { stream, onNotice } = answering({ members: [state], syncEveryMs: 900 }, notice, {
    members: [],
    syncEveryMs: 1000,
  });
  await stream.sync(requestAt(undefined));
  await vi.waitFor(() => expect(onNotice).toHaveBeenCalledOnce());
  expect(await stream.sync(requestAt(7n))).toEqual({ members: [state] });
});

test('notices the end of the stream between two calls', async () => {
  const { stream } = answering({ members: [state], syncEveryMs: 1000 });
  await stream.sync(requestAt(undefined));
  await new Promise<void>((resolve) => void setImmediate(resolve));
  expect(stream.isOver).toBe(true);
  await expect(stream.sync(requestAt(1n))).rejects.toMatchObject({ code: 'STOPPING' });
});
