import { groupsV1 } from '@commitlog/api/client';
import { expect, test, vi } from 'vitest';
import { GroupSyncs } from '../../src/group/membership/syncs.js';
import { ModelWorld } from './model.js';

test.each([
  { logs: 1, timeoutMs: 1000 },
  { logs: 5000, timeoutMs: 2000 },
  { logs: 20_000, timeoutMs: 3000 },
])('a call for $logs logs may take $timeoutMs ms', async ({ logs, timeoutMs }) => {
  const world = new ModelWorld();
  const sync = vi.spyOn(world, 'sync').mockReturnValue(new Promise(() => {}));
  const held = Array(logs).fill(groupsV1.HeldLog.fromPartial({}));
  const request = () => ({ ...groupsV1.GroupMember.fromPartial({}), held });
  new GroupSyncs(world).add({ request, answered() {}, unanswered() {} });
  await world.pass(1);
  expect(sync.mock.calls.map((call: unknown[]) => call[1])).toEqual([timeoutMs]);
});
