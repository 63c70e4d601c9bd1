import { ApiError } from '@commitlog/api/client';
import { expect, test } from 'vitest';
import { tombstoneOf } from '../../src/public/record.js';
import { openSender, outcomeOf } from './scripted-transport.js';

const english = 'log "orders" takes only JSON, because it has the type application/json: unexpected token';

test.each([
  { by: 'its metadata', message: 'any text', marks: { problem: 'not-json' }, isJson: true },
  { by: 'another problem', message: english, marks: { problem: 'other' }, isJson: false },
  { by: 'no problem', message: english, marks: {}, isJson: false },
])('a refusal with $by spares the valid JSON of its batch: $isJson', async ({ message, marks, isJson }) => {
  const { sender, transport, clock, opened } = openSender();
  const outcomes = ['{', '{}'].map((value) => outcomeOf(sender.append({ value: Buffer.from(value) })));
  await clock.pass(0);
  opened();
  sender.answered(new ApiError('INVALID_REQUEST', message, { metadata: { field: 'batch', ...marks } }));
  await clock.pass(500);
  if (transport.opens > 1) opened();
  const refused = { code: 'INVALID_ARGUMENT', outcome: 'not-applied' };
  expect(outcomes).toEqual([refused, isJson ? {} : refused]);
  expect(transport.sent.slice(1).flatMap(({ values }) => values)).toEqual(isJson ? ['{}'] : []);
});

test('a refusal by a compacted log spares the records of its batch that have a key', async () => {
  const { sender, transport, clock, opened } = openSender();
  const inputs = [{ value: Buffer.from('a') }, { value: Buffer.from('b'), key: Buffer.alloc(0) }];
  const outcomes = inputs.map((input) => outcomeOf(sender.append(input)));
  await clock.pass(0);
  opened();
  sender.answered(new ApiError('INVALID_REQUEST', 'any text', { metadata: { field: 'batch', problem: 'no-key' } }));
  await clock.pass(500);
  opened();
  expect(outcomes).toEqual([{ code: 'INVALID_ARGUMENT', outcome: 'not-applied' }, {}]);
  expect(transport.sent.slice(1).flatMap(({ values }) => values)).toEqual(['b']);
});

test('a refusal by a JSON log spares a tombstone', async () => {
  const { sender, clock, opened } = openSender();
  const inputs = [tombstoneOf({ key: 'a' }, 0), { value: Buffer.from('{'), time: 0 }];
  const outcomes = inputs.map((input) => outcomeOf(sender.append(input)));
  await clock.pass(0);
  opened();
  sender.answered(new ApiError('INVALID_REQUEST', english, { metadata: { field: 'batch', problem: 'not-json' } }));
  await clock.pass(500);
  expect(outcomes).toEqual([{}, { code: 'INVALID_ARGUMENT', outcome: 'not-applied' }]);
});
