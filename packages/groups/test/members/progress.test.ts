import { groupsV1 } from '@commitlog/api';
import { expect, test, vi } from 'vitest';
import { TestGroups } from '../groups.js';

const byKey = { progressFormat: 'key/1' };
const textOf = ({ logs }: groupsV1.MemberState): string => Buffer.from(logs[0]!.progress?.data ?? []).toString();

async function owned() {
  const groups = await TestGroups.open(['orders/0']);
  const owner = groups.member(byKey);
  await owner.sync();
  const { id: logId, epoch } = owner.held.get('orders/0')!;
  const report = (sequence: number, text: string) => {
    const progress = { sequence, data: Buffer.from(text), front: 50n, waiting: 1 };
    return groups.ask({ ...owner.request, held: [groupsV1.HeldLog.fromPartial({ logId, epoch, progress })] });
  };
  return { groups, owner, report };
}

test('gives the newest progress to the next owner, also after a change of the coordinator', async () => {
  const { groups, owner, report } = await owned();
  await report(2, 'new');
  await report(1, 'late');
  await owner.leave();
  groups.coordinator = groups.newCoordinator('b');
  expect(textOf(await groups.member(byKey).sync())).toBe('new');
});

test.each([undefined, 'record/1'])('discards it for an owner with the format %s', async (progressFormat) => {
  const { groups, owner, report } = await owned();
  await report(1, 'lanes');
  await owner.leave();
  const other = groups.member({ progressFormat });
  expect(textOf(await other.sync())).toBe('');
  await other.leave();
  expect(textOf(await groups.member(byKey).sync())).toBe('');
});

test.each(['reset', 'commit'])('discards it after a %s', async (change) => {
  const { groups, owner, report } = await owned();
  const log = owner.held.get('orders/0')!.id;
  await report(1, 'lanes');
  await owner.leave();
  const group = groups.coordinator.parts.rounds.current('billing')!;
  if (change === 'reset') group.reset(log, 0, 1);
  else group.commit({ log, offset: 0, metadata: '' });
  expect(textOf(await groups.member(byKey).sync())).toBe('');
});

test('without room, stores only progress that does not grow', async () => {
  const { groups, report } = await owned();
  const hasRoom = vi.spyOn(groups.coordinator.parts.rounds, 'hasRoomForProgress').mockResolvedValue(false);
  await report(1, 'lanes');
  expect(textOf(await report(2, 'many more lanes'))).toBe('lanes');
  expect(textOf(await report(3, ''))).toBe('');
  hasRoom.mockRestore();
  await report(4, 'many more lanes');
  expect(textOf(await report(4, 'many more lanes'))).toBe('many more lanes');
});

test('refuses progress of more than 32 KiB', async () => {
  const { report } = await owned();
  expect((await report(1, 'x'.repeat(32_769))).error?.message).toContain('expected at most 32768 bytes');
});
