import { groupsV1 } from '@commitlog/api/client';
import { expect, it, vi } from 'vitest';
import { LogCursor } from '../../src/group/reading/log-cursor.js';

it('keeps consecutive blanks as one gap, apart from records that retention has removed', () => {
  const onPassedGap = vi.fn<() => void>();
  const cursor = new LogCursor(groupsV1.AssignedLog.fromPartial({}), {
    owesWarning: () => false,
    onPassedGap,
    onSkipped() {},
  });
  for (const firstOffset of [1, 2, 3]) cursor.addGap({ firstOffset, nextOffset: firstOffset + 1, isCompacted: true });
  cursor.addGap({ firstOffset: 4, nextOffset: 6 });
  cursor.advanceTo(1);
  expect([cursor.offset, cursor.skipped, onPassedGap.mock.calls.length]).toEqual([6, 2, 2]);
});
