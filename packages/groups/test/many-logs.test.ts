import { groupsV1 } from '@commitlog/api';
import { expect, it, vi } from 'vitest';
import { TestGroups } from './groups.js';

vi.mock('../src/state/grants.js', async (original) => ({ ...(await original<object>()), grantsMax: 2 }));

it('gives a member many logs in parts, and has it ask quickly until it has all', async () => {
  const groups = await TestGroups.open(Array.from({ length: 9 }, (_, at) => `orders/${at}`));
  const { request } = groups.member();
  const answers: string[] = [];
  let held: groupsV1.HeldLog[] = [];
  while (held.length < 9) {
    const { logs, syncEveryMs } = await groups.ask({ ...request, held });
    held = logs.map(({ logId, epoch }) => groupsV1.HeldLog.fromPartial({ logId, epoch }));
    answers.push(`${logs.length} ${syncEveryMs === 100 ? 'soon' : 'later'}`);
    await groups.system.pass(2000);
  }
  expect(answers).toEqual(['0 soon', '2 soon', '4 soon', '6 soon', '8 soon', '9 later']);
});
