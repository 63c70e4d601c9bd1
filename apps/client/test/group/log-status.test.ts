import { groupsV1 } from '@commitlog/api';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { LogStatus, limitErrorTexts } from '../../src/group/progress/log-status.js';
import { Retries } from '../../src/group/progress/retries.js';

function failing() {
  const clock = new SimulatedClock();
  const retries = new Retries(clock, 1000);
  const status = new LogStatus(clock, retries);
  for (let offset = 199; offset >= 0; offset -= 1) {
    retries.set(offset, { attempts: 1, isPostponed: false }, 1000);
    status.failed({ log: 'orders', offset, attempts: 1, error: 'x'.repeat(900) }, { retryOffset: offset });
  }
  return { retries, report: () => status.report({ obstacle: undefined, isRunning: false, progress: undefined }) };
}

test('reports the errors of the first 100 unfinished records, the same each time', () => {
  const { retries, report } = failing();
  retries.delete(0);
  const first = report();
  expect(first.retryErrors!.map(({ offset }) => Number(offset) - 1)).toEqual([...Array(100).keys()]);
  expect(report()).toEqual(first);
});

test('drops the errors of retries from a large call, but keeps the last failures', () => {
  const member = groupsV1.GroupMember.fromPartial({ held: Array.from({ length: 20 }, failing().report) });
  limitErrorTexts([member]);
  expect(groupsV1.GroupMember.encode(member).finish().length).toBeLessThan(260_000);
  expect(member.held.at(-1)).toMatchObject({ lastFailure: { error: expect.any(String) }, retryErrors: [] });
});
