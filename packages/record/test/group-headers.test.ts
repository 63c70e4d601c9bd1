import { expect, it } from 'vitest';
import { deadLetterHeaders, inputOffsetAfter, isDeadLetterOf, originalHeaders, sourceHeaderOf } from '../src/index.js';

const header = (key: string, value: string) => ({ key, value: Buffer.from(value) });

it('a dead letter belongs to the group that it names, and to any group without a name', () => {
  const letter = [header('user', 'alice'), header(deadLetterHeaders.group, 'billing')];
  expect([isDeadLetterOf('billing', letter), isDeadLetterOf('mail', letter), isDeadLetterOf('mail', [])]).toEqual([
    true,
    false,
    true,
  ]);
  expect(originalHeaders(letter)).toEqual([header('user', 'alice')]);
});

it('a record that two groups have given up on belongs to the second one', () => {
  const letter = [header(deadLetterHeaders.group, 'billing'), header(deadLetterHeaders.group, 'mail')];
  expect([isDeadLetterOf('billing', letter), isDeadLetterOf('mail', letter)]).toEqual([false, true]);
});

it('the last result says where its input continues, unless the group was reset since', () => {
  const headers = [sourceHeaderOf('orders', 3, 1), sourceHeaderOf('orders', 7, 4)];
  expect(inputOffsetAfter(headers, { logId: 'orders', resetEpoch: 4 })).toBe(7);
  expect(inputOffsetAfter(headers, { logId: 'orders', resetEpoch: 5 })).toBe(0);
  expect(inputOffsetAfter(headers, { logId: 'sales', resetEpoch: 0 })).toBe(0);
  expect(inputOffsetAfter([], { logId: 'orders', resetEpoch: 0 })).toBe(0);
});
