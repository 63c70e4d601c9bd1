import type { Appended } from '@commitlog/client';
import { expect, it } from 'vitest';
import { AppendedInput } from '../../src/records/appended-input.js';

it('advises to read the log that may have the unacknowledged lines', () => {
  const input = new AppendedInput(Buffer.from('\n'));
  input.failed({ outcome: 'unknown' }, { record: 2, line: 2, log: 'orders' });
  expect(input.report).toMatch(/: commitlog consume --log orders --last 10\n$/);
  input.acknowledged({ offset: 6 } as Appended, { record: 1, line: 1, log: 'orders' });
  expect(input.report).toMatch(/: commitlog consume --log orders --from 7\n$/);
});
