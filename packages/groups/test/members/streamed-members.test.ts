import { groupsV1, type Principal } from '@commitlog/api';
import { describe, expect, it } from 'vitest';
import { StreamedMembers } from '../../src/members/streamed-members.js';
import { TestGroups } from '../groups.js';

const principal: Principal = { kind: 'client', subject: 'worker' };
const member = (groups: TestGroups, held: groupsV1.HeldLog[] = []) => ({ ...groups.member().request, held });
const newStream = () => new StreamedMembers({ monotonicMs: () => 0, after: () => ({ cancel() {} }) }, () => {});
const unchanged = { members: [], cursors: [] };

describe('the members of a stream', () => {
  it('are repeated by the server, and learn only of changes', async () => {
    const groups = await TestGroups.open(['orders/0', 'orders/1']);
    const stream = newStream();
    const ask = async (request: groupsV1.SyncStreamRequest) =>
      stream.responseOf(await groups.system.result(groups.coordinator.sync(stream.requestOf(request), principal)));
    const first = member(groups);
    expect(await ask({ members: [first], cursors: [] })).toMatchObject({ members: [{ logs: [] }], syncEveryMs: 100 });
    await groups.system.pass(100);
    const { members } = await ask(unchanged);
    const held = members[0]!.logs.map(({ logId, epoch, cursor, skipped }) => {
      return groupsV1.HeldLog.fromPartial({ logId, epoch, cursor, skipped });
    });
    expect(held).toHaveLength(2);
    expect(await ask({ members: [{ ...first, held }], cursors: [] })).toMatchObject({ members: [] });
    expect(await ask({ members: [], cursors: [{ held: 1, cursor: 5n }] })).toMatchObject({ members: [] });
    const { logs } = await groups.result((admin, by) => admin.describe({ group: 'billing', after: '', limit: 0 }, by));
    expect(logs.find(({ logId }) => logId === held[1]!.logId)).toMatchObject({ cursor: 5n });

    await groups.ask(member(groups));
    expect(await ask(unchanged)).toMatchObject({ members: [{ logs: [{ epoch: held[0]!.epoch }] }] });
  });

  it('get their own cursors, although others had the same log in the same epoch', () => {
    const stream = newStream();
    const answer = (memberId: string, cursor: bigint) => {
      stream.requestOf(groupsV1.SyncStreamRequest.fromPartial({ members: [{ memberId }] }));
      const logs = [{ log: 'orders', logId: '1', epoch: 7, cursor, skipped: 0n, resetEpoch: 7 }];
      return stream.responseOf({ members: [{ error: undefined, logs, leaseMs: 3000, syncEveryMs: 1000 }] }).members;
    };
    expect(answer('of billing', 100n)).toHaveLength(1);
    expect(answer('of audit', 5n)).toMatchObject([{ logs: [{ cursor: 5n }] }]);
  });

  it('are needed in the first request, and a cursor belongs to one of their logs', async () => {
    const groups = await TestGroups.open([]);
    const stream = newStream();
    expect(() => stream.requestOf(unchanged)).toThrow('expected members in the first request');
    stream.requestOf({ members: [member(groups)], cursors: [] });
    const wrong = { members: [], cursors: [{ held: 0, cursor: 1n }] };
    expect(() => stream.requestOf(wrong)).toThrow('expected the position of one of 0 logs');
  });
});
